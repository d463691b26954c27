/* perform.js - the dialog for an action: its form, the equivalent command, and the preview. */
import {PROMPTED_OPTION, capitalized, commandLine, commands, namedVms, wordsOf} from "./commands.js";
import {button, dialog} from "./dialog.js";
import {element} from "./dom.js";
import {buildForm} from "./form.js";
import {trouble} from "./hints.js";
import {place} from "./parts.js";
import {affectedVms, dryRun, hasDryRun, plansMoves, possibleNodes} from "./preview.js";
import {runOperations} from "./run_operations.js";
import {runTask} from "./run_task.js";

/** The view that lists an object, by the command that removes the object. */
const LISTS = new Map([["vm remove", "vms"], ["volume remove", "volumes"], ["node remove", ""]]);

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

    function clear() {
        current?.stop();
        current = null;
        area.replaceChildren();
        form.unmark();
    }

    async function show() {
        clear();
        if (!form.isComplete() || form.isUnchanged() || !hasDryRun(command, form.read())) {
            return;
        }
        const mine = current = dryRun(command, form.read());

        area.replaceChildren(element("h3", {}, "Preview"), element("p", {class: "note"}, "Checking…"));
        const render = await mine.result;

        if (mine === current) {
            area.lastChild?.replaceWith(render(form.reword));
        }
    }

    return {element: area, clear, show};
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
    return vms.length > 1 && !plansMoves(command, {}) && affectedVms(vms);
}

/**
 * Leaves the page of an object that the command has renamed or removed.
 * @param {Command} command
 * @param {Values} values
 */
function leaveOldPage(command, values) {
    const [kind, name, ...tab] = cockpit.location.path, list = LISTS.get(command.name);

    if (!command.name.startsWith(`${kind} `) || name !== values[1]?.[0]) {
        return;
    }
    if (command.name === "vm rename") {
        location.replace(place(kind, values[2][0], ...tab));
    } else if (list !== undefined) {
        location.replace(place(list));
    }
}

/**
 * A form whose values or choices cannot be loaded still works, but shows why they are missing.
 * @param {Action} action
 * @param {Subject} subject
 * @returns {Promise<[Adjustments, Trouble[]]>}
 */
async function adjustmentsFor(action, subject) {
    try {
        return [await action.adjust?.(subject) || {}, []];
    } catch (error) {
        return [{}, [/** @type {Error} */ (error)]];
    }
}

/**
 * A command that only shows something, or asks first, runs immediately.
 * @param {Dialog} box
 * @param {Action} action
 * @param {Subject} subject
 */
async function showCommand(box, action, subject) {
    const command = /** @type {Command} */ (commands.get(action.command));
    const fixed = {...subject.values, ...action.fixed}, [adjustments, failures] = await adjustmentsFor(action, subject);
    const form = await buildForm(command, action, fixed, adjustments);
    const preview = previewArea(command, form), line = element("code", {class: "line"});
    const errors = element("div", {class: "refusals"});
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
        const entered = form.read(), canPreview = hasDryRun(command, entered);

        line.textContent = runsOf(command, entered).map((values) => commandLine(command, values)).join("\n");
        previewButton.hidden = !canPreview || (form.isEmpty && !action.slow);
        pane.classList.toggle("fills-in-later", canPreview || Boolean(action.places));
        submit.disabled = previewButton.disabled = form.isUnchanged();
    }

    /** @param {Trouble[]} refusals why the last attempt failed */
    function showForm(refusals) {
        errors.replaceChildren(...refusals.map(form.reword).map(trouble));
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
        /** @type {HTMLElement} */ (form.element.querySelector(".marked :is(input, select)") || submit).focus();
    }

    async function run() {
        const values = form.read(), runs = runsOf(command, values).map((each) => wordsOf(command, each));

        preview.clear();
        if (action.follows) {
            runOperations(box, line, runs, returnToForm);
        } else if (await runTask(box, line, runs[0], returnToForm, values[PROMPTED_OPTION]?.[0])) {
            leaveOldPage(command, values);
        }
    }

    box.reword = form.reword;
    form.element.oninput = describe;
    form.element.onchange = () => {
        describe();
        action.slow ? preview.clear() : preview.show();
    };
    form.element.onsubmit = (event) => {
        event.preventDefault();
        run();
    };
    showForm(failures);
    if (command.level === "view" || action.asks) {
        run();
    } else if (box.body.isConnected) {
        /** @type {HTMLElement|null} */ (form.element.querySelector(":scope > .row :is(input, select)"))?.focus();
        action.slow || preview.show();
    }
}

/**
 * Opens the action's dialog.
 * @param {Action} action
 * @param {Subject} [subject] the objects that the user has chosen
 */
export function perform(action, subject = {}) {
    const box = dialog([action.title || action.label, subject.name].filter(Boolean).join(" "));

    action.show ? action.show(box, subject) : showCommand(box, action, subject);
}
