/* action_table.js - which commands the page offers where. Their forms come from clusterctl's command table. */
import {call} from "./clusterctl.js";
import {newVmOffers} from "./pickers.js";
import {mayCancel} from "./rights.js";
import {live} from "./state.js";

/** @param {Vm} vm */
const isDown = (vm) => ["stopped", "saved", "failed"].includes(vm.state);

/** @param {Subject} subject a VM, whose size and settings are returned by field ID; several VMs have none */
async function vmSettings({values = {}}) {
    const [name, ...others] = values[1];

    if (others.length > 0) {
        return {};
    }
    const {settings, memory_mib: mib, cpus} = await call("vm", "show", "--", name);
    const all = {...settings, memory: mib % 1024 ? `${mib}M` : `${mib / 1024}G`, cpus};

    return Object.fromEntries(Object.entries(all).map(([key, value]) => [`${key}=`, String(value ?? "")]));
}

async function clusterOptions() {
    /** @type {{options: {key: string, value: string|null}[]}} */
    const {options} = await call("option", "list");

    return Object.fromEntries(options.map(({key, value}) => [`${key}=`, value ?? ""]));
}

const mediumOffers = async () => ({2: (await newVmOffers())["--iso"]});

const MOVES_DISKS = ["--storage", "--disk", "--keep"];
const LEAVES_CLUSTER = ["--from-host", "--to-host", "--to-site", "--network", "--pool", "--unencrypted"];

