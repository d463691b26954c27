/* view_backups.js - #/backups: the known backup directories, and the backup state of all VMs, those that need attention
   first. #/backups/DIRECTORY: the VMs and recovery points in a directory. */
import {offer} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {combined, listing} from "./listing.js";
import {when} from "./moments.js";
import {heading, place, remark} from "./parts.js";
import {shared} from "./refresh.js";
import {may} from "./rights.js";
import {
    POINT_COLUMNS, backupState, cancelButton, directoryLink, elsewhere, pointKey, pointsOf, readDirectory,
    readOnChange, restoreButtons,
} from "./vm_backups.js";

const ROWS = 200;
const STATES = ["damaged", "failed", "overdue", "shortcomings", "never", "in-progress", "not-scheduled", "ok"];

/** @typedef {() => Promise<BackupOverview>} Overview */
/** @typedef {import("./vm_backups.js").Point} Point */

/** @param {string|null|undefined} time */
const whenOrNone = (time) => (time ? when(time) : "-");

/** @param {string} name */
const vmLink = (name) => element("a", {class: "name", href: place("vm", name, "backups")}, element("bdi", {}, name));

/** @param {Overview} overview */
function vmStates(overview) {
    const counts = element("p", {class: "counts"});

    return listing(/** @type {Listing<VmBackups>} */ ({
        title: "Backups of all VMs", place: "allBackups", intro: counts, rows: ROWS, empty: "There are no VMs.",
        async load() {
            const {vms} = await overview();
            const groups = STATES.map((word) => vms.filter(({backup}) => backup.state === word));

            counts.replaceChildren(...groups.filter((group) => group.length > 0).map((group) =>
                element("span", {}, backupState(group[0].backup.state), ` ${group.length.toLocaleString()}`)));
            return groups.flat();
        },
        key: ({name}) => name,
        columns: {
            VM: ({name}) => vmLink(name),
            State: ({backup}) => [backupState(backup.state), remark(backup.reason)],
            "Last backup": ({backup}) => [whenOrNone(backup.newest),
                backup.newest_in && element("small", {}, directoryLink(backup.newest_in))],
            "Next backup": ({backup}) => [whenOrNone(backup.next),
                backup.next && element("small", {class: "path"}, backup.to)],
        },
        buttons: ({name, backup}) => cancelButton(name, backup) || offer("backups", {name, values: {1: [name]}}),
    }));
}

function directoryForm() {
    const input = element("input",
        {type: "text", name: "directory", required: true, pattern: "/.*", title: "An absolute path"});

    return element("form", {class: "filter", onsubmit(event) {
        event.preventDefault();
        location.hash = place("backups", input.value);
    }}, element("label", {class: "field"}, "Another directory", input), element("button", {type: "submit"}, "Open"));
}

/** @param {Overview} overview */
function directories(overview) {
    return listing(/** @type {Listing<BackupDirectory>} */ ({
        title: "Backup directories", empty: "No directory with backups is known.",
        intro: may("admin", []) ? directoryForm() : undefined,
        load: async () => (await overview()).directories,
        key: ({path}) => path,
        columns: {
            Directory: ({path}) => directoryLink(path),
            "Current VMs": ({vms}) => vms.toLocaleString(),
            "Last backup": ({newest}) => whenOrNone(newest),
            "Written by": ({nodes}) => nodes.join(", ") || "-",
        },
    }));
}

/** @param {{vm: string, clusterVm?: string|null}} backup */
const vmOfBackup = ({vm, clusterVm}) => (clusterVm ? [vmLink(clusterVm), clusterVm !== vm && remark(`was ${vm}`)]
    : [element("bdi", {}, vm), remark("not in the cluster")]);

/**
 * @param {string} path
 * @param {Overview} overview
 */
function contents(path, overview) {
    const read = readOnChange(), note = element("div");

    /** @returns {Promise<BackupHistory[]>} */
    async function histories() {
        const known = await overview();
        const found = await read([known.directories.filter((d) => path.startsWith(d.path)),
            known.vms.map(({name}) => name)], () => readDirectory(path));

        note.replaceChildren(elsewhere(found.other_nodes));
        return found.backups;
    }

    return [listing(/** @type {Listing<BackupHistory>} */ ({
        title: "VMs", intro: note, load: histories, empty: "The directory has no backups on this node.",
        key: ({folder}) => folder,
        columns: {
            VM: ({vm, cluster_vm: clusterVm}) => vmOfBackup({vm, clusterVm}),
            "Recovery points": ({points, error, damage}) => [String(points.length), remark(error || damage)],
            Newest: ({points}) => (points.length > 0 ? when(new Date(points[points.length - 1].time_ms)) : "-"),
            Subdirectory: ({folder}) =>
                element("a", {class: "path", href: place("backups", folder)}, folder.replace(/.*\//, "")),
        },
    })), listing(/** @type {Listing<Point>} */ ({
        title: "Recovery points", rows: ROWS, empty: "There are no recovery points.",
        load: async () => (await histories().catch(() => [])).flatMap(pointsOf), // the other card shows the error
        key: pointKey,
        columns: {VM: vmOfBackup, ...POINT_COLUMNS, Integrity: ({integrity}) => integrity},
        buttons: restoreButtons,
    }))];
}

/** @type {View} */
export const backups = {
    path: "backups",
    title: "Backups",
    listed: true,
    show(root, [path]) {
        const overview = /** @type {Overview} */ (shared(() => call("vm", "backup", "--list")));
        const parts = path ? contents(path, overview) : [directories(overview), vmStates(overview)];

        root.append(path ? heading("Backups in", path) : element("h2", {class: "aloud"}, "Backups"),
            ...parts.map((part) => part.element));
        return combined(...parts);
    },
};
