/* field_errors.js - rewrites an error of clusterctl for a form: the names that the command table gives to arguments
   become the labels of fields. */
import {isSetting} from "./commands.js";

/** Users' text and whole command lines, which stay as they are. */
const VERBATIM = /((?<!\w)'[^']*'|\b(?:clusterctl|virsh|qemu-img) (?:'[^']*'|[^;)])*)/;
/** "add --to NODE", "--blocked wait" or "--force" */
const OPTION = /(?:\b(add|use) )?(?<![\w-])(--[a-z][\w-]*)(?: ([A-Z][A-Z=,…]+(?<!,)|[a-z]+\b))?/g;
/** "tags=", "backup_to" or "cpus" */
const KEY = /(?<![\w/.-])[a-z_]+(=|(?![\w/-]))/g;
/** "SIZE" or "the argument SIZE". "VM" is also an ordinary word. */
const POSITIONAL = /(?:the argument )?(?<![\w/=-])([A-Z]{3,})(?![\w/=-])/g;
/** The options of all commands. No form has them. */
const GLOBALS = ["--yes", "--no-wait", "--timeout", "--json", "--xml"];

/** @param {Field} field */
const quotedLabel = (field) => `“${field.label}”`;

/**
 * @param {Field} field
 * @param {string|undefined} verb before the option
 * @param {string|undefined} next the word after it, which may be its value or a placeholder
 */
function optionPhrase(field, verb, next = "") {
    if (field.choices?.includes(next)) {
        return verb ? `set ${quotedLabel(field)} to ${next}` : `${quotedLabel(field)} = ${next}`;
    }
    const isPlaceholder = field.type !== "flag" && next === next.toUpperCase();

    return [verb && (field.type === "flag" ? "select" : "set"), quotedLabel(field), !isPlaceholder && next]
        .filter(Boolean).join(" ");
}

/**
 * @param {string} text
 * @param {Field[]} fields
 * @param {Values} entered
 * @returns {{text: string, ids: string[]}} the text with labels, and the arguments that it names
 */
function withLabels(text, fields, entered) {
    /** @type {string[]} */
    const ids = [];

    /** @param {(field: Field) => boolean} test */
    function named(test) {
        const field = fields.find(test);

        field && ids.push(field.id);
        return field;
    }

    const rewrite = (/** @type {string} */ part) => part.replace(OPTION, (whole, verb, id, next) => {
        const field = named((f) => f.id === id);

        GLOBALS.includes(id) && ids.push(id);
        return field ? optionPhrase(field, verb, next) : whole;
    }).replace(KEY, (whole) => {
        const isKey = /[_=]/.test(whole) || entered[`${whole}=`]?.length > 0; // "memory" is also an ordinary word
        const field = isKey && named((f) => isSetting(f) && [whole, `${whole}=`].includes(f.id));

        return field ? quotedLabel(field) + (whole.endsWith("=") ? " = " : "") : whole;
    }).replace(POSITIONAL, (whole, word) => {
        const field = named((f) => f.id in entered && f.word === word);

        return field ? quotedLabel(field) : whole;
    });

    return {text: text.split(VERBATIM).map((part, i) => (i % 2 ? part : rewrite(part))).join(""), ids};
}

/**
 * Keeps the alternatives of a hint that the user can follow in the form.
 * @param {string} hint
 * @param {Field[]} fields
 * @param {Values} entered
 */
function usableHint(hint, fields, entered) {
    const parts = hint.split(/(; (?:or )?|, or )(?=(?:[^']*'[^']*')*[^']*$)/);
    const kept = parts.map((part, i) => ({separator: parts[i - 1] || "", ...withLabels(part, fields, entered)}))
        .filter(({text, ids}, i) => i % 2 === 0 && !/^usage: | --help$/.test(text) && ids.every((id) => id in entered));

    return {
        text: kept.map(({separator, text}, i) => (i > 0 ? separator : "") + text).join(""),
        ids: kept.flatMap(({ids}) => ids),
    };
}

/**
 * Returns a field's help with labels, and without the later sentences that are about fields which the form lacks.
 * @param {string} help
 * @param {Field[]} fields
 * @param {Values} entered
 */
export function helpInForm(help, fields, entered) {
    return help.split(/(?=[.;] )/).map((part) => withLabels(part, fields, entered))
        .filter(({ids}, i) => i === 0 || ids.every((id) => id in entered)).map(({text}) => text).join("");
}

/**
 * Returns the only field whose value the message quotes after its subject, as in "cannot change VM 'a': '4X' is not…".
 * @param {string} message
 * @param {Field[]} fields
 * @param {Values} entered
 */
function fieldByValue(message, fields, entered) {
    const cause = message.replace(/^cannot [^:]*: /, "");
    const found = fields.filter(({id}) => entered[id]?.some((value) => value !== "" && cause.includes(`'${value}'`)));

    return found.length === 1 ? found[0] : null;
}

/**
 * @param {Trouble} error
 * @param {Field[]} fields all of the command
 * @param {Values} entered has a member for each field that the form shows
 * @returns {Trouble & {ids: string[]}} `ids` has the fields that the error and its hint are about
 */
export function inTermsOfForm(error, fields, entered) {
    const message = withLabels(error.message, fields, entered), hint = usableHint(error.hint || "", fields, entered);
    const quoted = message.ids.length === 0 ? fieldByValue(error.message, fields, entered) : null;

    return {
        message: quoted ? `${quotedLabel(quoted)}: ${message.text}` : message.text,
        hint: hint.text || null,
        ids: [...message.ids, ...quoted ? [quoted.id] : [], ...hint.ids].filter((id) => id in entered),
    };
}
