/* run_operations.js - runs commands that only begin operations, and follows these in the dialog. The operations
   belong to the cluster, so they continue without the page. */
import {call} from "./clusterctl.js";
import {button} from "./dialog.js";
import {element} from "./dom.js";
import {trouble} from "./hints.js";
import {follow} from "./progress.js";
import {mayCancel} from "./rights.js";
import {announceCommandEnded, live} from "./state.js";

/** @typedef {{operations: Operation[], errors: Trouble[], questions: string[], asked: string[][]}} Answer */

/**
 * Runs the commands one after the other.
 * @param {string[][]} runs
 * @param {boolean} agreed the user has confirmed clusterctl's questions
 */
async function send(runs, agreed) {
    /** @type {Answer} */
    const all = {operations: [], errors: [], questions: [], asked: []};

    for (const words of runs) {
        try {
            const begun = /** @type {Outcome} */ (await call("--no-wait", ...(agreed ? ["--yes"] : []), ...words));

            all.operations.push(...(begun.operations || (begun.operation ? [begun.operation] : [])));
            all.errors.push(...(begun.errors || (begun.error ? [begun.error] : [])));
        } catch (error) {
            const refusal = /** @type {import("./clusterctl.js").Refusal} */ (error);

            if (refusal.question && !agreed) {
                all.questions.push(refusal.question);
                all.asked.push(words);
            } else {
                all.errors.push(refusal);
            }
        }
    }
    announceCommandEnded();
    return all;
}

/**
 * @param {Dialog} box
 * @param {Operation[]} operations
 */
function cancelButton(box, operations) {
    const cancel = button("Cancel operation", async () => {
        const unfinished = operations.filter((op) => live.operations.has(op.id));

        cancel.disabled = true;
        box.body.append(...(await send(unfinished.map((op) => ["ops", "cancel", op.id]), false)).errors.map(trouble));
        cancel.disabled = false;
    }, "link");

    cancel.hidden = !operations.every(mayCancel);
    return cancel;
}

/**
 * @param {Dialog} box
 * @param {HTMLElement} line
 * @param {Answer} answer
 */
function showProgress(box, line, {operations, errors}) {
    const status = element("p", {role: "status"}, "The operation continues if you close this dialog.");
    const close = button("Close", box.close, "primary"), cancel = cancelButton(box, operations);
    /** @param {number} failed */
    const end = (failed) => {
        status.textContent = failed + errors.length === 0 ? "Done." : "The action did not fully succeed.";
        cancel.remove();
    };

    box.body.replaceChildren(...errors.map(box.reword).map(trouble));
    box.foot.replaceChildren(line, close, cancel, status);
    close.focus();
    if (operations.length === 0) {
        end(0);
    } else if (box.body.isConnected) {
        box.closed = follow(box, operations, end);
    }
}

/**
 * @param {Dialog} box
 * @param {HTMLElement} line the equivalent commands
 * @param {string[][]} runs
 * @param {(errors: Trouble[]) => void} refused called if nothing was begun
 * @param {boolean} [agreed]
 */
export async function runOperations(box, line, runs, refused, agreed = false) {
    box.foot.replaceChildren(line, element("p", {role: "status"}, "Sending the request…"));
    const answer = await send(runs, agreed), no = button("Cancel", box.close, "link");

    if (answer.questions.length > 0) {
        box.body.replaceChildren(...answer.errors.map(box.reword).map(trouble),
            ...answer.questions.map((text) => element("p", {class: "question", role: "alert"}, text)));
        box.foot.replaceChildren(line,
            button("Continue", () => runOperations(box, line, answer.asked, refused, true), "danger"), no);
        no.focus();
    } else if (answer.operations.length === 0 && answer.errors.length > 0) {
        refused(answer.errors);
    } else {
        showProgress(box, line, answer);
    }
}
