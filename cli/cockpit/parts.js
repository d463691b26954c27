/* parts.js - small components that several views share: links, menus, states and sizes. */
import {actions} from "./actions.js";
import {element} from "./dom.js";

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
    offline: "bad", unclean: "bad", fencing: "bad", failed: "bad", unknown: "bad", failing: "bad", "timed-out": "bad",
    joining: "busy", starting: "busy", stopping: "busy", saving: "busy", restoring: "busy", migrating: "busy",
    draining: "busy", waking: "busy", asleep: "off", queued: "busy", waiting: "busy",
    ok: "good", receiving: "good", behind: "bad", unproven: "bad", new: "busy", copying: "busy",
    removing: "busy", partial: "bad", drained: "off", paused: "off", suspended: "off",
    refused: "bad", overdue: "bad", damaged: "bad", "in progress": "busy", frozen: "bad", hung: "bad",
    sleeping: "off", shortcomings: "bad",
};

/**
 * Returns the state to show for a VM. One whose guest does no work is not shown as running.
 * @param {Vm} vm
 */
export const shownState = (vm) =>
    (vm.state !== "running" ? vm.state : vm.condition || (vm.guest === "hangs" ? "hung" : vm.state));

/**
 * Renders a state as an icon and clusterctl's name for it, so that states differ in more than their colour.
 * @param {string} word
 */
export function state(word) {
    const weight = /** @type {Record<string, string>} */ (WEIGHT)[word] || "idle";

    return element("span", {class: `state ${weight}`}, word);
}

/** @param {number} mib */
export function memory(mib) {
    return mib < 1024 || (mib < 10240 && mib % 1024) ? `${mib} MiB`
        : mib < 1048576 ? `${Math.round(mib / 102.4) / 10} GiB` : `${Math.round(mib / 104857.6) / 10} TiB`;
}

/** @param {number} bytes */
export function size(bytes) {
    return memory(Math.round(bytes / 1048576));
}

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
