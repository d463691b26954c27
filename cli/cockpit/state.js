/* state.js - the cluster's state as clusterctl last reported it, and notifications about changes.

       const stop = watch((change) => change.vms.has("web1") && show(live.vms.get("web1")));

   Watchers get the accumulated changes at most once per animation frame, and never while the page is hidden. */
import {Refusal, follow} from "./clusterctl.js";

const RETRY_MS = 3000;

export const live = {
    /** @type {Cluster|null} null until the first status arrives */
    cluster: null,
    /** @type {Problem[]} */
    problems: [],
    /** @type {Map<string, ClusterNode>} */
    nodes: new Map(),
    /** @type {Map<string, Vm>} */
    vms: new Map(),
    /** @type {Map<string, Volume>} */
    volumes: new Map(),
    /** @type {Map<string, Operation>} the operations in progress, by ID */
    operations: new Map(),
    /** @type {Refusal|null} why the state is not being updated; it then dates from `seen` */
    error: null,
    /** @type {Date|null} when the last error began */
    seen: null,
    /** Increases with every change. */
    revision: 0,
};

/** Whether the node that serves the page has quorum. This is assumed until the first status arrives. */
export const hasQuorum = () => live.cluster?.quorate ?? true;

/** @type {Set<(change: Change) => void>} */
const watchers = new Set();
/** @type {Change|null} the changes that the watchers have not received yet */
let untold = null;

/** @returns {Change} */
function nothing() {
    return {
        error: false, cluster: false, problems: false, command: false,
        nodes: new Set(), vms: new Set(), volumes: new Set(), operations: new Set(),
    };
}

/**
 * Returns a change that covers the whole state, for a view's first draw.
 * @returns {Change}
 */
export function everything() {
    return {
        error: true, cluster: true, problems: true, command: false,
        nodes: new Set(live.nodes.keys()), vms: new Set(live.vms.keys()),
        volumes: new Set(live.volumes.keys()), operations: new Set(live.operations.keys()),
    };
}

function tell() {
    const change = untold;

    untold = null;
    if (change) {
        watchers.forEach((each) => each(change));
    }
}

function changed() {
    live.revision++;
    if (!untold) {
        untold = nothing();
        requestAnimationFrame(tell);
    }
    return untold;
}

/**
 * @param {(change: Change) => void} each
 * @returns {() => void} unregisters the watcher
 */
export function watch(each) {
    watchers.add(each);
    return () => watchers.delete(each);
}

/** Makes the views reload what a command of the user may have changed. */
export function announceCommandEnded() {
    changed().command = true;
}

/** @param {any} a @param {any} b */
const same = (a, b) => JSON.stringify(a) === JSON.stringify(b);

/**
 * Applies a list's change to the live state.
 * @param {"nodes"|"vms"|"volumes"|"operations"} kind
 * @param {NodeChanges|VmChanges|VolumeChanges|OperationChanges} change
 */
function merge(kind, change) {
    const list = /** @type {Map<string, any>} */ (live[kind]);

    for (const e of /** @type {any[]} */ (change.set)) {
        const name = kind === "operations" ? e.id : e.name;

        if (!same(e, list.get(name))) {
            list.set(name, e);
            changed()[kind].add(name);
        }
    }
    for (const name of change.gone) {
        if (list.delete(name)) {
            changed()[kind].add(name);
        }
    }
}

/**
 * Replaces a whole list in the live state, and removes the elements that are not in `elements`.
 * @param {"nodes"|"vms"|"volumes"|"operations"} kind
 * @param {any[]} elements
 */
function replace(kind, elements) {
    const now = new Set(elements.map((e) => (kind === "operations" ? e.id : e.name)));

    merge(kind, {set: elements, gone: [...live[kind].keys()].filter((name) => !now.has(name))});
}

/** @param {Refusal|null} error */
function heard(error) {
    if (error?.message === live.error?.message) {
        return;
    }
    if (!live.error) {
        live.seen = new Date();
    }
    live.error = error;
    changed().error = true;
}

/** @param {{cluster?: Cluster, problems?: Problem[]}} one */
function replaceRest({cluster, problems}) {
    if (cluster && !same(cluster, live.cluster)) {
        live.cluster = cluster;
        changed().cluster = true;
    }
    if (problems && !same(problems, live.problems)) {
        live.problems = problems;
        changed().problems = true;
    }
}

const lists = /** @type {const} */ (["nodes", "vms", "volumes", "operations"]);

/** @param {StatusLine} line */
function take(line) {
    if ("error" in line) {
        heard(new Refusal(line.error));
        return;
    }
    for (const kind of lists) {
        if ("status" in line) {
            replace(kind, line.status[kind]);
        } else {
            merge(kind, line.changes[kind] || {set: [], gone: []});
        }
    }
    replaceRest("status" in line ? line.status : line.changes);
    heard(null);
}

/** @type {{stop: () => void}|null} */
let source = null;
let timer = 0;

/** Starts following the cluster's status. If called again, reconnects immediately. */
export function connect() {
    /** @type {Refusal|null} the last reported error, which explains more than the command's exit */
    let last = null;

    clearTimeout(timer);
    source?.stop();
    source = follow(["status", "--changes"], (/** @type {StatusLine} */ line) => {
        last = "error" in line ? new Refusal(line.error) : null;
        take(line);
    }, (error) => {
        source = null;
        heard(last || error || new Refusal({}));
        timer = window.setTimeout(connect, RETRY_MS);
    });
}
