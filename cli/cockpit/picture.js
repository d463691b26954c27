/* picture.js - draws each node's memory as a frame, with one block per VM. All nodes share one scale, so that an
   imbalance is visible with 3 nodes or 64. The blocks of a kind form one SVG path, so thousands of VMs draw quickly. */
import {actions} from "./actions.js";
import {children, element, svg} from "./dom.js";
import {watchLoad} from "./load.js";
import {counted, lastKnown, link, memory, menu, shownState, state, stateOf} from "./parts.js";
import {everything, hasQuorum, live} from "./state.js";

const ROOMY = 12; /* with more nodes, each gets a single compact line */
const LABEL = 1 / 24; /* a block narrower than this fraction of the widest frame gets no name */
const EDGE = 1 / 48; /* a block narrower than this gets no separator line */

const kinds = /** @type {const} */ (["here", "busy", "lost", "unknown", "coming"]);

/** @typedef {{vm: Vm, from: number, to: number, kind: typeof kinds[number]}} Block from and to are in MiB */

/** @param {Vm} vm */
const home = (vm) => vm.node || (vm.state === "unknown" ? vm.owner : null);

/** @type {Record<string, Block["kind"]>} the kind of block for each state that is not "busy" */
const KINDS = {
    running: "here", sleeping: "here", paused: "lost", suspended: "lost", failed: "lost", frozen: "lost", hung: "lost",
    unknown: "unknown",
};

/** Indexes the VMs and incoming operations by node, so that a change redraws only the affected nodes. */
function places() {
    /** @type {Map<string, string>} the node of each VM and operation */
    const at = new Map();
    /** @type {Map<string, Set<string>>} the VMs and operations of each node */
    const on = new Map();

    /** @param {string} key @param {string|null} node @param {Set<string>} touched */
    function put(key, node, touched) {
        const old = at.get(key);

        if (old !== undefined) {
            touched.add(old);
            on.get(old)?.delete(key);
            at.delete(key);
        }
        if (node) {
            touched.add(node);
            on.set(node, (on.get(node) || new Set()).add(key));
            at.set(key, node);
        }
    }

    return {
        /**
         * Returns the nodes to redraw.
         * @param {Change} change
         */
        update(change) {
            /** @type {Set<string>} */
            const touched = new Set(change.nodes);

            for (const name of change.vms) {
                const vm = live.vms.get(name);

                put(`vm ${name}`, vm ? home(vm) : null, touched);
            }
            for (const id of change.operations) {
                const op = live.operations.get(id), to = op && op.vm && op.to !== op.from ? op.to : null;

                if (at.get(`op ${id}`) !== (to || undefined)) {
                    put(`op ${id}`, to, touched);
                }
            }
            return touched;
        },
        /** @param {string} node @returns {Block[]} sorted by kind (incoming last), then largest first */
        blocks(node) {
            /** @type {{vm: Vm, kind: Block["kind"]}[]} */
            const all = [];
            let end = 0;

            for (const key of on.get(node) || []) {
                const coming = key.startsWith("op "), name = key.slice(3);
                const vm = live.vms.get((coming ? live.operations.get(name)?.vm : name) || "");

                if (vm && !(coming && home(vm) === node)) {
                    all.push({vm, kind: coming ? "coming" : KINDS[shownState(vm)] || "busy"});
                }
            }
            all.sort((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind) ||
                b.vm.memory_mib - a.vm.memory_mib || (a.vm.name < b.vm.name ? -1 : 1));
            return all.map((b) => ({...b, from: end, to: end += b.vm.memory_mib}));
        },
    };
}

/** @param {Block[]} blocks @param {Block["kind"]} which */
function path(blocks, which) {
    return blocks.filter((b) => b.kind === which).map((b) => `M${b.from} 0H${b.to}V1H${b.from}z`).join("");
}

/**
 * Returns the SVG path of the separators between the blocks that have no outline of their own.
 * @param {Block[]} blocks
 * @param {number} narrow blocks up to this size in MiB get no separator
 */
