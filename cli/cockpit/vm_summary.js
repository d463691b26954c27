/* vm_summary.js - the first tab of a VM's page: its state, resource use, protection, notes and console. */
import {offer} from "./actions.js";
import {call} from "./clusterctl.js";
import {consoleView} from "./console.js";
import {element} from "./dom.js";
import {card, combined} from "./listing.js";
import {watchLoad} from "./load.js";
import {gently, when} from "./moments.js";
import {counted, facts, link, memory, meter, shownState, size, state, tags} from "./parts.js";
import {may} from "./rights.js";
import {live} from "./state.js";

const REFRESH_MS = 3000;
const FORECAST_MS = 10000; /* clusterd places all of the node's VMs for each forecast */

/** @param {string} text */
const bad = (text) => element("span", {class: "bad"}, text);

/** @param {Vm} vm @param {VmDetails|null} more null until the reply to `vm show` arrives */
function overview(vm, more) {
    return facts([
        ["State", element("span", {}, state(shownState(vm)), vm.suspended && " (suspended by an operator)")],
        ["Desired state", vm.wanted !== vm.state && vm.wanted],
        ["Node", vm.node && link("node", vm.node)],
        ["Owner", vm.owner !== vm.node && vm.owner && link("node", vm.owner)],
        ["IP addresses", more?.addresses?.join(", ") || (more && vm.node && "unknown (needs the guest agent)")],
        ["System", more?.os],
        ["Tags", vm.tags && tags(vm.tags)],
        ["Notes", more?.settings.notes],
        ["Template", vm.template && "yes"],
        ["Last error", vm.error],
        ["Last stop", vm.ended && `${when(vm.ended.time)} on node ${vm.ended.node}, because ${vm.ended.text}`],
        ["Guest", vm.guest && vm.guest_since &&
            `${vm.guest === "hangs" ? "not responding" : "responding"} since ${when(vm.guest_since)}`],
        ["Application check", vm.check &&
            [vm.check.probe, vm.check.state ?? "no result", vm.check.answer].filter(Boolean).join(": ")],
        ["Pending changes", vm.next],
        ["Restart needed", vm.restart_needed],
    ]);
}

/** @param {DiskUsage} disk */
function diskMeter({size_bytes: total, allocated_bytes: allocated}) {
    return allocated === null ? size(total) : meter(allocated / total, `${size(allocated)} of ${size(total)}`);
}

/** @param {Vm} vm @param {VmDetails|null} more @param {Load|undefined} load */
function usage(vm, more, load) {
    const cpus = counted(vm.cpus, "vCPU");
    const inGuest = more?.guest_memory_used_mib, used = inGuest ?? more?.memory_used_mib;

    return facts([
        ["CPU", load && vm.node ? meter(load.cpu / vm.cpus, `${Math.round(100 * load.cpu / vm.cpus)} % of ${cpus}`)
            : cpus],
        ["Memory", !used ? memory(vm.memory_mib) : meter(used / vm.memory_mib,
            `${memory(used)} of ${memory(vm.memory_mib)} ${inGuest ? "in the guest" : "on the host"}`)],
        ...(more?.disk_usage || []).map((disk) =>
            /** @type {[string, Cell]} */ ([`Disk ${disk.target}`, diskMeter(disk)])),
    ]);
}

/**
 * Says what would happen to a running VM if its node failed.
 * @param {Vm} vm
 * @returns {Promise<Cell>}
 */
async function forecast({name, node, priority}) {
    if (!node || live.nodes.get(node)?.state !== "online") {
        return null;
    }
    /** @type {NodeLoss} */
    const loss = await call("explain", "node", "--if-lost", "--", node);
    const {to, why} = loss.failovers.find((one) => one.vm === name) || {to: null, why: null};

    if (!loss.keeps_quorum) {
        return bad("no restart, because the cluster would lose quorum");
    }
    if (!to) {
        return bad(`no restart: ${why || (priority === "none" ? "its priority is 'none'" : "no node can take it")}`);
    }
    return element("span", {}, "restarts on ", link("node", to),
        (loss.fence_ms ?? null) === null && bad(", but may wait for an operator, because the node cannot be fenced"));
}

/** @param {Vm} vm @param {VmDetails|null} more @param {Cell} restart */
function protection(vm, more, restart) {
    const {last, overdue, error} = more?.backup || {};

    return facts([
        ["If its node fails", restart],
        ["Restart priority", vm.priority],
        ["Last backup", more && element("span", {}, last ? when(last) : "never", overdue && bad(" (overdue)"),
            error && bad(`; the last attempt failed: ${error}`))],
        ["Replica", more?.replica && `at site ${more.replica.site}: ${more.replica.state}`],
    ]);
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

/**
 * @param {string} name
 * @param {SharedDetails} details
 * @returns {Part}
 */
export function summary(name, details) {
    const parts = {overview: element("div"), usage: element("div"), protection: element("div")};
    const screen = consoleCard(name);
    /** @type {{more: VmDetails|null, load?: Load, restart: Cell}} */
    const known = {more: null, restart: null};

    /** @param {Element} parent @param {Element} content is left out if unchanged, which keeps selected text */
    const show = (parent, content) => parent.firstChild?.isEqualNode(content) || parent.replaceChildren(content);

    function draw() {
        const vm = live.vms.get(name);

        if (vm) {
            show(parts.overview, overview(vm, known.more));
            show(parts.usage, usage(vm, known.more, known.load));
            show(parts.protection, protection(vm, known.more, known.restart));
        }
    }

    const fetchMore = gently(async () => {
        known.more = await details.get().catch(() => known.more);
        draw();
    }, REFRESH_MS);
    const fetchForecast = gently(async () => {
        const vm = live.vms.get(name);

        known.restart = vm && await forecast(vm).catch(() => null);
        draw();
    }, FORECAST_MS);
    const stopLoad = watchLoad([`--vm=${name}`, "--hour"], ({history = []}) => {
        known.load = history[history.length - 1];
        details.expire(); // addresses and usage change without a change of the state
        fetchMore();
    });

    /** @param {Change} change */
    function update(change) {
        if (change.vms.has(name) || change.command) {
            fetchMore();
            draw();
        }
        if (change.vms.has(name) || change.nodes.size > 0 || change.problems) {
            fetchForecast();
        }
    }

    fetchForecast();
    draw();
    return {
        element: element("div", {class: "cards"}, element("div", {},
            card("Overview", offer("notes", {name, values: {1: [name]}}), parts.overview),
            card("Usage", null, parts.usage), card("Protection", null, parts.protection)), screen.element),
        .../** @type {Omit<Part, "element">} */ (combined({update, close: stopLoad}, screen)),
    };
}
