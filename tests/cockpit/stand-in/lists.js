/* lists.js - what clusterctl's list and show commands answer, made up from the status. */
"use strict";

const HOUR_MS = 3600000;
const GRANTS = {
    looks: [{role: null, level: "view", vms: null}],
    operator: [{role: "web", level: "operate", vms: ["web*"]}],
};

/** A text that a user has written. */
const note = (text) => (stand.scene === "odd" ? "<img src=x onerror=alert(3)>" : text);

function vmUsage(vm, i) {
    const running = vm.node && {addresses: [`10.0.${i >> 8}.${i % 256}`, "2001:db8::15"], os: note("Debian GNU/Linux 13 (trixie)"),
        memory_used_mib: Math.round(0.6 * vm.memory_mib)};

    return {...vm, ...running, disk_usage: [{target: "vda", size_bytes: 50 * 2 ** 30, allocated_bytes: 11 * 2 ** 30}]};
}

function vmBackup(i) {
    return i % 5 === 4 ? undefined : {to: "/mnt/backup", last: at(-9 * HOUR_MS), next: at(15 * HOUR_MS), node: null,
        overdue: false, error: i === 2 ? note("no space left on device") : null};
}

function vmDetails(vm, withXml) {
    const disk = `/var/lib/clusterd/volumes/vol1/${vm.name}.qcow2`, escaped = disk.replace(/[<&"]/g, (c) => `&#${c.charCodeAt(0)};`);

    return {
        ...vmUsage(vm, 4), uuid: "3f1c9a52-7d04-4b6e-9a31-52c0e8b7d611", disks: [disk], networks: ["bridge:br0"], replica: null,
        settings: {priority: vm.priority, restart_limit: "5", backup: "daily 02:00", backup_to: "/mnt/backup", backup_keep: "7",
            notes: note("Orders database. Ask the DBAs before a reboot.")},
        backup: {last: "2026-01-31T02:00:07.250Z", next: "2026-02-01T02:00:00.000Z", node: null, overdue: false, error: null},
        xml: !withXml ? undefined : `<domain><devices>
            <disk device="disk"><source file="${escaped}"/><target dev="vda" bus="virtio"/></disk>
            <disk device="cdrom"><source file="/var/lib/clusterd/volumes/vol1/debian.iso"/><target dev="sda" bus="sata"/></disk>
            <interface type="bridge"><mac address="52:54:00:3a:91:0c"/><source bridge="br0"/><model type="virtio"/></interface>
            </devices></domain>`,
    };
}

function ifLost(name, {nodes, vms}) {
    const others = nodes.filter((node) => node.name !== name);

    return {
        keeps_quorum: true, detection_ms: 1300, fence_ms: 1500,
        failovers: vms.filter((vm) => vm.node === name).map((vm, i) => (i === 2
            ? {vm: vm.name, to: null, down_ms: null, measured: false, why: "no node has enough free memory"}
            : {vm: vm.name, to: others[i % others.length]?.name, down_ms: 3900 + 400 * i, measured: true, why: null})),
    };
}

function replicas({vms}) {
    return {
        replicas: vms.filter((_, i) => i % 4 === 0).map((vm, i) => ({
            vm: vm.name, site: "berlin", state: i === 1 ? "behind" : "ok", text: i === 1 ? note("the site does not respond") : null,
            every_ms: 300000, proven: at(-5 * HOUR_MS),
            figures: {point_ms: Date.now() - 94000, pending_bytes: 4e7 * (i + 1)},
        })),
        received: vms.length === 0 ? [] : [{vm: "erp1", site: "berlin", state: "receiving",
            points: [{time_ms: Date.now() - 120000}], proof: {proven_ms: Date.now() - 7 * HOUR_MS, error: ""}}],
    };
}

/** Returns undefined for other commands. */
function listed(words, status) {
    const name = words[words.length - 1], names = status.vms.map((vm) => vm.name);
    const some = (list) => (names.length ? list : []);
    const answers = {
        "role mine": () => ({user: "alice", grants: GRANTS[stand.scene] || [{role: null, level: "admin", vms: null}]}),
        "vm show": () => vmDetails(status.vms.find((vm) => vm.name === name), words.includes("--domain")),
        "vm list": () => ({vms: status.vms.map((vm, i) => ({...vmUsage(vm, i + 11), backup: vmBackup(i)}))}),
        "volume show": () => ({vms: names.slice(0, 5)}),
        quorum: () => ({
            forecasts: [{title: "a node loses power", nodes: [], all_nodes: true, condition: null, hint: null,
                text: "quorum holds; its VMs restart after about 4 s"}],
            zone_forecasts: !status.nodes[0].zone ? [] : [{title: "zone 'b' loses power", zone: "b", nodes: [], condition: null,
                text: "the cluster loses quorum; its 94 VMs stay down", hint: "to see the votes: clusterctl quorum"}],
        }),
        "vm create": () => (words.includes("--list") ? {templates: ["debian13"], networks: ["bridge:br0", "bridge:dmz"], network: "bridge:br0", volume: "vol1",
            images: [{path: "/var/lib/clusterd/volumes/vol1/images/netinst.iso", kind: "iso", bytes: 7e8}]} : undefined),
        "network vlan": () => (words[2] === "list" ? {vlans: some([{name: "dmz", id: 20, parent: "br0", nodes: ["node1"]}])} : undefined),
        "vm snapshot": () => ({snapshots: [{name: "before-upgrade", time_ms: Date.parse("2026-01-30T17:12:40Z"),
            description: note("PostgreSQL 15"), current: true}]}),
        "vm restore": () => ({backups: [{uuid: "3f1c9a52-7d04-4b6e-9a31-52c0e8b7d611", folder: "/mnt/backup/vm-3f1c9a52",
            points: [30, 31].map((day) => ({time_ms: Date.parse(`2026-01-${day}T02:00:07.250Z`), quiesced: true}))}]}),
        "explain node": () => (words.includes("--if-lost") ? ifLost(name, status) : undefined),
        "rule list": () => ({rules: some([{id: "41", kind: "apart", vms: names.slice(0, 2)},
            {id: "57", kind: "owners", vms: names.slice(-1), possible: ["node1", "node2"], preferred: ["node2"]}])}),
        "alert list": () => ({alerts: some([
            {name: "oncall", mail: "ops@example.org", kinds: ["problem"], state: "ready", error: null},
            {name: "traps", mail: null, program: "/usr/local/sbin/alert_snmp.sh", kinds: ["node", "fencing"], state: "failing",
                error: note("snmptrap: unknown host")}])}),
        "site list": () => ({sites: some([{name: "berlin", addresses: "10.2.0.1,10.2.0.2", volume: "vol1", paired: true}])}),
        "replica list": () => replicas(status),
        "option list": () => ({options: [{key: "spare_nodes", value: "1"}]}),
        "fence list": () => ({fences: []}),
        "network list": () => ({networks: []}),
        "ops list": () => ({operations: []}),
    };

    return answers[words.slice(0, 2).join(" ")]?.();
}
