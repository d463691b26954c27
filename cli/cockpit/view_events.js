/* view_events.js - #/events: the live, searchable audit trail, newest first. #/events/vm/NAME shows one VM's events. */
import {Refusal, follow} from "./clusterctl.js";
import {children, element} from "./dom.js";
import {entryRow, gapNotice} from "./entries.js";
import {trouble} from "./hints.js";
import {gently} from "./moments.js";
import {counted} from "./parts.js";
import {keepCurrent} from "./refresh.js";
import {isOnlyOwner} from "./rights.js";
import {live} from "./state.js";
import {finishedOperations, groupIntoTasks, taskList} from "./tasks.js";

const PAGE = 200;
const KEPT = 100000; // more events would make the page slow
const GAPS_SHOWN = 3;
const DRAW_MS = 200;
const RETRY_MS = 3000;
const TYPING_MS = 300;

/** @param {ClusterEvent} event a forced quorum reuses indexes */
const keyOf = ({term, index, kind}) => `${term} ${index} ${kind}`;

/** The matching tasks or entries, newest first. They are drawn a page at a time, because there may be very many. */
function eventList() {
    const tasks = taskList(), entries = element("ol", {class: "events"}), count = element("p", {role: "status"});
    const more = element("button", {type: "button", hidden: true, onclick: older});
    const notices = element("div");
    const drawEntries = children(entries, (/** @type {ClusterEvent} */ event) => ({element: entryRow(event)}));
    /** @type {ClusterEvent[]} oldest first */
    let events = [];
    /** @type {ClusterEvent[]} */
    let gaps = [];
    /** @type {Map<string, Operation>} */
    let finished = new Map();
    let limit = PAGE, asTasks = true, dropped = 0;

    function draw() {
        const all = asTasks ? groupIntoTasks(events, finished) : [], total = asTasks ? all.length : events.length;

        tasks.draw(all.slice(0, limit));
        drawEntries(asTasks ? [] : events.slice(-limit).reverse().map((event) => [keyOf(event), event]));
        count.textContent = counted(total, asTasks ? "task" : "event") +
            (dropped > 0 ? `; ${counted(dropped, "older event")} not shown: use a filter, or clusterctl events` : "");
        more.hidden = total <= limit;
        more.textContent = `Show ${Math.min(total - limit, PAGE)} more`;
    }

    function older() {
        limit += PAGE;
        draw();
    }

    const drawSoon = gently(() => requestAnimationFrame(draw), DRAW_MS);

    new IntersectionObserver(([seen]) => seen.isIntersecting && older()).observe(more);
    return {
        element: element("section", {}, notices, count, tasks.element, entries, more),
        /** @param {ClusterEvent} event */
        add(event) {
            events.push(event);
            if (events.length > KEPT) {
                dropped += events.splice(0, KEPT / 10).length;
            }
            if (event.kind === "missing") {
                gaps = [event, ...gaps].slice(0, GAPS_SHOWN); // the list has all of them
                notices.replaceChildren(...gaps.map(gapNotice));
            }
            drawSoon();
        },
        /** @param {boolean} groups whether the entries that follow are shown as tasks */
        clear(groups) {
            [events, gaps, limit, asTasks, dropped] = [[], [], PAGE, groups, 0];
            notices.replaceChildren();
            draw();
        },
        async updateResults() {
            finished = await finishedOperations();
            drawSoon();
        },
    };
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
        const search = element("input", {type: "search", placeholder: "Text, VM or node"});
        const since = element("select", {}, ...[
            ["", "Most recent"], ["1h", "Last hour"], ["1d", "Last 24 hours"], ["7d", "Last 7 days"],
            ["3650d", "All"],
        ].map(([value, label]) => element("option", {value}, label)));
        const node = select("All", [...live.nodes.keys()], kind === "node" ? name : "");
        const vm = element("input", {list: "vm-names", value: kind === "vm" ? name : "", placeholder: "All"});
        const detail = element("select", {name: "detail"}, element("option", {value: "tasks"}, "Tasks"),
            element("option", {value: "entries"}, "All journal entries"));
        const failed = element("div"), list = eventList();
        /** @type {{stop: () => void}|null} */
        let source = null;
        let timer = 0;

        function begin() {
            const words = ["events", "--follow"];

            clearTimeout(timer);
            source?.stop();
            detail.disabled = search.value !== ""; // a search finds single entries
            list.clear(detail.value === "tasks" && !detail.disabled);
            failed.replaceChildren();
            for (const [option, control] of /** @type {const} */ ([
                ["--since", since], ["--node", node], ["--vm", vm], ["--search", search]])) {
                if (control.value !== "") {
                    words.push(option, control.value);
                }
            }
            source = follow(words, list.add, (error) => {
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
        vm.onchange = since.onchange = node.onchange = detail.onchange = begin;
        root.append(
            element("h2", {class: "aloud"}, "Events"),
            element("form", {class: "filter", role: "search", onsubmit: (e) => e.preventDefault()},
                field("Search", search), field("Period", since), !isOnlyOwner() && field("Node", node),
                field("VM", vm),
                field("Show", detail),
                element("datalist", {id: "vm-names"},
                    ...[...live.vms.keys()].slice(0, 1000).map((value) => element("option", {value})))),
            failed, list.element);
        begin();
        const results = keepCurrent(list.updateResults);

        return {
            update() {},
            close: () => {
                results.close();
                clearTimeout(timer);
                source?.stop();
            },
        };
    },
};
