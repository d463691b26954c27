/* adjustments.js - what the cluster contributes to forms: the values that they start from, and their choices. */
import {call} from "./clusterctl.js";
import {bootDevices, bootOrder} from "./domain_xml.js";
import {size} from "./parts.js";
import {nodeChoices, volumeChoices} from "./pickers.js";
import {may, owned} from "./rights.js";
import {live} from "./state.js";

/** @typedef {[suffix: string, amount: number][]} Units */

/** @type {Units} */
const RATE_UNITS = [["G", 2 ** 30], ["M", 2 ** 20], ["K", 2 ** 10]];
/** @type {Units} */
const TIME_UNITS = [["d", 86400000], ["h", 3600000], ["m", 60000], ["s", 1000]];

/**
 * Writes an amount as a user would type it, in the largest unit that divides it. Zero means "no limit".
 * @param {number|null|undefined} amount
 * @param {Units} units
 */
function typed(amount, units) {
    const [suffix, unit] = units.find(([, each]) => Number(amount) % each === 0) || units[units.length - 1];

    return amount ? `${amount / unit}${suffix}` : "";
}

/** @param {Subject} subject */
const nameOf = ({values = {}}) => values[1][0];

/** @param {Subject} subject */
const showVm = (subject) => call("vm", "show", ...may("admin", []) ? ["--domain"] : [], "--", nameOf(subject));

/** @param {Record<string, unknown>} settings @returns {Adjustments} */
const currentSettings = (settings) =>
    Object.fromEntries(Object.entries(settings).map(([key, value]) => [`${key}=`, {current: String(value ?? "")}]));

/** @param {(Vm|undefined)[]} vms */
const tagsOf = (vms) => [...new Set(vms.flatMap((vm) => vm?.tags || []))].sort();

/* ---- VMs ---- */

/** @type {Adjust} the values for the VM's next start, which are those that `vm set` changes */
export async function vmSettings(subject) {
    const {settings, definition_settings: inDefinition, memory_mib: mib, cpus} = await showVm(subject);

    return {
        ...currentSettings({...settings, memory: typed(mib * 2 ** 20, RATE_UNITS), cpus, ...inDefinition}),
        "tags=": {current: settings.tags || "", suggested: tagsOf([...live.vms.values()])},
        "machine=": {offered: [{value: "cluster"}]},
    };
}

/** @type {Adjust} */
export const manyVmSettings = ({values = {}}) => ({
    "add_tags=": {suggested: tagsOf([...live.vms.values()])},
    "remove_tags=": {many: true, offered: tagsOf(values[1].map((vm) => live.vms.get(vm))).map((value) => ({value}))},
    "machine=": {offered: [{value: "cluster"}]},
});

/** @type {Adjust} */
export const vmName = (subject) => ({2: {current: nameOf(subject)}});

/** @type {Adjust} */
export const targetNodes = ({values = {}}) => ({
    "--to": {offered: nodeChoices().filter(({value}) => values[1].some((vm) => live.vms.get(vm)?.node !== value))},
});

/** @type {Adjust} */
export async function vmBootOrder(subject) {
    const vm = await showVm(subject);

    return {2: {current: bootOrder(vm).join(), offered: bootDevices(vm), isOrdered: true}};
}

/** @type {Adjust} */
export const diskSize = ({object: {usage}}) =>
    (usage ? {3: {help: `Now ${size(usage.size_bytes)}. An increase is written as +10G.`}} : {});

/** @type {Adjust} */
export const diskLimits = ({object: {bytesPerSecond, requestsPerSecond}}) => ({
    "--bandwidth": {current: typed(bytesPerSecond, RATE_UNITS), cleared: "none"},
    "--iops": {current: String(requestsPerSecond || ""), cleared: "0"},
});

/* ---- new VMs and devices ---- */

/** @param {string} network such as "bridge:br0" */
const networkName = (network) => network.replace(/^bridge:/, "");

/** @param {"templates"|"networks"|"volumes"} list @returns {Choice[]} what the user's roles of the level own include */
const ownChoices = (list) => [...new Set(owned().flatMap((role) => role[list] || []))].map((value) => ({value}));

async function resources() {
    const {templates, images, networks, network, volume} = await call("vm", "create", "--list");

    return {
        templates: templates.map((value) => ({value, note: "template"})),
        networks: networks.map((value) => ({value, label: networkName(value)})),
        network,
        storage: volume ? {example: `automatic (${volume})`} : {required: true},
        /** @param {string} wanted @param {Choice[]} [more] @returns {Partial<Field>} */
        picker: (wanted, more = []) => ({
            hasDefaultVolume: volume !== null,
            images: [...more, ...images.filter(({kind}) => kind === wanted).map(({path, bytes}) =>
                ({value: path, label: path.slice(path.lastIndexOf("/") + 1), note: size(bytes)}))],
        }),
    };
}

