/* cluster.js - the page's entry point: the header, navigation between views, and forwarding of state changes. */
import {offer, toolbar} from "./actions.js";
import {loadCommands} from "./commands.js";
import {element} from "./dom.js";
import {notice} from "./notice.js";
import {place} from "./parts.js";
import {byCause, worstSeverity} from "./problems.js";
import {keepCurrent} from "./refresh.js";
import {administrativeAccess, isOnlyOwner, loadRights} from "./rights.js";
import {search} from "./search.js";
import {connect, live, watch} from "./state.js";
import {availability} from "./view_availability.js";
import {backups} from "./view_backups.js";
import {events} from "./view_events.js";
import {node} from "./view_node.js";
import {overview} from "./view_overview.js";
import {recoveries} from "./view_recoveries.js";
import {replicas} from "./view_replicas.js";
import {alerts, networks, rules, volumes} from "./view_settings.js";
import {setup} from "./view_setup.js";
import {updates} from "./view_updates.js";
import {vm} from "./view_vm.js";
import {vms} from "./view_vms.js";
import {volume} from "./view_volume.js";

/** @type {View[]} */
const views = [overview, vms, volumes, networks, rules, backups, replicas, alerts, updates, recoveries,
    availability, events, setup, vm, node, volume];
const ownersViews = [overview, vms, availability, events, vm];
const permittedViews = () => (isOnlyOwner() ? ownersViews : views);

const page = /** @type {HTMLElement} */ (document.getElementById("page"));
const name = element("h1", {}, "Cluster");
const tabs = views.filter((v) => v.listed).map((v) => element("a", {href: place(v.path)}, v.title));
const wrong = element("span", {class: "wrong"});
const tools = toolbar(() => live.cluster && offer("cluster", {}, live.cluster));
/** @type {Map<string, number>} the last scroll position of each location */
const scrolled = new Map();
/** @type {Shown|null} */
let shown = null;
let here = "", knowsRights = false;

/**
 * Shows the view that the URL names. If the location is unchanged, keeps the current view and the user's input.
 * @param {boolean} [again] draws the view in any case
 */
function navigate(again = false) {
    const path = cockpit.location.path, [first = "", ...rest] = path;
    const view = permittedViews().find((v) => v.path === first) || overview, current = place(view.parent ?? view.path);

    if (!live.cluster || !knowsRights || (shown && here === place(...path) && !again)) {
        return;
    }
    shown?.close?.();
    scrolled.set(here, scrollY);
    here = place(...path);
    page.replaceChildren();
    shown = view.show(page, rest);
    tabs.forEach((tab) => tab.setAttribute("aria-current", tab.hash === current ? "page" : "false"));
    document.title = [...rest, view.title, live.cluster.name].join(" - ");
    scrollTo(0, scrolled.get(here) || 0);
    if (document.activeElement === document.body) {
        page.focus({preventScroll: true}); // the focused element was removed
    }
}

/** Learns the commands and the user's rights, which decide what the views offer. notice.js reports any failure. */
async function learnRights() {
    const [hasChanged] = await Promise.all([loadRights(), loadCommands().catch(() => {})]);

    knowsRights = true;
    tabs.forEach((tab) => (tab.hidden = !permittedViews().some((view) => place(view.path) === tab.hash)));
    tools.update();
    navigate(hasChanged);
}

/** @param {Change} change */
function update(change) {
    notice(change);
    if (!live.cluster) {
        return;
    }
    if (change.cluster) {
        name.replaceChildren(element("bdi", {}, live.cluster.name));
        tools.update();
    }
    if (change.problems) { // show the count in the tab, so that it is visible in every view
        const count = byCause(live.problems).length;

        wrong.className = `wrong ${worstSeverity()}`;
        wrong.replaceChildren(...count === 0 ? []
            : [` ${count}`, element("span", {class: "aloud"}, count === 1 ? " problem" : " problems")]);
    }
    if (shown) {
        shown.update?.(change);
    } else {
        navigate();
    }
}

tabs[0].append(wrong);
document.getElementById("header")?.append(name, search(), tools.element,
    element("nav", {"aria-label": "Cluster"}, ...tabs));
watch(update);
cockpit.addEventListener("locationchanged", () => navigate());
connect();
const rights = keepCurrent(learnRights);

administrativeAccess.addEventListener("changed", () => {
    live.error && connect();
    rights.reload();
});
