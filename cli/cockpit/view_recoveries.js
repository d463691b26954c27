/* view_recoveries.js - #/recoveries: the recovery from each failure, newest first, updated while in progress. */
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {gapNotice} from "./entries.js";
import {hint, trouble} from "./hints.js";
import {seconds, when} from "./moments.js";
import {counted, link, state} from "./parts.js";
import {keepCurrent} from "./refresh.js";
import {partLabel, timeline} from "./timeline.js";

const DRAWN = 20;
const HOW = {
    fenced: "fenced", off: "confirmed off by its fence devices", operator: "confirmed off by an operator",
    returned: "rejoined",
};
/** @type {Record<string, string>} the ways that `how` does not tell apart */
const OFF_BY = {
    watchdog: "fenced by its watchdog", reservation: "fenced from its disks", reboot: "rebooted",
    "forced-quorum": "declared off by a forced quorum",
};

/** @param {string|null} from @param {string|null} to */
const lasted = (from, to) => (from && to ? seconds(Date.parse(to) - Date.parse(from)) : "-");

/** @param {Recovery} r */
function beginning(r) {
    if (r.room_for) {
        return `Room was made for ${r.room_for} at ${when(r.lost)}`;
    }
    if (r.vm) {
        return `${r.vm} stopped unexpectedly at ${when(r.lost)} on ${r.node}`;
    }
    if (r.how === "ended") {
        return `VMs on ${r.node} were found stopped at ${when(r.lost)}`;
    }
    const how = OFF_BY[r.off_by || ""] || (r.how ? HOW[r.how] : "");

    if (!r.seen) {
        return `${r.node} went down at an unknown time, ${how} at ${when(r.lost)}`;
    }
    return `${r.node} lost at ${when(r.lost)}, ` + (r.confirmed ? `${how} after ${lasted(r.lost, r.confirmed)}`
        : r.incomplete ? "outcome unknown"
            : `power-off still not confirmed after ${lasted(r.lost, new Date().toISOString())}`);
}

/**
 * Summarizes a recovery in one line, like clusterctl.
 * @param {Recovery} r
 */
function summary(r) {
    const countUp = (/** @type {RecoveredVm[]} */ list) => list.filter((vm) => vm.up).length, up = countUp(r.vms);
    const vms = r.vms.length === 0 ? r.confirmed && !r.room_for && ", no VMs needed a restart"
        : `, ${up} of ${counted(r.vms.length, "VM")} up${r.ended && up > 0 ? ` after ${lasted(r.lost, r.ended)}` : ""}`;
    const total = r.heard && r.ended && up > 0 && ` (${lasted(r.heard, r.ended)} after the last contact)`;
    const ready = r.ended && r.ready !== r.ended &&
        (r.ready ? `, ready after ${lasted(r.lost, r.ready)}` : ", not ready");
    const displaced = r.displaced.length > 0 &&
        `, ${countUp(r.displaced)} of ${counted(r.displaced.length, "displaced VM")} up`;
    const slowest = r.slowest && `; slowest step: ${partLabel(r.slowest.part)} ` +
        `(${seconds(r.slowest.ms)}${r.slowest.vm ? `, ${r.slowest.vm}` : ""})`;

    return beginning(r) + (vms || "") + (total || "") + (ready || "") + (displaced || "") + (slowest || "");
}

/** @param {RecoveredVm} vm */
function row(vm) {
    const word = vm.closed || (vm.displaced_by && vm.state === "waiting" ? "displaced" : vm.state);
    const remarks = [vm.former_name && `formerly ${vm.former_name}`,
        vm.displaced_by && vm.up && `displaced by ${vm.displaced_by}`,
        vm.waited_for && `${vm.wait_timed_out ? "timed out waiting" : "waited"} for ${vm.waited_for}`];

    return element("tr", {},
        element("th", {scope: "row"}, vm.closed === "removed" ? vm.vm : link("vm", vm.vm)),
        element("td", {}, state(word)),
        element("td", {}, vm.to ? link("node", vm.to) : "-"),
        ...[lasted(vm.confirmed, vm.decided), lasted(vm.decided, vm.released),
            lasted(vm.released || vm.decided, vm.started), lasted(vm.started, vm.up), lasted(vm.lost, vm.up),
            lasted(vm.lost, vm.ready)].map((text) => element("td", {class: "number"}, text)),
        element("td", {}, [...remarks, vm.why].filter(Boolean).join("; "),
            vm.error !== vm.why && vm.error && element("p", {class: "hint"}, vm.error)));
}

