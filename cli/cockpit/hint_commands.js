/* hint_commands.js - finds the complete, valid commands in a hint. Hints are sentences that contain users' names and
   paths, so anything doubtful stays plain text. */
import {commands, isList, isSetting, splitWords} from "./commands.js";
import {live} from "./state.js";

/** A quotation, which is skipped, or a command that ends where its clause ends. */
const CANDIDATES =
    /(?<!\w)'[^']*'|(?<=^|\(|: |; |run )clusterctl(?: (?:'[^']*'|[\w.,:=/@%+-]+?))+?(?=$|[;)]|[.,] |\.$)/g;
/** A clause that tells the user to run the command somewhere else. */
const ELSEWHERE = /\brun\b.*\b(there|on|at)\b|\b(on|at)\b.*\brun\b/i;
/** These need a real terminal or never end, or the page already shows their output. */
const UNSUITED = ["status", "vm list", "vm edit", "vm console", "vm screen", "quorum force", "--follow", "--watch"];

/** @type {Record<string, Map<string, unknown>>} */
const OBJECTS = {vm: live.vms, vms: live.vms, node: live.nodes, nodes: live.nodes, volume: live.volumes};

/**
 * @param {Field} field
 * @param {string} value
 */
function isValid(field, value) {
    /** @type {string[]} */
    const placeholders = `${field.word} ${field.value} NAME VM NODE VOLUME KEY=VALUE`.match(/[A-Z=]+/g) || [];

    return !placeholders.includes(value) && (field.choices?.includes(value) ?? true) &&
        (OBJECTS[field.type]?.has(value) ?? true);
}

/**
 * Returns the field that the word begins, and its values. Takes an option's value from `rest`.
 * @param {Command} command
 * @param {Values} values those before the word
 * @param {string} word
 * @param {string[]} rest
 * @returns {[Field|undefined, string[]]}
 */
function readArgument(command, values, word, rest) {
    const [, name, attached] = /^([^=]*)(?:=(.*))?$/.exec(word) || [];
    const named = command.fields.find((f) => f.id === (word.startsWith("-") ? name : `${name}=`));

    if (!word.startsWith("-") && !(named && attached !== undefined)) {
        return [command.fields.find((f) => f.word !== null && !isSetting(f) && (f.many || !values[f.id])), [word]];
    }
    if (!named || named.type === "flag") {
        return [attached === undefined ? named : undefined, [""]];
    }
    const value = attached ?? rest.shift();

    return value === undefined ? [undefined, []] : [named, isList(named) ? value.split(",") : [value]];
}

/**
 * @param {Command} command
 * @param {Values} values
 */
function isComplete(command, values) {
    const settings = command.fields.filter(isSetting);
    /** @param {Field} field such as "NODE|--zone ZONE" */
    const lacksAlternative = (field) => /\|--/.test(field.word || "") && !values["--all"] && !values["--zone"];

    return (settings.length === 0 || settings.some((f) => values[f.id])) &&
        command.fields.every((f) => values[f.id] || !(f.required || lacksAlternative(f)));
}

/**
 * @param {string} line
 * @returns {{command: Command, values: Values}|null}
 */
function parse(line) {
    const words = splitWords(line).slice(1).filter((word) => word !== "--yes"); // the command asks instead
    const length = [3, 2, 1].find((n) => n <= words.length && commands.has(words.slice(0, n).join(" ")));
    const command = commands.get(words.splice(0, length || 0).join(" "));
    /** @type {Values} */
    const values = {};

    if (!command || [command.name, ...words].some((word) => UNSUITED.includes(word))) {
        return null;
    }
    for (let word = words.shift(); word !== undefined; word = words.shift()) {
        const [field, given] = readArgument(command, values, word, words);

        if (!field || (field.type !== "flag" && !given.every((value) => isValid(field, value)))) {
            return null;
        }
        values[field.id] = [...values[field.id] || [], ...given];
    }
    return isComplete(command, values) ? {command, values} : null;
}

/**
 * Splits a hint into its texts and its commands, in order.
 * @param {string} hint
 * @returns {(string|{line: string, command: Command, values: Values})[]}
 */
export function splitHint(hint) {
    const parts = [];
    let end = 0;

    for (const {0: line, index = 0} of hint.matchAll(CANDIDATES)) {
        const clause = hint.slice(0, index).split(/[;.] (?!then)/).pop() || "";
        const parsed = line.startsWith("'") || ELSEWHERE.test(clause) ? null : parse(line);

        if (parsed) {
            parts.push(hint.slice(end, index), {line, ...parsed});
            end = index + line.length;
        }
    }
    return [...parts, hint.slice(end)].filter((part) => part !== "");
}
