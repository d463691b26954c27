/* pickers.js - the values that a form offers for an argument, by the argument's type. */
import {call} from "./clusterctl.js";
import {size} from "./parts.js";
import {live} from "./state.js";

const SUGGESTIONS_MAX = 50;
/** Types whose objects are not part of the live state. `clusterctl TYPE list` prints them. */
const LISTED = ["site", "alert", "fence", "network"];

/** @param {ClusterNode} node */
const nodeChoice = ({name, state, mode}) =>
    ({value: name, note: state !== "online" ? state : mode !== "active" ? mode : ""});

/** @param {Volume} volume */
const volumeChoice = ({name, state, size_bytes: total, free_bytes: free}) =>
    ({value: name, note: state !== "online" ? state : total ? `${size(free)} free` : ""});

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
        return [...live.nodes.values()].map(nodeChoice);
    }
    if (field.type === "volume" && !field.id.endsWith("=")) {
        return [...live.volumes.values()].map(volumeChoice);
    }
    if (!LISTED.includes(field.type)) {
        return null;
    }
    /** @type {{name: string}[]} */
    const objects = await call(field.type, "list").then((list) => list[`${field.type}s`], () => []);

    return objects.length > 0 ? objects.map(({name}) => ({value: name})) : null;
}

/** @param {string} network such as "bridge:br0" */
const networkName = (network) => network.replace(/^bridge:/, "");

/**
 * Returns the lists and defaults for a new VM, by field ID.
 * @returns {Promise<Record<string, Partial<Field>>>}
 */
export async function newVmOffers() {
    /** @type {{templates: string[], images: {path: string, kind: string, bytes: number}[], networks: string[],
        network: string|null, volume: string|null}} */
    const {templates, images, networks, network, volume} = await call("vm", "create", "--list");
    const ofKind = (/** @type {string} */ wanted) => images.filter(({kind}) => kind === wanted)
        .map(({path, bytes}) => ({value: path, label: path.slice(path.lastIndexOf("/") + 1), note: size(bytes)}));

    return {
        "--image": {images: [...templates.map((value) => ({value, note: "template"})), ...ofKind("image")]},
        "--iso": {images: ofKind("iso")},
        "--network": {
            offered: [...networks, "none"].map((value) => ({value, label: networkName(value)})),
            example: network ? `automatic (${networkName(network)})` : "automatic",
        },
        "--storage": volume ? {example: `automatic (${volume})`} : {},
    };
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
    const templates = field.value?.includes("TEMPLATE") ? [...live.vms.values()].filter((vm) => vm.template) : [];
    const objects = /** @type {Record<string, Map<string, unknown>>} */ (
        {vm: live.vms, vms: live.vms, node: live.nodes, volume: live.volumes})[field.type];

    return !paths && !objects ? null : async (typed) => {
        const start = paths ? 0 : typed.search(/[^\s,]*$/), before = typed.slice(0, start);
        const all = paths ? [...templates.map((vm) => vm.name), ...await paths(typed)] : [...objects.keys()];

        return all.filter((name) => name.includes(typed.slice(start))).slice(0, SUGGESTIONS_MAX)
            .map((name) => before + name);
    };
}
