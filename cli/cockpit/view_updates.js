/* view_updates.js - #/updates: the progress of the current or last rolling update, host by host. */
import {actions, offer, toolbar} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {hint} from "./hints.js";
import {card, combined, listing, tab} from "./listing.js";
import {seconds, when} from "./moments.js";
import {counted, facts, link, state, stateOf} from "./parts.js";
import {keepCurrent} from "./refresh.js";
import {everything, live} from "./state.js";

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
            `${update.updated.length} of ${counted(update.hosts.length, "host")} updated`)],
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
        title: "Hosts", rows: ALL_NODES, refreshMs: 0, empty: "",
        load: async () => [...live.nodes.values()],
        key: (node) => node.name,
        columns: {
            Node: (node) => link("node", node.name),
            State: stateOf,
            VMs: (node) => node.vms,
            Update: (node) => progressOf(current() || last, node.name),
        },
    }));

    function draw() {
        const op = current() || last;

        tools.update();
        if (drawn !== (drawn = JSON.stringify(op || null))) {
            content.replaceChildren(op ? summary(op) : element("p", {class: "empty"}, "A rolling update drains, " +
                "updates, reboots and checks one host at a time. It stops if a check fails."));
        }
    }

    const ended = keepCurrent(async () => {
        const {operations} = await call("ops", "list", "--all").catch(() => ({operations: []}));

        last = operations.filter((op) => op.kind === "rolling-update" && op.ended).pop();
        draw();
        hosts.update(everything());
    });
    let running = current()?.id;

    function update() {
        if (running !== (running = current()?.id)) {
            ended.reload();
        }
        draw();
    }

    draw();
    return [{
        element: element("div", {}, card("Rolling update", tools.element, content), hosts.element),
        .../** @type {Omit<Part, "element">} */ (combined({update}, ended, hosts)),
    }];
});
