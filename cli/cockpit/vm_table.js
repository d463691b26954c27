/* vm_table.js - a table of VMs with filtering and sorting. Only the visible rows are in the DOM, so thousands of VMs
   stay fast. ARIA attributes give the total and each row's position, and the arrow keys reach every row. */
import {actions} from "./actions.js";
import {call} from "./clusterctl.js";
import {children, element} from "./dom.js";
import {watchLoad} from "./load.js";
import {counted, lastKnown, link, memory, place, shownState, size, state, tags, whyUnknown} from "./parts.js";
import {keepCurrent} from "./refresh.js";
import {live} from "./state.js";

const AHEAD = 8; /* extra rows above and below the visible ones */
/** `vm list` is large, and its addresses and sizes also change outside the journal. */
const USAGE_PACE = {refreshMs: 10000, pollMs: 30000};

/** The sort order of the states: those that need attention come first. */
const STATES = ["failed", "unknown", "frozen", "hung", "paused", "starting", "stopping", "saving", "restoring",
    "migrating", "sleeping", "running", "suspended", "saved", "stopped"];
const PRIORITIES = ["high", "medium", "low", "none"];

/** @type {Map<string, Load>} of the running VMs, by name */
let loads = new Map();
/** @type {Map<string, ListedVm>} by name */
let usages = new Map();

/** @param {string} name */
const diskBytes = (name) => (usages.get(name)?.disk_usage || []).reduce((sum, disk) => sum + disk.size_bytes, 0);
/** @param {string} name */
const addresses = (name) => usages.get(name)?.addresses || [];

/** @param {Vm} vm */
const loadOf = (vm) => (vm.state === "unknown" ? undefined : loads.get(vm.name));

/** @type {{key: string, title: string, by: (vm: Vm) => string|number}[]} */
const COLUMNS = [
    {key: "name", title: "VM", by: () => 0},
    {key: "state", title: "State", by: (vm) => STATES.indexOf(shownState(vm))},
    {key: "node", title: "Node", by: (vm) => live.nodes.get(vm.node || vm.owner || "")?.id || 0},
    {key: "address", title: "IP address",
        by: (vm) => (addresses(vm.name)[0] || "").split(".").reduce((sum, part) =>
            256 * sum + Number(part), 0) || 2 ** 32},
    {key: "priority", title: "Priority", by: (vm) => PRIORITIES.indexOf(vm.priority)},
    {key: "memory", title: "Memory", by: (vm) => -vm.memory_mib},
    {key: "disks", title: "Disks", by: (vm) => -diskBytes(vm.name)},
    {key: "cpus", title: "CPUs", by: (vm) => -vm.cpus},
    {key: "load", title: "CPU use", by: (vm) => -(loadOf(vm)?.cpu ?? -1)},
    {key: "waiting", title: "Waiting", by: (vm) => -(loadOf(vm)?.cpu_ready ?? -1)},
];

/** Returns a table's initial filter and sort order. */
export const unfiltered = () => ({text: "", state: "", column: "name", down: false});

const order = new Intl.Collator("en", {numeric: true});

/** @param {Vm} vm */
function guestRemark(vm) {
    if (vm.guest === "hangs") {
        return "guest not responding";
    }
    if (vm.state === "running" && !vm.ready) {
        return "not ready";
    }
    return vm.restart_needed ? "restart needed" : "";
}

/**
 * Returns the note below a VM's state: its last known state, its operation in progress, or else its problem.
 * @param {Vm} vm
 */
function note(vm) {
    const op = live.operations.get(vm.operation || "");

    if (lastKnown(vm) || whyUnknown(vm)) {
        return vm.unknown_reason === "no-quorum" ? lastKnown(vm) // the page's banner gives that reason
            : [lastKnown(vm), whyUnknown(vm)].filter(Boolean).join("; ");
    }
    return op ? `${op.kind}${op.to && op.to !== vm.node ? ` to ${op.to}` : ""}${
        op.progress === null ? "" : ` ${Math.round(op.progress * 100)} %`}`
        : vm.error || guestRemark(vm);
}

