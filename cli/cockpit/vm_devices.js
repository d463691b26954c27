/* vm_devices.js - the cards for a VM's memory, CPUs, disks, media and network interfaces. */
import {offer} from "./actions.js";
import {element} from "./dom.js";
import {bootOrder, disksOf, nicsOf} from "./domain_xml.js";
import {listing} from "./listing.js";
import {memory, remark, size} from "./parts.js";
import {may} from "./rights.js";

/** @typedef {import("./domain_xml.js").Disk} Disk */
/** @typedef {import("./domain_xml.js").Nic} Nic */

/** @param {Disk} disk */
function limitsOf({bytesPerSecond: bytes, requestsPerSecond: requests}) {
    const limits = [bytes && `${size(bytes)}/s`, requests && `${requests} requests/s`].filter(Boolean);

    return limits.length > 0 ? `limit: ${limits.join(", ")}` : null;
}

/**
 * @param {string} name
 * @param {() => Promise<VmDetails>} details
 */
export function sizeCard(name, details) {
    return listing(/** @type {Listing<VmDetails>} */ ({
        title: "Memory and CPUs", place: "size", subject: {name, values: {1: [name]}}, empty: "",
        load: async () => [await details()],
        key: () => name,
        columns: {Memory: (vm) => memory(vm.memory_mib), vCPUs: (vm) => vm.cpus, "Pending": (vm) => vm.next || "-"},
    }));
}

/**
 * @param {string} name
 * @param {() => Promise<VmDetails>} details
 */
export function diskCard(name, details) {
    return listing(/** @type {Listing<Disk>} */ ({
        title: "Disks and media", place: "disks", subject: {name, values: {1: [name]}}, empty: "The VM has no disks.",
        load: async () => disksOf(await details()),
        key: (disk) => disk.target || disk.source,
        columns: !may("admin", []) ? {Source: (disk) => element("span", {class: "path"}, disk.source)} : {
            Device: (disk) => disk.target,
            Type: (disk) => [disk.isDrive ? "drive" : disk.isReadOnly ? "read-only disk" : "disk",
                disk.bus && ` (${disk.bus})`],
            Size: (disk) => [disk.usage ? size(disk.usage.size_bytes) : "-", remark(limitsOf(disk))],
            Source: (disk) => element("span", {class: "path"}, disk.source || "no medium"),
        },
        buttons: (disk) => disk.target && offer(disk.isDrive ? "drive" : "disk", {
            name: `${disk.target} of ${name}`, values: {1: [name], [disk.isDrive ? "--drive" : 2]: [disk.target]},
        }, disk),
    }));
}

/**
 * @param {string} name
 * @param {() => Promise<VmDetails>} details
 */
export function nicCard(name, details) {
    return listing(/** @type {Listing<Nic>} */ ({
        title: "Network interfaces", place: "nics", subject: {name, values: {1: [name]}},
        empty: "The VM has no network interfaces.",
        load: async () => nicsOf(await details()),
        key: (nic) => nic.mac || nic.network,
        columns: !may("admin", []) ? {Network: (nic) => nic.network, "MAC address": (nic) => nic.mac || "-"} : {
            Network: (nic) => nic.network, "MAC address": (nic) => nic.mac || "-", Model: (nic) => nic.model || "-",
            Link: (nic) => (nic.isUp ? "connected" : "disconnected"),
        },
        buttons: (nic) => nic.mac &&
            offer("nic", {name: `${nic.mac} of ${name}`, values: {1: [name], 2: [nic.mac]}}, nic),
    }));
}

/**
 * @param {string} name
 * @param {() => Promise<VmDetails>} details
 */
export function bootCard(name, details) {
    return listing(/** @type {Listing<{order: number, device: string}>} */ ({
        title: "Boot order", place: "boot", subject: {name, values: {1: [name]}},
        empty: "The VM has no device to boot from.",
        load: async () => bootOrder(await details()).map((device, i) => ({order: i + 1, device})),
        key: ({device}) => device,
        columns: {Position: ({order}) => order, Device: ({device}) => device},
    }));
}
