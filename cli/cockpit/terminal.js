/* terminal.js - runs clusterctl on a pseudo-terminal, without a shell. The command then behaves as it does for a
   person: it shows its progress and warnings, asks each of its questions, and cleans up after Ctrl+C. */

const LINES_MAX = 2000;
// eslint-disable-next-line no-control-regex
const ESCAPES = /\x1b\[[\d;]*[A-Za-z]|^\^C|\^C$/g;

/** @param {string} line is returned as a terminal shows it: a carriage return starts it again */
const visible = (line) => line.replace(ESCAPES, "").split("\r").filter(Boolean).pop() || "";

/**
 * Separates a failed command's errors from its other output. With several VMs, the two alternate.
 * @param {string[]} all
 * @param {Exception} exception
 */
function splitErrors(all, exception) {
    /** @type {string[]} */
    const lines = [];
    /** @type {Trouble[]} */
    const errors = [];
    let isInError = false;

    for (const line of all) {
        /** @type {RegExpExecArray|null} a message, one of several causes of the previous one, or a hint */
        const found = (isInError ? /^(clusterctl: |(?=- )| *hint: )(.*)/ : /^(clusterctl: )(.*)/).exec(line);

        isInError = found !== null;
        if (!found) {
            lines.push(line);
        } else if (found[1].endsWith("hint: ")) {
            errors[errors.length - 1].hint = found[2];
        } else {
            errors.push({message: found[2]});
        }
    }
    return {lines, errors: errors.length > 0 ? errors : [{message: exception.message}]};
}

/**
 * @param {string[]} words
 * @param {(lines: string[], prompt: string|null) => void} [changed] gets the output so far, and the open question
 * @returns {{type: (text: string) => void, stop: () => void, ended: Promise<Transcript>}}
 */
export function terminal(words, changed = () => {}) {
    const process = cockpit.spawn(["clusterctl", ...words], {superuser: "try", pty: true});
    /** @type {string[]} */
    let lines = [];
    let rest = "";

    process.stream((text) => {
        const parts = (rest + text).split("\n");

        rest = (parts.pop() || "").split("\r").slice(-2).join("\r");
        lines = [...lines, ...parts.map(visible)].slice(-LINES_MAX);
        const last = visible(rest), asks = /[\]:] $/.test(last);

        changed(asks || last === "" ? lines : [...lines, last], asks ? last.trim() : null);
    });
    return {
        type: (text) => process.input(text, true),
        stop: () => process.close("terminated"),
        ended: new Promise((resolve) => {
            process.done(() => resolve({lines, errors: [], status: 0}))
                .fail((exception) => resolve({...splitErrors(lines, exception), status: exception.exit_status ?? 1}));
        }),
    };
}
