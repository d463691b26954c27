/* progress.js - shows started operations: their progress from the live state, then their result from clusterctl. */
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {hint, trouble} from "./hints.js";
import {seconds} from "./moments.js";
import {state} from "./parts.js";
import {live, watch} from "./state.js";

const ROWS_MAX = 200;

/**
 * Describes an operation as clusterctl does: "web1: live-migrate node1 -> node2"
 * @param {Operation} op
 */
export function describe(op) {
    const way = op.to && (op.from ? ` ${op.from} -> ${op.to}` : ` on ${op.to}`);

    return `${op.vms?.join(", ") || op.vm || op.node || op.volume || op.fence || ""}: ${op.kind}${way || ""}`;
}

/** @param {Operation} op */
function row(op) {
    const part = op.state === "running" && op.progress !== null ? op.progress : null;

    return element("li", {class: op.parent ? "part" : null},
        element("span", {class: "what"}, describe(op)), " ", state(op.state),
        part !== null && element("progress", {value: part, "aria-label": describe(op)}, `${Math.round(part * 100)} %`),
        op.ended && ` after ${seconds(Date.parse(op.ended) - Date.parse(op.started))}`,
        op.warning && element("p", {}, `Warning: ${op.warning}`),
        op.error && element("p", {}, op.error));
}

/** @param {Ended} operation whose blocked VMs and hints are listed */
function remarks({blocked = [], remedies = []}) {
    return [
        ...blocked.map((b) => element("p", {}, `VM '${b.vm}' was not moved: ${b.why}`)),
        ...remedies.map((r) => hint(`VM '${r.vm}': ${r.hint}`)),
    ];
}

/**
 * Whether the operation has finished: the live state is recent enough to include it, but no longer lists it.
 * @param {string} id
 */
const isOver = (id) => live.cluster !== null && live.cluster.index >= Number(id) && !live.operations.has(id);

/**
 * Shows the operations in `root` until they have finished.
 * @param {HTMLElement} root
 * @param {Operation[]} begun
 * @param {(failed: number) => void} ended
 * @returns {() => void} stops the display; the operations continue
 */
export function follow(root, begun, ended) {
    /** @type {Map<string, Ended|null>} finished operations by ID; null if the result is no longer known */
    const ends = new Map();
    const list = element("ul", {class: "begun"}), rest = element("p"), said = element("div");
    let asking = false;

    function draw() {
        /** @type {Operation[]} */
        const rows = [];

        for (const op of begun) {
            const end = ends.get(op.id);

            rows.push(end || live.operations.get(op.id) || op,
                ...(end?.operations || [...live.operations.values()].filter((part) => part.parent === op.id)));
        }
        list.replaceChildren(...rows.slice(0, ROWS_MAX).map(row));
        rest.textContent = rows.length > ROWS_MAX ? `and ${rows.length - ROWS_MAX} more` : "";
    }

    /** @param {string[]} ids finished operations, queried in one call because there may be thousands */
    async function ask(ids) {
        try {
            /** @type {Outcome} */
            const {operation, operations = operation ? [operation] : [], error, errors = error ? [error] : []} =
                await call("ops", "wait", ...ids);

            operations.forEach((op) => ends.set(op.id, op));
            said.append(...operations.flatMap(remarks), ...errors.map(trouble));
        } catch (error) {
            said.append(trouble(/** @type {Error} */ (error)));
        }
        ids.forEach((id) => ends.has(id) || ends.set(id, null));
        asking = false;
        look();
    }

    function look() {
        const over = begun.map((op) => op.id).filter((id) => !ends.has(id) && isOver(id));

        draw();
        if (over.length > 0 && !asking) {
            asking = true;
            ask(over);
        } else if (ends.size === begun.length) {
            stop();
            ended([...ends.values()].filter((op) => op?.state !== "done").length);
        }
    }

    const stop = watch(look);

    root.append(list, rest, said);
    look();
    return stop;
}
