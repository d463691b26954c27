/* actions.js - the actions that the page offers, and their buttons. Each action runs a clusterctl command. */
import {element} from "./dom.js";
import {named, perform} from "./perform.js";
import {live} from "./state.js";

const rights = cockpit.permission({admin: true});

/** @param {Vm} vm */
const isDown = (vm) => ["stopped", "saved", "failed"].includes(vm.state);

/** @param {string} first the label of the option that lets the cluster choose */
const activeNodes = (first) => [
    {value: "", label: first},
    ...[...live.nodes.values()].filter((n) => n.state === "online" && n.mode === "active")
        .map((n) => ({value: n.name, label: n.name})),
];

/** @type {Action[]} */
const ofVms = [
    {
        key: "start", label: "Start", button: "Start", places: true,
        can: (vm) => vm.operation === null && (isDown(vm) || vm.state === "paused"),
        says: "A saved VM resumes from its saved state.",
        fields: [{key: "node", label: "Node", choices: () => activeNodes("Choose automatically")}],
        words: (names, {node}) => [["vm", "start", ...(node ? ["--node", node] : []), "--", ...names]],
    },
    {
        key: "stop", label: "Stop", button: "Stop",
        can: (vm) => !isDown(vm) || vm.wanted === "running",
        fields: [{
            key: "how", label: "Method",
            choices: () => [
                {
                    value: "", label: "Shut down",
                    help: "Asks the guest to shut down. Powers off the VM if it is still running after the time " +
                        "set in stop_timeout_ms.",
                },
                {
                    value: "--save", label: "Save",
                    help: "Saves the VM's memory to the shared volume. The next start resumes from this saved state.",
                },
                {
                    value: "--force", label: "Power off",
                    help: "Powers off the VM immediately, without a guest shutdown. Discards any saved state.",
                },
            ],
        }],
        words: (names, {how}) => [["vm", "stop", ...(how ? [how] : []), "--", ...names]],
    },
    {
        key: "migrate", label: "Migrate", button: "Migrate", dry: true,
        can: (vm) => vm.operation === null && live.nodes.size > 1,
        fields: [
            {key: "to", label: "Target node", choices: () => activeNodes("Choose automatically")},
            {
                key: "how", label: "Method",
                choices: () => [
                    {value: "", label: "Use the VM's settings"},
                    {value: "--live", label: "Live migration only"},
                    {value: "--quick", label: "Quick migration (save and restore)"},
                ],
            },
        ],
        words: (names, {to, how}) => [
            ["vm", "migrate", ...(to ? ["--to", to] : []), ...(how ? [how] : []), "--", ...names]],
    },
    {
        key: "reset", label: "Reset", button: "Reset", danger: true,
        can: (vm) => vm.state === "running" && vm.operation === null,
        says: "Resets the VM without a guest shutdown. Data that the guest has not written to disk is lost.",
        fields: [],
        words: (names) => names.map((name) => ["vm", "reset", "--", name]),
    },
];

/** @type {Action[]} */
const ofNodes = [
    {
        key: "drain", label: "Drain", button: "Drain", dry: true,
        can: (node) => node.mode !== "drained" && node.state === "online",
        says: "Migrates all VMs to other nodes. The node accepts no VMs until you resume it.",
        fields: [{
            key: "blocked", label: "If a VM cannot migrate normally",
            choices: () => [
                {value: "wait", label: "Leave it on the node and report it"},
                {value: "quick", label: "Use quick migration (save and restore)"},
                {value: "shutdown", label: "Shut it down and start it on another node"},
            ],
        }],
        words: (names, {blocked}) => [
            ["node", "drain", ...(blocked === "wait" ? [] : ["--blocked", blocked]), "--", ...names]],
    },
    {
        key: "resume", label: "Resume", button: "Resume",
        can: (node) => node.mode !== "active" && (node.power ?? "awake") === "awake",
        says: "The node accepts VMs again.",
        fields: [{
            key: "failback", label: "VMs that the drain moved to other nodes",
            choices: () => [
                {value: "now", label: "Migrate them back now (fail back)"},
                {value: "no", label: "Leave them on their current nodes"},
            ],
        }],
        words: (names, {failback}) => [["node", "resume", "--failback", failback, "--", ...names]],
    },
    {
        key: "wake", label: "Wake", button: "Wake",
        can: (node) => node.power === "asleep" || node.power === "failed",
        says: "Powers on the node, which was put to sleep to save power.",
        fields: [],
        words: (names) => names.map((name) => ["node", "wake", "--", name]),
    },
    {
        key: "fence", label: "Fence", button: "Fence", danger: true,
        can: (node) => node.state === "online" || node.state === "unclean",
        says: "Powers off the node through its fence device, without shutting down its VMs. The VMs restart on " +
            "other nodes after the device confirms that the node is off.",
        fields: [],
        words: (names) => names.map((name) => ["node", "fence", "--", name]),
    },
    {
        key: "confirm-down", label: "Confirm power-off", button: "Confirm power-off", danger: true,
        can: (node) => node.state === "unclean" || node.state === "fencing",
        says: "Use this when a lost node cannot be fenced. First verify that the host is powered off. If it is " +
            "still running, its VMs will run on two nodes, which can corrupt their disks.",
        fields: [],
        words: (names) => names.map((name) => ["node", "confirm-down", "--", name]),
    },
];

