/* perform.js - the dialog for an action: a preview, clusterctl's confirmation questions, progress and the result. */
import {call} from "./clusterctl.js";
import {dialog, trouble} from "./dialog.js";
import {element} from "./dom.js";
import {state} from "./parts.js";
import {follow} from "./progress.js";
import {live} from "./state.js";

const ROWS_MAX = 200;

/** @param {string} word is returned quoted for a shell */
const quoted = (word) => (/^[\w.,:=/@%+-]+$/.test(word) ? word : `'${word.replace(/'/g, "'\\''")}'`);

/** @param {string[]} words */
function typed(words) {
    const needed = words.slice(words.indexOf("--") + 1).some((word) => word.startsWith("-"));

    return ["clusterctl", ...words.filter((word) => needed || word !== "--")].map(quoted).join(" ");
}

/**
 * @param {string[]} heads
 * @param {HTMLTableRowElement[]} rows
 * @param {number} [all] the total number of rows, if `rows` has only the first ones
 */
function table(heads, rows, all = rows.length) {
    const label = {role: "group", "aria-label": "Affected VMs"};

    return element("div", {class: "wide", tabindex: rows.length > 8 && 0, ...label},
        element("table", {},
            element("thead", {}, element("tr", {}, ...heads.map((h) => element("th", {scope: "col"}, h)))),
            element("tbody", {}, ...rows.slice(0, ROWS_MAX))),
        all > ROWS_MAX && element("p", {}, `and ${all - ROWS_MAX} more`));
}

/** @param {Plan["plan"][0]} move */
function moveRow(move) {
    return element("tr", {class: move.refused ? "refused" : null},
        element("th", {scope: "row"}, element("bdi", {}, move.vm)),
        element("td", {}, move.from || "-"), element("td", {}, move.to || "-"),
        element("td", {}, move.refused ? "blocked" : move.how),
        element("td", {}, move.why, move.hint && element("p", {class: "hint"}, "hint: ", move.hint)));
}

/** @param {Plan["plan"]} plan */
function planned(plan) {
    const stay = plan.filter((move) => move.refused), go = plan.filter((move) => !move.refused);
    const count = (/** @type {number} */ n) => `${n} VM${n === 1 ? "" : "s"}`;

    return element("div", {class: "plan"},
        element("p", {}, plan.length === 0 ? "No VMs would move" : [
            go.length > 0 && `${count(go.length)} would move`, stay.length > 0 && `${count(stay.length)} cannot move`,
        ].filter(Boolean).join(", ")),
        plan.length > 0 && table(["VM", "From", "To", "Method", "Reason"], [...stay, ...go].map(moveRow)));
}

/**
 * Lists the affected VMs, for an action that has no dry run.
 * @param {string[]} names of VMs
 */
function concerned(names) {
    return table(["VM", "State", "Node", "Priority"], names.slice(0, ROWS_MAX).map((name) => {
        const vm = live.vms.get(name);

        return element("tr", {}, element("th", {scope: "row"}, element("bdi", {}, name)),
            element("td", {}, vm && state(vm.state)), element("td", {}, vm?.node || "-"),
            element("td", {}, vm?.priority));
    }), names.length);
}

/**
 * @param {Field} field
 * @param {Record<string, string>} choice
 * @param {() => void} changed
 */
function input(field, choice, changed) {
    const choices = field.choices();
    const set = (/** @type {string} */ value) => {
        choice[field.key] = value;
        changed();
    };

    choice[field.key] = choices[0].value;
    if (!choices.some((c) => c.help)) {
        return element("label", {class: "field"}, field.label, " ",
            element("select", {name: field.key, onchange: (e) => set(e.target.value)},
                ...choices.map((c) => element("option", {value: c.value}, c.label))));
    }
    return element("fieldset", {}, element("legend", {}, field.label), ...choices.map((c, i) =>
        element("label", {class: "choice"},
            element("input",
                {type: "radio", name: field.key, value: c.value, checked: i === 0, onchange: () => set(c.value)}),
            element("span", {}, c.label, element("small", {}, c.help)))));
}

/** @typedef {{message: string, hint?: string|null}} Trouble */
/** @typedef {{operations: Operation[], errors: Trouble[], questions: string[], asked: string[][]}} Answer */