/** @type {Adjust} */
export async function newVm() {
    if (!may("admin", [])) {
        return {
            1: {help: `It must match ${owned().flatMap((role) => role.vms).join(", ")}.`},
            "--image": {label: "Template", help: null, offered: ownChoices("templates"), required: true},
            ...Object.fromEntries(["--memory", "--cpus", "--disk"]
                .map((id) => [id, {example: "as the template", help: null}])),
            "--network": {offered: [...ownChoices("networks"), {value: "none"}], example: "automatic"},
            "--storage": {offered: ownChoices("volumes"), example: "automatic"},
        };
    }
    const {templates, networks, network, storage, picker} = await resources();

    return {
        "--image": picker("image", templates),
        "--iso": picker("iso"),
        "--network": {
            offered: [...networks, {value: "none"}],
            example: network ? `automatic (${networkName(network)})` : "automatic",
        },
        "--storage": storage,
    };
}

/** @type {Adjust} */
export const clonedVm = async () =>
    ({"--network": {offered: [...(await resources()).networks, {value: "none"}], example: "as the original"}});

/** @type {Adjust} */
export async function importedVm() {
    const {networks, storage, picker} = await resources();

    return {1: picker("export"), "--network": {suggested: networks.map(({label}) => label)}, "--storage": storage};
}

/** @type {Adjust} */
export const newDisk = async () => (may("admin", []) ? {"--image": (await resources()).picker("image")}
    : {2: {required: true}, "--storage": {offered: ownChoices("volumes"), example: "automatic"}});

/** @type {Adjust} */
export const newMedium = async () => ({2: (await resources()).picker("iso")});

/** @type {Adjust} */
export async function newInterface() {
    if (!may("admin", [])) {
        return {2: {offered: ownChoices("networks")}};
    }
    const {networks, network} = await resources();

    return {2: {offered: networks, isOpen: true, initial: networks.find(({value}) => value === network)?.value}};
}

/* ---- other objects ---- */

/** @type {Adjust} for `vm backup` and `vm restore` */
export async function backupDirectories() {
    const {directories} = /** @type {BackupOverview} */ (await call("vm", "backup", "--list"));
    const suggested = directories.map(({path}) => path);

    return {"--to": {suggested}, 1: {suggested}};
}

/** @type {Adjust} */
export async function clusterOptions() {
    const {options} = await call("option", "list");

    return currentSettings(Object.fromEntries(options.map(({key, value}) => [key, value])));
}

/** @type {Adjust} */
export async function nodeSettings(subject) {
    const node = await call("node", "show", "--", nameOf(subject));

    return {
        ...currentSettings({migration: node.migration, default_volume: node.default_volume || "none"}),
        "zone=": {current: node.zone || "", cleared: "none"},
        "wake=": {current: node.wake_mac || "", cleared: "fence"},
    };
}

/** @type {Adjust} */
export async function volumeSettings(subject) {
    const {source, zone, limit} = await call("volume", "show", "--", nameOf(subject));

    return {
        "source=": {current: source},
        "zone=": {current: zone || "", cleared: "none"},
        "limit=": {current: typed(limit, RATE_UNITS), cleared: "none"},
    };
}

/** @type {Adjust} */
export const otherVolumes = (subject) =>
    ({"--to": {offered: volumeChoices().filter(({value}) => value !== nameOf(subject))}});

/** @type {Adjust} */
export async function replicaSettings(subject) {
    const replica = /** @type {Replica} */ ((await call("vm", "show", "--", nameOf(subject))).replica);
    const byHours = (replica.hours || "").replace(/(?<==)\d+/g, (rate) => typed(Number(rate), RATE_UNITS) || "none");
    const limit = typed(replica.limit, RATE_UNITS);

    return {
        "--every": {current: typed(replica.every_ms, TIME_UNITS)},
        "--points": {current: String(replica.points), cleared: "0"},
        "--limit": {current: byHours ? `${limit || "none"},${byHours}` : limit, cleared: "none"},
        "--address": {current: replica.address || "", cleared: "none"},
    };
}

/** @type {Adjust} */
export const fenceAgents = async () => ({"--agent": {suggested: (await call("fence", "agents")).agents}});

/** @type {Adjust} `network add` replaces all settings, so unchanged ones are sent too */
export const networkSettings = ({object: {subnet, roles, order, limit}}) => ({
    "--subnet": {initial: subnet},
    "--role": {initial: roles.join()},
    "--order": {initial: String(order || "")},
    "--limit": {initial: typed(limit, RATE_UNITS)},
});

/** @type {Adjust} */
export const roleSettings = ({object: role}) => ({
    "--group": {initial: role.group},
    "--level": {initial: role.level},
    ...Object.fromEntries(["vms", "templates", "networks", "volumes"]
        .map((list) => [`--${list}`, {initial: (role[list] || []).join()}])),
    "--memory": {initial: typed(role.memory, RATE_UNITS)},
    "--cpus": {initial: String(role.cpus || "")},
    "--disk": {initial: typed(role.disk, RATE_UNITS)},
});

/** @type {Adjust} */
export const witnessPlaces = () => ({2: {offered: volumeChoices("directory"), isOpen: true}});

/** @type {Adjust} */
export const witnessZone = ({object: {zone}}) => ({2: {
    label: "Zone", help: "Leave it empty for the zone of its volume.", type: "name", value: "ZONE",
    current: zone || "", prefix: "zone=", cleared: "none",
}});
