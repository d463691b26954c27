/* problems.js - lists the cluster's problems and their hints, as clusterctl words them. */
import {children, element} from "./dom.js";
import {link} from "./parts.js";
import {live} from "./state.js";

const FIRST = 6; /* problems shown until the user expands the list */

/**
 * Returns the problem's text, with the affected node's or VM's name as a link.
 * @param {Problem} p
 */
function said({text, about}) {
    const kind = live.nodes.has(about) ? "node" : live.vms.has(about) ? "vm" : null;
    const [before, ...after] = text.split(`'${about}'`);

    return kind && after.length ? [before, link(kind, about), after.join(`'${about}'`)] : [text];
}

function row() {
    const text = element("p", {class: "text"}), hint = element("p", {class: "hint"});

    return {
        element: element("li", {}, text, hint),
        /** @param {Problem} p */
        set(p) {
            text.replaceChildren(...said(p));
            hint.textContent = p.hint ? `hint: ${p.hint}` : "";
        },
    };
}

/**
 * @param {(problem: Problem) => boolean} [chosen] selects the problems; the default is all
 * @returns {{element: HTMLElement, update: (change: Change) => void}}
 */
export function problems(chosen = () => true) {
    const title = element("h2"), aloud = element("p", {class: "aloud", role: "status"}), list = element("ul");
    const more = element("button", {class: "link", onclick: () => {
        whole = !whole;
        draw();
    }});
    const section = element("section", {class: "problems"}, title, list, more);
    /** @type {Set<string>|null} the texts of the problems last drawn; null before the first draw */
    let known = null;
    const arrange = children(list, row);
    let whole = false;

    function draw() {
        const all = live.problems.filter(chosen), shown = whole || all.length <= FIRST + 1 ? all : all.slice(0, FIRST);

        const fresh = known ? all.filter((p) => !known?.has(p.text)).slice(0, FIRST) : [];

        aloud.textContent = fresh.map((p) => p.text).join("; ");
        known = new Set(all.map((p) => p.text));
        section.hidden = all.length === 0;
        title.textContent = `${all.length} ${all.length === 1 ? "problem" : "problems"}`;
        arrange(shown.map((p) => [p.text, p]));
        more.hidden = all.length <= FIRST + 1;
        more.textContent = whole ? "Show fewer" : `Show ${all.length - FIRST} more`;
    }

    return {
        element: element("div", {}, aloud, section),
        update: (change) => change.problems && draw(),
    };
}
