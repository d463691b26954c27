/* form.js - builds a form from a command's row in the command table. */
import {capitalized, isList, isPairs, isSetting, namedVms, splitWords} from "./commands.js";
import {element} from "./dom.js";
import {FIELD_TEXTS} from "./field_texts.js";
import {imagePicker} from "./image_picker.js";
import {choicesFor, completerFor} from "./pickers.js";
import {may} from "./rights.js";

const RADIOS_MAX = 5; /* more choices become a drop-down list */
const SHORT_HELP_MAX = 40, SHORT_EXAMPLE_MAX = 20;
const NEVER_SHOWN = ["--dry-run", "--all", "--tag"];

/** @typedef {{id: string, name: string, required: boolean, "aria-describedby": string}} Identity */

let made = 0;

/**
 * @param {Identity} identity
 * @param {string} initial
 * @returns {Control}
 */
function checkbox(identity, initial) {
    const input = element("input", {...identity, type: "checkbox", checked: initial !== ""});

    return {element: input, read: () => (input.checked ? [""] : [])};
}

/**
 * @param {Identity} identity
 * @param {Field} field
 * @param {string} initial
 * @returns {Control}
 */
function textInput(identity, field, initial) {
    const complete = completerFor(field), list = element("datalist", {id: `${identity.id}-list`});
    const input = element("input", {
        ...identity, value: initial, list: complete && list.id, autocomplete: "off", spellcheck: "false",
        placeholder: field.default || field.example ||
            (isPairs(field) ? "KEY=VALUE …" : field.value?.includes("=") && field.value),
    });
    const suggest = async () => list.replaceChildren(
        ...(await complete?.(input.value) || []).map((value) => element("option", {value})));

    input.oninput = input.onfocus = suggest;
    return {
        element: element("div", {}, input, list),
        read() {
            const text = input.value.trim();

            if (isPairs(field)) {
                return splitWords(text);
            }
            return (field.word !== null && isList(field) ? text.split(/[\s,]+/) : [text]).filter(Boolean);
        },
    };
}

/**
 * Radio buttons, or check boxes if the field takes several values.
 * @param {Identity} identity
 * @param {boolean} several
 * @param {Choice[]} choices
 * @param {string} initial
 * @returns {Control}
 */
function choiceGroup({id, name, required, ...described}, several, choices, initial) {
    const inputs = choices.map(({value}) => element("input", {
        type: several ? "checkbox" : "radio", name, value, checked: value === initial, required: required && !several,
    }));

    return {
        element: element("div", {
            class: choices.length > RADIOS_MAX ? "choices many" : "choices", role: several ? "group" : "radiogroup",
            "aria-labelledby": `${id}-label`, ...described,
        }, ...choices.map(({value, label, note}, i) => element("label", {}, inputs[i], label || value,
            note && element("span", {class: "note"}, note)))),
        read: () => inputs.filter((input) => input.checked && input.value).map((input) => input.value),
    };
}

/**
 * @param {Identity} identity
 * @param {Choice[]} choices
 * @param {string} initial
 * @returns {Control}
 */
function dropDown(identity, choices, initial) {
    const select = element("select", identity,
        identity.required && !initial && element("option", {value: ""}, "Choose…"),
        ...choices.map(({value, label, note}) => element("option", {value, selected: value === initial},
            label || value, note && ` (${note})`)));

    return {element: select, read: () => [select.value].filter(Boolean)};
}

/**
 * @param {Identity} identity
 * @param {Field} field
 * @param {string} initial
 */
async function controlFor(identity, field, initial) {
    if (field.images) {
        return imagePicker(identity.id, field.id, field.images,
            textInput({...identity, id: `${identity.id}-path`, required: false}, field, ""));
    }
    const offered = field.type === "flag" ? null : field.offered || await choicesFor(field);

    if (!offered) {
        return field.type === "flag" ? checkbox(identity, initial) : textInput(identity, field, initial);
    }
    const chosen = initial || field.default || (identity.required && offered.length === 1 ? offered[0].value : "");
    const choices = chosen || identity.required || isList(field) ? offered
        : [{value: "", label: isSetting(field) ? "unchanged" : field.example || "automatic"}, ...offered];

    return isList(field) || choices.length <= RADIOS_MAX ? choiceGroup(identity, isList(field), choices, chosen)
        : dropDown(identity, choices, chosen);
}

/** @param {Field} field whose help may fit beside its input */
const isShort = ({type, choices, offered, help, example = ""}) => example.length <= SHORT_EXAMPLE_MAX &&
    !(choices || offered) && ["text", "number", "size"].includes(type) && (help?.length ?? Infinity) <= SHORT_HELP_MAX;

/**
 * @param {Field} field
 * @param {boolean} required
 * @param {string} initial
 * @returns {Promise<Control>}
 */
async function row(field, required, initial) {
    const id = `field-${++made}`;
    const control = await controlFor({id, name: field.id, required, "aria-describedby": `${id}-help`}, field, initial);
    const label = element("label", {id: `${id}-label`, for: id, class: required && "required"}, field.label);
    const help = element("small", {id: `${id}-help`}, capitalized(field.help || ""));

    return {
        element: field.type === "flag" ? element("div", {class: "row flag"}, control.element, label, help)
            : element("div", {class: isShort(field) ? "row short" : "row"}, label, control.element, help),
        close: control.close,
        read() {
            const value = control.read();

            if (isSetting(field)) { // only changed settings are sent
                return value.join() === initial ? [] : [value.join()];
            }
            return value.join() === field.default ? [] : value;
        },
    };
}

/**
 * @param {Command} command
 * @param {Field} field
 * @returns {Field}
 */
function reworded(command, field) {
    const [label, help = "", example] = FIELD_TEXTS[command.name]?.[field.id] || [];

    return label ? {...field, label, help, example} : field;
}

/**
 * Builds the form for the arguments that are not fixed. The required ones and the action's common ones come first.
 * @param {Command} command
 * @param {Action} action
 * @param {Values} fixed
 * @param {Record<string, string>} initial by field ID
 */
export async function buildForm(command, action, fixed, initial) {
    const {common = [], needs = [], omit = []} = action, vms = namedVms(command, fixed);
    /** @type {Record<string, Partial<Field>>} */
    const offers = await action.offers?.().catch(() => ({})) || {};
    const fields = command.fields.filter(({id, level}) => !fixed[id] && ![...NEVER_SHOWN, ...omit].includes(id) &&
        (vms.length === 0 || may(level, vms))).map((field) => ({...reworded(command, field), ...offers[field.id]}));
    const isNeeded = (/** @type {Field} */ field) => field.required || needs.includes(field.id);
    const first = [...fields.filter((f) => isNeeded(f) && !common.includes(f.id)),
        ...common.flatMap((id) => fields.filter((f) => f.id === id))];
    const ordered = [...first, ...fields.filter((f) => !first.includes(f))];
    const rows = await Promise.all(ordered.map((f) => row(f, isNeeded(f), initial[f.id] || "")));
    const elements = rows.map((one) => one.element), more = elements.splice(first.length);
    const form = element("form", {id: `form-${++made}`}, ...elements,
        more.length > 0 && element("details", {}, element("summary", {}, "More options"), ...more));

    return {
        element: form,
        isEmpty: first.length === 0,
        read: () => ({...Object.fromEntries(ordered.map((f, i) => [f.id, rows[i].read()])), ...fixed}),
        close: () => rows.forEach((one) => one.close?.()),
        isComplete: () => ordered.every((f, i) => !isNeeded(f) || rows[i].read().length > 0),
    };
}