function edges(blocks, narrow) {
    return blocks.filter((b) => ["here", "unknown"].includes(b.kind) && b.to - b.from > narrow)
        .map((b) => `M${b.to} 0V1`).join("");
}

/** Creates the frame that shows one node's memory. */
function frame() {
    const paths = kinds.map((k) => svg("path", {class: k}));
    const lines = svg("path", {class: "edge"});
    const drawing = svg("svg", {preserveAspectRatio: "none", "aria-hidden": "true"}, ...paths, lines);
    const names = element("div", {class: "names"});
    const box = element("div", {class: "frame", onpointermove: point, onclick: open}, drawing, names);
    /** @type {Block[]} */
    let blocks = [];
    let size = 1;

    /** @param {MouseEvent} event */
    function under(event) {
        const {left, width} = box.getBoundingClientRect(), at = (event.clientX - left) / width * size;

        return blocks.find((b) => b.from <= at && at < b.to);
    }

    /** @param {MouseEvent} event */
    function point(event) {
        const b = under(event);

        box.title = !b ? "" : `${b.vm.name}: ${[b.kind === "coming" ? "incoming" : shownState(b.vm), lastKnown(b.vm),
            memory(b.vm.memory_mib)].filter(Boolean).join(", ")}`;
    }

    /** @param {MouseEvent} event */
    function open(event) {
        const b = under(event);

        if (b && !(/** @type {Element} */ (event.target).closest("a"))) {
            cockpit.location.go(["vm", b.vm.name]);
        }
    }

    return {
        element: box,
        /** @param {Block[]} now @param {number} mib @param {number} widest */
        draw(now, mib, widest) {
            blocks = now;
            size = mib || 1;
            box.style.width = `${100 * size / widest}%`;
            drawing.setAttribute("viewBox", `0 0 ${size} 1`);
            lines.setAttribute("d", edges(blocks, widest * EDGE));
            paths.forEach((p, i) => p.setAttribute("d", path(blocks, kinds[i])));
            names.replaceChildren(...blocks.filter((b) => b.to - b.from > widest * LABEL).map((b) => {
                const a = link("vm", b.vm.name);

                a.className = b.kind;
                a.style.left = `${100 * b.from / size}%`;
                a.style.width = `${100 * (b.to - b.from) / size}%`;
                return a;
            }));
        },
    };
}

/** @param {ClusterNode} n */
function nodeStates(n) {
    if (n.state !== "unknown" && (n.power === "asleep" || n.power === "waking")) { // offline, but not from a failure
        return [state(n.power)];
    }
    return n.mode === "active" || n.state === "online" ? [stateOf(n)] : [stateOf(n), state(n.mode)];
}

/** @param {string} name */
function row(name) {
    const head = element("div", {class: "head"}), text = element("span", {class: "amount"});
    const cpus = element("div", {class: "bar"}), cpusText = element("span", {class: "amount"});
    const box = frame(), tools = menu("node", name);

    return {
        element: element("li", {}, head, element("div", {class: "memory"}, box.element, text),
            element("div", {class: "cpus"}, cpus, cpusText),
            element("div", {class: "tools"}, tools)),
        /**
         * @param {ClusterNode} n
         * @param {Block[]} blocks
         * @param {{memory: number, cpus: number}} widest
         * @param {Load|undefined} load
         */
        draw(n, blocks, widest, load) {
            const normal = n.state === "online" && n.mode === "active";

            this.element.className = normal ? "" : `not ${n.state} ${n.mode}`;
            head.replaceChildren(link("node", name), ...nodeStates(n));
            tools.style.visibility = actions("node", name) ? "" : "hidden";
            box.draw(blocks, n.memory_mib, widest.memory);
            text.textContent = `${n.state === "unknown" ? "last known: " : ""}${memory(n.memory_used_mib)} of ` +
                `${memory(n.memory_mib)}, ${counted(n.vms, "VM")}`;
            cpus.style.setProperty("--used", `${100 * (load?.cpu ?? 0) / widest.cpus}%`);
            cpus.style.setProperty("--all", `${100 * n.cpus / widest.cpus}%`);
            cpusText.textContent = load ? `${load.cpu.toFixed(1)} of ${counted(n.cpus, "CPU")} in use`
                : counted(n.cpus, "CPU");
            cpus.title = `VMs have ${counted(n.cpus_used, "vCPU")}.`;
        },
    };
}

