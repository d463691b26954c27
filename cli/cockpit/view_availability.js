/* view_availability.js - #/availability: the downtime of each tag and VM in a period, with timelines. */
import {call} from "./clusterctl.js";
import {element, svg} from "./dom.js";
import {trouble} from "./hints.js";
import {seconds, when} from "./moments.js";
import {counted, link, remark} from "./parts.js";
import {keepCurrent} from "./refresh.js";

const PAGE = 100;
const MONTHS = 13;
const POLL_MS = 30000;
const HEADS = ["Available", "Unplanned", "Planned", "Unknown", "Failures", "Longest", "Backup age", "Replica age"];
const KEY = {up: "up", unplanned: "unplanned", planned: "planned", unknown: "unknown", off: "meant to be off"};
/** @type {Record<OutageCause, string>} */
const CAUSES = {
    "migration": "it was migrated", "restart": "it was restarted", "stopped": "it was stopped",
    "suspended": "it was paused on purpose", "shutdown": "its host or the cluster was shut down",
    "node-failed": "its node failed", "no-quorum": "its node lost quorum or contact",
    "vm-stopped": "it stopped unexpectedly", "start-failed": "it could not be started",
    "displaced": "it made room for another VM", "check-failed": "its application check failed",
    "hung": "its guest hung", "crashed": "its guest crashed", "sleeping": "its guest suspended itself",
    "frozen": "its QEMU was frozen", "paused": "it was paused unexpectedly", "storage": "its node lost its storage",
    "other": "it was not running",
};

/** @typedef {TagAvailability|VmAvailability} Figures */

/** @param {number|null} ms */
const duration = (ms) => (!ms ? "-" : ms < 1000 ? `${ms} ms` : seconds(ms));

/** @param {Outage} outage */
const kind = (outage) => (outage.planned ? "planned" : "unplanned");

/** @param {Outage} outage */
const cause = (outage) => (outage.count > 1 ? `${outage.count} outages; the first: ` : "") + CAUSES[outage.cause] +
    (outage.detail ? `: ${outage.detail}` : "") + (outage.ongoing ? " (not over)" : "");

/** @param {Availability} report @param {Figures} figures */
function timeline(report, figures) {
    const begin = Date.parse(report.from), length = Math.max(Date.parse(report.until) - begin, 1);

    /** @param {{from: string, until: string}} time @param {string} state @param {string} text */
    function bar({from, until}, state, text) {
        const ms = Date.parse(until) - Date.parse(from);

        return svg("rect", {
            class: state, x: `${(Date.parse(from) - begin) / length * 100}%`, height: "100%",
            width: `${Math.max(ms / length * 100, 0.001)}%`,
        }, svg("title", {}, `${when(from)}, ${duration(ms)}: ${text}`));
    }
    const outages = (/** @type {boolean} */ planned) => figures.outages.filter((o) => o.planned === planned)
        .map((o) => bar(o, kind(o), cause(o)));

    return svg("svg", {role: "img", "aria-label": `Timeline of ${figures.name}`},
        svg("rect", {class: "up", width: "100%", height: "100%"}),
        ...figures.periods.map((p) => bar(p, p.state, p.state)), ...outages(true), ...outages(false),
        ...report.gaps.map((gap) => bar(gap, "unknown", gap.text)));
}

/** @param {(string|Node)[]} heads @param {Element[]} rows */
const table = (heads, rows) => element("div", {class: "wide"}, element("table", {},
    element("thead", {}, element("tr", {}, ...heads.map((head) => element("th", {scope: "col"}, head)))),
    element("tbody", {}, ...rows)));

/** @param {Figures} f */
function name(f) {
    if (!("uuid" in f)) {
        return [f.name];
    }
    const remarks = [f.removed && "removed", f.former_names.length > 0 && `formerly ${f.former_names.join(", ")}`];

    return [f.removed ? f.name : link("vm", f.name), " ", remark(remarks.filter(Boolean).join(", "))];
}

/** @param {Availability} report @param {Figures} f */
function figuresRow(report, f) {
    const percent = f.percent === null ? "-" : `${f.approximate ? "~" : ""}${f.percent.toFixed(3)}%`;
    const cells = [percent, ...[f.unplanned_ms, f.planned_ms, f.unknown_ms].map(duration), f.failures,
        ...[f.longest_recovery_ms, f.backup_age_ms, f.replica_age_ms].map(duration)];

    return element("tr", {}, element("th", {scope: "row"}, ...name(f)),
        ...cells.map((text) => element("td", {class: "number"}, text)),
        element("td", {class: "bars"}, timeline(report, f)));
}

