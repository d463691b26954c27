/* view_updates.js - #/updates: the progress of the current or last rolling update, host by host. */
import {actions, offer, toolbar} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {hint} from "./hints.js";
import {card, listing, tab} from "./listing.js";
import {gently, seconds, when} from "./moments.js";
import {facts, link, state} from "./parts.js";
import {live} from "./state.js";

const ALL_NODES = 64;

const current = () => [...live.operations.values()].find((op) => op.kind === "rolling-update");

/** @param {Operation} op */
function summary(op) {
    const {update} = op;

    return facts([
        ["State", state(update?.paused && !op.ended ? "paused" : op.state)],
        op.scheduled && op.state === "queued" ? ["Scheduled for", when(op.scheduled)] : ["Started", when(op.started)],
        ["Ended", op.ended && when(op.ended)],
        ["Current step", op.activity && [op.node, op.activity].filter(Boolean).join(": ")],
        ["Waiting", op.waits],
        ["Progress", update && element("span", {class: "space"},
            element("progress", {value: update.updated.length, max: update.hosts.length, "aria-label": "Progress"}),
            `${update.updated.length} of ${update.hosts.length} hosts updated`)],
        ["Migrations", update?.migrations],
        ["Longest downtime", update?.longest_downtime_vm &&
            `${seconds(update.longest_downtime_ms)} (${update.longest_downtime_vm})`],
        ["Error", op.error && element("div", {}, op.error, hint(op.remedy))],
    ]);
}

/**
 * @param {Operation|undefined} op
 * @param {string} name of a node
 */
function progressOf(op, name) {
    if (op?.update?.updated.includes(name)) {
        return op.update.rebooted.includes(name) ? "updated and rebooted" : "updated";
    }
    if (!op?.update?.hosts.includes(name)) {
        return "-";
    }
    return op.ended ? "not updated" : op.node === name ? op.activity || "in progress" : "waiting";
}

export const updates = tab("updates", "Updates", () => {
    /** @type {Operation|undefined} the last update that has ended */
    let last;
    let drawn = "";
    const content = element("div"), tools = toolbar(() => {
        const op = current();

        return op ? actions("operation", op.id) : offer("updates");
    });
    const hosts = listing(/** @type {Listing<ClusterNode>} */ ({
        title: "Hosts", rows: ALL_NODES, refreshMs: 500, empty: "",
        load: async () => [...live.nodes.values()].map((node) => ({...node})),
        key: (node) => node.name,
        columns: {
            Node: (node) => link("node", node.name),
            State: (node) => state(node.state === "online" && node.mode !== "active" ? node.mode : node.state),
            VMs: (node) => node.vms,
            Update: (node) => progressOf(current() || last, node.name),
        },
        isAffected: () => true,
    }));

    /** @param {Change} [change] */
    function draw(change) {
        const op = current() || last;

        tools.update();
        if (drawn !== (drawn = JSON.stringify(op || null))) {
            content.replaceChildren(op ? summary(op) : element("p", {class: "empty"}, "A rolling update drains, " +
                "updates, reboots and checks one host at a time. It stops if a check fails."));
        }
        hosts.update(change || /** @type {Change} */ ({}));
    }

    const findLast = gently(async () => {
        /** @type {{operations: Operation[]}} */
        const {operations} = await call("ops", "list", "--all").catch(() => ({operations: []}));

        last = operations.filter((op) => op.kind === "rolling-update" && op.ended).pop();
        draw();
    });
    let running = current()?.id;

    findLast();
    draw();
    return [{
        element: element("div", {}, card("Rolling update", tools.element, content), hosts.element),
        update(change) {
            if (running !== (running = current()?.id)) {
                findLast();
            }
            draw(change);
        },
        close: hosts.close,
    }];
});
