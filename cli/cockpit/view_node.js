/* view_node.js - #/node/NAME: a node's state and VMs, and what would happen if it failed. */
import {actions, toolbar} from "./actions.js";
import {call} from "./clusterctl.js";
import {capitalized} from "./commands.js";
import {element} from "./dom.js";
import {combined, listing, objectView} from "./listing.js";
import {loadCharts} from "./load.js";
import {seconds, when} from "./moments.js";
import {heading, link, state} from "./parts.js";
import {picture} from "./picture.js";
import {problems} from "./problems.js";
import {everything, live} from "./state.js";
import {story} from "./story.js";
import {overview} from "./view_overview.js";
import {unfiltered, vmTable} from "./vm_table.js";

const TAGS_SHOWN = 10; // the worst ones

/** @param {NodeLoss} loss */
function outlook({outlook: obstacle, detection_ms: detection, fence_ms: fencing}) {
    return obstacle || fencing === null ? element("p", {class: "bad"}, obstacle && capitalized(obstacle))
        : element("p", {}, `Detecting the loss takes ${seconds(detection)}, and fencing about ${seconds(fencing)}.`);
}

/** @param {TagForecast} f */
const tagOutlook = (f) =>
    element("p", {class: f.outcome === "down" && "bad"}, "Tag ", element("strong", {}, f.tag), `: ${f.text}`);

/** @param {Failover} failover */
function readyAfter({ready_ms: ms, boot, unmeasured}) {
    if (ms === null) {
        return "-";
    }
    return boot?.startsWith("measured") ? `${unmeasured ? "over " : ""}${seconds(ms)}` : "not measured";
}

/** @param {Failover} failover */
const reason = ({why, waits_for: first, wait_times_out: timesOut}) =>
    [first && `waits for ${first}${timesOut ? " until start_after_timeout_ms" : ""}`, why].filter(Boolean).join("; ");

/** @param {Failover} failover */
const target = ({to, outcome}) =>
    (to ? link("node", to) : outcome === "unknown" ? state(outcome) : element("span", {class: "bad"}, "no node"));

/** @param {string} name of a node */
const hasForecast = (name) => live.nodes.get(name)?.state === "online";

/** @param {string} name */
function ifLost(name) {
    const intro = element("div");

    return listing(/** @type {Listing<Failover>} */ ({
        title: "If this node fails", intro, empty: "No VM would need a restart.",
        async load() {
            if (!hasForecast(name)) {
                intro.replaceChildren();
                return [];
            }
            const loss = await call("explain", "node", "--if-lost", "--", name);

            intro.replaceChildren(outlook(loss), ...loss.tags.slice(0, TAGS_SHOWN).map(tagOutlook));
            return [...loss.failovers.filter((one) => !one.to), ...loss.failovers.filter((one) => one.to)];
        },
        key: (failover) => failover.vm,
        columns: {
            VM: (failover) => link("vm", failover.vm),
            "Restarts on": target,
            "Runs after": ({down_ms: ms, measured}) => (ms ? `${seconds(ms)}${measured ? "" : " (estimate)"}` : "-"),
            "Ready after": readyAfter,
            Reason: (failover) => reason(failover) || "-",
        },
    }));
}

export const node = objectView("node", "Node", overview, (root, name) => {
    const tools = toolbar(() => actions("node", name)), wrong = problems((p) => p.about === name);
    const row = picture((n) => n.name === name), vms = element("div"), charts = loadCharts("node", name);
    const loss = ifLost(name), tale = story("node", name), drill = element("p");

    root.append(heading("Node", name, tools.element), wrong.element,
        element("section", {}, row.element, drill), loss.element, vms, charts.element, tale.element);
    const table = vmTable(vms, unfiltered(), name);

    vms.firstElementChild?.prepend(element("div", {class: "title"}, element("h3", {}, "Virtual machines")));
    const fromState = combined(tools, wrong, row, table, {update() {
        const passed = live.nodes.get(name)?.drill_passed;

        drill.replaceChildren("Last passed a failover drill: ", passed ? when(passed) : "never");
        loss.element.hidden = !hasForecast(name);
    }});

    fromState.update?.(everything());
    return combined(fromState, loss, charts, tale);
});