/** @param {Outage} o */
const outageRow = (o) => element("tr", {},
    ...[when(o.from), duration(o.down_ms), kind(o), o.vm, o.node || "-", cause(o)].map((t) => element("td", {}, t)));

/**
 * A table that is drawn a page at a time. `limit` keeps the number of rows across redraws.
 * @template T
 * @param {string} title
 * @param {{rows: number}} limit
 * @param {(string|Node)[]} heads
 * @param {T[]} items
 * @param {(item: T) => Element} row
 */
function pagedTable(title, limit, heads, items, row) {
    const section = element("section", {"aria-label": title, hidden: items.length === 0});

    function draw() {
        const left = items.length - limit.rows;
        const more = element("button", {type: "button", hidden: left <= 0, onclick: () => {
            limit.rows += PAGE;
            draw();
        }}, `Show ${Math.min(left, PAGE)} more of ${counted(items.length, "row")}`);

        section.replaceChildren(element("h2", {}, title), table(heads, items.slice(0, limit.rows).map(row)), more);
    }
    draw();
    return section;
}

/** @param {Availability} report @param {Record<string, {rows: number}>} limits */
function sections(report, limits) {
    const axis = () => element("span", {class: "axis"},
        element("span", {}, when(report.from)), element("span", {}, when(report.until)));
    const worstFirst = (/** @type {Figures[]} */ list) => [...list].sort((a, b) => b.unplanned_ms - a.unplanned_ms);
    const row = (/** @type {Figures} */ f) => figuresRow(report, f);
    const outages = report.vms.flatMap((vm) => vm.outages).sort((a, b) => Date.parse(b.from) - Date.parse(a.from));

    return [
        ...report.gaps.slice(0, PAGE / 10).map((gap) => element("div", {class: "trouble gap", role: "note"},
            element("p", {}, `Unknown from ${when(gap.from)} until ${when(gap.until)}: ${gap.text}.`))),
        report.vms.length === 0 ? element("p", {}, "No VM was recorded in this period.")
            : element("ol", {class: "key"}, ...Object.entries(KEY).map(([c, text]) => element("li", {class: c}, text))),
        pagedTable("Tags", limits.tags, ["Tag", ...HEADS, axis()], worstFirst(report.tags), row),
        pagedTable("VMs", limits.vms, ["VM", ...HEADS, axis()], worstFirst(report.vms), row),
        pagedTable("Outages", limits.outages, ["Began", "Down", "Kind", "VM", "Node", "Cause"], outages, outageRow),
    ];
}

/** Each value has the option and its argument. */
function periodSelect() {
    const now = new Date();
    const months = Array.from({length: MONTHS}, (_, i) => new Date(now.getFullYear(), now.getMonth() - i));

    return element("select", {name: "period"},
        ...months.map((m) => element("option", {value: `--month ${m.getFullYear()}-${m.getMonth() + 1}`},
            m.toLocaleDateString("en", {month: "long", year: "numeric"}))),
        ...[["1h", "Last hour"], ["1d", "Last 24 hours"], ["7d", "Last 7 days"], ["365d", "Last 365 days"]]
            .map(([value, label]) => element("option", {value: `--since ${value}`}, label)));
}

/** @type {View} */
export const availability = {
    path: "availability",
    title: "Availability",
    listed: true,
    show(root) {
        const period = periodSelect(), tag = element("select", {name: "tag"}, element("option", {value: ""}, "All"));
        const content = element("div", {class: "availability"});
        const limits = {tags: {rows: PAGE}, vms: {rows: PAGE}, outages: {rows: PAGE}};

        /** @param {Availability} report */
        function draw(report) {
            const known = new Set([...tag.options].map((option) => option.value));

            tag.append(...report.tags.filter((t) => !known.has(t.name)).map((t) => element("option", {}, t.name)));
            content.replaceChildren(...sections(report, limits));
        }

        const load = () => call("availability", ...period.value.split(" "), ...tag.value ? ["--tag", tag.value] : [])
            .then(draw, (error) => content.replaceChildren(trouble(error)));
        const loader = keepCurrent(load, {pollMs: POLL_MS});

        period.onchange = tag.onchange = loader.reload;
        root.append(element("h2", {class: "aloud"}, "Availability"),
            element("form", {class: "filter", onsubmit: (e) => e.preventDefault()},
                element("label", {class: "field"}, "Period ", period), element("label", {class: "field"}, "Tag ", tag)),
            content);
        return {update() {}, close: loader.close};
    },
};
