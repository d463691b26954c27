/* timeline.js - draws a recovery as a chart with one bar per VM, from the node's loss until the VM is ready. */
import {element, svg} from "./dom.js";
import {seconds} from "./moments.js";

/** The steps of a VM's recovery in order, each with the key of its end time. */
const PARTS = /** @type {const} */ ([
    {part: "confirm", until: "confirmed", label: "power-off confirmation"},
    {part: "place", until: "decided", label: "placement"},
    {part: "order", until: "released", label: "wait for another VM"},
    {part: "turn", until: "started", label: "start queue"},
    {part: "start", until: "up", label: "VM start"},
    {part: "guest", until: "ready", label: "guest boot"},
]);

/** Labels of the steps that have no bar, because they are before the loss or a part of the guest's boot. */
const BESIDE = {detect: "failure detection", application: "application start"};

const NAMED_MAX = 40; // with more VMs, the bars are thin and have no labels
const HEIGHT = 20, THIN = 4, AXIS = 22;
const STEPS = 6;

/** @param {RecoveryStep["part"]} part */
export const partLabel = (part) => (
    part === "detect" || part === "application" ? BESIDE[part] : PARTS.find((p) => p.part === part)?.label || part);

/** @param {string|null} time */
const ms = (time) => (time ? Date.parse(time) : null);

/**
 * Returns the length of the time axis, in milliseconds since the loss.
 * @param {Recovery} recovery
 */
function length(recovery) {
    const vms = [...recovery.vms, ...recovery.displaced];
    const times = vms.flatMap((vm) => PARTS.map((p) => ms(vm[p.until])));
    const lost = Date.parse(recovery.lost);
    const known = Math.max(lost, ms(recovery.confirmed) || 0, ...times.map((t) => t || 0)) - lost;
    const isOpen = !recovery.confirmed || vms.some((vm) => !vm.ready && !vm.closed);
    // An unfinished recovery extends to now, but with a limit, so that a VM waiting for days does not shrink the rest.
    const open = isOpen ? Math.min(Date.now() - lost, 3 * known + 10000) : 0;

    return Math.max(open, known, 100);
}

/**
 * Returns the distance between the axis ticks: 1, 2 or 5 times a power of ten.
 * @param {number} all
 */
function step(all) {
    const rough = all / STEPS, ten = 10 ** Math.floor(Math.log10(rough));

    return ten * ([1, 2, 5].find((n) => n * ten >= rough) || 10);
}

/** @param {number} part @param {number} all */
const percent = (part, all) => `${Math.round(part / all * 100000) / 1000}%`;

/**
 * @param {RecoveredVm} vm
 * @param {number} lost
 * @param {number} all
 * @param {number} y
 * @param {number} height
 */
function line(vm, lost, all, y, height) {
    /** @type {SVGElement[]} */
    const bars = [];
    let from = Date.parse(vm.lost) - lost; // a displaced VM stopped later

    for (const [i, {part, until, label}] of PARTS.entries()) {
        if (!vm[until] && (part === "order" || PARTS.slice(i).some((p) => vm[p.until]))) {
            continue; // the VM has not waited, or the audit trail lacks this step's time but has a later one
        }
        const end = ms(vm[until]), to = end === null ? all : Math.min(end - lost, all);

        if (to > from && (end !== null || !vm.closed)) {
            const why = vm.up ? "the VM is not ready" : vm.error || vm.why || vm.state;
            const not = end === null ? ` so far; not finished: ${why}` : "";
            const whom = part === "order" && vm.waited_for ? ` (${vm.waited_for})` : "";

            bars.push(svg("rect", {
                class: end !== null ? part : `${part} open${vm.error && !vm.up ? " failed" : ""}`,
                x: percent(from, all), width: percent(to - from, all), y,
                height: height > THIN ? height - 6 : height,
            }, svg("title", {}, `${vm.vm}: ${label}${whom}, ${seconds(to - from)}${not}`)));
        }
        if (end === null) {
            break;
        }
        from = Math.max(from, to);
    }
    return bars;
}

/**
 * The sort key, which puts the VMs that came up first at the top.
 * @param {RecoveredVm} vm
 */
const order = (vm) => ms(vm.up) || ms(vm.started) || ms(vm.decided) || Infinity;

/**
 * @param {Recovery} recovery
 * @param {string} label a description for screen readers
 */
export function timeline(recovery, label) {
    const vms = [...recovery.vms, ...recovery.displaced]
        .sort((a, b) => order(a) - order(b) || a.vm.localeCompare(b.vm));
    const height = vms.length > NAMED_MAX ? THIN : HEIGHT, all = length(recovery), lost = Date.parse(recovery.lost);
    const every = step(all), bottom = AXIS + vms.length * height;
    /** @type {SVGElement[]} */
    const marks = [];

    for (let t = 0; t <= all; t += every) {
        marks.push(svg("line", {class: "mark", x1: percent(t, all), x2: percent(t, all), y1: AXIS - 4, y2: bottom}));
        if (t < all * 0.93) {
            marks.push(svg("text", {x: percent(t, all), y: AXIS - 8},
                t < 60000 ? `${t / 1000} s` : seconds(t)));
        }
    }
    return element("figure", {class: "timeline"},
        element("ol", {class: "key", "aria-hidden": "true"},
            ...PARTS.map((p) => element("li", {class: p.part}, p.label))),
        element("div", {class: "lines"},
            height === HEIGHT && element("ol", {class: "labels", "aria-hidden": "true"},
                ...vms.map((vm) => element("li", {title: vm.vm}, element("bdi", {}, vm.vm)))),
            svg("svg", {role: "img", "aria-label": label, width: "100%", height: bottom + 2},
                ...marks, ...vms.flatMap((vm, i) => line(vm, lost, all, AXIS + i * height, height)))));
}