/**
 * Runs the commands one after the other.
 * @param {string[][]} commands
 * @param {boolean} agreed the user has confirmed clusterctl's questions
 */
async function run(commands, agreed) {
    /** @type {Answer} */
    const all = {operations: [], errors: [], questions: [], asked: []};

    for (const words of commands) {
        try {
            /** @type {Begun} */
            const begun = await call("--no-wait", ...(agreed ? ["--yes"] : []), ...words);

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
    return all;
}

/**
 * Describes a selection, such as "web1" or "3 VMs".
 * @param {string} kind
 * @param {string[]} names
 */
export const named = (kind, names) =>
    (names.length === 1 ? names[0] : `${names.length.toLocaleString()} ${kind === "vm" ? "VM" : kind}s`);

/**
 * @param {Action} action
 * @param {string} kind
 * @param {string[]} names
 */
export function perform(action, kind, names) {
    /** @type {Record<string, string>} */
    const choice = {};
    let turn = 0, stop = () => {};
    const title = kind === "cluster" ? action.label : `${action.label} ${named(kind, names)}`;
    const {body, foot, close} = dialog(title, () => {
        turn++;
        stop();
    });
    const preview = element("div", {"aria-live": "polite"}), command = element("code");
    const go = element("button",
        {type: "button", class: action.danger ? "danger" : "primary", onclick: () => begin(false)}, action.button);
    const cancel = element("button", {type: "button", onclick: close}, "Cancel");

    async function look() {
        const mine = ++turn, [words] = action.words(names, choice);

        command.textContent = action.words(names, choice).map(typed).join("\n");
        if (action.places && names.length === 1) {
            call("explain", kind, "--", names[0]).then(({text}) => {
                preview.replaceChildren(element("pre", {}, text)); // which nodes can run the VM, and why not
            }, () => {});
        }
        if (!action.dry) {
            return;
        }
        go.disabled = true;
        preview.replaceChildren(element("p", {}, "Planning the migrations…"));
        const seen = await call(...words.slice(0, 2), "--dry-run", ...words.slice(2)).then(
            (/** @type {Plan} */ {plan}) => planned(plan), trouble);

        if (mine === turn) {
            preview.replaceChildren(seen);
            go.disabled = seen.classList.contains("trouble");
        }
    }

    /** @param {boolean} agreed @param {string[][]} [commands] */
    async function begin(agreed, commands = action.words(names, choice)) {
        turn++;
        foot.replaceChildren(element("p", {role: "status"}, "Sending the request…"));
        const {operations, errors, questions, asked} = await run(commands, agreed);

        if (questions.length > 0 && operations.length === 0) {
            ask(questions, asked);
        } else {
            show(operations, errors);
        }
    }

    /**
     * Shows clusterctl's confirmation questions, worded as on a terminal.
     * @param {string[]} questions
     * @param {string[][]} asked the commands that need the confirmation
     */
    function ask(questions, asked) {
        const yes = element("button", {type: "button", class: "danger", onclick: () => begin(true, asked)}, "Continue");
        const no = element("button", {type: "button", onclick: close}, "Cancel");

        body.replaceChildren(...questions.map((q) => element("p", {class: "question", role: "alert"}, q)));
        foot.replaceChildren(yes, no);
        no.focus();
    }

    /** @param {Operation[]} operations @param {Trouble[]} errors */
    function show(operations, errors) {
        const said = element("p", {role: "status"});
        const done = element("button", {type: "button", onclick: close}, "Close");
        /** @param {number} failed */
        const end = (failed) => {
            said.textContent = failed + errors.length === 0 ? "Done." : "The action did not fully succeed.";
        };

        said.textContent = "The operation continues if you close this dialog.";
        body.replaceChildren(...errors.map(trouble));
        foot.replaceChildren(done, said);
        done.focus();
        if (operations.length === 0) {
            end(0);
        } else {
            stop = follow(body, operations, end);
        }
    }

    if (kind === "vm" && !action.dry) {
        body.append(concerned(names));
    }
    body.append(...action.fields.map((field) => input(field, choice, look)),
        ...(action.says ? [element("p", {}, action.says)] : []), preview, command);
    foot.append(go, cancel);
    look();
}
