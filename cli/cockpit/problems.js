/* problems.js - lists the cluster's problems by severity, with their hints, as clusterctl words them. */
import {capitalized} from "./commands.js";
import {button} from "./dialog.js";
import {children, element} from "./dom.js";
import {hint} from "./hints.js";
import {link} from "./parts.js";
import {live} from "./state.js";

/** `first` is the number of problems shown until the user expands the group. */
const GROUPS = [
    {severity: "down", title: "Down now", first: 5},
    {severity: "risk", title: "At risk", first: 3},
    {severity: "info", title: "For information", first: 2},
];
const ANNOUNCED_MAX = 6;

/** @param {Problem} p from an older clusterd has no severity */
const severityOf = (p) => p.severity || "risk";

/** Returns the severity of the worst problem, or "" if there is none. */
export function worstSeverity() {
    return GROUPS.find(({severity}) => live.problems.some((p) => severityOf(p) === severity))?.severity || "";
}

/**
 * Returns the problem's text, with the affected node's or VM's name as a link.
 * @param {Problem} p
 */
function said({text, about}) {
    const kind = live.nodes.has(about) ? "node" : live.vms.has(about) ? "vm" : null;
    const [before, ...after] = (text.startsWith(about) ? text : capitalized(text)).split(`'${about}'`);

    return kind && after.length ? [before, link(kind, about), after.join(`'${about}'`)]
        : [[before, ...after].join(`'${about}'`)];
}

function row() {
    const item = element("li");
    let drawn = "";

    return {
        element: item,
        /** @param {Problem} p */
        set(p) {
            if (drawn !== (drawn = `${p.text}\n${p.hint}`)) { // otherwise its buttons would lose the focus
                item.replaceChildren(element("p", {class: "text"}, ...said(p)), hint(p.hint));
            }
        },
    };
}

/** @param {typeof GROUPS[number]} kind */
function group({severity, title, first}) {
    const count = element("span", {class: "label"}), list = element("ul"), arrange = children(list, row);
    const more = button("", () => {
        isExpanded = !isExpanded;
        draw(mine);
    }, "link");
    const section = element("section", {class: `problems ${severity}`}, element("h2", {}, title, count), list, more);
    /** @type {Problem[]} */
    let mine = [];
    let isExpanded = false;

    /** @param {Problem[]} all */
    function draw(all) {
        mine = all.filter((p) => severityOf(p) === severity);
        section.hidden = mine.length === 0;
        count.textContent = String(mine.length);
        more.hidden = mine.length <= first + 1;
        more.textContent = isExpanded ? "Show fewer" : `Show ${mine.length - first} more`;
        arrange((isExpanded || more.hidden ? mine : mine.slice(0, first)).map((p) => [p.text, p]));
    }

    return {element: section, draw};
}

/**
 * @param {(problem: Problem) => boolean} [chosen] selects the problems; the default is all
 * @returns {Part}
 */
export function problems(chosen = () => true) {
    const aloud = element("p", {class: "aloud", role: "status"}), groups = GROUPS.map(group);
    /** @type {Set<string>|null} the texts of the problems last drawn; null before the first draw */
    let known = null;

    function draw() {
        const all = live.problems.filter(chosen);
        const fresh = known ? all.filter((p) => !known?.has(p.text)).slice(0, ANNOUNCED_MAX) : [];

        aloud.textContent = fresh.map((p) => p.text).join("; ");
        known = new Set(all.map((p) => p.text));
        groups.forEach((one) => one.draw(all));
    }

    return {
        element: element("div", {}, aloud, ...groups.map((one) => one.element)),
        update: (change) => change.problems && draw(),
    };
}
