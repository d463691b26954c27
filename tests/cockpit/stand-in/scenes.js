/* scenes.js - made-up clusters for the page to show; `index.html?scene=NAME` chooses one. */
"use strict";

/** The same numbers each time. @param {number} seed */
function dice(seed) {
    return (/** @type {number} */ below) => {
        seed = (Math.imul(seed, 1103515245) + 12345) & 0x7fffffff;
        return (seed >> 8) % below;
    };
}

function aNode(id, more = {}) {
    return {
        name: `node${id}`, id, state: "online", mode: "active", memory_mib: 196608, memory_used_mib: 0,
        cpus: 32, cpus_used: 0, vms: 0, operation: null, error: null,
        drill_passed: id === 2 ? "2025-03-15T12:00:00.000Z" : null, ...more,
    };
}

function aVm(name, node, more = {}) {
    return {
        name, state: "running", node, owner: node, wanted: "running", priority: "medium", memory_mib: 4096, cpus: 2,
        operation: null, error: null, restart_needed: null, suspended: false, ...more,
    };
}

function aVolume(name, nodes, more = {}) {
    return {
        name, type: "directory", path: `/var/lib/clusterd/volumes/${name}`, state: "online", owner: nodes[0] || null,
        size_bytes: 4e12, free_bytes: 2.4e12, nodes, source: `/srv/${name}`, error: null, ...more,
    };
}

function anOperation(id, kind, more = {}) {
    return {
        id: String(id), kind, vm: null, node: null, volume: null, from: null, to: null, state: "running", progress: null,
        started: new Date(Date.now() - 41000).toISOString(), ended: null, error: null, ...more,
    };
}

/** What follows from the lists: what is used, and who votes. */
function aStatus(nodes, vms, volumes = [], operations = [], problems = [], cluster = {}) {
    for (const node of nodes) {
        const here = vms.filter((vm) => vm.node === node.name || (vm.owner === node.name && vm.state === "unknown"));

        node.vms = here.length;
        node.memory_used_mib = here.reduce((sum, vm) => sum + vm.memory_mib + 100, 0);
        node.cpus_used = here.reduce((sum, vm) => sum + vm.cpus, 0);
    }
    const there = nodes.filter((n) => n.state === "online").length, needed = Math.floor(nodes.length / 2) + 1;

    return {
        cluster: {
            name: "prod", quorate: there >= needed, coordinator: there >= needed ? nodes[0].name : null, term: 4, index: 912,
            armed: true, disarmed_by: null, disarmed_since: null, disarmed_until: null, votes: there,
            expected_votes: nodes.length, quorum: needed, can_lose: Math.max(0, there - needed), feature_level: 11,
            outlook: there === needed ? "losing one more vote would lose quorum"
                : there === needed + 1 ? "the cluster can lose one more vote" : `the cluster can lose ${there - needed} more votes`,
            room: "the VMs of any 2 nodes fit on the other nodes, but losing 2 nodes would lose quorum",
            problem: null, stopped: null, ...cluster,
        },
        problems, nodes, vms, volumes, operations,
    };
}

