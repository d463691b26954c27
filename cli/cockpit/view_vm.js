/* view_vm.js - #/vm/NAME and #/vm/NAME/TAB: a VM's page. */
import {actions, toolbar} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {combined, objectView} from "./listing.js";
import {loadCharts} from "./load.js";
import {heading, place} from "./parts.js";
import {problems} from "./problems.js";
import {shared} from "./refresh.js";
import {may} from "./rights.js";
import {everything} from "./state.js";
import {story} from "./story.js";
import {vms} from "./view_vms.js";
import {backupCard, snapshotCard} from "./vm_backups.js";
import {bootCard, diskCard, nicCard, sizeCard} from "./vm_devices.js";
import {summary} from "./vm_summary.js";

/** @typedef {() => Promise<VmDetails>} Details */

/** @type {{path: string, title: string, need?: Need, parts: (name: string, details: Details) => Part[]}[]} */
const TABS = [
    {path: "", title: "Summary", parts: (name, details) => [summary(name, details)]},
    {path: "hardware", title: "Hardware",
        parts: (name, details) => [sizeCard(name, details), diskCard(name, details), nicCard(name, details),
            ...may("admin", []) ? [bootCard(name, details)] : []]},
    {path: "snapshots", title: "Snapshots", need: {level: "operate", own: true},
        parts: (name) => [snapshotCard(name)]},
    {path: "backups", title: "Backups", need: {level: "view"}, parts: (name, details) => [backupCard(name, details)]},
    {path: "load", title: "Load", parts: (name) => [loadCharts("vm", name)]},
    {path: "events", title: "Events", parts: (name) => [story("vm", name)]},
];

export const vm = objectView("vm", "VM", vms, (root, name, [path = ""]) => {
    const tools = toolbar(() => actions("vm", name)), wrong = problems((p) => p.about === name);
    const details = shared(() => call("vm", "show", ...may("admin", []) ? ["--domain"] : [], "--", name));
    const tabs = TABS.filter(({need}) => !need || may(need, [name]));
    const current = tabs.find((tab) => tab.path === path) || tabs[0], parts = current.parts(name, details);

    root.append(heading("VM", name, tools.element), wrong.element,
        element("nav", {class: "tabs", "aria-label": "VM"}, ...tabs.map((tab) => element("a", {
            href: place("vm", name, ...tab.path ? [tab.path] : []), "aria-current": tab === current && "page",
        }, tab.title))), ...parts.map((part) => part.element));
    wrong.update(everything());
    return combined(tools, wrong, ...parts);
});
