/* progress.js - shows started operations: their progress from the live state, then their result from clusterctl. */
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {hint, trouble} from "./hints.js";
import {seconds} from "./moments.js";
import {state} from "./parts.js";
import {keepCurrent} from "./refresh.js";
import {live, watch} from "./state.js";

const ROWS_MAX = 200; /* of a longer list, the operations that are done are only counted */
const RESULTS_MS = 500;
const STATES = ["done", "failed", "timed-out", "cancelled", "finished", "running", "queued"];

/**
 * Describes an operation as clusterctl does: "web1: live-migrate node1 -> node2"
 * @param {Operation} op
 */
export function describe(op) {
    const way = op.to && (op.from ? ` ${op.from} -> ${op.to}` : ` on ${op.to}`);

    return `${op.vms?.join(", ") || op.vm || op.node || op.volume || op.fence || ""}: ${op.kind}${way || ""}`;
}

/**
 * Whether the operation has finished: the live state is recent enough to include it, but no longer lists it.
 * @param {string} id
 */
const isOver = (id) => live.cluster !== null && live.cluster.index >= Number(id) && !live.operations.has(id);

/**
 * @param {Operation} op is only "finished" until its result has been read
 * @returns {string}
 */
const stateWord = (op) => (!op.ended && isOver(op.id) ? "finished" : op.state);

/**
 * Counts the operations in each state: "VMs: 3 done, 1 running". There is no total, because more may begin.
 * @param {Operation[]} operations
 */
function tally(operations) {
    const words = operations.map(stateWord), subject = operations.every((op) => op.vm) ? "VMs: " : "Operations: ";

    return subject + STATES.filter((word) => words.includes(word))
        .map((word) => `${words.filter((one) => one === word).length.toLocaleString()} ${word}`).join(", ");
}

/** @param {Operation} op @param {Reword} reword */
function row(op, reword) {
    const word = stateWord(op), part = word === "running" ? op.progress : null;

    return element("li", {class: op.parent ? "part" : null},
        element("span", {class: "what"}, describe(op)), " ", state(word),
        part !== null && element("progress", {value: part, "aria-label": describe(op)}, `${Math.round(part * 100)} %`),
        op.ended && ` after ${seconds(Date.parse(op.ended) - Date.parse(op.started))}`,
        op.warning && element("p", {}, `Warning: ${op.warning}`),
        op.error && element("p", {}, reword({message: op.error}).message));
}

/** @param {Operation} operation whose blocked VMs and hints are listed @param {Reword} reword */
function remarks({blocked = [], remedies = []}, reword) {
    return [
        ...blocked.map((b) => element("p", {}, `VM '${b.vm}' was not moved: ${reword({message: b.why}).message}`)),
        ...remedies.map(({vm, hint: text}) => ({vm, ...reword({message: "", hint: text})}))
            .map((r) => hint(r.hint && `VM '${r.vm}': ${r.hint}`)),
    ];
}

/**
 * Shows the operations in the dialog until they have finished.
 * @param {Dialog} box
 * @param {Operation[]} begun
 * @param {(failed: number) => void} ended
 * @returns {() => void} stops the display; the operations continue
 */
export function follow({body: root, reword}, begun, ended) {
    /** @type {Map<string, Operation|null>} finished operations by ID; null if the result is no longer known */
    const ends = new Map();
    /** @type {Map<string|null, Map<string, Operation>>} the parts of each operation; the status omits finished ones */
    const parts = new Map(begun.map((op) => [op.id, new Map()]));
    const count = element("p", {class: "tally"}), list = element("ul", {class: "begun"});
    const rest = element("p"), said = element("div");
    let asking = false;

    /** @param {Iterable<Operation>} operations of which only the parts are kept */
    function remember(operations) {
        for (const op of operations) {
            const siblings = parts.get(op.parent);

            if (siblings && !siblings.get(op.id)?.ended) {
                siblings.set(op.id, op);
            }
        }
    }

    function draw() {
        const rows = begun.flatMap((op) =>
            [ends.get(op.id) || live.operations.get(op.id) || op, ...parts.get(op.id)?.values() || []]);
        const counted = rows.length > begun.length ? rows.filter((op) => parts.has(op.parent)) : rows;
        const shown = rows.length > ROWS_MAX ? rows.filter((op) => op.state !== "done").slice(0, ROWS_MAX) : rows;

        count.textContent = rows.length > 1 ? tally(counted) : "";
        list.replaceChildren(...shown.map((op) => row(op, reword)));
        rest.textContent = rows.length > shown.length ? `and ${rows.length - shown.length} more` : "";
    }

    /** @param {string[]} ids finished operations, queried in one call because there may be thousands */
    async function ask(ids) {
        try {
            const {operation, operations = operation ? [operation] : [], error, errors = error ? [error] : []} =
                await call("ops", "wait", ...ids);

            operations.forEach((op) => ends.set(op.id, op));
            remember(operations.flatMap((op) => op.operations || []));
            said.append(...operations.flatMap((op) => remarks(op, reword)), ...errors.map(reword).map(trouble));
        } catch (error) {
            said.append(trouble(/** @type {Error} */ (error)));
        }
        ids.forEach((id) => ends.has(id) || ends.set(id, null));
        asking = false;
        look();
    }

    function look() {
        const over = begun.map((op) => op.id).filter((id) => !ends.has(id) && isOver(id));

        remember(live.operations.values());
        draw();
        if (over.length > 0 && !asking) {
            asking = true;
            ask(over);
        } else if (ends.size === begun.length) {
            stop();
            ended([...ends.values()].filter((op) => op?.state !== "done").length);
        }
    }

    const stopWatching = watch(look);
    const results = keepCurrent(async () => {
        const {operations} = await call("ops", "list", "--all").catch(() => ({operations: []}));

        remember(operations.filter((op) => op.ended));
        draw();
    }, {refreshMs: RESULTS_MS});

    function stop() {
        stopWatching();
        results.close();
    }

    root.append(count, list, rest, said);
    look();
    return stop;
}
