/* view_replicas.js - #/replicas: the replicas that this cluster sends and receives, and the other sites. */
import {offer} from "./actions.js";
import {call} from "./clusterctl.js";
import {listing, tab} from "./listing.js";
import {seconds, when} from "./moments.js";
import {link, remark, size, state} from "./parts.js";
import {shared} from "./refresh.js";
import {live} from "./state.js";

const POLL_MS = 3000; /* the progress of replication is not in the journal */

/** @param {string|number|null|undefined} time */
const whenOrNever = (time) => (time ? when(new Date(time)) : "never");

/** @param {ReceivedReplica} replica is tested in a VM of this name */
const testName = (replica) => `${replica.vm.slice(0, 58)}-test`;

/** @param {Replica} a @param {Replica} b */
const troubleFirst = (a, b) => Number(a.state === "ok") - Number(b.state === "ok");

/** @typedef {() => Promise<{replicas: Replica[], received: ReceivedReplica[]}>} List */

/** @param {List} list */
const outgoing = (list) => listing(/** @type {Listing<Replica>} */ ({
    title: "Outgoing replicas", place: "replicas", pollMs: POLL_MS,
    empty: "No VM is replicated to another site.",
    load: async () => (await list()).replicas.sort(troubleFirst),
    key: (replica) => replica.vm,
    columns: {
        VM: (replica) => link("vm", replica.vm),
        Site: (replica) => replica.site,
        State: (replica) => [state(replica.state), remark(replica.text)],
        "Recovery point": (replica) => whenOrNever(replica.figures?.point_ms),
        Interval: (replica) => seconds(replica.every_ms).replace(/\.0| 0 (s|min)$/, ""),
        Pending: ({figures}) => (figures ? size(figures.pending_bytes) : "-"),
        Verified: (replica) => whenOrNever(replica.proven),
    },
    buttons: (replica) => offer("replica", {name: `the replica of ${replica.vm}`, values: {1: [replica.vm]}}, replica),
}));

/** @param {List} list */
const incoming = (list) => listing(/** @type {Listing<ReceivedReplica>} */ ({
    title: "Incoming replicas", pollMs: POLL_MS,
    empty: "This cluster has received no replicas. A replica is tested and failed over at the site that receives it.",
    load: async () => (await list()).received,
    key: (replica) => `${replica.site} ${replica.vm}`,
    columns: {
        VM: (replica) => replica.vm,
        Site: (replica) => replica.site,
        State: (replica) => state(replica.state),
        "Recovery point": ({points}) => whenOrNever(points[points.length - 1]?.time_ms),
        Verified: ({proof}) => [whenOrNever(proof?.proven_ms), remark(proof?.error || proof?.waits)],
        "Test copy": (replica) => (live.vms.has(testName(replica)) ? link("vm", testName(replica)) : "-"),
    },
    buttons: (replica) => offer("received", {name: replica.vm, values: {1: [replica.vm], "--from": [replica.site]}},
        {...replica, isTested: live.vms.has(testName(replica))}),
}));

const sites = () => listing(/** @type {Listing<Site>} */ ({
    title: "Sites", place: "sites",
    empty: "No other site is paired. First accept this cluster at the replica site, then add that site here.",
    load: async () => (await call("site", "list")).sites,
    key: (site) => site.name,
    columns: {
        Site: (site) => site.name,
        Addresses: (site) => site.addresses || "-",
        Volume: (site) => site.volume || "-",
        Pairing: (site) => (site.paired ? "paired" : "not paired yet"),
    },
    buttons: (site) => offer("site", {name: `site ${site.name}`, values: {1: [site.name]}}),
}));

export const replicas = tab("replicas", "Replicas", () => {
    const list = shared(() => call("replica", "list"));

    return [outgoing(list), incoming(list), sites()];
});
