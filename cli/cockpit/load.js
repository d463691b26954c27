/* load.js - the measured load: current figures for the table of VMs, and charts of the last day. */
import {call} from "./clusterctl.js";
import {element, svg} from "./dom.js";
import {card} from "./listing.js";
import {when} from "./moments.js";
import {memory} from "./parts.js";

const REFRESH_MS = 30000; /* the interval between samples */
const DAY_MS = 86400000, STEP_MS = 1800000;

/** @param {number} kib */
const rate = (kib) => `${kib < 1024 ? `${Math.round(kib)} KiB` : memory(Math.round(kib / 1024))}/s`;

/** @type {{key: keyof Load, title: string, text: (value: number) => string}[]} */
const FIGURES = [
    {key: "cpu", title: "CPUs in use", text: (cpus) => cpus.toFixed(2)},
    {key: "cpu_ready", title: "vCPUs waiting", text: (cpus) => cpus.toFixed(2)},
    {key: "memory_stall", title: "Memory stalls", text: (share) => `${Math.round(100 * share)} %`},
    {key: "swap_mib", title: "Swapped out", text: memory},
    {key: "disk_kib_s", title: "Disk", text: rate},
    {key: "network_kib_s", title: "Network", text: rate},
];

/**
 * Runs `clusterctl load` now and periodically. A failure gives an empty document: older daemons lack the command,
 * and the page reports a lost daemon elsewhere.
 * @param {string[]} words
 * @param {(document: any) => void} show
 * @returns {() => void} stops the polling
 */
export function watchLoad(words, show) {
    let open = true;
    const ask = async () => {
        const document = await call("load", ...words).catch(() => ({}));

        open && show(document);
    };
    const timer = setInterval(() => cockpit.hidden || ask(), REFRESH_MS);

    ask();
    return () => {
        open = false;
        clearInterval(timer);
    };
}

/**
 * Draws a chart with one bar for each half hour that has samples.
 * @param {typeof FIGURES[number]} figure
 * @param {(Load & {time: string})[]} history oldest first
 */
function chart({key, title, text}, history) {
    const values = history.map((step) => step[key] || 0), peak = Math.max(...values);
    const start = Date.parse(history[history.length - 1].time) + STEP_MS - DAY_MS;
    const summary = `latest ${text(values[values.length - 1])}, peak ${text(peak)}`;
    const bars = history.map((step, i) => {
        const height = Math.max(peak && 100 * values[i] / peak, 1);

        return svg("rect", {x: (Date.parse(step.time) - start) / STEP_MS, y: 100 - height, width: 0.85, height},
            svg("title", {}, `${when(step.time)}: ${text(values[i])}`));
    });

    return element("figure", {},
        element("figcaption", {}, element("strong", {}, title), element("span", {class: "note"}, summary)),
        svg("svg", {viewBox: `0 0 ${DAY_MS / STEP_MS} 100`, preserveAspectRatio: "none", role: "img",
            "aria-label": `${title}: ${summary}`}, ...bars));
}

/**
 * @param {"vm"|"node"} kind
 * @param {string} name
 */
export function loadCharts(kind, name) {
    const charts = element("div", {class: "charts"});
    const section = card("Load in the last 24 hours", null, charts);

    section.hidden = true;
    return {
        element: section,
        close: watchLoad([`--${kind}=${name}`], ({history = []}) => {
            section.hidden = history.length === 0;
            charts.replaceChildren(...FIGURES.filter(({key}) => history[0]?.[key] !== undefined)
                .map((figure) => chart(figure, history)));
        }),
    };
}
