/* domain_xml.js - reads a VM's devices from the definition for its next start, which is the one that the commands
   change. Only administrators get the domain XML. */

/** @typedef {{target: string, isDrive: boolean, isReadOnly: boolean, bus: string, source: string,
    bytesPerSecond?: number, requestsPerSecond?: number, usage?: DiskUsage}} Disk */
/** @typedef {{mac: string, model: string, network: string, isUp: boolean|null}} Nic isUp is null if unknown */

/** The devices that <os><boot dev> stands for. */
const BOOT_TYPES = new Map([["hd", "disk:not([device=cdrom], [device=floppy])"], ["cdrom", "disk[device=cdrom]"],
    ["fd", "disk[device=floppy]"], ["network", "interface"]]);

/**
 * Returns the elements below <domain> that match a selector, or null if the user may not see the domain XML.
 * @param {VmDetails} vm
 * @param {string} selector
 */
function select(vm, selector) {
    const xml = vm.next_xml || vm.xml;

    return xml ? [...new DOMParser().parseFromString(xml, "text/xml").querySelectorAll(`domain > ${selector}`)] : null;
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

/** @param {Element} disk @param {string} name */
const limit = (disk, name) => Number(disk.querySelector(`:scope > iotune > ${name}`)?.textContent) || 0;

/** @param {VmDetails} vm @returns {Disk[]} */
export function disksOf(vm) {
    return select(vm, "devices > disk")?.map((disk) => ({
        target: attribute(disk, "target", "dev"),
        isDrive: ["cdrom", "floppy"].includes(disk.getAttribute("device") || ""),
        isReadOnly: disk.querySelector(":scope > readonly") !== null,
        bus: attribute(disk, "target", "bus"),
        source: attribute(disk, "source", "file", "dev", "name", "volume", "dir"),
        bytesPerSecond: limit(disk, "total_bytes_sec"),
        requestsPerSecond: limit(disk, "total_iops_sec"),
        usage: vm.disk_usage?.find(({target}) => target === attribute(disk, "target", "dev")),
    })) || vm.disks.map((source) => ({target: "", isDrive: false, isReadOnly: false, bus: "", source}));
}

/** @param {VmDetails} vm @returns {Nic[]} */
export function nicsOf(vm) {
    return select(vm, "devices > interface")?.map((nic) => ({
        mac: attribute(nic, "mac", "address"),
        model: attribute(nic, "model", "type"),
        network: [nic.getAttribute("type"), attribute(nic, "source", "network", "bridge", "dev")]
            .filter(Boolean).join(":"),
        isUp: attribute(nic, "link", "state") !== "down",
    })) || vm.networks.map((network, i) =>
        ({mac: vm.macs?.length === vm.networks.length ? vm.macs[i] : "", model: "", network, isUp: null}));
}

/** @param {VmDetails} vm @returns {Choice[]} by the names that `vm boot-order` takes */
export function bootDevices(vm) {
    return [
        ...disksOf(vm).map(({target, source}) =>
            ({value: target, note: source.slice(source.lastIndexOf("/") + 1) || "no medium"})),
        ...nicsOf(vm).map(({mac, network}) => ({value: mac, note: network})),
    ].filter(({value}) => value !== "");
}

/**
 * Returns the devices in the order in which the firmware tries them. Without any order, libvirt uses the first disk.
 * @param {VmDetails} vm
 */
export function bootOrder(vm) {
    const position = (/** @type {Element} */ device) => Number(attribute(device, "boot", "order"));
    const numbered = (select(vm, "devices > :is(disk, interface)") || []).filter(position);
    const types = (select(vm, "os > boot") || []).map((boot) => boot.getAttribute("dev") || "");
    const devices = numbered.length > 0 ? numbered.sort((a, b) => position(a) - position(b))
        : (types.length > 0 ? types : ["hd"])
            .flatMap((type) => select(vm, `devices > ${BOOT_TYPES.get(type)}`)?.slice(0, 1) || []);

    return [...new Set(devices.map((device) =>
        attribute(device, "mac", "address") || attribute(device, "target", "dev")))];
}
