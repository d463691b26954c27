/* parts.js - small components that several views share: links, menus, states and sizes. */
import {actions} from "./actions.js";
import {element} from "./dom.js";
import {live} from "./state.js";

const NAMED_NODES = 3; /* more nodes are only counted */
const SIZE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];

/**
 * Returns a view's URL: place("vm", "web1") is "#/vm/web1". Names may contain any characters.
 * @param {string[]} path
 */
export function place(...path) {
    return "#/" + path.map(encodeURIComponent).join("/");
}

/**
 * Returns a link to an object's page. Users choose the names, so they may have any length and text direction.
 * @param {"vm"|"node"|"volume"} kind
 * @param {string} name
 */
export function link(kind, name) {
    return element("a", {class: "name", href: place(kind, name), title: name}, element("bdi", {}, name));
}

/**
 * @param {"vm"|"node"} kind
 * @param {string[]} names
 */
export const links = (kind, names) => names.flatMap((name, i) => [i > 0 && ", ", link(kind, name)]);

/**
 * Returns the heading of an object's own view.
 * @param {string} kind
 * @param {string} name
 * @param {HTMLElement} [tools]
 */
export function heading(kind, name, tools) {
    return element("div", {class: "heading"}, element("h2", {}, `${kind} `, element("bdi", {}, name)), tools);
}

/** @param {[string, import("./dom.js").Child][]} all entries without a value are omitted */
export function facts(all) {
    return element("dl", {class: "facts"}, ...all.filter(([, value]) => value).flatMap(
        ([name, value]) => [element("dt", {}, name), element("dd", {}, value)]));
}

/** @param {string|null|undefined} text is shown below a value in a table */
export const remark = (text) => text && element("small", {}, text);

/**
 * Lists nodes that had some property when they were last reachable. Those that are now unknown are named apart.
 * @param {string[]} names
 */
export function nodeList(names) {
    const isUnknown = (/** @type {string} */ name) => live.nodes.get(name)?.state === "unknown";
    const known = names.filter((name) => !isUnknown(name)), unknown = names.filter(isUnknown);

    return element("span", {}, ...known.length > NAMED_NODES ? [counted(known.length, "node")] : links("node", known),
        names.length === 0 && "no node", remark(unknown.length > 0 ? `unknown: ${nodeNames(unknown)}` : null));
}

/** @param {string[]} names */
export const nodeNames = (names) => (names.length > NAMED_NODES ? counted(names.length, "node") : names.join(", "));

/** @param {number} n @param {string} noun */
export const counted = (n, noun) => `${n.toLocaleString()} ${noun}${n === 1 ? "" : "s"}`;

/**
 * Returns a drop-down menu with the actions for one object.
 * @param {"node"|"vm"} kind
 * @param {string} name
 */
export function menu(kind, name) {
    const list = element("div", {class: "list", tabindex: -1}); // Safari does not focus buttons on a click
    const details = element("details", {class: "menu", ontoggle: () => {
        list.replaceChildren((details.open && actions(kind, name)) || "");
    }, onkeydown: (event) => {
        if (event.key === "Escape" && details.open) {
            details.open = false;
            details.querySelector("summary")?.focus();
        }
    }}, element("summary", {"aria-label": `Actions for ${name}`, title: "Actions"}, "⋮"), list);

    details.addEventListener("focusout", (event) => { // elements have no onfocusout property
        details.open = details.contains(/** @type {Node|null} */ (event.relatedTarget)) && details.open;
    });
    return details;
}

/** The severity of each state, used as its CSS class. */
const WEIGHT = {
    online: "good", running: "good", active: "good", done: "good", ready: "good", up: "good",
    offline: "bad", unclean: "bad", fencing: "bad", failed: "bad", unknown: "unknown", failing: "bad",
    "timed-out": "bad", joining: "busy", starting: "busy", stopping: "busy", saving: "busy", restoring: "busy",
    migrating: "busy", draining: "busy", waking: "busy", asleep: "off", queued: "busy", waiting: "busy",
    ok: "good", receiving: "good", behind: "bad", unproven: "bad", new: "busy", copying: "busy",
    removing: "busy", partial: "bad", drained: "off", paused: "off", suspended: "off",
    refused: "bad", overdue: "bad", damaged: "bad", "in progress": "busy", frozen: "bad", hung: "bad",
    sleeping: "off", shortcomings: "bad", displaced: "busy",
};

/**
 * Returns the state to show for a VM. One whose guest does no work is not shown as running.
 * @param {Vm} vm
 */
export function shownState(vm) {
    if (vm.state === "paused" && vm.suspended) {
        return "suspended";
    }
    return vm.state !== "running" ? vm.state : vm.condition || (vm.guest === "hangs" ? "hung" : vm.state);
}

/**
 * Renders a state as an icon and clusterctl's name for it, so that states differ in more than their colour.
 * @param {string} word
 */
export function state(word) {
    const weight = /** @type {Record<string, string>} */ (WEIGHT)[word] || "idle";

    return element("span", {class: `state ${weight}`}, word);
}

/** @param {Vm|ClusterNode} object has a last known state only while its state is unknown */
export const lastKnown = ({last_known_state: word}) => (word ? `last known: ${word}` : "");

/** @param {ClusterNode} node shows its mode instead of "online" if it is draining or drained */
const shownNodeState = ({state: word, mode}) => (word === "online" && mode !== "active" ? mode : word);

/**
 * Renders the state of a VM or node, with the last known state beside an unknown one.
 * @param {Vm|ClusterNode} object
 */
export function stateOf(object) {
    return element("span", {}, state("wanted" in object ? shownState(object) : shownNodeState(object)), " ",
        lastKnown(object) && element("span", {class: "last-known"}, lastKnown(object)));
}

/** @type {Record<NonNullable<Vm["unknown_reason"]>, string>} */
const UNKNOWN_REASONS = {
    "no-quorum": "its node is unreachable", "node-lost": "its node is lost, and not fenced yet",
    storage: "it hangs without its disks", frozen: "its QEMU does not respond",
    "not-reported": "its node does not report it",
};

/** @param {Vm} vm has a reason only while its state is unknown */
export const whyUnknown = ({unknown_reason: reason}) => (reason ? UNKNOWN_REASONS[reason] : "");

/**
 * Formats a size as clusterctl does (size_text() in clusterd/common/units.c).
 * @param {number} bytes
 */
export function size(bytes) {
    let value = Math.round(bytes), unit = 0;

    for (; value >= 1024 && unit + 1 < SIZE_UNITS.length; unit++) {
        value = Math.floor(value) / 1024;
    }
    return `${Math.round(10 * value) / 10} ${SIZE_UNITS[unit]}`;
}

/** @param {number} mib */
export const memory = (mib) => size(mib * 1024 * 1024);

/** @param {number} share from 0 to 1 @param {string} text */
export function meter(share, text) {
    return element("span", {class: "space"},
        element("span", {class: "bar", style: `--used: ${100 * Math.min(share, 1)}%`}), text);
}

/** @param {Volume} volume */
export function spaceBar({size_bytes: total, free_bytes: free}) {
    return !total ? "-" : meter(1 - free / total, `${size(free)} of ${size(total)} free`);
}

/** @param {string[]} names */
export const tags = (names) => element("span", {class: "tags"},
    ...names.map((name) => element("bdi", {class: "label"}, name)));
