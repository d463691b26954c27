/* vm_summary.js - the first tab of a VM's page: its state, resource use, protection, notes and console. */
import {offer, toolbar} from "./actions.js";
import {call} from "./clusterctl.js";
import {consoleView} from "./console.js";
import {element, redraw} from "./dom.js";
import {card, combined} from "./listing.js";
import {watchLoad} from "./load.js";
import {seconds, when} from "./moments.js";
import {counted, facts, link, memory, meter, remark, size, stateOf, tags, whyUnknown} from "./parts.js";
import {keepCurrent} from "./refresh.js";
import {may} from "./rights.js";
import {hasQuorum, live} from "./state.js";
import {lastBackup} from "./vm_backups.js";

const POLL_MS = 30000; /* addresses and usage change without a change of the state */

/** @param {string} text */
const bad = (text) => element("span", {class: "bad"}, text);

/** @param {Vm} vm @param {VmDetails|null} more null until the reply to `vm show` arrives */
function overview(vm, more) {
    const isKnown = vm.state !== "unknown";

    return facts([
        ["State", element("span", {}, stateOf(vm),
            vm.suspended && isKnown && vm.state !== "paused" && " (suspended by an operator)", remark(whyUnknown(vm)))],
        ["Ready", vm.state === "running" && element("span", {}, vm.ready ? "yes" : "no",
            remark(more?.ready_after_ms ? `the last measured start took ${seconds(more.ready_after_ms)}` : ""))],
        ["Desired state", vm.wanted !== vm.state && vm.wanted],
        [isKnown ? "Node" : "Last known node", vm.node && link("node", vm.node)],
        ["Owner", vm.owner !== vm.node && vm.owner && link("node", vm.owner)],
        ["IP addresses", more?.addresses?.join(", ") ||
            (more && isKnown && vm.node && "unknown (needs the guest agent)")],
        ["System", more?.os],
        ["Tags", vm.tags && tags(vm.tags)],
        ["Notes", more?.settings.notes],
        ["Template", vm.template && "yes"],
        ["Last error", vm.error],
        ["Last stop", vm.ended && `${when(vm.ended.time)} on node ${vm.ended.node}, because ${vm.ended.text}`],
        ["Guest", isKnown && vm.guest && vm.guest_since &&
            `${vm.guest === "hangs" ? "not responding" : "responding"} since ${when(vm.guest_since)}`],
        ["Hook", isKnown && vm.hook && [vm.hook.program, vm.hook.failure].filter(Boolean).join(": ")],
        ["Application check", isKnown && vm.check &&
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
    const cpus = counted(vm.cpus, "vCPU"), isMeasured = vm.node !== null && vm.state !== "unknown";
    const inGuest = more?.guest_memory_used_mib, used = isMeasured && (inGuest ?? more?.memory_used_mib);

    return facts([
        ["CPU", load && isMeasured
            ? meter(load.cpu / vm.cpus, `${Math.round(100 * load.cpu / vm.cpus)} % of ${cpus}`) : cpus],
        ["Memory", !used ? memory(vm.memory_mib) : meter(used / vm.memory_mib,
            `${memory(used)} of ${memory(vm.memory_mib)} ${inGuest ? "in the guest" : "on the host"}`)],
        ...(more?.disk_usage || []).map((disk) =>
            /** @type {[string, Cell]} */ ([`Disk ${disk.target}`, diskMeter(disk)])),
    ]);
}

/**
 * Returns the forecast for the loss of the VM's node, unless that node is known to be lost already.
 * @param {Vm|undefined} vm
 */
async function loadForecast(vm) {
    const node = live.nodes.get(vm?.node || "");

    return node && ["online", "unknown"].includes(node.state) && may("view", [])
        ? call("explain", "node", "--if-lost", "--", node.name) : null;
}

/**
 * Says what would happen to a running VM if its node failed. An outdated forecast says nothing.
 * @param {Vm} vm
 * @param {NodeLoss|null} loss
 */
function forecast(vm, loss) {
    const failover = loss?.quorate === hasQuorum() && vm.node && loss.failovers.find((one) => one.vm === vm.name);

    if (!failover) {
        return null;
    }
    return failover.to ? element("span", {}, "restarts on ", link("node", failover.to))
        : bad(`${failover.outcome === "down" ? "no restart: " : ""}${failover.why}`);
}

/** @param {Vm} vm @param {VmDetails|null} more @param {NodeLoss|null} loss */
function protection(vm, more, loss) {
    return facts([
        ["If its node fails", forecast(vm, loss)],
        ["Restart priority", vm.priority],
        ["Last backup", more && lastBackup(more.backup)],
        ["Replica", more?.replica && `at site ${more.replica.site}: ${more.replica.state}`],
    ]);
}

/**
 * Returns the card with the VM's consoles, which is shown while the VM runs or restarts.
 * @param {string} name
 * @returns {Part}
 */
function consoleCard(name) {
    const content = element("div"), section = card("Console", null, content);
    const isAllowed = may({level: "operate", own: true}, [name]);
    /** @type {ReturnType<typeof consoleView>|null} */
    let view = null;

    function update() {
        const vm = live.vms.get(name), isReachable = isAllowed && vm?.unknown_reason !== "no-quorum";
        const isWanted = isReachable && Boolean(vm?.node || (view && vm?.wanted === "running"));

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
 * @param {() => Promise<VmDetails>} details
 * @returns {Part}
 */
export function summary(name, details) {
    const parts = {overview: element("div"), usage: element("div"), protection: element("div")};
    const screen = consoleCard(name), notes = toolbar(() => offer("notes", {name, values: {1: [name]}}));
    /** @type {{more: VmDetails|null, load?: Load, loss: NodeLoss|null}} */
    const known = {more: null, loss: null};

    function draw() {
        const vm = live.vms.get(name);

        if (vm) {
            redraw(parts.overview, overview(vm, known.more));
            redraw(parts.usage, usage(vm, known.more, known.load));
            redraw(parts.protection, protection(vm, known.more, known.loss));
        }
    }

    const more = keepCurrent(async () => {
        known.more = await details().catch(() => known.more);
        draw();
    }, {pollMs: POLL_MS});
    const restart = keepCurrent(async () => {
        known.loss = await loadForecast(live.vms.get(name)).catch(() => null);
        draw();
    });
    const stopLoad = watchLoad([`--vm=${name}`, "--hour"], ({history = []}) => {
        known.load = history[history.length - 1];
        draw();
    });

    draw();
    return {
        element: element("div", {class: "cards"}, element("div", {}, card("Overview", notes.element, parts.overview),
            card("Usage", null, parts.usage), card("Protection", null, parts.protection)), screen.element),
        .../** @type {Omit<Part, "element">} */ (
            combined({update: draw, close: stopLoad}, more, restart, notes, screen)),
    };
}
