/* form.js - builds a form from a command's row in the command table. */
import {capitalized, isList, isSetting, namedVms} from "./commands.js";
import {OTHER, RADIOS_MAX, checkbox, choiceGroup, dropDown, openList, orderedList, textInput} from "./controls.js";
import {element} from "./dom.js";
import {helpInForm, inTermsOfForm} from "./field_errors.js";
import {FIELD_TEXTS} from "./field_texts.js";
import {imagePicker} from "./image_picker.js";
import {choicesFor} from "./pickers.js";
import {may, owned} from "./rights.js";

const SHORT_HELP_MAX = 40, SHORT_EXAMPLE_MAX = 20;
const NEVER_SHOWN = ["--dry-run", "--all", "--tag"];

let made = 0;

/**
 * @param {import("./controls.js").Identity} identity
 * @param {Field} field
 * @returns {Promise<Control>}
 */
async function controlFor(identity, field) {
    const initial = field.current ?? field.initial ?? "";

    if (field.type === "flag") {
        return checkbox(identity, initial);
    }
    if (field.images) {
        return imagePicker(identity, field, field.images);
    }
    const offered = field.offered || await choicesFor(field);

    if (!offered?.length) {
        return textInput(identity, field, initial);
    }
    if (field.isOrdered) {
        return orderedList(identity, offered, initial);
    }
    if (isList(field)) {
        return choiceGroup(identity, true, offered, initial);
    }
    const chosen = initial || field.default || (identity.required && offered.length === 1 ? offered[0].value : "");
    const choices = chosen || identity.required ? offered
        : [{value: "", label: isSetting(field) ? "unchanged" : field.example || "automatic"}, ...offered];

    if (field.isOpen) {
        return openList(identity, field, [...choices, {value: OTHER, label: "Other…"}], chosen);
    }
    return choices.length <= RADIOS_MAX ? choiceGroup(identity, false, choices, chosen)
        : dropDown(identity, choices, chosen);
}

/** @param {Field} field whose help may fit beside its input */
const isShort = ({type, choices, offered, help, example = ""}) => example.length <= SHORT_EXAMPLE_MAX &&
    !(choices || offered) && ["text", "number", "size"].includes(type) && (help || "").length <= SHORT_HELP_MAX;

/** @param {Field} field is sent only if the user changes it */
const isEdited = (field) => isSetting(field) || field.current !== undefined;

/**
 * @param {Field} field
 * @param {string[]} entered
 */
function valuesToSend(field, entered) {
    const text = entered.join();

    if (text === (isEdited(field) ? field.current ?? "" : field.default)) {
        return [];
    }
    if (isEdited(field) && text === "") {
        return isSetting(field) || field.cleared ? [(field.prefix || "") + (field.cleared || "")] : [];
    }
    return entered.map((value) => (field.prefix || "") + value);
}

/** @param {Field} field */
async function row(field) {
    const id = `field-${++made}`, {required} = field;
    const control = await controlFor({id, name: field.id, required, "aria-describedby": `${id}-help`}, field);
    const label = element("label", {id: `${id}-label`, for: id, class: required && "required"}, field.label);
    const help = element("small", {id: `${id}-help`}, capitalized(field.help || ""));
    const whole = field.type === "flag" ? element("div", {class: "row flag"}, control.element, label, help)
        : element("div", {class: isShort(field) ? "row short" : "row"}, label, control.element, help);

    /** @param {boolean} isMarked */
    function mark(isMarked) {
        whole.classList.toggle("marked", isMarked);
        whole.querySelectorAll("input, select").forEach((one) => one.setAttribute("aria-invalid", String(isMarked)));
    }

    whole.addEventListener("input", () => mark(false));
    return {field, element: whole, mark, close: control.close, read: () => valuesToSend(field, control.read())};
}

/**
 * Returns the command's fields with the page's wording and the action's adjustments.
 * @param {Command} command
 * @param {Pick<Action, "needs">} action
 * @param {Adjustments} adjustments
 * @returns {Field[]}
 */
function adjustedFields(command, {needs = []}, adjustments) {
    return command.fields.map((field) => {
        const [label, help = "", example] = FIELD_TEXTS[command.name]?.[field.id] || [];

        return {
            ...field, required: field.required || needs.includes(field.id), ...label && {label, help, example},
            ...adjustments[field.id],
        };
    });
}

/**
 * Builds the form for the arguments that are not fixed. The required ones and the action's common ones come first.
 * @param {Command} command
 * @param {Pick<Action, "common"|"needs"|"omit">} action
 * @param {Values} fixed
 * @param {Adjustments} adjustments
 */
export async function buildForm(command, action, fixed, adjustments) {
    const {common = [], omit = []} = action, vms = namedVms(command, fixed);
    const all = adjustedFields(command, action, adjustments);
    const fields = all.filter((field) => !fixed[field.id] && ![...NEVER_SHOWN, ...omit].includes(field.id) &&
        (may(field, vms) || (vms.length === 0 && !(command.own && owned()[0]))));
    const first = [...fields.filter((f) => f.required && !common.includes(f.id)),
        ...common.flatMap((id) => fields.filter((f) => f.id === id))];
    const blank = Object.fromEntries(fields.map(({id}) => [id, []]));
    const rows = await Promise.all([...first, ...fields.filter((f) => !first.includes(f))]
        .map((field) => row({...field, help: helpInForm(field.help || "", all, blank)})));
    const elements = rows.map((one) => one.element), folded = elements.splice(first.length);
    const more = element("details", {}, element("summary", {}, "More options"), ...folded);
    const form = element("form", {id: `form-${++made}`}, ...elements, folded.length > 0 && more);
    const entered = () => Object.fromEntries(rows.map((one) => [one.field.id, one.read()]));
    const read = () => ({...entered(), ...fixed});
    const edited = all.filter(isEdited);

    /** @param {Trouble} error is returned in the form's terms, and the fields that it names are marked and shown */
    function reword(error) {
        const {ids, ...reworded} = inTermsOfForm(error, all, entered());

        for (const one of rows.filter(({field}) => ids.includes(field.id))) {
            one.mark(true);
            if (!more.open && more.contains(one.element)) {
                more.before(one.element); // unfolding all options could push it out of sight
            }
        }
        more.hidden = more.childElementCount === 1;
        return reworded;
    }

    return {
        element: form,
        isEmpty: first.length === 0,
        read,
        reword,
        unmark: () => rows.forEach((one) => one.mark(false)),
        close: () => rows.forEach((one) => one.close?.()),
        isComplete: () => rows.every((one) => !one.field.required || one.read().length > 0),
        /** Whether the form edits values, and the user has changed none. */
        isUnchanged: () => edited.length > 0 && Object.entries(read())
            .every(([id, values]) => values.length === 0 || !edited.some((field) => field.id === id)),
    };
}
