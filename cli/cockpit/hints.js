/* hints.js - renders clusterctl's errors and hints. A command in a hint is a button that opens its dialog. */
import {ACTIONS} from "./action_table.js";
import {capitalized, isPairs, isSetting, namedVms} from "./commands.js";
import {element} from "./dom.js";
import {splitHint} from "./hint_commands.js";
import {perform} from "./perform.js";
import {isAccepted, may} from "./rights.js";

/**
 * Returns a title such as "Drain node2": that of the page's own action for these values, and the objects' names.
 * @param {Command} command
 * @param {Values} values
 */
function titleOf(command, values) {
    const own = Object.values(ACTIONS).flat().find(({command: name, needs = [], omit = [], fixed = {}}) =>
        name === command.name && needs.every((id) => values[id]) && !omit.some((id) => id !== "--zone" && values[id]) &&
        Object.entries(fixed).every(([id, value]) => values[id]?.join() === value.join()));
    const first = command.fields.find((field) => values[field.id] && !field.choices &&
        (field.word !== null ? !isSetting(field) && !isPairs(field) : ["--zone", "--node", "--vm"].includes(field.id)));
    const kind = first?.id === "--zone" ? "zone " : first?.type === "operation" ? "operation " : "";
    const names = first && kind + values[first.id].join(", ");

    return [own ? own.title || own.label : capitalized(command.summary), names].filter(Boolean).join(own ? " " : ": ");
}

/**
 * @param {{line: string, command: Command, values: Values}} found
 * @param {string} hint
 */
function commandButton({line, command, values}, hint) {
    const vms = namedVms(command, values), used = command.fields.filter((field) => values[field.id]);
    /** @type {Action} */
    const action = {
        command: command.name, label: titleOf(command, values), button: "Run", fixed: values,
        says: hint === line ? undefined : capitalized(hint), slow: command.name === "update",
    };

    return !isAccepted(command) || ![command, ...used].every((need) => may(need, vms)) ? element("code", {}, line)
        : element("button", {type: "button", class: "command", "data-key": line, onclick: () => perform(action)}, line);
}

/**
 * Whether a command is enclosed in parentheses, which its button does not need.
 * @param {ReturnType<typeof splitHint>} parts
 * @param {number} i
 */
const isInParentheses = (parts, i) => String(parts[i - 1]).endsWith("(") && String(parts[i + 1]).startsWith(")");

/** @param {string|null|undefined} text */
export function hint(text) {
    return !text ? "" : element("p", {class: "hint"}, ...splitHint(text).map((part, i, parts) => {
        if (typeof part !== "string") {
            return commandButton(part, text);
        }
        const bare = part.slice(isInParentheses(parts, i - 1) ? 1 : 0, isInParentheses(parts, i + 1) ? -1 : undefined);

        return i === 0 && !/^\S*ctl /.test(part) ? capitalized(bare) : bare;
    }));
}

/**
 * Renders an error from clusterctl, with its hint.
 * @param {Trouble} error
 */
export function trouble(error) {
    return element("div", {class: "trouble", role: "alert"}, element("p", {}, error.message), hint(error.hint));
}
