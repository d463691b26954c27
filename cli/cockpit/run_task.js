/* run_task.js - runs a command until it ends, and shows its output and questions in its dialog. If the user closes
   the dialog, the command continues, and a banner leads back to it. */
import {button} from "./dialog.js";
import {element} from "./dom.js";
import {trouble} from "./hints.js";
import {announceCommandEnded} from "./state.js";
import {terminal} from "./terminal.js";

const CONFIRMATION = / Continue\? \[y\/N\]$/;
const CTRL_C = "\x03";

/** @type {Set<string[]>} the commands in progress */
const running = new Set();

// Leaving the page closes the terminals, which ends their commands. Only backups continue.
addEventListener("beforeunload", (event) =>
    [...running].some(([group, verb]) => `${group} ${verb}` !== "vm backup") && event.preventDefault());

/**
 * Shows a question of the command.
 * @param {HTMLElement} area
 * @param {string} prompt
 * @param {(answer: string) => void} reply
 * @param {() => void} cancel
 * @returns {HTMLElement[]} the buttons; `data-first` marks the control that should get the focus
 */
function ask(area, prompt, reply, cancel) {
    const no = button("Cancel", cancel, "link");

    if (CONFIRMATION.test(prompt)) {
        area.replaceChildren(element("p", {class: "question", role: "alert"}, prompt.replace(CONFIRMATION, "")));
        no.dataset.first = "";
        return [button("Continue", () => reply("y"), "danger"), no];
    }
    const input = element("input",
        {type: prompt.endsWith(":") ? "password" : "text", autocomplete: "off", "data-first": true});

    area.replaceChildren(element("form", {onsubmit(event) {
        event.preventDefault();
        reply(input.value);
    }}, element("label", {class: "field"}, prompt, input)));
    return [button("Continue", () => reply(input.value), "primary"), no];
}

/** @param {Dialog} box */
function banner(box) {
    const text = element("span"), show = button("Show", () => {
        item.remove();
        box.open();
    }, "link");
    const item = element("p", {class: "task"}, text, show);

    return {
        show: () => document.getElementById("tasks")?.append(item),
        set: (/** @type {string} */ state) => text.replaceChildren(`${box.title}: ${state}`),
    };
}

/**
 * @param {Dialog} box
 * @param {HTMLElement} line the equivalent command
 * @param {string[]} words
 * @param {(errors: Trouble[]) => void} refused called if the command failed without any other output
 * @param {string} [secret] the answer to the command's first prompt
 * @returns {Promise<boolean>} whether the command has succeeded
 */
export async function runTask(box, line, words, refused, secret) {
    const output = element("pre", {class: "output", role: "log", hidden: true}), question = element("div");
    const status = element("p", {role: "status"}), away = banner(box);
    /** @type {string|null} */
    let asked = null;
    /** @type {string|null} the prompt that `secret` has answered, which the user need not see */
    let answered = null;
    let abandoned = false;

    /** @param {string} state @param {HTMLElement[]} buttons */
    function setState(state, ...buttons) {
        status.textContent = state;
        away.set(state);
        box.foot.replaceChildren(line, ...buttons, status);
        /** @type {HTMLElement} */ (box.body.parentElement?.querySelector("[data-first]") || buttons[0]).focus();
    }

    function showRunning() {
        question.replaceChildren();
        box.closed = away.show;
        setState("Running…", button("Continue in background", box.close),
            button("Interrupt", () => task.type(CTRL_C), "link"));
    }

    /** @param {string[]} lines */
    function print(lines) {
        output.textContent = lines.filter((text) => !text.includes(" Continue? [y/N] ") && text.trim() !== answered)
            .join("\n").trim();
        output.hidden = output.textContent === "";
        output.scrollTop = output.scrollHeight;
    }

    /** @param {string} answer */
    function reply(answer) {
        task.type(`${answer}\n`);
        showRunning();
    }

    function abandon() {
        abandoned = true;
        task.type(asked && CONFIRMATION.test(asked) ? "n\n" : CTRL_C);
    }

    const task = terminal(words, (lines, prompt) => {
        print(lines);
        if (asked === (asked = prompt) || abandoned) {
            return;
        }
        if (prompt && secret !== undefined && answered === null) {
            answered = prompt;
            reply(secret);
        } else if (prompt) {
            box.closed = abandon;
            setState("Waiting for your answer.", ...ask(question, prompt, reply, box.close));
        } else if (question.hasChildNodes()) {
            showRunning();
        }
    });

    running.add(words);
    box.body.replaceChildren(output, question);
    showRunning();
    const {lines, errors} = await task.ended;

    running.delete(words);
    announceCommandEnded();
    print(lines);
    question.replaceChildren(...errors.map(box.reword).map(trouble));
    box.closed = () => {};
    setState(errors.length === 0 ? "Done." : "Failed.", button("Close", box.close, "primary"));
    if (errors.length > 0 && output.hidden) {
        refused(errors);
    } else if (errors.length > 0) {
        status.before(button("Back", () => refused(errors), "link"));
    }
    return errors.length === 0;
}
