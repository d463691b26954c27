/* cluster.js - the page's entry point: the header, navigation between views, and forwarding of state changes. */
import {actions, onRights} from "./actions.js";
import {element} from "./dom.js";
import {notice} from "./notice.js";
import {place} from "./parts.js";
import {connect, live, watch} from "./state.js";
import {events} from "./view_events.js";
import {overview} from "./view_overview.js";
import {recoveries} from "./view_recoveries.js";
import {node, vm} from "./view_vm.js";
import {vms} from "./view_vms.js";

/** @type {View[]} */
const views = [overview, vms, recoveries, events, vm, node];

const page = /** @type {HTMLElement} */ (document.getElementById("page"));
const name = element("h1", {}, "Cluster");
const tabs = views.filter((v) => v.listed).map((v) => element("a", {href: place(v.path)}, v.title));
const wrong = element("span", {class: "wrong"});
const tools = element("div", {class: "tools"});
/** @type {Map<string, number>} the last scroll position of each location */
const scrolled = new Map();
/** @type {Shown|null} */
let shown = null;
let here = "";

/** Shows the view that the URL names. If the location is unchanged, keeps the current view and the user's input. */
function navigate() {
    const path = cockpit.location.path, [first = "", ...rest] = path;
    const view = views.find((v) => v.path === first) || overview;

    if (!live.cluster || (shown && here === place(...path))) {
        return;
    }
    shown?.close?.();
    scrolled.set(here, scrollY);
    here = place(...path);
    page.replaceChildren();
    shown = view.show(page, rest);
    tabs.forEach((tab) => tab.setAttribute("aria-current", tab.hash === place(view.path) ? "page" : "false"));
    document.title = [...rest, view.title, live.cluster.name].join(" - ");
    scrollTo(0, scrolled.get(here) || 0);
    if (document.activeElement === document.body) {
        page.focus({preventScroll: true}); // the focused element was removed
    }
}

/** Draws the cluster-wide actions, but only if they have changed, so that the buttons keep the focus. */
function offer() {
    const now = live.cluster && actions("cluster", live.cluster.name);

    if (tools.textContent !== (now?.textContent || "")) {
        tools.replaceChildren(now || "");
    }
}

/** @param {Change} change */
function update(change) {
    notice(change);
    if (!live.cluster) {
        return;
    }
    if (change.cluster) {
        name.replaceChildren(element("bdi", {}, live.cluster.name));
        offer();
    }
    if (change.problems) { // show the count in the tab, so that it is visible in every view
        wrong.replaceChildren(...live.problems.length ? [` ${live.problems.length}`,
            element("span", {class: "aloud"}, " problems")] : []);
    }
    if (shown) {
        shown.update?.(change);
    } else {
        navigate();
    }
}

tabs[0].append(wrong);
document.getElementById("header")?.append(name, element("nav", {"aria-label": "Cluster"}, ...tabs), tools);
watch(update);
cockpit.addEventListener("locationchanged", navigate);
onRights(offer);
onRights(() => live.error && connect()); // retry, because access may be allowed now
connect();