/** @type {Record<string, Action[]>} by place */
export const ACTIONS = {
    cluster: [
        {command: "disarm", label: "Pause high availability", button: "Pause", common: ["--for"],
            initial: async () => ({"--for": "30m"}), can: (cluster) => cluster.armed},
        {command: "arm", label: "Resume high availability", button: "Resume", can: (cluster) => !cluster.armed},
        {command: "option set", label: "Options", title: "Cluster options", button: "Save", initial: clusterOptions,
            common: ["no_quorum=", "spare_nodes=", "make_room=", "balance=", "default_volume="]},
        {command: "cluster shutdown", label: "Shut down cluster", button: "Shut down", danger: true,
            says: "Stop all VMs in order, and power off all hosts. The VMs start again when the hosts boot.",
            common: ["--by", "--save"]},
    ],
    operation: [
        {command: "ops pause", label: "Pause", can: (op) => op.update?.paused === false},
        {command: "ops resume", label: "Resume", can: (op) => op.update?.paused === true},
        {command: "ops cancel", label: "Cancel", button: "Cancel operation", can: mayCancel},
    ],
    node: [
        {command: "node drain", label: "Drain", follows: true, common: ["--blocked"], omit: ["--zone"],
            can: (node) => node.mode !== "drained" && node.state === "online"},
        {command: "node resume", label: "Resume", follows: true, common: ["--failback"], omit: ["--zone"],
            initial: async () => ({"--failback": "now"}),
            can: (node) => node.mode !== "active" && (node.power ?? "awake") === "awake"},
        {command: "node wake", label: "Wake", follows: true, can: (node) => ["asleep", "failed"].includes(node.power)},
        {command: "node fence", label: "Fence", follows: true, danger: true, omit: ["--zone"],
            can: (node) => ["online", "unclean"].includes(node.state)},
        {command: "node confirm-down", label: "Confirm power-off", title: "Confirm power-off of", danger: true,
            omit: ["--zone", "--query"], can: (node) => ["unclean", "fencing"].includes(node.state)},
    ],
    fences: [{command: "fence add", label: "Add fence device", button: "Add", primary: true,
        common: ["2", "--from-file"]}],
    vms: [
        {command: "vm create", label: "Create VM", button: "Create", primary: true, needs: ["1"], omit: ["--list"],
            says: "Create a VM from a disk image or template, or install one from an ISO image.", offers: newVmOffers,
            common: ["--image", "--iso", "--os", "--memory", "--cpus", "--disk", "--storage", "--network", "--address",
                "--ssh-key", "--start"]},
        {command: "vm import", label: "Import VM", button: "Import",
            common: ["1", "--name", "--storage", "--network", "--start"]},
        {command: "vm add", label: "Add libvirt VM", button: "Add", common: ["--from", "--storage", "--start"]},
        {command: "vm restore", label: "Restore VM", button: "Restore", common: ["--name", "--point", "--volume"]},
    ],
    vm: [
        {command: "vm start", label: "Start", follows: true, places: true, primary: true, common: ["--node"],
            can: (vm) => vm.operation === null && !vm.template && (isDown(vm) || vm.state === "paused")},
        {command: "vm stop", label: "Stop", follows: true, common: ["--save", "--force"],
            can: (vm) => !isDown(vm) || vm.wanted === "running"},
        {command: "vm reboot", label: "Reboot", follows: true,
            can: (vm) => vm.state === "running" && vm.operation === null},
        {command: "vm migrate", label: "Migrate", follows: true, common: ["--to"], says: "Move VMs to another node.",
            omit: [...MOVES_DISKS, ...LEAVES_CLUSTER], can: (vm) => vm.operation === null && live.nodes.size > 1},
        {command: "vm reset", label: "Reset", follows: true, danger: true,
            can: (vm) => vm.state === "running" && vm.operation === null},
        {command: "vm set", label: "Edit", button: "Save", initial: vmSettings, many: true,
            common: ["memory=", "cpus=", "priority=", "tags="]},
        {command: "vm edit", label: "Discard changes", title: "Discard pending changes of", button: "Discard",
            says: "Keep the VM as it runs now.", needs: ["--discard"], omit: ["--file"], can: (vm) => Boolean(vm.next)},
        {command: "vm clone", label: "Clone", common: ["--storage", "--address", "--start"]},
        {command: "vm rename", label: "Rename", can: (vm) => vm.state === "stopped" && vm.operation === null},
        {command: "vm remove", label: "Remove", danger: true, common: ["--disks"],
            can: isDown},
    ],
    notes: [{command: "vm set", label: "Edit notes", title: "Edit the notes of", button: "Save", initial: vmSettings,
        says: "Everyone who can see the VM can read its notes and tags.", common: ["notes=", "tags="]}],
    size: [{command: "vm set", label: "Resize", button: "Save", initial: vmSettings, common: ["memory=", "cpus="]}],
    boot: [{command: "vm boot-order", label: "Change order", title: "Change the boot order of", button: "Save"}],
    disks: [
        {command: "vm disk add", label: "Add disk", title: "Add a disk to", button: "Add",
            common: ["2", "--image", "--storage"]},
        {command: "vm disk attach", label: "Attach disk", title: "Attach an existing disk to", button: "Attach"},
        {command: "vm media insert", label: "Insert medium", title: "Insert a medium into", button: "Insert",
            offers: mediumOffers},
        {command: "vm migrate", label: "Move disks", title: "Move the disks of", button: "Move", follows: true,
            says: "Move the disks to another volume. A running VM keeps running.", needs: ["--storage"],
            omit: ["--disk", ...LEAVES_CLUSTER], can: () => live.volumes.size > 1},
    ],
    disk: [
        {command: "vm disk resize", label: "Resize", can: (disk) => !disk.isReadOnly},
        {command: "vm disk limit", label: "Limit", title: "Limit the I/O of", button: "Save",
            common: ["--bandwidth", "--iops"]},
        {command: "vm disk remove", label: "Remove", danger: true},
    ],
    drive: [
        {command: "vm media insert", label: "Insert", title: "Insert a medium into", offers: mediumOffers},
        {command: "vm media eject", label: "Eject", can: (drive) => drive.source !== ""},
    ],
    nics: [{command: "vm nic add", label: "Add interface", title: "Add a network interface to", button: "Add"}],
    nic: [
        {command: "vm nic link", label: "Disconnect", fixed: {3: ["down"]}, says: "The guest sees an unplugged cable.",
            can: (nic) => nic.isUp},
        {command: "vm nic link", label: "Connect", fixed: {3: ["up"]}, says: "Plug the virtual cable in again.",
            can: (nic) => !nic.isUp},
        {command: "vm nic remove", label: "Remove", danger: true},
    ],
    snapshots: [
        {command: "vm snapshot add", label: "Take snapshot", title: "Take a snapshot of",
            common: ["2", "--description"]},
    ],
    snapshot: [
        {command: "vm snapshot revert", label: "Revert", title: "Revert to", danger: true, asks: true},
        {command: "vm snapshot remove", label: "Delete", danger: true, asks: true},
    ],
    allBackups: [
        {command: "vm backup", label: "Back up all", title: "Back up all VMs", button: "Back up",
            fixed: {"--all": [""]}, common: ["--to"], omit: ["1", "--cancel", "--list"]},
        {command: "option set", label: "Default schedule", button: "Save", initial: clusterOptions,
            says: "For the VMs without a schedule of their own.", common: ["backup=", "backup_to=", "backup_keep="]},
    ],
    backups: [
        {command: "vm backup", label: "Back up", common: ["--to"], omit: ["--cancel", "--list"]},
        {command: "vm set", label: "Schedule", title: "Schedule backups of", button: "Save", initial: vmSettings,
            says: "Back up the VM regularly.", common: ["backup=", "backup_to=", "backup_keep="]},
    ],
    backup: [
        {command: "vm restore", label: "Restore as new VM", title: "Restore", button: "Restore", needs: ["--name"],
            common: ["--name", "--volume"], omit: ["--list", "--verify", "--hand-over", "--replace"]},
        {command: "vm restore", label: "Restore in place", title: "Restore", button: "Restore", danger: true,
            fixed: {"--replace": [""]}, says: "Replace the disks of the stopped VM with those of this recovery point.",
            omit: ["--list", "--verify", "--hand-over", "--name"], can: (vm) => vm.state === "stopped"},
    ],
    vlans: [{command: "network vlan add", label: "Add VLAN", button: "Add", primary: true,
        common: ["--id", "--parent"]}],
    vlan: [{command: "network vlan remove", label: "Remove", danger: true}],
    volumes: [{command: "volume add", label: "Add volume", button: "Add", primary: true,
        common: ["--source", "--type"]}],
    volume: [
        {command: "volume drain", label: "Drain", follows: true, can: () => live.volumes.size > 1},
        {command: "volume remove", label: "Remove", danger: true},
    ],
    rules: [{command: "rule add", label: "Add rule", button: "Add", primary: true, needs: ["2"],
        common: ["--possible", "--preferred"]}],
    rule: [{command: "rule remove", label: "Remove", danger: true}],
    sites: [
        {command: "site add", label: "Add replica site", button: "Add", common: ["--key"]},
        {command: "site accept", label: "Accept primary site", button: "Accept", common: ["--volume"]},
    ],
    site: [{command: "site remove", label: "Remove", danger: true}],
    replicas: [{command: "replica add", label: "Add replica", button: "Add", primary: true,
        common: ["--every", "--points"]}],
    replica: [
        {command: "replica sync", label: "Sync", can: (replica) => replica.state !== "paused"},
        {command: "replica pause", label: "Pause", can: (replica) => replica.state !== "paused"},
        {command: "replica resume", label: "Resume", can: (replica) => replica.state === "paused"},
        {command: "replica set", label: "Edit", button: "Save", common: ["--every", "--points", "--limit"]},
        {command: "replica remove", label: "Remove", danger: true},
    ],
    received: [
        {command: "replica test", label: "Test", omit: ["--end"], can: (replica) => !replica.isTested},
        {command: "replica test", label: "End test", title: "End the test of", fixed: {"--end": [""]},
            says: "Stop and delete the test copy.", omit: ["--point", "--network"], can: (replica) => replica.isTested},
        {command: "replica failover", label: "Fail over", danger: true, slow: true,
            can: (replica) => replica.state !== "taken-over"},
    ],
    alerts: [{command: "alert add", label: "Add alert", button: "Add", primary: true,
        common: ["--mail", "--program", "--kind"]}],
    alert: [
        {command: "alert test", label: "Test"},
        {command: "alert remove", label: "Remove", danger: true},
    ],
    updates: [{command: "update", label: "Update hosts", button: "Update", follows: true, slow: true, primary: true,
        says: "Update the hosts one at a time, and stop if a check fails. If you select no node, all are updated.",
        common: ["1", "--reboot", "--at"]}],
};
