/* pickers.js - the values that a form offers for an argument, by the argument's type. */
import {call} from "./clusterctl.js";
import {isSetting} from "./commands.js";
import {size} from "./parts.js";
import {live} from "./state.js";

const SUGGESTIONS_MAX = 50;
/** Types whose objects are not part of the live state. `clusterctl TYPE list` prints them. */
const LISTED = ["site", "alert", "fence", "network"];

/** @returns {Choice[]} */
export const nodeChoices = () => [...live.nodes.values()].map(({name, state, mode}) =>
    ({value: name, note: state !== "online" ? state : mode !== "active" ? mode : ""}));

/** @param {string} [type] of the volumes; the default is all @returns {Choice[]} */
export const volumeChoices = (type) => [...live.volumes.values()].filter((volume) => !type || volume.type === type)
    .map(({name, state, size_bytes: total, free_bytes: free}) =>
        ({value: name, note: state !== "online" ? state : total ? `${size(free)} free` : ""}));

const zones = () => [...new Set([...live.nodes.values()].flatMap((node) => node.zone || []))].sort();

/**
 * Returns all values that the field accepts, or null if it takes free text.
 * @param {Field} field
 * @returns {Promise<Choice[]|null>}
 */
export async function choicesFor(field) {
    if (field.choices) {
        return field.choices.map((value) => ({value}));
    }
    if ((field.value || field.word || "").includes("|")) { // such as NODE|URI
        return null;
    }
    if (["node", "nodes", "any-node", "members"].includes(field.type)) {
        return nodeChoices();
    }
    if (field.type === "volume") {
        return [...volumeChoices(), ...isSetting(field) ? [{value: "none"}] : []];
    }
    if (!LISTED.includes(field.type)) {
        return null;
    }
    const list = /** @type {Promise<Record<string, {name: string}[]>>} */ (call(field.type, "list"));
    const objects = await list.then((document) => document[`${field.type}s`], () => []);

    return objects.length > 0 ? objects.map(({name}) => ({value: name})) : null;
}

/**
 * Lists a directory of this host with the user's permissions. Subdirectories end with a slash.
 * @param {string} path ends with a slash
 * @returns {Promise<string[]>}
 */
function listDirectory(path) {
    const channel = cockpit.channel({payload: "fslist1", path, watch: false, superuser: "try"});
    /** @type {string[]} */
    const paths = [];

    channel.addEventListener("message", (_, text) => {
        const entry = JSON.parse(text);

        if (entry.event === "present" && !entry.path.startsWith(".")) {
            paths.push(path + entry.path + (entry.type === "directory" ? "/" : ""));
        }
    });
    return new Promise((resolve) => channel.addEventListener("close", () => resolve(paths.sort())));
}

function pathCompleter() {
    let directory = "", entries = Promise.resolve([""]);

    return async (/** @type {string} */ typed) => {
        if (!typed.startsWith("/")) {
            return [...live.volumes.values()].filter((v) => v.type === "directory").map((v) => `${v.path}/`);
        }
        if (directory !== (directory = typed.slice(0, typed.lastIndexOf("/") + 1))) {
            entries = listDirectory(directory);
        }
        return entries;
    };
}

/**
 * Returns a function that suggests completions of the typed text, or null if the field has none.
 * @param {Field} field
 * @returns {((typed: string) => Promise<string[]>)|null}
 */
export function completerFor(field) {
    const paths = field.type === "path" || field.type === "file" ? pathCompleter() : null;
    const objects = /** @type {Record<string, Map<string, unknown>>} */ (
        {vm: live.vms, vms: live.vms, node: live.nodes, volume: live.volumes})[field.type];
    const known = field.suggested || (field.value === "ZONE" || field.id === "zone=" ? zones() : null);

    return !paths && !objects && !known ? null : async (typed) => {
        const start = paths ? 0 : typed.search(/[^\s,]*$/), before = typed.slice(0, start);
        const all = [...known || [], ...paths ? await paths(typed) : objects?.keys() || []];

        return all.filter((name) => name.includes(typed.slice(start))).slice(0, SUGGESTIONS_MAX)
            .map((name) => before + name);
    };
}