/** @param {Recovery} r */
function table(r) {
    const heads = ["VM", "State", "New node", "Placement", "Start order", "Start queue", "VM start", "Up after",
        "Ready after", "Reason"];

    return element("div", {class: "wide"}, element("table", {},
        element("thead", {}, element("tr", {}, ...heads.map((h) => element("th", {scope: "col"}, h)))),
        element("tbody", {}, ...[...r.vms, ...r.displaced].map(row))));
}

/**
 * Returns a collapsible section whose content is drawn when it is first opened.
 * @param {string} title
 * @param {boolean} open
 * @param {() => Node[]} draw
 * @param {(open: boolean) => void} [toggled]
 */
function folded(title, open, draw, toggled = () => {}) {
    const details = element("details", {open, class: "folded"}, element("summary", {}, title));
    let drawn = false;

    function fill() {
        if (details.open && !drawn) {
            drawn = true;
            details.append(...draw());
        }
    }

    fill();
    details.ontoggle = () => {
        fill();
        toggled(details.open);
    };
    return details;
}

/** @param {Recovery} r */
const keyOf = (r) => `${r.node} ${r.vm} ${r.lost}`;

/** @param {Recovery} r whether its times still grow */
const isOpen = (r) => r.ready === null && !r.incomplete;

/** @type {View} */
export const recoveries = {
    path: "recoveries",
    title: "Recoveries",
    listed: true,
    show(root) {
        const list = element("div"), gaps = element("div");
        /** @type {Map<string, boolean>} which sections the user has opened or closed */
        const opened = new Map();
        let printed = "";

        /** @param {Recovery} r @param {number} i */
        function draw(r, i) {
            const key = keyOf(r), text = summary(r);
            const toggle = (/** @type {string} */ what) => (/** @type {boolean} */ open) => opened.set(what, open);

            return folded(text, opened.get(key) ?? i === 0, () => [
                element("p", {}, "Reason: ", r.why),
                ...(r.chain.length > 1 ? [element("p", {}, `Start order: ${r.chain.join(" → ")}`)] : []),
                ...(r.slowest?.hint ? [element("div", {}, hint(`to speed this up: ${r.slowest.hint}`))] : []),
                ...(r.error ? [element("p", {role: "alert"}, `Fencing attempts: ${r.fences}; last error: ${r.error}`)]
                    : []),
                ...(r.vms.length + r.displaced.length === 0 ? [] : [
                    timeline(r, text),
                    folded("Table view", opened.get(`${key} table`) ?? [...r.vms, ...r.displaced].some((vm) => !vm.up),
                        () => [table(r)], toggle(`${key} table`)),
                ]),
            ], toggle(key));
        }

        /** @param {RecoveryList} answer */
        function drawAll(answer) {
            const all = answer.recoveries, text = JSON.stringify(answer);

            if (text === printed && !all.some(isOpen)) {
                return;
            }
            printed = text;
            gaps.replaceChildren(...answer.gaps.map(gapNotice));
            list.replaceChildren(...(all.length === 0 ? [element("p", {}, "No recoveries have been recorded.")]
                : all.slice(0, DRAWN).map(draw)));
            if (all.length > DRAWN) {
                list.append(folded(`Older recoveries (${all.length - DRAWN})`, false,
                    () => all.slice(DRAWN).map((r) => draw(r, 1))));
            }
        }

        const load = () => call("events", "--recoveries").then(drawAll, (error) => {
            list.replaceChildren(trouble(error));
            printed = "";
        });

        root.append(element("section", {}, element("h2", {}, "Recoveries"), gaps, list));
        return {update() {}, close: keepCurrent(load).close};
    },
};
