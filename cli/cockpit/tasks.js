/* tasks.js - the journal's entries as tasks: one row for each operation, command or incident. */
import {call} from "./clusterctl.js";
import {children, element} from "./dom.js";
import {entryRow, linked} from "./entries.js";
import {when} from "./moments.js";
import {state} from "./parts.js";
import {live} from "./state.js";

const REQUESTED = /^requested by (\S+?):?(?: |$)/;
const REJECTED = " - rejected: ";
const ENDED = /^operation \d+ ([\w-]+)(?:: ([^]*))?/;
/** The kinds of entries that get a row although no operation or command has caused them. */
const INCIDENTS = new Set(["node-up", "node-lost", "node-left", "node-stopped", "node-isolated", "node-unsteady",
    "quorum-forced", "quorum-outage", "feature-level", "vm-ended", "vm-guest", "vm-check"]);

/** @typedef {{entries: ClusterEvent[], operation?: Operation}} Task */

/**
 * Returns the tasks, newest first.
 * @param {ClusterEvent[]} events oldest first
 * @param {Map<string, Operation>} finished the operations that the cluster still knows
 * @returns {[string, Task][]}
 */
export function groupIntoTasks(events, finished) {
    /** @type {Map<string, Task>} */
    const tasks = new Map();

    for (const event of events.filter((e) => e.op || INCIDENTS.has(e.kind) || REQUESTED.test(e.why || ""))) {
        const key = event.op || String(event.index);
        const task = tasks.get(key) || {entries: [], operation: live.operations.get(key) || finished.get(key)};

        task.entries.push(event);
        tasks.set(key, task);
    }
    return [...tasks].reverse();
}

/** @returns {Promise<Map<string, Operation>>} */
export async function finishedOperations() {
    /** @type {{operations: Operation[]}} */
    const {operations} = await call("ops", "list", "--all").catch(() => ({operations: []}));

    return new Map(operations.map((op) => [op.id, op]));
}

/**
 * Returns the task's state and error. The state is empty for an incident, and if it is no longer known.
 * @param {Task} task
 * @returns {[string, string|null|undefined]}
 */
function result({entries, operation}) {
    const [first] = entries, end = ENDED.exec(entries.find((e) => e.kind === "op-end")?.text || "");

    if (first.text.includes(REJECTED)) {
        return ["refused", first.text.split(REJECTED)[1]];
    }
    if (end) {
        return [end[1], end[1] === "done" ? null : end[2]];
    }
    if (operation) {
        return [operation.state === "running" ? "in progress" : operation.state, operation.error];
    }
    return [!first.op && REQUESTED.test(first.why || "") ? "done" : "", null];
}

/** @param {ClusterEvent} first a task's first entry; a command is spelled as it is typed */
function title(first) {
    const text = first.text.split(REJECTED)[0].replace(/: operation started$/, "");

    return linked(text.startsWith(`${first.kind} `) ? text.replace("-", " ") : text, first);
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
            line.replaceChildren(element("time", {datetime: first.time, title: first.time}, when(first.time)),
                element("span", {class: "who"},
                    REQUESTED.exec(first.why || "")?.[1] || task.operation?.by || "cluster"),
                element("span", {class: "what"}, ...title(first), error && element("small", {}, error)),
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
