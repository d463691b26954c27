/* view_events.js - #/events: the live, searchable audit trail, newest first. #/events/vm/NAME shows one VM's events. */
import {Refusal, follow} from "./clusterctl.js";
import {element} from "./dom.js";
import {trouble} from "./hints.js";
import {when} from "./moments.js";
import {link} from "./parts.js";
import {live} from "./state.js";

const PAGE = 200;
const RETRY_MS = 3000;
const TYPING_MS = 300;

/**
 * Turns quoted VM and node names in the text into links. In a text without quotes, links the event's own VM and node.
 * @param {string} text
 * @param {ClusterEvent} [event]
 * @returns {(Node|string)[]}
 */
function linked(text, event) {
    if (event && !text.includes("'")) { // as in "vm-add web1"
        return text.split(" ").flatMap((word, i) => {
            const kind = i > 0 && (word === event.vm ? "vm" : word === event.node ? "node" : null);

            return [i > 0 ? " " : "", kind ? link(kind, word) : word];
        });
    }
    return text.split(/((?:node )?'[^']+')/).flatMap((part, i) => {
        const [before, name] = part.split("'");
        const kind = before === "" && live.vms.has(name) ? "vm" : live.nodes.has(name) ? "node" : null;

        return i % 2 === 1 && kind ? [`${before}'`, link(kind, name), "'"] : [part];
    });
}

/** @param {ClusterEvent} event */
export function eventRow(event) {
    const text = event.text || "", why = event.why && !text.includes(event.why) && event.why;
    const unnamed = (/** @type {string|null} */ name) => name && !text.includes(`'${name}'`) &&
        (text.includes("'") || !text.split(" ").includes(name, 1));

    return element("li", {},
        element("time", {datetime: event.time, title: event.time}, when(event.time)), " ",
        !text.startsWith(event.kind) && element("span", {class: "kind"}, event.kind), " ",
        element("span", {class: "text"}, ...linked(text, event)),
        event.vm && unnamed(event.vm) && element("span", {}, " ", link("vm", event.vm)),
        // Omit the node of "op-begin": it is the VM's previous node, and would suggest that the operation ran there.
        event.node && event.kind !== "op-begin" && unnamed(event.node) &&
            element("span", {}, " ", link("node", event.node)),
        why && element("p", {class: "why"}, "reason: ", ...linked(why)));
}

/** The matching events, newest first. They are drawn a page at a time, because there may be tens of thousands. */
class List {
    constructor() {
        /** @type {ClusterEvent[]} in order of arrival, oldest first */
        this.events = [];
        this.drawn = 0;
        this.list = element("ol", {class: "events"});
        this.more = element("button", {type: "button", onclick: () => this.older()});
        this.count = element("p", {role: "status"});
        this.root = element("div", {}, this.count, this.list, this.more);
        new IntersectionObserver(([seen]) => seen.isIntersecting && this.older()).observe(this.more);
        this.say();
    }

    say() {
        const rest = this.events.length - this.drawn;

        this.count.textContent = `${this.events.length} event${this.events.length === 1 ? "" : "s"}`;
        this.more.hidden = rest === 0;
        this.more.textContent = `Show ${Math.min(rest, PAGE)} more`;
    }

    older() {
        const end = this.events.length - this.drawn, rows = this.events.slice(Math.max(0, end - PAGE), end).reverse();

        this.list.append(...rows.map(eventRow));
        this.drawn += rows.length;
        this.say();
    }

    /** @param {ClusterEvent[]} events newly received events */
    add(events) {
        this.events.push(...events);
        if (events.length > PAGE) { // a large backlog: draw only the newest page
            this.list.replaceChildren();
            this.drawn = 0;
            this.older();
            return;
        }
        this.list.prepend(...events.map(eventRow).reverse());
        this.drawn += events.length;
        this.say();
    }

    clear() {
        this.events = [];
        this.drawn = 0;
        this.list.replaceChildren();
        this.say();
    }
}

/** @param {string} label @param {HTMLElement} control */
const field = (label, control) => element("label", {class: "field"}, label, " ", control);

/** @param {string} label @param {string[]} names @param {string} chosen */
function select(label, names, chosen) {
    return element("select", {}, element("option", {value: ""}, label),
        ...names.map((name) => element("option", {value: name, selected: name === chosen}, name)));
}

/** @type {View} */
export const events = {
    path: "events",
    title: "Events",
    listed: true,
    show(root, [kind = "", name = ""]) {
        const search = element("input", {type: "search", placeholder: "Text, reason, kind, VM or node"});
        const since = element("select", {}, ...[
            ["", "Most recent"], ["1h", "Last hour"], ["1d", "Last 24 hours"], ["7d", "Last 7 days"],
            ["3650d", "All"],
        ].map(([value, label]) => element("option", {value}, label)));
        const node = select("All", [...live.nodes.keys()], kind === "node" ? name : "");
        const vm = element("input", {list: "vm-names", value: kind === "vm" ? name : "", placeholder: "All"});
        const failed = element("div"), list = new List();
        /** @type {ClusterEvent[]} events received since the last animation frame */
        let fresh = [];
        /** @type {{stop: () => void}|null} */
        let source = null;
        let timer = 0;

        function draw() {
            const now = fresh;

            fresh = [];
            list.add(now);
        }

        /** @param {ClusterEvent} event */
        function take(event) {
            if (fresh.push(event) === 1) {
                requestAnimationFrame(draw);
            }
        }

        function begin() {
            const words = ["events", "--follow"];

            clearTimeout(timer);
            source?.stop();
            fresh.length = 0;
            list.clear();
            failed.replaceChildren();
            for (const [option, control] of /** @type {const} */ ([
                ["--since", since], ["--node", node], ["--vm", vm], ["--search", search]])) {
                if (control.value !== "") {
                    words.push(option, control.value);
                }
            }
            source = follow(words, take, (error) => {
                failed.replaceChildren(trouble(error || new Refusal({})));
                if (error?.code === "unreachable") {
                    timer = window.setTimeout(begin, RETRY_MS);
                }
            });
        }

        function typing() {
            clearTimeout(timer);
            timer = window.setTimeout(begin, TYPING_MS);
        }

        search.oninput = typing;
        vm.onchange = since.onchange = node.onchange = begin;
        root.append(
            element("h2", {class: "aloud"}, "Events"),
            element("form", {class: "filter", role: "search", onsubmit: (e) => e.preventDefault()},
                field("Search", search), field("Period", since), field("Node", node), field("VM", vm),
                element("datalist", {id: "vm-names"},
                    ...[...live.vms.keys()].slice(0, 1000).map((value) => element("option", {value})))),
            failed, element("section", {}, list.root));
        begin();
        return {
            close: () => {
                clearTimeout(timer);
                source?.stop();
            },
        };
    },
};
