/* vm_backups.js - the cards for a VM's snapshots and backups. */
import {offer} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {listing} from "./listing.js";
import {when} from "./moments.js";
import {facts} from "./parts.js";
import {may} from "./rights.js";
import {live} from "./state.js";

/** @typedef {{name: string, time_ms: number, description: string|null, current: boolean}} Snapshot */
/** @typedef {{time_ms: number, quiesced: boolean, folder: string}} RecoveryPoint */

/** @param {string} name */
export function snapshotCard(name) {
    return listing(/** @type {Listing<Snapshot>} */ ({
        title: "Snapshots", place: "snapshots", subject: {name, values: {1: [name]}}, empty: "The VM has no snapshots.",
        load: async () => (await call("vm", "snapshot", "list", "--", name)).snapshots,
        key: (snapshot) => snapshot.name,
        columns: {
            Name: (snapshot) => [snapshot.name, snapshot.current && element("span", {class: "label"}, "current")],
            Created: (snapshot) => (snapshot.time_ms ? when(new Date(snapshot.time_ms)) : "-"),
            Description: (snapshot) => snapshot.description || "-",
        },
        buttons: (snapshot) => offer("snapshot",
            {name: `snapshot ${snapshot.name} of ${name}`, values: {1: [name], 2: [snapshot.name]}}),
    }));
}

/** @param {VmDetails} vm */
function schedule({settings, backup}) {
    return facts([
        ["Schedule", backup?.schedule ?? settings.backup],
        ["Directory", backup?.to ?? settings.backup_to],
        ["Last backup", backup?.last && `${when(backup.last)}${backup.overdue ? " (overdue)" : ""}`],
        backup?.node ? ["In progress", `on node ${backup.node}`] : ["Next backup", backup?.next && when(backup.next)],
        ["Shortcomings", backup?.shortcomings?.map(({text}) => text).join("; ")],
        ["Last error", backup?.error || backup?.request?.error],
    ]);
}

/**
 * Returns the recovery points, newest first, in the VM's backup directory and in that of its last manual backup.
 * @param {VmDetails} vm
 * @returns {Promise<RecoveryPoint[]>}
 */
async function recoveryPoints({uuid, settings, backup}) {
    const directories = new Set([backup?.last && (backup.to ?? settings.backup_to), backup?.request?.folder]);
    /** @type {Map<number, RecoveryPoint>} */
    const points = new Map();

    for (const directory of directories) {
        /** @type {{backups: {uuid: string, folder: string, points: RecoveryPoint[]}[]}} */
        const {backups} = directory ? await call("vm", "restore", "--list", "--", directory) : {backups: []};

        backups.filter((found) => found.uuid === uuid).forEach(({folder, points: all}) =>
            all.forEach((point) => points.set(point.time_ms, {...point, folder})));
    }
    return [...points.values()].sort((a, b) => b.time_ms - a.time_ms);
}

/**
 * @param {string} name
 * @param {() => Promise<VmDetails>} details
 */
export function backupCard(name, details) {
    const intro = element("div"), mayRestore = may("admin", []), mayList = may("operate", [name]);
    /** @type {Promise<RecoveryPoint[]>} */
    let points = Promise.resolve([]);
    let listed = "";

    async function load() {
        const vm = await details(), now = JSON.stringify([vm.backup, vm.settings.backup_to]);

        intro.replaceChildren(schedule(vm));
        if (mayList && listed !== now) { // reading the backup storage is slow
            points = mayRestore ? recoveryPoints(vm)
                : call("vm", "backup", "--list", "--", name).then((answer) => answer.points.reverse());
            listed = now;
        }
        return points;
    }

    return listing(/** @type {Listing<RecoveryPoint>} */ ({
        title: "Backups", place: "backups", subject: {name, values: {1: [name]}}, intro, load,
        empty: mayList ? "No backups are known." : "Only operators and administrators can list backups.",
        key: (point) => String(point.time_ms),
        columns: {
            "Recovery point": (point) => when(new Date(point.time_ms)),
            Consistency: (point) => (point.quiesced ? "quiesced" : "crash-consistent"),
        },
        buttons: (point) => offer("backup", {
            name: `${name} as of ${when(new Date(point.time_ms))}`,
            values: {1: [point.folder], "--point": [new Date(point.time_ms).toISOString()]},
        }, live.vms.get(name) || {}),
    }));
}
