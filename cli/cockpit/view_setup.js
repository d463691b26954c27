/* view_setup.js - #/setup: the nodes, fence devices, witness, host networks, roles and tokens. */
import {actions, offer, toolbar} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {listing, tab} from "./listing.js";
import {when} from "./moments.js";
import {counted, link, links, remark, size, state, stateOf} from "./parts.js";
import {quotaText} from "./quota.js";
import {live} from "./state.js";

const ROWS = 64, NAMES_MAX = 3;

/** @param {string} kind @param {string} name */
const named = (kind, name) => ({name: `${kind} ${name}`, values: {1: [name]}});

/** @param {string[]} names */
const someNodes = (names) => (names.length > NAMES_MAX || names.length === 0 ? [counted(names.length, "node")]
    : links("node", names));

const nodes = () => listing(/** @type {Listing<ClusterNode>} */ ({
    title: "Nodes", place: "nodes", rows: ROWS, empty: "",
    load: async () => [...live.nodes.values()].map((node) => ({...node})),
    key: (node) => node.name,
    columns: {
        Node: (node) => link("node", node.name),
        State: stateOf,
        Zone: (node) => node.zone || "-",
    },
    buttons: (node) => actions("node", node.name),
}));

const fences = () => listing(/** @type {Listing<Fence>} */ ({
    title: "Fence devices", place: "fences", rows: ROWS,
    empty: "There are no fence devices. A fence device powers off a lost node, so that its VMs can restart.",
    load: async () => (await call("fence", "list")).fences,
    key: (fence) => fence.name,
    columns: {
        Name: (fence) => fence.name,
        Agent: (fence) => fence.agent,
        Level: (fence) => fence.level,
        Nodes: (fence) => someNodes(fence.nodes),
        Verified: ({unverified}) => (unverified.length === 0 ? "yes" : ["not for ", ...someNodes(unverified)]),
    },
    buttons: (fence) => offer("fence", named("fence device", fence.name)),
}));

function witness() {
    let isMissing = false;
    const add = toolbar(() => (isMissing ? offer("witnesses") : null));
    const card = listing(/** @type {Listing<Witness>} */ ({
        title: "Witness",
        empty: "There is no witness. It is a small disk with a vote, which lets one of two nodes keep quorum.",
        async load() {
            const {witness: found} = await call("quorum");

            isMissing = !found;
            add.update();
            return found ? [found] : [];
        },
        key: () => "witness",
        columns: {
            Location: (one) => (one.volume ? link("volume", one.volume) : element("span", {class: "path"}, one.device)),
            State: (one) => [state(one.state), remark(one.problem)],
            Zone: ({zone}) => zone || "-",
        },
        buttons: (one) => offer("witness", {name: "the witness"}, one),
    }));

    card.element.querySelector(".toolbar")?.replaceWith(add.element);
    return card;
}

const networks = () => listing(/** @type {Listing<Network>} */ ({
    title: "Host networks", place: "networks", rows: ROWS,
    empty: "No networks are declared, so migrations use corosync's addresses.",
    load: async () => (await call("network", "list")).networks,
    key: (network) => network.name,
    columns: {
        Name: (network) => network.name,
        Subnet: (network) => network.subnet,
        Roles: ({roles, order, limit}) => [roles.join(", "),
            remark([order && `order ${order}`, limit && `limit: ${size(limit)}/s`].filter(Boolean).join(", "))],
        "Up on": (network) => someNodes(network.nodes.filter((node) => node.state === "up").map(({name}) => name)),
    },
    buttons: (network) => offer("network", named("network", network.name), network),
}));

const roles = () => listing(/** @type {Listing<Role>} */ ({
    title: "Roles", place: "roles", rows: ROWS,
    empty: "There are no roles. A role lets the members of a group view, operate or own VMs, or do everything.",
    load: async () => (await call("role", "list")).roles,
    key: (role) => role.name,
    columns: {
        Name: (role) => role.name,
        Group: (role) => role.group || "-",
        Level: (role) => role.level,
        VMs: ({vms}) => vms?.join(", ") || "all",
        Quotas: quotaText,
    },
    buttons: (role) => offer("role", named("role", role.name), role),
}));

const tokens = () => listing(/** @type {Listing<Token>} */ ({
    title: "Tokens", place: "tokens", rows: ROWS,
    empty: "There are no tokens. An administrator creates one for a program with clusterctl token add.",
    load: async () => (await call("token", "list")).tokens,
    key: (token) => token.name,
    columns: {
        Name: (token) => token.name,
        Role: (token) => token.role,
        Expires: ({expires, expired}) => [when(expires), expired ? remark("expired") : null],
        Limit: (token) => (token.power ? `power of ${token.power.join(", ")}` : ""),
    },
    buttons: (token) => offer("token", named("token", token.name), token),
}));

export const setup = tab("setup", "Setup", () => [nodes(), fences(), witness(), networks(), roles(), tokens()]);
