/* view_vm.js - #/vm/NAME: a VM's state, console, devices, snapshots, backups and recent events. */
import {actions, toolbar} from "./actions.js";
import {call} from "./clusterctl.js";
import {consoleView} from "./console.js";
import {element} from "./dom.js";
import {card, combined} from "./listing.js";
import {loadCharts} from "./load.js";
import {gently, when} from "./moments.js";
import {counted, facts, heading, link, memory, state} from "./parts.js";
import {problems} from "./problems.js";
import {may} from "./rights.js";
import {everything, live} from "./state.js";
import {story} from "./story.js";
import {backupCard, snapshotCard} from "./vm_backups.js";
import {diskCard, nicCard} from "./vm_devices.js";

const REFRESH_MS = 3000;

/** @param {Vm} vm @param {VmDetails|null} more null until the reply to `vm show` arrives */
function overview(vm, more) {
    return facts([
        ["State", element("span", {}, state(vm.state), vm.suspended && " (suspended by an operator)")],
        ["Desired state", vm.wanted !== vm.state && vm.wanted],
        ["Node", vm.node && link("node", vm.node)],
        ["Owner", vm.owner !== vm.node && vm.owner && link("node", vm.owner)],
        ["Memory", memory(vm.memory_mib)],
        ["CPUs", counted(vm.cpus, "vCPU")],
        ["Priority", vm.priority],
        ["Template", vm.template && "yes"],
        ["Last error", vm.error],
        ["Last stop", vm.ended && `${when(vm.ended.time)} on node ${vm.ended.node}, because ${vm.ended.text}`],
        ["Guest", vm.guest && vm.guest_since &&
            `${vm.guest === "hangs" ? "not responding" : "responding"} since ${when(vm.guest_since)}`],
        ["Application check", vm.check &&
            [vm.check.probe, vm.check.state ?? "no result", vm.check.answer].filter(Boolean).join(": ")],
        ["Pending changes", vm.next],
        ["Restart needed", vm.restart_needed],
        ["Replica", more?.replica && `at site ${more.replica.site}: ${more.replica.state}`],
        ["UUID", more?.uuid],
    ]);
}

/**
 * Returns a function that runs `vm show`. The cards share one answer for each change of the state.
 * @param {string} name
 */
function sharedDetails(name) {
    /** @type {Promise<VmDetails>|null} */
    let answer = null;

    return {
        get: () => answer || (answer = call("vm", "show", ...may("admin", []) ? ["--domain"] : [], "--", name)),
        expire: () => (answer = null),
    };
}

/**
 * Returns the card with the VM's consoles, which is shown while the VM runs or restarts.
 * @param {string} name
 * @returns {Part}
 */
function consoleCard(name) {
    const content = element("div"), section = card("Console", null, content), isAllowed = may("operate", [name]);
    /** @type {ReturnType<typeof consoleView>|null} */
    let view = null;

    function update() {
        const vm = live.vms.get(name), isWanted = isAllowed && Boolean(vm?.node || (view && vm?.wanted === "running"));

        section.hidden = !isWanted;
        if (isWanted !== (view !== null)) {
            view?.close();
            view = isWanted ? consoleView(name) : null;
            content.replaceChildren(view?.element || "");
        }
    }

    update();
    return {element: section, update, close: () => view?.close()};
}

/** @param {HTMLElement} root @param {string} name */
function showExisting(root, name) {
    const tools = toolbar(() => actions("vm", name)), wrong = problems((p) => p.about === name);
    const summary = element("div"), details = sharedDetails(name);
    const charts = loadCharts("vm", name), tale = story("vm", name), screen = consoleCard(name);
    const cards = [diskCard(name, details.get), nicCard(name, details.get),
        ...may("operate", [name]) ? [snapshotCard(name)] : [], backupCard(name, details.get)];
    /** @type {VmDetails|null} */
    let more = null;

    function draw() {
        const now = live.vms.get(name);

        tools.update();
        summary.replaceChildren(now ? overview(now, more) : "");
    }

    const fetchMore = gently(async () => {
        more = await details.get().catch(() => more);
        draw();
    }, REFRESH_MS);

    /** @param {Change} change */
    function update(change) {
        if (change.cluster || change.command || change.vms.has(name)) {
            details.expire();
        }
        if (change.vms.has(name)) {
            fetchMore();
            draw();
        }
    }

    root.append(heading("VM", name, tools.element), wrong.element,
        element("div", {class: "cards"}, card("Overview", null, summary), screen.element),
        ...cards.map((one) => one.element), charts.element, ...tale.elements);
    wrong.update(everything());
    fetchMore();
    draw();
    return combined({update}, wrong, screen, charts, tale, ...cards);
}

/** @type {View} */
export const vm = {
    path: "vm",
    title: "VM",
    parent: "vms",
    show(root, [name = ""]) {
        /** @type {Shown} */
        let shown = {};
        /** @type {boolean|null} */
        let existed = null;

        /** @param {Change} [change] */
        function update(change) {
            if (existed === (existed = live.vms.has(name))) {
                change && shown.update?.(change);
                return;
            }
            shown.close?.();
            root.replaceChildren(...existed ? [] : [heading("VM", name),
                element("section", {role: "alert"}, `VM '${name}' does not exist.`)]);
            shown = existed ? showExisting(root, name) : {};
        }

        update();
        return {update, close: () => shown.close?.()};
    },
};
