/* vm_devices.js - the cards for a VM's memory, CPUs, disks, media and network interfaces. */
import {offer} from "./actions.js";
import {element} from "./dom.js";
import {listing} from "./listing.js";
import {memory, remark, size} from "./parts.js";
import {may} from "./rights.js";

/** @typedef {{target: string, isDrive: boolean, isReadOnly: boolean, bus: string, source: string, limits: string,
    usage?: DiskUsage}} Disk */
/** @typedef {{mac: string, model: string, network: string, isUp: boolean}} Nic */

/**
 * Returns the devices of a kind in the definition for the VM's next start, which is the one that the commands
 * change. Returns null if the user may not see the domain XML.
 * @param {VmDetails} vm
 * @param {string} kind
 */
function devices(vm, kind) {
    const xml = vm.next_xml || vm.xml;

    return xml ? [...new DOMParser().parseFromString(xml, "text/xml").querySelectorAll(`domain > devices > ${kind}`)]
        : null;
}

/**
 * Returns the first of these attributes that a child of the device has, or "".
 * @param {Element} device
 * @param {string} child
 * @param {string[]} names
 */
function attribute(device, child, ...names) {
    const found = device.querySelector(`:scope > ${child}`);

    return names.map((name) => found?.getAttribute(name)).find(Boolean) || "";
}

/** @param {Element} disk */
function limitsOf(disk) {
    const limit = (/** @type {string} */ name) => Number(disk.querySelector(`:scope > iotune > ${name}`)?.textContent);
    const bytes = limit("total_bytes_sec"), requests = limit("total_iops_sec");

    return [bytes && `${size(bytes)}/s`, requests && `${requests} requests/s`].filter(Boolean).join(", ");
}

/** @param {VmDetails} vm @returns {Disk[]} */
function disksOf(vm) {
    return devices(vm, "disk")?.map((disk) => ({
        target: attribute(disk, "target", "dev"),
        isDrive: ["cdrom", "floppy"].includes(disk.getAttribute("device") || ""),
        isReadOnly: disk.querySelector(":scope > readonly") !== null,
        bus: attribute(disk, "target", "bus"),
        source: attribute(disk, "source", "file", "dev", "name", "volume", "dir"),
        limits: limitsOf(disk),
        usage: vm.disk_usage?.find(({target}) => target === attribute(disk, "target", "dev")),
    })) || vm.disks.map((source) => ({target: "", isDrive: false, isReadOnly: false, bus: "", source, limits: ""}));
}

/** @param {VmDetails} vm @returns {Nic[]} */
function nicsOf(vm) {
    return devices(vm, "interface")?.map((nic) => ({
        mac: attribute(nic, "mac", "address"),
        model: attribute(nic, "model", "type"),
        network: [nic.getAttribute("type"), attribute(nic, "source", "network", "bridge", "dev")]
            .filter(Boolean).join(":"),
        isUp: attribute(nic, "link", "state") !== "down",
    })) || vm.networks.map((network) => ({mac: "", model: "", network, isUp: true}));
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
            Size: ({usage, limits}) => [usage ? size(usage.size_bytes) : "-", remark(limits && `limit: ${limits}`)],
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
        columns: !may("admin", []) ? {Network: (nic) => nic.network} : {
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
        empty: "The VM uses the default order.",
        async load() {
            const vm = await details();

            return [...devices(vm, "disk") || [], ...devices(vm, "interface") || []].map((device) => ({
                order: Number(attribute(device, "boot", "order")),
                device: attribute(device, "mac", "address") || attribute(device, "target", "dev"),
            })).filter(({order}) => order > 0).sort((a, b) => a.order - b.order);
        },
        key: ({device}) => device,
        columns: {Position: ({order}) => order, Device: ({device}) => device},
    }));
}
