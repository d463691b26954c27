/* perform.js - the dialog for an action: its form, the equivalent command, and the preview. */
import {capitalized, commandLine, commands, namedVms, wordsOf} from "./commands.js";
import {button, dialog} from "./dialog.js";
import {element} from "./dom.js";
import {buildForm} from "./form.js";
import {trouble} from "./hints.js";
import {affectedVms, dryRun, hasDryRun, possibleNodes} from "./preview.js";
import {runOperations} from "./run_operations.js";
import {runTask} from "./run_task.js";

/** Lets a click that ended the editing of a field reach its button before the preview moves that button. */
const PREVIEW_DELAY_MS = 300;

/**
 * Returns the values for each run of the command. One that takes a single name runs once for each selected object.
 * @param {Command} command
 * @param {Values} values
 * @returns {Values[]}
 */
function runsOf(command, values) {
    const isSingle = command.fields.some((field) => field.id === "1" && !field.many && !field.word?.includes("…"));

    return isSingle && values[1]?.length > 1 ? values[1].map((name) => ({...values, 1: [name]})) : [values];
}

/**
 * @param {Command} command
 * @param {boolean} open
 */
function help(command, open) {
    const paragraphs = (command.details || "").split("\n\n").map((text) => element("p", {},
        ...text.split("`").map((part, i) => (i % 2 ? element("code", {}, part) : part))));

    return command.details && element("details", {class: "help", open}, element("summary", {}, "Help"), ...paragraphs);
}

/**
 * @param {Command} command
 * @param {Awaited<ReturnType<typeof buildForm>>} form
 */
function previewArea(command, form) {
    const area = element("div", {class: "preview", "aria-live": "polite"});
    /** @type {ReturnType<typeof dryRun>|null} */
    let current = null;
    let timer = 0;

    function clear() {
        clearTimeout(timer);
        current?.stop();
        current = null;
        area.replaceChildren();
    }

    async function show() {
        clear();
        if (!form.isComplete() || !hasDryRun(command, form.read())) {
            return;
        }
        const mine = current = dryRun(command, form.read());

        area.replaceChildren(element("h3", {}, "Preview"), element("p", {class: "note"}, "Checking…"));
        const result = await mine.result;

        if (mine === current) {
            area.lastChild?.replaceWith(result);
        }
    }

    function showSoon() {
        clearTimeout(timer);
        timer = window.setTimeout(() => (document.querySelector("dialog button:active") ? showSoon() : show()),
            PREVIEW_DELAY_MS);
    }

    return {element: area, clear, show, showSoon};
}

/**
 * @param {Command} command
 * @param {Action} action
 * @param {string[]} vms
 */
function context(command, action, vms) {
    if (action.places && vms.length === 1) {
        return possibleNodes(vms[0]);
    }
    return vms.length > 1 && !hasDryRun(command, {}) && affectedVms(vms);
}

/**
 * Opens the action's dialog. A command that only shows something, or asks first, runs immediately.
 * @param {Action} action
 * @param {Subject} [subject] the objects that the user has chosen
 */
export async function perform(action, subject = {}) {
    const command = /** @type {Command} */ (commands.get(action.command));
    const box = dialog([action.title || action.label, subject.name].filter(Boolean).join(" "));
    const fixed = {...subject.values, ...action.fixed};
    const form = await buildForm(command, action, fixed, await action.initial?.(subject).catch(() => ({})) || {});
    const preview = previewArea(command, form), line = element("code", {class: "line"}), errors = element("div");
    const pane = element("div", {class: "pane"}, errors,
        element("p", {}, action.says || `${capitalized(command.summary)}.`), form.element,
        help(command, form.isEmpty && !hasDryRun(command, fixed)), context(command, action, namedVms(command, fixed)),
        preview.element);
    const submit = element("button", {form: form.element.id, class: action.danger ? "danger" : "primary"},
        action.button || action.label);
    const previewButton = button("Preview", async () => {
        if (form.element.reportValidity()) {
            const shown = preview.show();

            preview.element.scrollIntoView();
            await shown;
            preview.element.scrollIntoView();
        }
    });

    function describe() {
        line.textContent = runsOf(command, form.read()).map((values) => commandLine(command, values)).join("\n");
        previewButton.hidden = !hasDryRun(command, form.read()) || (form.isEmpty && !action.slow);
    }

    /** @param {Trouble[]} refusals why the last attempt failed */
    function showForm(refusals) {
        errors.replaceChildren(...refusals.map(trouble));
        box.closed = () => {
            preview.clear();
            form.close();
        };
        box.body.replaceChildren(pane);
        box.foot.replaceChildren(line, submit, previewButton, button("Cancel", box.close, "link"));
        box.body.scrollTo(0, 0);
        describe();
    }

    /** @param {Trouble[]} refusals */
    function returnToForm(refusals) {
        showForm(refusals);
        submit.focus();
    }

    function run() {
        const runs = runsOf(command, form.read()).map((values) => wordsOf(command, values));

        preview.clear();
        action.follows ? runOperations(box, line, runs, returnToForm) : runTask(box, line, runs[0], returnToForm);
    }

    form.element.oninput = describe;
    form.element.onchange = action.slow ? preview.clear : preview.showSoon;
    form.element.onsubmit = (event) => {
        event.preventDefault();
        run();
    };
    showForm([]);
    if (command.level === "view" || action.asks) {
        run();
    } else if (box.body.isConnected) {
        /** @type {HTMLElement|null} */ (form.element.querySelector(":scope > .row :is(input, select)"))?.focus();
        action.slow || preview.show();
    }
}
