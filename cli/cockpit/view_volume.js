/* view_volume.js - #/volume/NAME: a volume's VMs, and its images for new VMs. */
import {offer} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {combined, listing} from "./listing.js";
import {heading, link, size, state} from "./parts.js";
import {problems} from "./problems.js";
import {may} from "./rights.js";
import {everything, live} from "./state.js";

const ROWS = 100;

/** @typedef {{name: string, state: string, size: number, allocated: number}} Tenant */
/** @typedef {{path: string, kind: string, bytes: number}} Image */

/** @param {Vm & VmUsage} vm @returns {Tenant} */
function tenant({name, state: word, disk_usage: disks = []}) {
    return {
        name, state: word, size: disks.reduce((sum, disk) => sum + disk.size_bytes, 0),
        allocated: disks.reduce((sum, disk) => sum + (disk.allocated_bytes ?? disk.size_bytes), 0),
    };
}

/** @param {string} name */
const tenants = (name) => listing(/** @type {Listing<Tenant>} */ ({
    title: "VMs with disks on this volume", rows: ROWS, empty: "No VM has a disk on this volume.",
    async load() {
        /** @type {[{vms: string[]}, {vms: (Vm & VmUsage)[]}]} */
        const [here, all] = await Promise.all([call("volume", "show", "--", name), call("vm", "list")]);
        const names = new Set(here.vms);

        return all.vms.filter((vm) => names.has(vm.name)).map(tenant).sort((a, b) => b.allocated - a.allocated);
    },
    key: (vm) => vm.name,
    columns: {
        VM: (vm) => link("vm", vm.name),
        State: (vm) => state(vm.state),
        "Size of all its disks": (vm) => (vm.size ? size(vm.size) : "-"),
        Allocated: (vm) => (vm.size ? size(vm.allocated) : "-"),
    },
}));

/** @param {string} name */
const images = (name) => listing(/** @type {Listing<Image>} */ ({
    title: "Images for new VMs", empty: "The volume has no ISO or disk images for new VMs.",
    isAffected: () => false,
    load: async () => (await call("vm", "create", "--list")).images
        .filter((/** @type {Image} */ {path}) => path.startsWith(`${live.volumes.get(name)?.path}/`)),
    key: ({path}) => path,
    columns: {
        File: ({path}) => element("span", {class: "path"}, path),
        Type: ({kind}) => (kind === "iso" ? "ISO image" : "disk image"),
        Size: ({bytes}) => size(bytes),
    },
}));

/** @type {View} */
export const volume = {
    path: "volume",
    title: "Volume",
    parent: "volumes",
    show(root, [name = ""]) {
        const wrong = problems((p) => p.about === name);
        const parts = [wrong, tenants(name), ...may("admin", []) ? [images(name)] : []];

        root.append(heading("Volume", name, offer("volume", {name, values: {1: [name]}}) || undefined),
            ...parts.map((part) => part.element));
        wrong.update(everything());
        return combined(...parts);
    },
};
