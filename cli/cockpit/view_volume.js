/* view_volume.js - #/volume/NAME: a volume's state and space, its VMs, and its images for new VMs. */
import {offer, toolbar} from "./actions.js";
import {call} from "./clusterctl.js";
import {element, redraw} from "./dom.js";
import {card, combined, listing, objectView} from "./listing.js";
import {facts, heading, link, nodeList, remark, size, spaceBar, state, stateOf} from "./parts.js";
import {problems} from "./problems.js";
import {may} from "./rights.js";
import {everything, live} from "./state.js";
import {volumes} from "./view_settings.js";

const ROWS = 100;
const POLL_MS = 30000; /* files and their sizes change outside the journal */

/** @typedef {{name: string, size: number, allocated: number}} Tenant */
/** @typedef {{path: string, kind: string, bytes: number}} Image */

/** @param {ListedVm} vm @returns {Tenant} */
function tenant({name, disk_usage: disks = []}) {
    return {
        name, size: disks.reduce((sum, disk) => sum + disk.size_bytes, 0),
        allocated: disks.reduce((sum, disk) => sum + (disk.allocated_bytes ?? disk.size_bytes), 0),
    };
}

/** @param {Vm|undefined} vm */
const liveState = (vm) => (vm ? stateOf(vm) : "removed");

/** @param {string} name */
const tenants = (name) => listing(/** @type {Listing<Tenant>} */ ({
    title: "VMs with disks on this volume", rows: ROWS, pollMs: POLL_MS, empty: "No VM has a disk on this volume.",
    async load() {
        const [here, all] = await Promise.all([call("volume", "show", "--", name), call("vm", "list")]);
        const names = new Set(here.vm_names);

        return all.vms.filter((vm) => names.has(vm.name)).map(tenant).sort((a, b) => b.allocated - a.allocated);
    },
    key: (vm) => vm.name,
    columns: {
        VM: (vm) => link("vm", vm.name),
        State: (vm) => liveState(live.vms.get(vm.name)),
        "Disk size": (vm) => (vm.size ? size(vm.size) : "-"),
        Allocated: (vm) => (vm.size ? size(vm.allocated) : "-"),
    },
}));

/** @param {string} name */
const images = (name) => listing(/** @type {Listing<Image>} */ ({
    title: "Images for new VMs", empty: "The volume has no ISO or disk images for new VMs.",
    pollMs: POLL_MS,
    load: async () => (await call("vm", "create", "--list")).images
        .filter((/** @type {Image} */ {path}) => path.startsWith(`${live.volumes.get(name)?.path}/`)),
    key: ({path}) => path,
    columns: {
        File: ({path}) => element("span", {class: "path"}, path),
        Type: ({kind}) => (kind === "iso" ? "ISO image" : "disk image"),
        Size: ({bytes}) => size(bytes),
    },
}));

/** @param {Volume} v */
const summary = (v) => facts([
    ["State", element("span", {}, state(v.state), remark(v.error))],
    ["Online on", nodeList(v.nodes)],
    ["Space", spaceBar(v)],
    ["Type", v.type],
    ["Source", v.source !== v.path && v.source],
    ["Path", v.path],
]);

export const volume = objectView("volume", "Volume", volumes, (root, name) => {
    const tools = toolbar(() => offer("volume", {name, values: {1: [name]}}, live.volumes.get(name)));
    const wrong = problems((p) => p.about === name), content = element("div");
    /** @type {Part} */
    const overview = {
        element: card("Overview", null, content),
        update: () => redraw(content, summary(/** @type {Volume} */ (live.volumes.get(name)))),
    };
    const parts = [wrong, overview, tenants(name), ...may("admin", []) ? [images(name)] : []];
    const all = combined(tools, ...parts);

    root.append(heading("Volume", name, tools.element), ...parts.map((part) => part.element));
    all.update?.(everything());
    return all;
});
