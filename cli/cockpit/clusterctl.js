/* clusterctl.js - runs clusterctl with the Cockpit user's permissions. The page has no other access to the cluster. */

/** An error that clusterctl reported. */
export class Refusal extends Error {
    /** @param {{code?: string, message?: string, hint?: string|null, question?: string}} error */
    constructor(error) {
        super(error.message || "clusterctl exited without a response");
        this.code = error.code || "failed";
        this.hint = error.hint || null;
        /** The question that the user must confirm; the command is then repeated with --yes. */
        this.question = error.question || null;
    }
}

/**
 * @param {any} exception from cockpit.spawn()
 * @param {string} printed clusterctl's output before it failed
 */
function refusal(exception, printed) {
    try {
        return new Refusal(JSON.parse(printed).error);
    } catch (e) {
        return new Refusal({code: exception.problem, message: exception.message});
    }
}

/** @param {string[]} words */
function spawn(words) {
    return cockpit.spawn(["clusterctl", "--json", ...words], {superuser: "try", err: "message"});
}

/**
 * Returns the document that a failed command printed, such as a plan with blocked VMs, or null if it is only an error.
 * @param {string} printed
 */
function partly(printed) {
    try {
        const document = JSON.parse(printed);

        return Object.keys(document).some((key) => key !== "error") ? document : null;
    } catch (e) {
        return null;
    }
}

/**
 * Runs `clusterctl --json WORDS…` and returns its document. Rejects with a Refusal if the output is only an error.
 * @param {string[]} words
 * @returns {Promise<any>}
 */
function readDocument(...words) {
    return new Promise((resolve, reject) => {
        spawn(words)
            .done((printed) => resolve(printed === "" ? {} : JSON.parse(printed)))
            .fail((exception, printed) => {
                const document = partly(printed || "");

                document ? resolve(document) : reject(refusal(exception, printed || ""));
            });
    });
}

/**
 * Runs `clusterctl --json WORDS…`, and calls `each` with every parsed line until the command exits or is stopped.
 * @param {string[]} words
 * @param {(value: any) => void} each
 * @param {(error: Refusal|null) => void} ended not called after stop()
 * @returns {{stop: () => void}}
 */
export function follow(words, each, ended) {
    const process = spawn(words);
    let rest = "", error = "", stopped = false;

    process.stream((text) => {
        if (!text.includes("\n")) {
            rest += text; // a large document arrives in many chunks
            return;
        }
        const lines = (rest + text).split("\n");

        rest = lines.pop() || "";
        for (const line of lines) {
            if (error || line === "{") {
                error += line; // an error document spans several lines
            } else if (line !== "" && !stopped) {
                each(JSON.parse(line));
            }
        }
    });
    process.done(() => stopped || ended(null)).fail((exception) => stopped || ended(refusal(exception, error + rest)));
    return {
        stop() {
            stopped = true;
            process.close("terminated");
        },
    };
}

/**
 * Runs `clusterctl --json WORDS…` for a command that prints one object per line, and returns all the objects.
 * @param {string[]} words
 * @returns {Promise<any[]>}
 */
function readLines(...words) {
    return new Promise((resolve, reject) => {
        /** @type {any[]} */
        const all = [];

        follow(words, (value) => all.push(value), (error) => (error ? reject(error) : resolve(all)));
    });
}

/** @type {CallForDocument} readDocument(), with the result type of each command */
export const call = readDocument;

/** @type {CallForLines} */
export const lines = readLines;