/** @type {Action[]} */
const ofCluster = [
    {
        key: "disarm", label: "Pause high availability", button: "Pause",
        can: (cluster) => cluster.armed,
        says: "The cluster stops fencing nodes and restarting VMs automatically. Operator commands still work.",
        fields: [{
            key: "for", label: "Duration",
            choices: () => [
                {value: "30m", label: "30 minutes"}, {value: "2h", label: "2 hours"}, {value: "8h", label: "8 hours"},
                {value: "", label: "Until resumed manually"},
            ],
        }],
        words: (_, choice) => [["disarm", ...(choice.for ? ["--for", choice.for] : [])]],
    },
    {
        key: "arm", label: "Resume high availability", button: "Resume",
        can: (cluster) => !cluster.armed,
        says: "The cluster now fences any nodes that were lost during the pause, and recovers failed VMs.",
        fields: [],
        words: () => [["arm"]],
    },
];

/** @type {Action[]} */
const ofOperations = [
    {
        key: "cancel", label: "Cancel", button: "Cancel operation",
        can: () => true,
        says: "The operation stops as soon as it is safe to do so. A cancelled drain does not move VMs back. " +
            "A migrating VM either completes its migration or stays on the source node.",
        fields: [],
        words: (names) => names.map((id) => ["ops", "cancel", "--", id]),
    },
];

const kinds = {
    vm: {all: ofVms, find: (/** @type {string} */ name) => live.vms.get(name)},
    node: {all: ofNodes, find: (/** @type {string} */ name) => live.nodes.get(name)},
    cluster: {all: ofCluster, find: () => live.cluster},
    operation: {all: ofOperations, find: (/** @type {string} */ id) => live.operations.get(id)},
};

/** @typedef {"cluster"|"node"|"vm"|"operation"} Kind */

/**
 * Returns the names of the objects that the action currently applies to.
 * @param {Kind} kind
 * @param {string[]} names
 * @param {Action} action
 */
function able(kind, names, action) {
    return names.filter((name) => {
        const e = kinds[kind].find(name);

        return e && action.can(e);
    });
}

/**
 * Returns a group of buttons for the actions on one or more objects of a kind. Returns null if no action applies, or
 * if the user has read-only access.
 * @param {Kind} kind
 * @param {string[]} names the objects' names, or IDs for operations
 * @returns {HTMLElement|null}
 */
export function actions(kind, ...names) {
    const about = named(kind, names);
    const possible = rights.allowed === false ? []
        : kinds[kind].all.map((action) => ({action, n: able(kind, names, action).length})).filter(({n}) => n > 0);

    return possible.length === 0 ? null : element("span",
        {class: "actions", role: "group", "aria-label": `Actions for ${about}`},
        ...possible.map(({action, n}) => element("button", {
            type: "button", class: action.danger && "danger", "data-key": `${kind} ${action.key} ${about}`,
            onclick: () => perform(action, kind, able(kind, names, action)),
        }, `${action.label}…`, n < names.length && ` (${n})`)));
}

/**
 * Like actions(), for an object's own page. The buttons are redrawn only if they change, so that they keep the focus.
 * @param {Kind} kind
 * @param {string} name
 * @returns {{element: HTMLElement, update: () => void}}
 */
export function toolbar(kind, name) {
    const bar = element("div", {class: "toolbar"});

    return {
        element: bar,
        update: () => {
            const now = actions(kind, name);

            if ((now?.textContent || "") !== bar.textContent) {
                bar.replaceChildren(now || "");
            }
        },
    };
}

/**
 * Calls `each` when the user's permissions become known or change.
 * @param {() => void} each
 */
export function onRights(each) {
    rights.addEventListener("changed", each);
}
