/* answers.js - what clusterctl answers beside its status, made up from that. */
"use strict";

/** @param {number} ms from now */
const at = (ms) => new Date(Date.now() + ms).toISOString();

/* The page identifies a recovery by its time, so that time must be the same in every answer. */
const LOADED = Date.now();

/** A recovery of the node's VMs; `open` of them are not up yet. */
function aRecovery(node, names, ago, open = 0) {
    const after = (ms) => new Date(LOADED - ago + ms).toISOString();
    const vms = names.map((vm, i) => {
        const turn = 700 + 400 * Math.floor(i / 4), up = i < names.length - open;

        return {
            vm, from: node, to: up ? `node${1 + i % 2}` : null, lost: after(0), confirmed: after(620),
            decided: up ? after(640) : null, started: up ? after(turn) : null,
            up: up ? after(turn + 350 + i % 7 * 90) : null,
            state: up ? "up" : "waiting", starts: up ? 1 : 0, error: null,
            why: up ? `node 'node${1 + i % 2}' has the most free memory (20.6 GiB) of 2 eligible nodes` : "no node has enough free memory",
        };
    });
    const last = vms.filter((vm) => vm.up).sort((a, b) => Date.parse(a.up) - Date.parse(b.up)).pop();

    return {
        node, vm: null, why: `node '${node}' dropped out of the membership unexpectedly`, lost: after(0), seen: true,
        confirmed: after(620), how: "fenced", fences: 1, error: null, back: null, ended: open || !last ? null : last.up,
        slowest: last && !open ? {part: "turn", ms: Date.parse(last.started) - Date.parse(last.decided), vm: last.vm} : null, vms,
    };
}

function recoveries({nodes, vms}) {
    const names = vms.slice(0, 200).map((vm) => vm.name);

    return {recoveries: names.length === 0 ? [] : [
        ...(nodes.some((n) => n.state === "fencing" || n.state === "unclean") ? [aRecovery("node3", names.slice(0, 5), 9000, 2)] : []),
        aRecovery(nodes[nodes.length - 1].name, names, 86400000), aRecovery("node1", names.slice(0, 1), 3 * 86400000),
    ]};
}

/** As many as the audit trail gives without --since; with it 10,000. */
function trail(words, {nodes, vms, cluster}) {
    const n = vms.length === 0 ? 3 : words.includes("--since") ? 10000 : 500;
    const about = (option) => (words.includes(option) ? words[words.indexOf(option) + 1] : null);
    const search = (about("--search") || "").toLowerCase();

    return Array.from({length: n}, (_, i) => {
        const vm = vms.length ? vms[Math.floor(i / 5) % vms.length].name : null, node = nodes[i % nodes.length].name;
        const entry = {time: at((i - n) * 60000), term: 4, index: cluster.index - n + i, node, vm,
            op: vm && String(Math.floor(i / 5))};

        if (vm && i % 5 === 0) {
            return {...entry, kind: "vm-start", text: `vm-start ${vm}`, why: "requested by alice@node1"};
        }
        if (vm && i % 5 === 4) {
            return {...entry, kind: "op-end", text: `operation ${entry.op} ${i % 20 === 19 ? "failed: the disk does not answer" : "done"}`, why: null};
        }
        return {
            ...entry, kind: vm ? "job" : "node-up",
            text: vm ? `start '${vm}' on node '${node}'` : `node-up node ${node}`,
            why: vm && `node '${node}' has the most free memory (${i} MiB) of 2 eligible nodes`,
        };
    }).filter((e) => [about("--vm") || e.vm, about("--node") || e.node].join() === [e.vm, e.node].join() &&
        JSON.stringify(e).toLowerCase().includes(search));
}

/** The page puts the names after the command's two words, or after "--". */
function namesIn(words) {
    const rest = words.slice(words.includes("--") ? words.indexOf("--") + 1 : 2);

    return words.includes("--") ? rest : rest.slice(0, [...rest, "-"].findIndex((word) => word.startsWith("-")));
}