function zoneRow() {
    const item = element("li", {class: "zone"});

    return {
        element: item,
        /** @param {ClusterNode[]} nodes */
        set(nodes) {
            const online = nodes.filter((n) => n.state === "online");
            const unknown = nodes.filter((n) => n.state === "unknown").length;
            const sum = (/** @type {"memory_mib"|"memory_used_mib"} */ key) =>
                memory(online.reduce((total, n) => total + n[key], 0));

            item.replaceChildren(element("h3", {}, nodes[0].zone ? `Zone ${nodes[0].zone}` : "No zone"),
                element("span", {class: online.length + unknown < nodes.length ? "bad" : "note"},
                    `${online.length} of ${counted(nodes.length, "node")} online`,
                    unknown > 0 && `, ${unknown} unknown`),
                online.length > 0 ? element("span", {class: "note"},
                    `${sum("memory_used_mib")} of ${sum("memory_mib")} allocated`) : "");
        },
    };
}

/**
 * Returns the list's items: the nodes, below a heading for each zone if there are several. Headings have "\n" keys.
 * @param {ClusterNode[]} nodes
 * @returns {[string, any][]}
 */
function byZone(nodes) {
    const zones = [...new Set(nodes.map((n) => n.zone || ""))].sort();

    return zones.flatMap((zone) => {
        const members = nodes.filter((n) => (n.zone || "") === zone);
        /** @type {[string, any][]} */
        const title = zones.length > 1 ? [[`\n${zone}`, members]] : [];

        return title.concat(members.map((n) => [n.name, n]));
    });
}

/**
 * @param {(node: ClusterNode) => boolean} [chosen] selects the nodes; the default is all
 * @returns {Part} first call update() with everything()
 */
export function picture(chosen = () => true) {
    const list = element("ul", {class: "nodes"});
    const placed = places();
    /** @type {Map<string, ReturnType<typeof row>>} */
    const rows = new Map();
    /** @type {(items: [string, any][]) => void} */
    const arrange = children(list, (_, name) => {
        if (name[0] === "\n") {
            return zoneRow();
        }
        const made = row(name);

        rows.set(name, made);
        return made;
    });
    /** @type {Map<string, Load>} */
    let loads = new Map();
    let scale = "", hadQuorum = hasQuorum();

    const part = {
        element: list,
        close: watchLoad([], ({node_loads: measured = []}) => {
            loads = new Map(measured.map((load) => [load.name, load]));
            part.update(everything());
        }),
        /** @param {Change} change */
        update(change) {
            let touched = placed.update(change);
            const nodes = [...live.nodes.values()].filter(chosen), on = nodes.filter((n) => n.state === "online");
            const widest = {
                memory: Math.max(1, ...nodes.map((n) => Math.max(n.memory_mib, n.memory_used_mib))),
                cpus: Math.max(1, ...nodes.map((n) => n.cpus)),
            };
            const used = on.reduce((sum, n) => sum + n.memory_used_mib, 0);
            const there = on.reduce((sum, n) => sum + n.memory_mib, 0);

            if (hadQuorum !== (hadQuorum = hasQuorum())) { // it decides which nodes have a menu
                touched = new Set(live.nodes.keys());
            }
            if (!touched.size) {
                return;
            }
            list.classList.toggle("dense", nodes.length > ROOMY);
            list.classList.toggle("alone", on.length < 2);
            list.style.setProperty("--mean-at", `${100 * used / (there || 1)}%`);
            arrange(byZone(nodes));
            if (scale !== (scale = JSON.stringify(widest))) {
                touched = new Set(live.nodes.keys());
            }
            for (const n of nodes) {
                if (touched.has(n.name)) {
                    rows.get(n.name)?.draw(n, placed.blocks(n.name), widest,
                        n.state === "online" ? loads.get(n.name) : undefined);
                }
            }
        },
    };

    return part;
}
