/* view_backups.js - #/backups: the backup state of all VMs, those that need attention first. */
import {offer} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {listing, tab} from "./listing.js";
import {when} from "./moments.js";
import {place, remark, state} from "./parts.js";

const ROWS = 200;
const REFRESH_MS = 10000;
const STATES = ["damaged", "failed", "overdue", "shortcomings", "never", "in progress", "not scheduled", "ok"];

/** @typedef {{name: string, backup?: VmDetails["backup"], state: string}} Backups */

/** @param {VmDetails["backup"]} backup */
function stateOf(backup) {
    const {damage, node, error, overdue, next, last, shortcomings} = backup || {};
    const conditions = {
        damaged: damage, "in progress": node, failed: error, overdue, shortcomings: shortcomings?.length,
        "not scheduled": !next, never: !last,
    };

    return Object.entries(conditions).find(([, holds]) => holds)?.[0] || "ok";
}

export const backups = tab("backups", "Backups", () => {
    const counts = element("p", {class: "counts"});

    return [listing(/** @type {Listing<Backups>} */ ({
        title: "Backups of all VMs", place: "allBackups", intro: counts, rows: ROWS, refreshMs: REFRESH_MS,
        empty: "There are no VMs.",
        async load() {
            /** @type {{vms: Omit<Backups, "state">[]}} */
            const {vms} = await call("vm", "list");
            const all = vms.map(({name, backup}) => ({name, backup, state: stateOf(backup)}));
            const groups = STATES.map((word) => all.filter((vm) => vm.state === word));

            counts.replaceChildren(...groups.filter((group) => group.length > 0).map((group) =>
                element("span", {}, state(group[0].state), ` ${group.length.toLocaleString()}`)));
            return groups.flat();
        },
        key: ({name}) => name,
        columns: {
            VM: ({name}) => element("a", {class: "name", href: place("vm", name, "backups")}, element("bdi", {}, name)),
            State: (vm) => [state(vm.state),
                remark(vm.backup?.damage || vm.backup?.error || vm.backup?.shortcomings?.[0]?.text)],
            "Last backup": ({backup}) => (backup?.last ? when(backup.last) : "-"),
            "Next backup": ({backup}) => (backup?.next ? when(backup.next) : "-"),
            Directory: ({backup}) => element("span", {class: "path"}, backup?.to || "-"),
        },
        buttons: ({name}) => offer("backups", {name, values: {1: [name]}}),
    }))];
});
