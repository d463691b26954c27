/* commands.js - clusterctl's command table, and the conversion of a form's values to a command line. */
import {call} from "./clusterctl.js";

const MASK = "********";
const SECRET_OPTIONS = ["--key", "--recipient"];
/** An option whose secret value stays off the command line: given "-", the command prompts for it. */
export const PROMPTED_OPTION = "--webhook";
const PAIR_TYPES = ["pairs", "texts"];
/** Words that a label spells differently from the command line. */
const SPELLINGS = new Map(Object.entries({
    cpu: "CPU", cpus: "CPUs", days: "(days)", dir: "directory", id: "ID", iso: "ISO", mac: "MAC", mib: "(MiB)",
    ms: "(ms)", os: "OS", ssh: "SSH", uri: "URI", v2v: "v2v", vm: "VM", vms: "VMs",
}));

/** @type {Map<string, Command>} by name; empty until loadCommands() has succeeded */
export const commands = new Map();

/** @param {string} text */
export const capitalized = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** @param {string} name such as "ssh-key", "restart_window_ms" or "[MAC|NETWORK]" */
function labelOf(name) {
    const words = name.toLowerCase().replace(/\|--.*|[[\]…]/g, "").replace(/\|/g, " or ").split(/[-_ ]/);

    return capitalized(words.map((word) => SPELLINGS.get(word) || word).join(" "));
}

/**
 * @param {Argument} argument
 * @param {string} word its name in the usage line
 * @param {string} details of the command; a positional argument has no help of its own
 */
function positional(argument, word, details) {
    const sentences = details.split(/(?<=\.)\s+/).filter((sentence) => sentence.startsWith(`${word} `));
    const name = word.includes("KEY=") ? "parameters" : /^\S+$/.test(word) ? word : argument.key || word;

    return {...argument, label: labelOf(name), help: sentences.join(" ") || null};
}

/** @param {Argument} option whose default may be only in its help, as in "auto (the default)" */
function defaultOf(option) {
    const [, named] = /(\w+)(?: \(|, )the default\b/.exec(option.help || "") || [];

    return option.default ?? (option.choices?.includes(named) ? named : null);
}

/**
 * Returns the inputs of a command's form. Their IDs are "1" for the first positional argument, "--node" for an
 * option, and "memory=" for a setting.
 * @param {{arguments: Argument[], details: string|null}} row
 * @returns {Field[]}
 */
function fieldsOf(row) {
    let position = 0;

    return row.arguments.flatMap((argument) => {
        if (argument.keys) {
            return argument.keys.map((key) => ({
                ...argument, ...key, id: `${key.key}=`, label: labelOf(key.key), many: false, required: false,
                default: null, // a setting that is left out keeps its value
            }));
        }
        if (argument.option !== null) {
            return [{
                ...argument, id: `--${argument.option}`, label: labelOf(argument.option), default: defaultOf(argument),
            }];
        }
        return argument.word === null ? []
            : [{...positional(argument, argument.word, row.details || ""), id: String(++position)}];
    });
}

export async function loadCommands() {
    if (commands.size === 0) {
        for (const row of (await call("commands")).commands) {
            commands.set(row.name, {...row, fields: fieldsOf(row)});
        }
    }
}

/** @param {Field} field */
export const isSetting = (field) => field.id.endsWith("=");

/** @param {Field} field whose value is KEY=VALUE… with keys that the table does not list */
export const isPairs = (field) => field.word !== null && PAIR_TYPES.includes(field.type);

/** @param {Field} field */
export const isList = (field) => field.many || ["vms", "nodes", "members"].includes(field.type);

/**
 * @param {Command} command
 * @param {Field} field
 * @param {string} value
 */
function concealed(command, field, value) {
    if (SECRET_OPTIONS.includes(field.id)) {
        return MASK;
    }
    if (isPairs(field) && !command.name.endsWith(" set")) { // an agent's parameter may be a password
        return value.replace(/=[^]*/, `=${MASK}`);
    }
    return value.replace(/(:\/\/[^/:@]*:)[^/]*@/, `$1${MASK}@`);
}

/** @param {string} word */
const looksLikeOption = (word) => word.startsWith("-") && word !== "-";

/**
 * @param {Field} field
 * @param {string} value
 */
function optionWords(field, value) {
    if (field.type === "flag") {
        return [field.id];
    }
    return looksLikeOption(value) ? [`${field.id}=${value}`] : [field.id, value];
}

/**
 * Returns clusterctl's arguments, in the order in which a person would type them.
 * @param {Command} command
 * @param {Values} values
 * @param {boolean} [conceal] masks the secrets
 */
export function wordsOf(command, values, conceal = false) {
    /** @type {Record<string, string[]>} */
    const {names, options, pairs} = {names: [], options: [], pairs: []};

    for (const field of command.fields.filter((f) => values[f.id]?.length)) {
        const given = values[field.id].map((value) => (conceal ? concealed(command, field, value) : value));

        if (field.id === PROMPTED_OPTION) {
            options.push(field.id, "-");
        } else if (field.option !== null) {
            options.push(...optionWords(field, given.join(",")));
        } else if (isSetting(field)) {
            pairs.push(field.id + given.join(","));
        } else {
            (isPairs(field) ? pairs : names).push(...given);
        }
    }
    return [...command.name.split(" "), ...names.some(looksLikeOption) ? [...options, "--", ...names]
        : [...names, ...options, ...pairs.some(looksLikeOption) ? ["--"] : []], ...pairs];
}

/** @param {string} word is returned quoted for a shell */
const quoted = (word) => (/^[\w.,:=/@%+-]+$/.test(word) ? word : `'${word.replace(/'/g, "'\\''")}'`);

/**
 * Returns the command line for display. The page itself never uses a shell.
 * @param {Command} command
 * @param {Values} values
 */
export function commandLine(command, values) {
    return ["clusterctl", ...wordsOf(command, values, true)].map(quoted).join(" ");
}

/**
 * Splits a text into words at white space, except inside quotes.
 * @param {string} text
 */
export function splitWords(text) {
    return (text.match(/(?:'[^']*'|"[^"]*"|\S)+/g) || []).map((word) => word.replace(/'([^']*)'|"([^"]*)"/g, "$1$2"));
}

/**
 * Returns the VMs that the values name.
 * @param {Command} command
 * @param {Values} values
 */
export function namedVms(command, values) {
    return command.fields.filter((f) => f.type === "vm" || f.type === "vms").flatMap((f) => values[f.id] || []);
}