function plan(words, {nodes, vms}) {
    const names = namesIn(words), drain = words[0] === "node";
    const to = (nodes.find((n) => n.mode === "active" && !names.includes(n.name)) || {name: null}).name;

    return {plan: vms.filter((vm) => names.includes(drain ? vm.node : vm.name)).map((vm, i) => ({
        vm: vm.name, from: vm.node, to: i === 1 ? null : to, how: i === 1 ? null : "live-migrate", refused: i === 1,
        why: i === 1 ? "the VM's 'migration' setting is 'none'" : `the VM's node is being drained; node '${to}' has the most free memory`,
        hint: i === 1 ? `clusterctl vm set ${vm.name} migration=auto` : null,
    }))};
}

/** The load rises with each VM's position in the list, and with each step. */
function load(words, {vms, nodes}) {
    const figures = (i) => ({cpu: 0.1 * i, cpu_ready: 0.01 * i, swap_mib: 0, disk_kib_s: 100 * i, network_kib_s: i});

    return words.length > 1
        ? {history: Array.from({length: 30}, (_, i) => ({time: at((i - 30) * (words.includes("--hour") ? 60000 : 1800000)), ...figures(i)}))}
        : {vm_loads: vms.map((vm, i) => ({name: vm.name, ...figures(i)})),
            node_loads: nodes.map((node, i) => ({name: node.name, ...figures(30 + 40 * (i % 6))}))};
}

const ended = {}; // operations, by id

/** Begins an operation that is done after a while. */
function begin(words, status) {
    const [kind, verb] = words, names = namesIn(words);
    const operations = names.map((name) => anOperation(++status.cluster.index, verb,
        {[kind]: name, started: at(0), parent: null}));

    setTimeout(() => stand.change({cluster: {...status.cluster}, operations: {set: operations, gone: []}}), 100);
    setTimeout(() => {
        operations.forEach((op) => {
            ended[op.id] = {operation: {...op, state: "done", progress: 1, ended: at(0)}};
        });
        stand.change({operations: {set: [], gone: operations.map((op) => op.id)}});
    }, 400);
    return names.length === 1 ? {operation: operations[0]} : {operations, errors: []};
}

/** What would lose something, as clusterctl asks it. */
function question(words) {
    const [name] = namesIn(words);

    return words.includes("revert") ? "This reverts the VM. All data written since then is lost." : words[1] === "reset" ? `VM '${name}' will be reset without a guest shutdown.`
        : words.includes("--force") ? `VM '${name}' will be powered off immediately, and any saved state will be discarded.`
            : words[1] === "fence" ? `Node '${name}' will be powered off immediately; its VMs will restart on other nodes.` : null;
}

/** @param {string[]} all the words after `clusterctl --json` */
function usual(all, status) {
    const words = all.filter((word) => word !== "--no-wait" && word !== "--yes"), [first, second] = words, name = words[words.length - 1];

    if (listed(words, status)) {
        return listed(words, status);
    }
    if (first === "status") {
        return status;
    }
    if (first === "events") {
        return words.includes("--recoveries") ? recoveries(status) : trail(words, status);
    }
    if (first === "load") {
        return load(words, status);
    }
    if (first === "explain") {
        return {[second]: name, text: `${second === "vm" ? "VM" : "node"} '${name}' is explained here\nnodes:\n  node1: eligible: 20.6 GiB of 20.6 GiB free\n`};
    }
    if (words.includes("--dry-run")) {
        return plan(words, status);
    }
    if (first === "ops" && second === "wait") {
        return words.length === 3 ? ended[name]
            : {operations: words.slice(2).map((id) => ended[id].operation), errors: []};
    }
    if (question(words) && !all.includes("--yes")) {
        return {error: {code: "refused", message: `${question(words)} Confirmation is required`, hint: null, question: question(words)}};
    }
    return first === "vm" || first === "node" ? begin(words, status) : {};
}
