/* controls.js - the inputs of forms. */
import {PROMPTED_OPTION, isList, isPairs, splitWords} from "./commands.js";
import {button} from "./dialog.js";
import {element} from "./dom.js";
import {completerFor} from "./pickers.js";

export const RADIOS_MAX = 5; /* more choices become a drop-down list */
export const OTHER = "\nother";

/** @typedef {{id: string, name: string, required: boolean, "aria-describedby": string}} Identity */

/** @param {Element} input has been changed by the page, and its form must react as if the user had changed it */
export function announceChange(input) {
    ["input", "change"].forEach((type) => input.dispatchEvent(new Event(type, {bubbles: true})));
}

/** @param {Choice} choice */
export const option = ({value, label, note}) => element("option", {value}, label || value, note && ` (${note})`);

/**
 * @param {Identity} identity
 * @param {string} initial
 * @returns {Control}
 */
export function checkbox(identity, initial) {
    const input = element("input", {...identity, type: "checkbox", checked: initial !== ""});

    return {element: input, read: () => (input.checked ? [""] : [])};
}

/**
 * @param {Identity} identity
 * @param {Field} field
 * @param {string} initial
 * @returns {Control}
 */
export function textInput(identity, field, initial) {
    const complete = completerFor(field), list = element("datalist", {id: `${identity.id}-list`});
    const input = element("input", {
        ...identity, value: initial, list: complete && list.id, autocomplete: "off", spellcheck: "false",
        type: field.id === PROMPTED_OPTION && "password",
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
export function choiceGroup({id, name, required, ...described}, several, choices, initial) {
    const chosen = several ? initial.split(",") : [initial];
    const inputs = choices.map(({value}) => element("input", {
        type: several ? "checkbox" : "radio", name, value, checked: chosen.includes(value),
        required: required && !several,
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
 */
export function dropDown(identity, choices, initial) {
    const select = element("select", identity,
        identity.required && !initial && option({value: "", label: "Choose…"}), ...choices.map(option));

    select.value = initial;
    return {element: select, read: () => [select.value].filter(Boolean)};
}

/**
 * A drop-down list, in which the choice OTHER shows an input for any other value.
 * @param {Identity} identity
 * @param {Field} field
 * @param {Choice[]} choices
 * @param {string} initial
 */
export function openList(identity, field, choices, initial) {
    const {element: select, read} = dropDown({...identity, name: `${identity.name}-list`}, choices, initial);
    const other = textInput({...identity, id: `${identity.id}-other`}, {...field, example: ""}, "");
    const input = /** @type {HTMLInputElement} */ (other.element.firstElementChild);
    const showOther = () => (other.element.hidden = input.disabled = select.value !== OTHER);

    input.ariaLabel = field.label;
    select.addEventListener("change", showOther);
    showOther();
    return {
        select,
        element: element("div", {class: "open-list"}, select, other.element),
        read: () => (select.value === OTHER ? other.read() : read()),
    };
}

/**
 * Check boxes that the user can also put in order.
 * @param {Identity} identity
 * @param {Choice[]} choices
 * @param {string} initial
 * @returns {Control}
 */
export function orderedList({id, name, "aria-describedby": help}, choices, initial) {
    const chosen = initial.split(","), list = element("ol",
        {class: "ordered", "aria-labelledby": `${id}-label`, "aria-describedby": help});

    /** @param {Choice} choice */
    function item({value, note}) {
        const box = element("input", {type: "checkbox", name, value, checked: chosen.includes(value)});
        const up = button("Move up", () => {
            li.previousElementSibling?.before(li);
            box.checked = true;
            (li.previousElementSibling ? up : box).focus();
            announceChange(box);
        }, "link");
        const li = element("li", {}, element("label", {}, box, value, element("span", {class: "note"}, note)), up);

        up.ariaLabel = `Move up ${value}`;
        return li;
    }

    list.append(...[...chosen.flatMap((first) => choices.filter(({value}) => value === first)),
        ...choices.filter(({value}) => !chosen.includes(value))].map(item));
    return {
        element: list,
        read: () => [...list.querySelectorAll("input")].filter((box) => box.checked).map((box) => box.value),
    };
}
