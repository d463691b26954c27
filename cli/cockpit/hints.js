/* hints.js - renders clusterctl's errors and hints. A command in a hint is a button that opens its dialog. */
import {capitalized, namedVms} from "./commands.js";
import {element} from "./dom.js";
import {splitHint} from "./hint_commands.js";
import {perform} from "./perform.js";
import {may} from "./rights.js";

/**
 * @param {{line: string, command: Command, values: Values}} found
 * @param {string} hint
 */
function commandButton({line, command, values}, hint) {
    const vms = namedVms(command, values), used = command.fields.filter((field) => values[field.id]);
    /** @type {Action} */
    const action = {
        command: command.name, label: capitalized(command.summary), button: "Run", fixed: values,
        says: hint === line ? undefined : capitalized(hint), slow: command.name === "update",
    };

    return ![command, ...used].every(({level}) => may(level, vms)) ? element("code", {}, line)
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
