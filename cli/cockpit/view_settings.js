/* view_settings.js - #/volumes, #/networks, #/rules and #/alerts: objects that an administrator adds and removes. */
import {offer} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {listing, tab} from "./listing.js";
import {seconds} from "./moments.js";
import {link, links, nodeList, nodeNames, remark, spaceBar, state} from "./parts.js";
import {live} from "./state.js";

const ROWS = 100;
/** @type {Record<string, string>} */
const RULE_EFFECTS = {
    apart: "on different nodes", together: "on the same node", guests: "members of a guest cluster",
};

/** @param {string} name */
const named = (name) => ({name, values: {1: [name]}});

export const volumes = tab("volumes", "Volumes", () => [listing(/** @type {Listing<Volume>} */ ({
    title: "Volumes", place: "volumes", rows: ROWS, refreshMs: 0,
    empty: "There are no volumes. VMs need a volume that all nodes can access, such as an NFS share.",
    load: async () => [...live.volumes.values()],
    key: (volume) => volume.name,
    columns: {
        Name: (volume) => link("volume", volume.name),
        State: (volume) => [state(volume.state), remark(volume.error)],
        Type: (volume) => volume.type,
        Source: (volume) => element("span", {class: "path"}, volume.source),
        "Online on": ({nodes}) => nodeList(nodes),
        Space: spaceBar,
    },
    buttons: (volume) => offer("volume", named(volume.name), volume),
}))]);

/** @param {Vlan} vlan */
function vlanState({nodes, missing_on: missing, error}) {
    if (error) {
        return [state(nodes.length > 0 ? "partial" : "failed"), remark(`Missing on ${nodeNames(missing)}: ${error}`)];
    }
    return missing.length > 0 ? [state("waiting"), remark(`for ${nodeNames(missing)}`)] : [state("ready")];
}

export const networks = tab("networks", "Networks", () => [listing(/** @type {Listing<Vlan>} */ ({
    title: "VLANs", place: "vlans", rows: ROWS,
    empty: "There are no VLANs. VMs use the bridges that the hosts already have.",
    load: async () => (await call("network", "vlan", "list")).vlans,
    key: (vlan) => vlan.name,
    columns: {
        Name: (vlan) => vlan.name,
        State: vlanState,
        "VLAN ID": (vlan) => vlan.id,
        Parent: (vlan) => vlan.parent,
        "Ready on": ({nodes}) => nodeList(nodes),
    },
    buttons: (vlan) => offer("vlan", named(vlan.name)),
}))]);

/** @param {Rule} rule */
function effect({kind, possible, preferred, heartbeat_ms: heartbeat}) {
    return [
        RULE_EFFECTS[kind], kind === "guests" && heartbeat && `heartbeat ${seconds(heartbeat)}`,
        possible?.length && `only on ${possible.join(", ")}`,
        preferred?.length && `preferably on ${preferred.join(", ")}`,
    ].filter(Boolean).join("; ");
}

export const rules = tab("rules", "Rules", () => [listing(/** @type {Listing<Rule>} */ ({
    title: "Placement rules", place: "rules", rows: ROWS,
    empty: "There are no rules. A rule keeps VMs apart, together, or on certain nodes.",
    load: async () => (await call("rule", "list")).rules,
    key: (rule) => rule.id,
    columns: {
        Rule: (rule) => rule.id,
        Kind: (rule) => rule.kind,
        VMs: (rule) => links("vm", rule.vms),
        Effect: (rule) => [effect(rule), remark(rule.violation && `Violated: ${rule.violation}`)],
    },
    buttons: (rule) => offer("rule", {name: `rule ${rule.id}`, values: {1: [rule.id]}}),
}))]);

export const alerts = tab("alerts", "Alerts", () => [listing(/** @type {Listing<Alert>} */ ({
    title: "Alerts", place: "alerts", rows: ROWS,
    empty: "There are no alerts, so nobody is notified of problems.",
    load: async () => (await call("alert", "list")).alerts,
    key: (alert) => alert.name,
    columns: {
        Name: (alert) => alert.name,
        State: (alert) => [state(alert.state), remark(alert.error)],
        Target: (alert) => element("span", {class: "path"}, alert.mail || alert.program || "(webhook)"),
        Events: (alert) => alert.kinds.join(", "),
    },
    buttons: (alert) => offer("alert", named(alert.name)),
}))]);