/**
 * @param {string} name
 * @param {Set<string>} chosen
 */
function row(name, chosen) {
    const cells = COLUMNS.map(({key}) => (key === "name" ? element("th", {class: `of-${key}`, scope: "row"})
        : element("td", {class: `of-${key}`})));
    const box = element("input", {type: "checkbox", "aria-label": `Select ${name}`, value: name});
    const tr = element("tr", {}, element("td", {class: "of-choice"}, box), ...cells);
    const labels = element("span"), disks = element("a", {href: place("vm", name, "hardware"), tabindex: -1});

    cells[0].append(link("vm", name), labels);
    cells[6].append(disks);
    return {
        element: tr,
        /** @param {Vm} vm */
        set(vm) {
            const text = [note(vm), vm.next && "pending changes"].filter(Boolean).join("; ");

            box.checked = chosen.has(name);
            cells[1].replaceChildren(state(shownState(vm)),
                text && element("small", {title: vm.next ? `${text}: ${vm.next}` : text}, text));
            cells[2].replaceChildren(...vm.node ? [link("node", vm.node)]
                : vm.owner ? ["(", link("node", vm.owner), ")"] : ["-"]); // a stopped VM's assigned node
            labels.replaceChildren(tags(vm.tags || []));
            cells[3].textContent = addresses(name)[0] || "-";
            cells[3].title = addresses(name).join("\n");
            cells[4].textContent = vm.priority;
            cells[5].textContent = memory(vm.memory_mib);
            disks.textContent = diskBytes(name) ? size(diskBytes(name)) : "show";
            cells[7].textContent = String(vm.cpus);
            cells[8].textContent = loadOf(vm)?.cpu.toFixed(2) ?? "-";
            cells[9].textContent = loadOf(vm)?.cpu_ready.toFixed(2) ?? "-";
        },
    };
}

/** Creates a spacer in place of the rows that are not in the DOM. */
function gap() {
    const td = element("td", {colspan: COLUMNS.length + 1});

    return {
        element: element("tr", {class: "gap", "aria-hidden": "true"}, td),
        /** @param {number} pixels */
        set: (pixels) => {
            td.style.height = `${pixels}px`;
        },
    };
}

/**
 * Returns the indexes of the rows to render: the visible ones, and the one that has the focus.
 * @param {HTMLElement} body
 * @param {Vm[]} vms
 * @param {number} height of a row
 */
function seen(body, vms, height) {
    const rows = vms.length, top = -body.getBoundingClientRect().top;
    const focused = /** @type {HTMLInputElement|null} */ (body.querySelector("tr:focus-within input"))?.value;
    const first = Math.max(0, Math.min(Math.floor(top / height), rows) - AHEAD);
    const last = Math.min(rows, Math.max(0, Math.ceil((top + innerHeight) / height)) + AHEAD);
    const list = Array.from({length: Math.max(0, last - first)}, (_, i) => first + i);
    const kept = vms.findIndex((vm) => vm.name === focused);

    return kept < 0 || (kept >= first && kept < last) ? list : kept < first ? [kept, ...list] : [...list, kept];
}

/**
 * Creates the bar with the actions for the selected VMs. They apply only to those that the filter lists.
 * @param {Set<string>} chosen
 * @param {() => void} clear
 */
function choice(chosen, clear) {
    const text = element("span", {role: "status"}), doing = element("span");
    const bar = element("div", {class: "choice"}, text, doing, element("button", {onclick: clear}, "Clear selection"));
    let offered = "";

    return {
        element: bar,
        /** @param {Vm[]} listed */
        draw(listed) {
            const names = listed.map((vm) => vm.name).filter((name) => chosen.has(name));
            const now = names.length > 0 ? actions("vm", ...names) : null, hidden = chosen.size - names.length;

            bar.hidden = chosen.size === 0;
            text.textContent = bar.hidden ? "" : `${names.length.toLocaleString()} selected${
                hidden > 0 ? `, not counting ${counted(hidden, "VM")} that the filter hides` : ""}`;
            if (offered !== (offered = `${now?.textContent} ${names}`)) {
                doing.replaceChildren(now || "");
            }
        },
    };
}

