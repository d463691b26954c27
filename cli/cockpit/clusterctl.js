/* clusterctl.js - the page's only way to the cluster: clusterctl, with the rights that the user has in Cockpit. */

/** What clusterctl refuses, or cannot do: its own words. */
export class Refusal extends Error {
    /** @param {{code?: string, message?: string, hint?: string|null, question?: string}} error */
    constructor(error) {
        super(error.message || "clusterctl exited without a response");
        this.code = error.code || "failed";
        this.hint = error.hint || null;
        /** What has to be confirmed first, by --yes. */
        this.question = error.question || null;
    }
}

/**
 * @param {any} exception as Cockpit has it
 * @param {string} printed what clusterctl has printed until then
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
 * What was printed although the status says that not all went well, such as a plan with VMs that cannot move.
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
 * The document that `clusterctl --json WORDS…` prints. Fails with a Refusal where that is nothing but an error.
 * @param {string[]} words
 * @returns {Promise<any>}
 */
export function call(...words) {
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
 * Each line that `clusterctl --json WORDS…` prints, as it comes, until it ends or is told to.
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
            rest += text; // a large document comes in many pieces
            return;
        }
        const lines = (rest + text).split("\n");

        rest = lines.pop() || "";
        for (const line of lines) {
            if (error || line === "{") {
                error += line; // it is printed over several lines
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
 * All that `clusterctl --json WORDS…` prints where that is one object a line.
 * @param {string[]} words
 * @returns {Promise<any[]>}
 */
export function lines(...words) {
    return new Promise((resolve, reject) => {
        /** @type {any[]} */
        const all = [];

        follow(words, (value) => all.push(value), (error) => (error ? reject(error) : resolve(all)));
    });
}
