/* view_node.js - #/node/NAME: a node's state and VMs, and what would happen if it failed. */
import {actions, toolbar} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {combined, listing} from "./listing.js";
import {loadCharts} from "./load.js";
import {seconds, when} from "./moments.js";
import {heading, link} from "./parts.js";
import {picture} from "./picture.js";
import {problems} from "./problems.js";
import {everything, live} from "./state.js";
import {story} from "./story.js";
import {unfiltered, vmTable} from "./vm_table.js";

const REFRESH_MS = 10000; /* clusterd places all of the node's VMs for each answer */

/** @param {NodeLoss} loss */
function outlook({keeps_quorum: keepsQuorum, detection_ms: detection, fence_ms: fencing}) {
    if (!keepsQuorum) {
        return element("p", {class: "bad"}, "The cluster would lose quorum, so no VM would restart until it returns.");
    }
    return fencing === null || fencing === undefined
        ? element("p", {class: "bad"},
            "The node has no verified power fence device and no watchdog, so its VMs may wait for an operator.")
        : element("p", {}, `Detecting the loss takes ${seconds(detection)}, and fencing about ${seconds(fencing)}. `,
            "Each guest's boot time is additional.");
}

/** @param {string} name */
function ifLost(name) {
    const intro = element("div");

    return listing(/** @type {Listing<Failover>} */ ({
        title: "If this node fails", intro, refreshMs: REFRESH_MS, empty: "No VM would need a restart.",
        async load() {
            if (live.nodes.get(name)?.state !== "online") {
                intro.replaceChildren();
                return [];
            }
            /** @type {NodeLoss} */
            const loss = await call("explain", "node", "--if-lost", "--", name);

            intro.replaceChildren(outlook(loss));
            return [...loss.failovers.filter((one) => !one.to), ...loss.failovers.filter((one) => one.to)];
        },
        isAffected: (change) => change.nodes.size > 0 || change.problems,
        key: (failover) => failover.vm,
        columns: {
            VM: (failover) => link("vm", failover.vm),
            "Restarts on": ({to}) => (to ? link("node", to) : element("span", {class: "bad"}, "no node")),
            "Down for": ({down_ms: ms, measured}) => (ms ? `${seconds(ms)}${measured ? "" : " (estimate)"}` : "-"),
            Reason: (failover) => failover.why || "-",
        },
    }));
}

/** @type {View} */
export const node = {
    path: "node",
    title: "Node",
    parent: "",
    show(root, [name = ""]) {
        const tools = toolbar(() => actions("node", name)), wrong = problems((p) => p.about === name);
        const row = picture((n) => n.name === name), vms = element("div"), charts = loadCharts("node", name);
        const loss = ifLost(name), tale = story("node", name);
        const missing = element("section", {role: "alert"}, `Node '${name}' does not exist.`);
        const drill = element("p");

        root.append(heading("Node", name, tools.element), missing, wrong.element,
            element("section", {}, row.element, drill), loss.element, vms, charts.element, tale.element);
        const table = vmTable(vms, unfiltered(), name);

        vms.firstElementChild?.prepend(element("div", {class: "title"}, element("h3", {}, "Virtual machines")));
        const fromState = combined(tools, wrong, row, table, {update() {
            const passed = live.nodes.get(name)?.drill_passed;

            drill.hidden = !live.nodes.has(name);
            drill.replaceChildren("Last passed a failover drill: ", passed ? when(passed) : "never");
            missing.hidden = live.nodes.has(name);
            loss.element.hidden = live.nodes.get(name)?.state !== "online";
        }});

        fromState.update?.(everything());
        return combined(fromState, loss, charts, tale);
    },
};
