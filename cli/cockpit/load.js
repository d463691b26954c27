/* load.js - the measured load: current figures for the table of VMs, and charts of the last hour or day. */
import {call} from "./clusterctl.js";
import {element, svg} from "./dom.js";
import {card} from "./listing.js";
import {when} from "./moments.js";
import {memory, size} from "./parts.js";
import {keepCurrent} from "./refresh.js";
import {live} from "./state.js";

const REFRESH_MS = 30000; /* the interval between samples */
const TICKS = 4;
const PERIODS = [
    {title: "Last hour", words: ["--hour"], stepMs: 60000, steps: 60},
    {title: "Last 24 hours", words: [], stepMs: 1800000, steps: 48},
];

/** @param {number} kib */
const rate = (kib) => `${size(1024 * kib)}/s`;

/**
 * A scale reaches at least `least`, so that a negligible load does not look large.
 * @type {{key: keyof Load, title: string, text: (value: number) => string, least: (cpus: number) => number}[]}
 */
const FIGURES = [
    {key: "cpu", title: "CPUs in use", text: (cpus) => cpus.toFixed(2), least: (cpus) => cpus},
    {key: "cpu_ready", title: "vCPUs waiting", text: (cpus) => cpus.toFixed(2), least: () => 1},
    {key: "memory_stall", title: "Memory stalls", text: (share) => `${Math.round(100 * share)} %`, least: () => 0.1},
    {key: "swap_mib", title: "Swapped out", text: memory, least: () => 256},
    {key: "disk_kib_s", title: "Disk", text: rate, least: () => 2048},
    {key: "network_kib_s", title: "Network", text: rate, least: () => 2048},
];

/**
 * Runs `clusterctl load` now and periodically. A failure gives an empty document, because the page reports a
 * lost daemon elsewhere.
 * @param {string[]} words
 * @param {(document: Partial<CurrentLoad & LoadHistory>) => void} show
 * @returns {() => void} stops the polling
 */
export function watchLoad(words, show) {
    let isOpen = true;
    const samples = keepCurrent(async () => {
        const document = await call("load", ...words).catch(() => ({}));

        isOpen && show(document);
    }, {refreshMs: REFRESH_MS, pollMs: REFRESH_MS});

    return () => {
        isOpen = false;
        samples.close();
    };
}

/**
 * Draws a chart with one bar for each step that has samples. It ends now, also if the last sample is older.
 * @param {typeof FIGURES[number]} figure
 * @param {typeof PERIODS[number]} period
 * @param {(Load & {time: string})[]} history oldest first
 * @param {number} cpus of the VM or node
 */
function chart({key, title, text, least}, {stepMs, steps}, history, cpus) {
    const values = history.map((step) => step[key] || 0), peak = Math.max(...values);
    const top = least(cpus) * 2 ** Math.max(0, Math.ceil(Math.log2(peak / least(cpus) / 1.05)));
    const end = Math.max(Date.now(), Date.parse(history[history.length - 1].time) + stepMs), span = steps * stepMs;
    const summary = `latest ${text(values[values.length - 1])}, peak ${text(peak)}`;
    const bars = history.map((step, i) => {
        const height = Math.min(100 * values[i] / top, 100);

        return svg("rect", {x: (Date.parse(step.time) - end + span) / stepMs, y: 100 - height, width: 0.85, height},
            svg("title", {}, `${when(step.time)}: ${text(values[i])}`));
    });
    const times = Array.from({length: TICKS + 1},
        (_, i) => when(new Date(end - span + i * span / TICKS)).slice(-8, -3));
    const axis = (/** @type {string} */ name, /** @type {string[]} */ labels) =>
        element("div", {class: name, "aria-hidden": "true"}, ...labels.map((label) => element("span", {}, label)));

    return element("figure", {},
        element("figcaption", {}, element("strong", {}, title), element("span", {class: "note"}, summary)),
        axis("values", [top, top / 2, 0].map(text)),
        svg("svg", {viewBox: `0 0 ${steps} 100`, preserveAspectRatio: "none", role: "img",
            "aria-label": `${title}: ${summary}`}, ...bars),
        axis("times", times));
}

/**
 * @param {"vm"|"node"} kind
 * @param {string} name
 * @returns {Part}
 */
export function loadCharts(kind, name) {
    const charts = element("div", {class: "charts"});
    const buttons = PERIODS.map((period) =>
        element("button", {type: "button", onclick: () => show(period)}, period.title));
    let stop = () => {};

    /** @param {typeof PERIODS[number]} period */
    function show(period) {
        stop();
        buttons.forEach((button, i) => button.setAttribute("aria-pressed", String(PERIODS[i] === period)));
        stop = watchLoad([`--${kind}=${name}`, ...period.words], ({history = []}) => {
            const cpus = (kind === "vm" ? live.vms : live.nodes).get(name)?.cpus || 1;

            charts.replaceChildren(...history.length === 0 ? [element("p", {class: "empty"}, "Nothing was measured.")]
                : FIGURES.filter(({key}) => history[0][key] !== undefined).map((f) => chart(f, period, history, cpus)));
        });
    }

    show(PERIODS[0]);
    return {
        element: card("Load",
            element("div", {class: "states", role: "group", "aria-label": "Period"}, ...buttons), charts),
        update() {},
        close: () => stop(),
    };
}
