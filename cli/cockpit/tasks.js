/* tasks.js - the journal's entries as tasks: one row for each operation, command or incident. */
import {call} from "./clusterctl.js";
import {children, element} from "./dom.js";
import {entryRow, eventTime, linked} from "./entries.js";
import {state} from "./parts.js";
import {live} from "./state.js";

const REQUESTED = /^requested by (\S+?):?(?: |$)/;
const REJECTED = " - rejected: ";
const ENDED = /^operation \d+ ([\w-]+)(?:: ([^]*))?/;
const DISK_CHANGE = /[ (]action=([^ )]+)(?: name=([^ )]+))?/;
const BACKUP_END = /[ (]state=(done|failed|overdue|damaged|interrupted)\b/;
/** The kinds of entries that get a row although no operation or command has caused them. */
const INCIDENTS = new Set(["node-up", "node-lost", "node-left", "node-stopped", "node-isolated", "node-unsteady",
    "node-slow-disk", "quorum-forced", "quorum-outage", "feature-level", "vm-ended", "vm-guest", "vm-check",
    "guest-failure", "missing"]);

/** Entries without an operation ID that continue the latest task of another kind: the same user's, or the same VM's. */
const CONTINUES = new Map([["create", "create"], ["vm-hold", "create"], ["backup-report", "backup"],
    ["backup-hook", "backup"]]);

/** @typedef {{entries: ClusterEvent[], operation?: Operation}} Task */

/** @param {ClusterEvent} event is returned as the state with which it ends a backup, if it does */
function backupEnd({kind, text}) {
    return kind === "op-cancel" || (kind === "vm-backup" && text.includes(" cancel=")) ? "cancelled"
        : BACKUP_END.exec(text)?.[1];
}

/**
 * Whether the entry is the last of its task. An interrupted backup that was requested continues on the VM's next node.
 * @param {Task} task
 * @param {ClusterEvent} event
 */
function endsBackup({entries: [first]}, event) {
    const end = backupEnd(event);

    return end === "interrupted" ? first.kind !== "vm-backup" : Boolean(end);
}

/** @param {ClusterEvent} event */
const belongsToTask = ({op, kind, why}) =>
    op !== null || INCIDENTS.has(kind) || (REQUESTED.test(why || "") && kind !== "replica-report");

/** @param {ClusterEvent} event */
function topicOf({kind, vm, why, text}) {
    const topic = kind === "vm-backup" ? "backup" : CONTINUES.get(kind);
    const hasNeverBegun = text.includes(REJECTED) || (topic === "backup" && text.includes(" refused=yes"));

    return topic && !hasNeverBegun && `${topic} ${topic === "backup" ? vm : why}`;
}

/** @param {ClusterEvent} first a task's first entry */
const isBackup = ({kind}) => CONTINUES.get(kind) === "backup" || kind === "vm-backup";

/**
 * Returns the tasks, newest first.
 * @param {ClusterEvent[]} events oldest first
 * @param {Map<string, Operation>} finished the operations that the cluster still knows
 * @returns {[string, Task][]}
 */
export function groupIntoTasks(events, finished) {
    /** @type {Map<string, Task>} */
    const tasks = new Map();
    /** @type {Map<string, string>} the keys of the tasks that later entries may continue */
    const open = new Map();
    /** @type {Map<string|null, string>} the keys of the tasks that contain an operation, by its ID */
    const parents = new Map();
    /** @type {Task|undefined} */
    let vlan;

    for (const event of events) {
        if (event.kind === "node-vlans" && vlan?.entries.every((e, i) => i === 0 || e.node !== event.node)) {
            vlan.entries.push(event); // each node's first report after `vlan add`
        }
        if (!belongsToTask(event)) {
            continue;
        }
        const topic = topicOf(event);
        const begins = event.kind === "vm-backup" ? !backupEnd(event) : event.op !== null && event.kind !== "vm-hold";
        const key = (!begins && topic && open.get(topic)) || parents.get(event.op) || event.op ||
            `${event.gap ? "gap " : ""}${event.index}`;
        const task = tasks.get(key) || {entries: [], operation: live.operations.get(key) || finished.get(key)};

        task.entries.push(event);
        tasks.set(key, task);
        vlan = event.kind === "vlan-add" ? task : vlan;
        if (event.op !== null) {
            parents.set(event.op, key);
        }
        if (topic) {
            endsBackup(task, event) ? open.delete(topic) : open.set(topic, key);
        }
    }
    return [...tasks].reverse();
}

/** @returns {Promise<Map<string, Operation>>} */
export async function finishedOperations() {
    const {operations} = await call("ops", "list", "--all").catch(() => ({operations: []}));

    return new Map(operations.map((op) => [op.id, op]));
}

/** @param {ClusterEvent[]} entries of `vlan add`; the first node's error is returned */
function vlanError([command, ...reports]) {
    const failure = `cannot connect to VLAN '${command.text.split(" ")[1]}'`;

    return reports.find(({text}) => text.includes(failure))?.text;
}

/**
 * @param {Task} task of a backup
 * @returns {[string, string|undefined]|null} null if no entry ends it
 */
function backupResult(task) {
    const last = task.entries[task.entries.length - 1], end = backupEnd(last);

    return end && endsBackup(task, last) ? [end, end === "done" ? undefined : /: ([^]*)/.exec(last.text)?.[1]] : null;
}

/**
 * Returns the task's state and error. A task is in progress only while the cluster has an operation for it, because
 * a client that has died writes no last entry. The state is empty for an incident, and if it is no longer known.
 * @param {Task} task
 * @returns {[string, string|null|undefined]}
 */
function result(task) {
    const {entries, operation} = task, [first] = entries;
    const last = entries.find((e) => e.kind === "op-end" && e.op === (first.op ?? e.op));
    const end = ENDED.exec(last?.text || "");

    if (first.text.includes(REJECTED)) {
        return ["refused", first.text.split(REJECTED)[1]];
    }
    if (first.kind === "vlan-add" && vlanError(entries)) {
        return ["failed", vlanError(entries)];
    }
    if (first.kind === "missing") {
        return ["unknown", "Open this page on another node to see whether it has these events."];
    }
    if (isBackup(first) && !operation) {
        return backupResult(task) || ["no result", null];
    }
    if (end) {
        return [end[1], end[1] === "done" ? null : end[2]];
    }
    if (operation) {
        return [operation.state === "running" ? "in progress" : operation.state, operation.error];
    }
    return [!first.op && REQUESTED.test(first.why || "") ? "done" : "", null];
}

/** @param {ClusterEvent[]} entries of a task; a command is spelled as it is typed */
function title(entries) {
    const [first] = entries, named = entries.find((entry) => entry.vm) || first;
    const text = first.text.split(REJECTED)[0].replace(/: operation started$/, "");
    const command = isBackup(first) ? "vm backup" : first.kind === "create" &&
        /[ (]command=(.*?) order=/.exec(text)?.[1];
    const [, change, name = ""] = first.kind === "vm-disk-change" && DISK_CHANGE.exec(text) || [];

    if (change) {
        return linked(`vm ${change.includes("-") ? change.replace("-", " ") : `disk ${change}`} ${first.vm} ${name}`,
            first);
    }
    if (command) {
        return linked(`${command} ${named.vm || ""}`, named);
    }
    return linked(text.startsWith(`${first.kind} `) ? text.replace(first.kind, first.kind.replace("-", " ")) : text,
        first);
}

/** @param {Task} task */
function requester({entries: [{kind, why}], operation}) {
    return (kind !== "backup-report" && REQUESTED.exec(why || "")?.[1]) || operation?.by || "cluster";
}

function taskRow() {
    const line = element("summary"), list = element("ol", {class: "events"});
    const details = element("details", {ontoggle: drawEntries}, line, list);
    /** @type {ClusterEvent[]} */
    let entries = [];
    let drawn = "";

    function drawEntries() {
        list.replaceChildren(...details.open ? entries.map(entryRow) : []);
    }

    return {
        element: element("li", {}, details),
        /** @param {Task} task */
        set(task) {
            const [first] = task.entries, [word, error] = result(task);

            if (drawn === (drawn = `${task.entries.length} ${word} ${error}`)) {
                return;
            }
            ({entries} = task);
            line.replaceChildren(eventTime(first),
                element("span", {class: "who"}, requester(task)),
                element("span", {class: "what"}, ...title(entries), error && element("small", {}, error)),
                word ? state(word) : element("span"));
            drawEntries();
        },
    };
}

/** @returns {{element: HTMLElement, draw: (tasks: [string, Task][]) => void}} */
export function taskList() {
    const list = element("ol", {class: "tasks"});

    return {element: list, draw: children(list, taskRow)};
}
