/* view_vm.js - #/vm/NAME and #/vm/NAME/TAB: a VM's page. */
import {actions, toolbar} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {combined} from "./listing.js";
import {loadCharts} from "./load.js";
import {heading, place} from "./parts.js";
import {problems} from "./problems.js";
import {may} from "./rights.js";
import {everything, live} from "./state.js";
import {story} from "./story.js";
import {backupCard, snapshotCard} from "./vm_backups.js";
import {bootCard, diskCard, nicCard, sizeCard} from "./vm_devices.js";
import {summary} from "./vm_summary.js";

/** @type {{path: string, title: string, level?: Level, parts: (name: string, details: SharedDetails) => Part[]}[]} */
const TABS = [
    {path: "", title: "Summary", parts: (name, details) => [summary(name, details)]},
    {path: "hardware", title: "Hardware",
        parts: (name, {get}) => [sizeCard(name, get), diskCard(name, get), nicCard(name, get),
            ...may("admin", []) ? [bootCard(name, get)] : []]},
    {path: "snapshots", title: "Snapshots", level: "operate", parts: (name) => [snapshotCard(name)]},
    {path: "backups", title: "Backups", parts: (name, {get}) => [backupCard(name, get)]},
    {path: "load", title: "Load", parts: (name) => [loadCharts("vm", name)]},
    {path: "events", title: "Events", parts: (name) => [story("vm", name)]},
];

/**
 * Runs `vm show` for the cards, which share one answer for each change of the state.
 * @param {string} name
 * @returns {SharedDetails}
 */
function sharedDetails(name) {
    /** @type {Promise<VmDetails>|null} */
    let answer = null;

    return {
        get: () => answer || (answer = call("vm", "show", ...may("admin", []) ? ["--domain"] : [], "--", name)),
        expire: () => (answer = null),
    };
}

/** @param {HTMLElement} root @param {string} name @param {string} path of the tab */
function showExisting(root, name, path) {
    const tools = toolbar(() => actions("vm", name)), wrong = problems((p) => p.about === name);
    const tabs = TABS.filter(({level}) => !level || may(level, [name])), details = sharedDetails(name);
    const current = tabs.find((tab) => tab.path === path) || tabs[0], parts = current.parts(name, details);

    /** @param {Change} change */
    function update(change) {
        if (change.cluster || change.command || change.vms.has(name)) {
            details.expire();
        }
        if (change.vms.has(name)) {
            tools.update();
        }
    }

    root.append(heading("VM", name, tools.element), wrong.element,
        element("nav", {class: "tabs", "aria-label": "VM"}, ...tabs.map((tab) => element("a", {
            href: place("vm", name, ...tab.path ? [tab.path] : []), "aria-current": tab === current && "page",
        }, tab.title))), ...parts.map((part) => part.element));
    wrong.update(everything());
    return combined({update}, wrong, ...parts);
}

/** @type {View} */
export const vm = {
    path: "vm",
    title: "VM",
    parent: "vms",
    show(root, [name = "", tab = ""]) {
        /** @type {Shown} */
        let shown = {};
        /** @type {boolean|null} */
        let existed = null;

        /** @param {Change} [change] */
        function update(change) {
            if (existed === (existed = live.vms.has(name))) {
                change && shown.update?.(change);
                return;
            }
            shown.close?.();
            root.replaceChildren(...existed ? [] : [heading("VM", name),
                element("section", {role: "alert"}, `VM '${name}' does not exist.`)]);
            shown = existed ? showExisting(root, name, tab) : {};
        }

        update();
        return {update, close: () => shown.close?.()};
    },
};