const scenes = {
    /** As `cluster setup` leaves it. */
    empty() {
        const nodes = [1, 2, 3].map((i) => aNode(i));

        return aStatus(nodes, [], [], [], [{
            code: "no-fence-device", severity: "risk", about: "prod", text: "no fence device covers node1, node2, node3: the VMs of a lost node stay down",
            hint: "add a power fence device (clusterctl fence add --help)",
        }]);
    },

    /** One host, for who tries it. */
    one() {
        return aStatus([aNode(1, {memory_mib: 24105, cpus: 4})], [aVm("web1", "node1", {memory_mib: 1024, cpus: 1})],
            [aVolume("vol1", ["node1"], {size_bytes: 1e11, free_bytes: 4e10})], [], [],
            {outlook: "losing one more vote would lose quorum"});
    },

    /** An ordinary day: a VM moves. */
    three() {
        const names = ["node1", "node2", "node3"];
        const vms = [
            aVm("db1", "node1", {memory_mib: 32768, cpus: 8, priority: "high"}),
            aVm("db2", "node2", {memory_mib: 32768, cpus: 8, priority: "high"}),
            aVm("web1", "node1"), aVm("web2", "node2"), aVm("web3", "node3"),
            aVm("mail", "node1", {memory_mib: 16384, cpus: 4, state: "migrating", operation: "118"}),
            aVm("build", "node3", {memory_mib: 65536, cpus: 16, priority: "low"}),
            aVm("windows-2022", "node2", {memory_mib: 16384, cpus: 4, restart_needed: "disk vda writes through the page cache"}),
            aVm("old-wiki", null, {owner: "node3", state: "stopped", wanted: "stopped"}),
            aVm("test", null, {owner: "node2", state: "saved", wanted: "saved", memory_mib: 8192}),
        ];

        return aStatus(names.map((_, i) => aNode(i + 1)), vms,
            [aVolume("vol1", names), aVolume("san", names, {type: "device", path: "/dev/vg_san", free_bytes: 9e11})],
            [anOperation(118, "live-migrate", {vm: "mail", from: "node1", to: "node3", progress: 0.42})]);
    },

    /** The largest: 64 nodes and 8,000 VMs, one node full, some draining. */
    big() {
        const any = dice(7), nodes = [], vms = [], operations = [];

        for (let i = 1; i <= 64; i++) {
            nodes.push(aNode(i, {memory_mib: i % 8 ? 1048576 : 2097152, cpus: i % 8 ? 256 : 512}));
        }
        for (let i = 1; i <= 8000; i++) {
            const node = 1 + (any(12) ? any(64) : any(9)), off = any(40) === 0;

            vms.push(aVm(`vm${String(i).padStart(4, "0")}`, off ? null : `node${node}`, {
                owner: `node${node}`, state: off ? "stopped" : "running", wanted: off ? "stopped" : "running",
                memory_mib: [1024, 2048, 2048, 2048, 4096, 4096, 8192, 16384][any(8)], cpus: 1 << any(3),
                priority: ["high", "medium", "medium", "low"][any(4)],
            }));
        }
        nodes[20].mode = "draining";
        nodes[40].mode = "drained";
        vms.filter((vm) => vm.node === "node41").forEach((vm, i) => {
            vm.node = vm.owner = `node${42 + i % 20}`;
        });
        vms.filter((vm) => vm.node === "node21").slice(0, 6).forEach((vm, i) => {
            vm.state = "migrating";
            vm.operation = String(500 + i);
            operations.push(anOperation(500 + i, "live-migrate",
                {vm: vm.name, from: "node21", to: `node${50 + i}`, progress: i / 7}));
        });
        operations.push(anOperation(499, "drain", {node: "node21"}));
        return aStatus(nodes, vms, ["ssd", "sas", "archive"].map((name, i) =>
            aVolume(name, nodes.map((n) => n.name), {size_bytes: 2e14, free_bytes: 1.1e14 / (i + 1)})), operations, [],
        {name: "datacentre-west"});
    },

    /** 3 a.m. */
    broken() {
        const names = ["node1", "node2", "node3", "node4", "node5"];
        const nodes = names.map((_, i) => aNode(i + 1));
        const vms = [];

        for (let i = 1; i <= 40; i++) {
            vms.push(aVm(`app${i}`, names[i % 5], {memory_mib: 4096 * (1 + i % 5)}));
        }
        Object.assign(nodes[1], {state: "unclean", error: "fence_ipmilan: connection timed out"});
        Object.assign(nodes[2], {state: "offline"});
        Object.assign(nodes[3], {mode: "draining"});
        for (const vm of vms) {
            if (vm.node === "node2") {
                vm.state = "unknown";
            } else if (vm.node === "node3") {
                Object.assign(vm, {node: null, state: "stopped", error: "no node has 12 GiB of free memory"});
            }
        }
        Object.assign(vms[4], {state: "failed", error: "cannot start: image '/var/lib/clusterd/volumes/vol1/app5.qcow2' is missing"});
        Object.assign(vms[9], {state: "paused"});
        Object.assign(vms[14], {condition: "frozen"});
        Object.assign(vms[19], {guest: "hangs"});
        return aStatus(nodes, vms, [
            aVolume("vol1", ["node1", "node5"], {state: "partial", free_bytes: 6e10, error: "stale file handle"}),
            aVolume("backup", [], {state: "offline", error: "mount.nfs: Connection refused"}),
        ], [
            anOperation(77, "fence", {node: "node2", state: "queued"}),
            anOperation(78, "drain", {node: "node4", error: "2 VMs cannot be migrated"}),
        ], [
            {severity: "down", about: "node2", text: "node 'node2' is lost: fencing failed 3 times: fence_ipmilan: connection timed out; retrying; " +
                "8 VMs are waiting", hint: "if you have verified that the host is powered off: clusterctl node confirm-down node2"},
            {severity: "down", about: "node3", text: "node 'node3' was fenced and is powered off", hint: "find out why the node was lost (clusterctl events --node node3), then power it on"},
            {severity: "info", about: "node4", text: "node 'node4' could not be drained: 2 VMs remain on it",
                hint: "retry the drain (clusterctl node drain node4), or resume the node (clusterctl node resume node4)"},
            {severity: "risk", about: "prod", text: "high availability is paused by root since 02:10:11, until 04:10:11: automatic fencing and VM " +
                "restarts are disabled", hint: "to resume high availability: clusterctl arm"},
            {severity: "down", about: "vol1", text: "volume 'vol1' is not available on node4: stale file handle", hint: null},
            {severity: "risk", about: "vol1", text: "volume 'vol1' is nearly full: 55.9 GiB of 3.6 TiB are free; VMs on it: app1, app2, app3 and 37 more",
                hint: "free up space or enlarge the volume; when it is full, VMs that write to it are paused"},
            ...vms.filter((vm) => vm.error).map((vm) => ({severity: "down", about: vm.name,
                text: `VM '${vm.name}' is ${vm.state}: ${vm.error}`,
                hint: `clusterctl explain vm ${vm.name}`})),
        ], {
            armed: false, disarmed_by: "root", disarmed_since: new Date(Date.now() - 3.6e6).toISOString(),
            disarmed_until: new Date(Date.now() + 3.6e6).toISOString(),
        });
    },

    /** One of two rooms has lost power, and 56 of its 75 VMs do not fit in the other. */
    room() {
        const nodes = [1, 2, 3, 4, 5, 6].map((i) =>
            aNode(i, {zone: i > 3 ? "b" : "a", state: i > 3 ? "online" : "offline", memory_mib: 286720}));
        const vms = Array.from({length: 150}, (_, i) => aVm(`vm${i + 1}`, i < 56 ? null : `node${4 + i % 3}`, {
            state: i < 56 ? "stopped" : "running", memory_mib: 8192, tags: [i % 2 ? "web" : "lab"],
            priority: i < 33 ? "medium" : i < 100 ? "low" : "high",
        }));

        return aStatus(nodes, vms, [aVolume("vol1", ["node4", "node5", "node6"])], [], [{
            id: "zone-down:a", code: "zone-down", severity: "down", about: "a",
            text: "zone 'a' is down since 03:12: node1, node2, node3 were fenced by their watchdogs",
            impact: "56 VMs are down for lack of memory (33 medium, 23 low); 19 VMs have restarted on other nodes",
            hint: "check the power and network of these hosts, and power them on. Meanwhile, less important VMs could be " +
                "shut down for the others; to see that plan first: clusterctl make-room",
        }, ...vms.slice(0, 56).map(({name}) => ({
            cause: "zone-down:a", code: "vm-not-running", severity: "down", about: name,
            text: `VM '${name}' should be running but is not (state: stopped): no node can take the VM`,
            hint: `clusterctl explain vm ${name}`,
        }))], {quorate: true, votes: 4, expected_votes: 7, quorum: 4, outlook: "losing one more vote would lose quorum", room: null});
    },

    /** A minority. */
    noquorum() {
        const status = scenes.three();

        status.nodes[1].state = status.nodes[2].state = "offline";
        Object.assign(status.cluster, {
            quorate: false, coordinator: null, votes: 1, can_lose: 0, outlook: null,
            problem: "waiting for node2, node3 (1 of 3 votes present, 2 needed)",
        });
        status.problems = [{severity: "down", about: "prod", hint: "list the votes: clusterctl quorum",
            text: "no quorum: waiting for node2, node3 (1 of 3 votes present, 2 needed); commands are refused, and this " +
                "status may be out of date"}];
        return status;
    },

    /** Names and texts that want to be more than text. */
    odd() {
        const names = ["<img src=x onerror=alert(1)>", "שרת־דואר", "a".repeat(63), "50% off #1?/..&amp;", "\u202Egnp.exe", "'; drop"];
        const status = scenes.three();

        status.vms = names.map((name, i) => aVm(name, `node${1 + i % 3}`, {memory_mib: 20000, error: i ? null : "<b>bold</b>",
            check: {probe: "http://app/", state: "failed", answer: "<marquee>503</marquee>"}}));
        status.problems = names.map((name) => ({severity: "risk", about: name, text: `VM '${name}' needs a restart: <script>alert(2)</script>`,
            hint: `clusterctl vm stop ${name}`}));
        return aStatus(status.nodes, status.vms, status.volumes, [
            anOperation(5, "live-migrate", {vm: names[0], from: "node1", to: "node3", progress: 0.1})], status.problems);
    },
};

/** For who may only look. */
scenes.looks = scenes.three;

/** For an operator of the VMs web*. */
scenes.operator = scenes.three;

/** A rolling update has reached the second host. */
scenes.updating = () => {
    const status = scenes.three();

    status.nodes[1].mode = "draining";
    status.operations.push(anOperation(90, "rolling-update", {
        node: "node2", activity: "draining", waits: null,
        update: {paused: false, hosts: ["node1", "node2", "node3"], updated: ["node1"], rebooted: ["node1"], migrations: 7,
            longest_downtime_ms: 310, longest_downtime_vm: "db1"},
    }));
    return status;
};

/** Where clusterctl has no status to show: what it says instead, or what Cockpit does. */
const refusals = {
    denied: {error: {code: "denied", message: "cannot show the status: permission denied by clusterd", hint: null}, status: 7},
    unreachable: {error: {code: "unreachable",
        message: "cannot show the status: clusterd cannot be reached on this host: Connection refused",
        hint: "is it running? systemctl status clusterd"}, status: 6},
    missing: {problem: "not-found"},
};
