/* problems.js - lists the cluster's problems by severity and cause, with their hints, as clusterctl words them. */
import {capitalized} from "./commands.js";
import {button} from "./dialog.js";
import {children, element} from "./dom.js";
import {hint} from "./hints.js";
import {link} from "./parts.js";
import {hasQuorum, live} from "./state.js";

/** `first` is the number of problems shown until the user expands the group. */
const GROUPS = [
    {severity: "down", title: "Down now", first: 5},
    {severity: "risk", title: "At risk", first: 3},
    {severity: "info", title: "For information", first: 2},
];
const CONSEQUENCES_FIRST = 3;
const ANNOUNCED_MAX = 6;

/** @typedef {Problem & {consequences: Problem[]}} Cause */

/** Returns the severity of the worst problem, or "" if there is none. */
export function worstSeverity() {
    return GROUPS.find(({severity}) => live.problems.some((p) => p.severity === severity))?.severity || "";
}

/**
 * Returns the problem's text, with the affected node's or VM's name as a link.
 * @param {Problem} p
 */
function said({text, about}) {
    if (about === null) {
        return [capitalized(text)];
    }
    const kind = live.nodes.has(about) ? "node" : live.vms.has(about) ? "vm" : null;
    const [before, ...after] = (text.startsWith(about) ? text : capitalized(text)).split(`'${about}'`);

    return kind && after.length ? [before, link(kind, about), after.join(`'${about}'`)]
        : [[before, ...after].join(`'${about}'`)];
}

/**
 * Returns the problems that have no cause among the others, each with its consequences.
 * @param {Problem[]} all in clusterctl's order
 * @returns {Cause[]}
 */
export function byCause(all) {
    /** @type {Map<string|undefined, Cause>} */
    const known = new Map();
    /** @type {Cause[]} */
    const causes = [];

    for (const p of all) {
        const cause = p.cause ? known.get(p.cause) : undefined;

        if (cause) {
            cause.consequences.push(p);
        } else {
            causes.push({...p, consequences: []});
            known.set(p.id, causes[causes.length - 1]);
        }
    }
    return causes;
}

/**
 * A list that shows its first problems, and the others on request.
 * @template {Problem} T
 * @param {number} first
 * @param {() => import("./dom.js").Row<T>} makeRow
 * @param {string} noun for the hidden problems
 */
function shortList(first, makeRow, noun) {
    const list = element("ul"), arrange = children(list, makeRow);
    const more = button("", () => {
        isExpanded = !isExpanded;
        draw(mine);
    }, "link");
    /** @type {T[]} */
    let mine = [];
    let isExpanded = false;

    /** @param {T[]} all */
    function draw(all) {
        mine = all;
        more.hidden = all.length <= first + 1;
        more.textContent = isExpanded ? "Show fewer" : `Show ${all.length - first} more${noun}`;
        arrange((isExpanded || more.hidden ? all : all.slice(0, first)).map((p) => [p.id || p.text, p]));
    }

    return {elements: [list, more], draw};
}

/** @param {HTMLElement} item */
function row(item = element("li")) {
    let drawn = "";

    return {
        element: item,
        /** @param {Problem} p */
        set(p) {
            // An unchanged row stays, so that its buttons keep the focus.
            if (drawn !== (drawn = `${p.text}\n${p.impact}\n${p.hint}\n${hasQuorum()}`)) {
                item.replaceChildren(element("p", {class: "text"}, ...said(p)),
                    p.impact ? element("p", {class: "impact"}, capitalized(p.impact)) : "", hint(p.hint));
            }
        },
    };
}

function causeRow() {
    const own = row(element("div")), consequences = shortList(CONSEQUENCES_FIRST, () => row(), " consequences");
    const below = element("div", {class: "consequences"}, ...consequences.elements);

    return {
        element: element("li", {}, own.element, below),
        /** @param {Cause} cause */
        set(cause) {
            own.set(cause);
            below.hidden = cause.consequences.length === 0;
            consequences.draw(cause.consequences);
        },
    };
}

/** @param {typeof GROUPS[number]} kind */
function group({severity, title, first}) {
    const count = element("span", {class: "label"}), list = shortList(first, causeRow, "");
    const section = element("section", {class: `problems ${severity}`}, element("h2", {}, title, count),
        ...list.elements);

    return {
        element: section,
        /** @param {Cause[]} all */
        draw(all) {
            const mine = all.filter((p) => p.severity === severity);

            section.hidden = mine.length === 0;
            count.textContent = String(mine.length);
            list.draw(mine);
        },
    };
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
        const all = byCause(live.problems.filter(chosen));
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
