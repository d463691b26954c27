/* vm_backups.js - the cards for a VM's snapshots and backups. */
import {offer} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {trouble} from "./hints.js";
import {listing} from "./listing.js";
import {when} from "./moments.js";
import {facts, place, remark, state} from "./parts.js";
import {may} from "./rights.js";
import {live} from "./state.js";

/** @typedef {{name: string, time_ms: number, description: string|null, current: boolean}} Snapshot */
/** @typedef {RecoveryPoint & {integrity?: string, vm: string, folder: string, clusterVm?: string|null}} Point */

/** The states of a VM's backups that need attention. */
const BAD_STATES = ["damaged", "failed", "overdue", "shortcomings"];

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

/** @param {string} word a state of a VM's backups */
export const backupState = (word) => state(word.replace("-", " "));

/**
 * Returns the time of the VM's newest recovery point, and what is wrong with its backups.
 * @param {BackupState|undefined} backup
 */
export function lastBackup(backup) {
    return element("span", {}, backup?.newest ? when(backup.newest) : "never",
        backup && BAD_STATES.includes(backup.state)
            && element("div", {}, backupState(backup.state), backup.reason && ` ${backup.reason}`));
}

/** @param {string} path is a link to its contents for those who may read them */
export const directoryLink = (path) =>
    element(may("admin", []) ? "a" : "span", {class: "path", href: may("admin", []) && place("backups", path)}, path);

/** @param {string} name of a VM @param {BackupState|undefined} backup */
export const cancelButton = (name, backup) => backup?.operation && offer("operation",
    {name: `the backup of ${name}`, values: {1: [backup.operation.id]}}, backup.operation);

/**
 * Returns `read` for slow storage: it is repeated only if its key has changed, or if it has failed.
 * @template T
 * @returns {(key: unknown, read: () => Promise<T>) => Promise<T>}
 */
export function readOnChange() {
    /** @type {{key: string, answer: Promise<T>}|null} */
    let last = null;

    return (key, read) => {
        if (last?.key !== JSON.stringify(key)) {
            last = {key: JSON.stringify(key), answer: read()};
            last.answer.catch(() => (last = null));
        }
        return last.answer;
    };
}

/** @param {string} directory @returns {Promise<BackupList>} */
export const readDirectory = (directory) => call("vm", "restore", "--list", "--", directory);

/** @param {string[]|undefined} nodes have made backups that this node does not see */
export const elsewhere = (nodes) => (nodes?.length ? element("p", {class: "note"},
    `Backups that were made on ${nodes.join(", ")} are missing here. To restore them, open this page there.`) : "");

/** @param {BackupHistory} history @returns {Point[]} newest first */
export const pointsOf = ({vm, folder, cluster_vm: clusterVm, points}) =>
    points.map(({time_ms, quiesced, integrity}) => ({time_ms, quiesced, integrity, vm, folder, clusterVm})).reverse();

/** @type {Listing<Point>["columns"]} */
export const POINT_COLUMNS = {
    "Recovery point": (point) => when(new Date(point.time_ms)),
    Consistency: (point) => (point.quiesced ? "quiesced" : "crash-consistent"),
};

/** @param {Point} point */
export const pointKey = ({folder, time_ms: time}) => `${time} ${folder}`;

/** @param {Point} point */
export const restoreButtons = (point) => offer("backup", {
    name: `${point.clusterVm ?? point.vm} as of ${when(new Date(point.time_ms))}`,
    values: {1: [point.folder], "--point": [new Date(point.time_ms).toISOString()]},
}, live.vms.get(point.clusterVm ?? "") || {});

/** @param {VmBackupDirectory} directory */
function lastResult({path, result, ended, error}) {
    return element("div", {}, directoryLink(path), " ", state(result), ended && ` ${when(ended)}`,
        error && element("div", {}, remark(error)));
}

/** @param {VmDetails} vm */
function schedule({name, settings, backup}) {
    const operation = backup?.operation, directories = backup?.directories ?? [];

    return facts([
        ["State", element("span", {}, backupState(backup?.state ?? "never"), operation?.node && ` on ${operation.node}`,
            " ", cancelButton(name, backup))],
        ["Last backup", backup?.newest && when(backup.newest)],
        ["Schedule", backup?.schedule ?? settings.backup],
        ["Directory", backup?.to],
        ["Next backup", backup?.next && when(backup.next)],
        ["Damage", backup?.damage],
        ["Shortcomings", backup?.shortcomings?.map(({text}) => text).join("; ")],
        ["Last results", directories.length > 0 && element("div", {}, ...directories.map(lastResult))],
    ]);
}

/**
 * Returns the VM's recovery points in all its directories, newest first, and notes on those that cannot be listed.
 * @param {VmDetails} vm
 */
async function recoveryPoints({uuid, backup}) {
    /** @type {Map<string, Point>} a directory may have two names */
    const points = new Map();
    const notes = [];

    for (const {path} of backup?.directories.filter(({newest}) => newest) || []) {
        try {
            const found = await readDirectory(path), own = found.backups.filter((history) => history.uuid === uuid);

            own.flatMap(pointsOf).forEach((point) => points.set(pointKey(point), point));
            notes.push(own.length > 0 ? "" : elsewhere(found.other_nodes));
        } catch (error) {
            notes.push(trouble(/** @type {Error} */ (error)));
        }
    }
    return {points: [...points.values()].sort((a, b) => b.time_ms - a.time_ms), notes};
}

/** @param {string} name of a VM, whose recovery points in backup_to are all that operators may list */
async function reportedPoints(name) {
    const {points} = /** @type {RecoveryPointList} */ (await call("vm", "backup", "--list", "--", name));

    return {points: points.map((point) => ({...point, vm: name, folder: ""})).reverse(), notes: []};
}

/**
 * @param {string} name
 * @param {() => Promise<VmDetails>} details
 */
export function backupCard(name, details) {
    const mayRestore = may("admin", []), mayList = may("operate", [name]), read = readOnChange();
    const known = element("div"), notes = element("div");
    let drawn = "";

    async function load() {
        const vm = await details(), now = schedule(vm);

        if (drawn !== (drawn = now.textContent ?? "")) { // otherwise its button would lose the focus
            known.replaceChildren(now);
        }
        if (!mayList) {
            return [];
        }
        const found = await read([vm.backup?.directories, vm.backup?.damage],
            () => (mayRestore ? recoveryPoints(vm) : reportedPoints(name)));

        notes.replaceChildren(...found.notes);
        return found.points;
    }

    return listing(/** @type {Listing<Point>} */ ({
        title: "Backups", place: "backups", subject: {name, values: {1: [name]}}, load,
        intro: element("div", {}, known, notes),
        empty: mayRestore ? "No recovery points were found." : mayList ? "The backup directory has no recovery points."
            : "Only operators and administrators can list recovery points.",
        key: pointKey,
        columns: {
            ...POINT_COLUMNS,
            ...mayRestore && {Directory: ({folder}) => directoryLink(folder.replace(/\/[^/]*$/, ""))},
        },
        buttons: restoreButtons,
    }));
}
