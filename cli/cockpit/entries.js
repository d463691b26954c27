/* entries.js - shows one entry of the journal. */
import {element} from "./dom.js";
import {when} from "./moments.js";
import {link} from "./parts.js";
import {live} from "./state.js";

/**
 * Turns quoted VM and node names in the text into links. In a text without quotes, links the event's own VM and node.
 * @param {string} text
 * @param {ClusterEvent} [event]
 * @returns {(Node|string)[]}
 */
export function linked(text, event) {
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

/**
 * Says which events this node lacks, and where to find them.
 * @param {ClusterEvent} event of the kind "missing"
 */
export function gapNotice({text, gap}) {
    const period = [gap?.from && `from ${when(gap.from)}`, gap?.until && `until ${when(gap.until)}`].filter(Boolean);

    return element("div", {class: "trouble gap", role: "note"},
        element("p", {}, text[0].toUpperCase(), text.slice(1), "."),
        element("p", {class: "hint"}, period.length > 0 && `The gap lasts ${period.join(" ")}. `,
            "Open this page on another node to see whether it has these events."));
}

/** @param {ClusterEvent} event */
export const eventTime = ({time}) => element("time", {datetime: time, title: time}, time ? when(time) : "-");

/** @param {ClusterEvent} event */
export function entryRow(event) {
    const {text} = event, why = event.why && !text.includes(event.why) && event.why;
    const unnamed = (/** @type {string|null} */ name) => name && !text.includes(`'${name}'`) &&
        (text.includes("'") || !text.split(" ").includes(name, 1));

    return element("li", {},
        eventTime(event), " ",
        !text.startsWith(event.kind) && element("span", {class: "kind"}, event.kind), " ",
        element("span", {class: "text"}, ...linked(text, event)),
        event.vm && unnamed(event.vm) && element("span", {}, " ", link("vm", event.vm)),
        // Omit the node of "op-begin": it is the VM's previous node, and would suggest that the operation ran there.
        event.node && event.kind !== "op-begin" && unnamed(event.node) &&
            element("span", {}, " ", link("node", event.node)),
        why && element("p", {class: "why"}, "reason: ", ...linked(why)));
}