/**
 * @param {HTMLElement} root
 * @param {ReturnType<typeof unfiltered>} asked the filter and sort order, which the table updates in place
 * @param {string} [node] shows only this node's VMs
 * @returns {{update: (change: Change) => void, close: () => void}} first call update() with everything()
 */
export function vmTable(root, asked, node = "") {
    const isWithin = (/** @type {Vm|undefined} */ vm) => vm !== undefined && (!node || (vm.node || vm.owner) === node);
    /** @type {Set<string>} the names of the selected VMs */
    const chosen = new Set();
    const body = element("tbody", {onchange: (event) => {
        chosen[event.target.checked ? "add" : "delete"](event.target.value);
        bar.draw(vms);
    }}), count = element("p", {class: "count", role: "status"});
    const states = element("div", {class: "states", role: "group", "aria-label": "State"});
    const heads = COLUMNS.map(({key, title}) => element("th", {class: `of-${key}`, scope: "col"},
        element("button", {onclick: () => {
            asked.down = asked.column === key && !asked.down;
            asked.column = key;
            choose();
        }}, title)));
    const every = element("input", {type: "checkbox", "aria-label": "Select all listed VMs", onchange: () => {
        vms.forEach((vm) => (every.checked ? chosen.add(vm.name) : chosen.delete(vm.name)));
        choose(new Set(vms.map((vm) => vm.name)));
    }});
    const table = element("table", {class: "vms", onkeydown: walk}, element("thead", {},
        element("tr", {"aria-rowindex": 1}, element("td", {class: "of-choice"}, every), ...heads)), body);
    const search = element("input", {type: "search", placeholder: "Name, tag, IP, node", "aria-label": "Filter VMs",
        value: asked.text, oninput: () => {
            asked.text = search.value;
            choose();
        }});
    const bar = choice(chosen, () => {
        const gone = new Set(chosen);

        chosen.clear();
        choose(gone);
    });
    /** @type {Vm[]} all VMs, sorted by name */
    let all = [];
    /** @type {Vm[]} the VMs that match the filter, in display order */
    let vms = [];
    let height = 40;

    /** @type {(items: [string, any][], again?: Set<string>) => void} */
    const arrange = children(body, (_, key) => (key[0] === "\n" ? gap() : row(key, chosen)));
    const arrangeStates = children(states, (/** @type {number} */ _, key) => {
        const button = element("button", {onclick: () => {
            asked.state = asked.state === key ? "" : key;
            choose();
        }});

        return {element: button, set: (n) => button.replaceChildren(state(key), ` ${n.toLocaleString()}`)};
    });

    /** @param {Set<string>} [again] VMs whose rows must be redrawn */
    function draw(again) {
        /** @type {[string, any][]} */
        const items = [];
        const rows = seen(body, vms, height);
        let next = 0;

        for (const i of [...rows, vms.length]) {
            if (i > next) {
                items.push([`\n${items.length && next}`, (i - next) * height]);
            }
            if (i < vms.length) {
                items.push([vms[i].name, vms[i]]);
            }
            next = i + 1;
        }
        arrange(items, again);
        body.querySelectorAll("tr:not(.gap)").forEach((tr, i) => tr.setAttribute("aria-rowindex", String(rows[i] + 2)));
    }

    /** @param {Set<string>} [again] */
    function choose(again) {
        const words = asked.text.toLowerCase().split(/\s+/).filter(Boolean);
        const by = COLUMNS.find((c) => c.key === asked.column);
        const found = all.filter((vm) => words.every((w) =>
            [vm.name, vm.node || vm.owner, shownState(vm), vm.tags, addresses(vm.name)].join(" ").toLowerCase()
                .includes(w)));
        /** @type {Map<string, number>} */
        const counts = new Map();

        found.forEach((vm) => counts.set(shownState(vm), (counts.get(shownState(vm)) || 0) + 1));
        vms = found.filter((vm) => !asked.state || shownState(vm) === asked.state);
        if (by && by.key !== "name") {
            const keys = new Map(vms.map((vm) => [vm, by.by(vm)]));

            vms.sort((a, b) => Number(keys.get(a)) - Number(keys.get(b)));
        }
        if (asked.down) {
            vms.reverse();
        }
        if (asked.state && !counts.has(asked.state)) {
            counts.set(asked.state, 0);
        }
        arrangeStates(STATES.filter((s) => counts.has(s)).map((s) => [s, counts.get(s) || 0]));
        for (const button of states.children) {
            button.setAttribute("aria-pressed", String(button.textContent?.startsWith(asked.state + " ") || false));
        }
        heads.forEach((th, i) => th.setAttribute("aria-sort", COLUMNS[i].key !== asked.column ? "none"
            : asked.down ? "descending" : "ascending"));
        table.setAttribute("aria-rowcount", String(vms.length + 1));
        count.textContent = (vms.length === all.length ? "" : `${vms.length.toLocaleString()} of `) +
            counted(all.length, "VM");
        every.checked = vms.length > 0 && vms.every((vm) => chosen.has(vm.name));
        bar.draw(vms);
        draw(again);
    }

    /**
     * Moves the focus between rows with the arrow keys, including rows that are not in the DOM yet.
     * @param {KeyboardEvent} event
     */
    function walk(event) {
        const step = /** @type {Record<string, number>} */ ({ArrowDown: 1, ArrowUp: -1, PageDown: 10, PageUp: -10,
            Home: -vms.length, End: vms.length})[event.key];
        const tr = /** @type {Element} */ (event.target).closest("tbody tr");

        if (!tr || !step || event.defaultPrevented) {
            return;
        }
        const to = Math.max(0, Math.min(vms.length - 1, Number(tr.getAttribute("aria-rowindex")) - 2 + step));
        const y = body.getBoundingClientRect().top + to * height;

        event.preventDefault();
        if (y < 3 * height || y > innerHeight - 2 * height) {
            scrollBy(0, y - innerHeight / 2);
        }
        draw();
        const link = /** @type {HTMLElement|null} */ (body.querySelector(`[aria-rowindex="${to + 2}"] a`));

        link?.focus({preventScroll: true});
    }

    /** Measures the row height, which depends on the window's width and the font size. */
    function measure() {
        height = /** @type {HTMLElement|null} */ (body.querySelector("tr:not(.gap)"))?.offsetHeight || height;
        draw();
    }

    const scroll = () => draw();
    const chooseAgain = () => choose(new Set(all.map((vm) => vm.name)));
    const stopLoad = watchLoad([], ({vm_loads: measured = []}) => {
        loads = new Map(measured.map((load) => [load.name, load]));
        chooseAgain();
    });
    const usage = keepCurrent(async () => {
        const {vms: listed} = await call("vm", "list", ...node ? ["--node", node] : []).catch(() => ({vms: []}));

        usages = new Map(listed.map((vm) => [vm.name, vm]));
        chooseAgain();
    }, USAGE_PACE);

    root.append(element("section", {class: "table"}, element("div", {class: "filter"}, search, states, count),
        bar.element, table));
    addEventListener("scroll", scroll, {passive: true});
    addEventListener("resize", measure);
    return {
        update(change) {
            const again = new Set([...change.operations].map((id) => live.operations.get(id)?.vm || ""));

            if (change.vms.size) {
                change.vms.forEach((name) => isWithin(live.vms.get(name)) || chosen.delete(name));
                all = [...live.vms.values()].filter(isWithin).sort((a, b) => order.compare(a.name, b.name));
                choose(again);
                measure();
            } else if (again.size) {
                draw(again);
            }
            if (change.cluster) {
                bar.draw(vms);
            }
        },
        close() {
            stopLoad();
            usage.close();
            removeEventListener("scroll", scroll);
            removeEventListener("resize", measure);
        },
    };
}
