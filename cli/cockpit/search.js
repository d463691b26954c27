/* search.js - the header's search over VMs, nodes, volumes, tags, zones and the VMs' IP addresses. */
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {place, state, stateOf} from "./parts.js";
import {live, watch} from "./state.js";

const SHOWN = 10;

/** @typedef {{kind: "vm"|"node"|"volume", name: string, details: (string|null|undefined)[]}} Entry */

const KINDS = {vm: "VM", node: "node", volume: "volume"};

/** @type {Map<string, string[]>} by VM; the status lacks them */
let addresses = new Map();

async function loadAddresses() {
    const {vms} = await call("vm", "list").catch(() => ({vms: []}));

    addresses = new Map(vms.map((vm) => [vm.name, vm.addresses || []]));
}

/** @returns {Entry[]} */
function entries() {
    /** @type {(kind: Entry["kind"], name: string, details: Entry["details"]) => Entry} */
    const entry = (kind, name, details) => ({kind, name, details});

    return [
        ...[...live.nodes.values()].map((n) => entry("node", n.name, [n.zone])),
        ...[...live.volumes.values()].map((v) => entry("volume", v.name, [v.source])),
        ...[...live.vms.values()].map((vm) =>
            entry("vm", vm.name, [...vm.tags || [], ...addresses.get(vm.name) || []])),
    ];
}

/**
 * Returns the entries that contain the text, with only the matching details. Exact matches come first.
 * @param {string} text in lower case
 */
function find(text) {
    const has = (/** @type {string|null|undefined} */ value) => value?.toLowerCase().includes(text);
    const isExact = (/** @type {Entry} */ e) => [e.name, ...e.details].some((value) => value?.toLowerCase() === text);
    const found = entries().map((e) => ({...e, details: e.details.filter(has)}))
        .filter((e) => has(e.name) || e.details.length > 0);

    return [...found.filter(isExact), ...found.filter((e) => !isExact(e))];
}

/** @param {Entry["kind"]} kind @param {string} name */
function stateOfEntry(kind, name) {
    const object = live[`${kind}s`].get(name);

    return object && ("path" in object ? state(object.state) : stateOf(object));
}

export function search() {
    const input = element("input",
        {type: "search", placeholder: "Search VMs, nodes, IPs, tags", "aria-label": "Search the cluster"});
    const results = element("div", {class: "results", hidden: true, tabindex: -1, onclick: clear});
    const form = element("form", {class: "search", role: "search", onkeydown: walk}, input, results);

    function draw() {
        const text = input.value.trim().toLowerCase(), found = text ? find(text) : [];

        results.hidden = text === "";
        results.replaceChildren(...found.slice(0, SHOWN).map(({kind, name, details}) =>
            element("a", {href: place(kind, name)}, element("bdi", {}, name),
                element("span", {class: "note"}, [KINDS[kind], ...details].join(" · ")),
                element("small", {}, stateOfEntry(kind, name)))),
        element("p", {class: "note", role: "status"},
            found.length > SHOWN ? `and ${(found.length - SHOWN).toLocaleString()} more`
                : found.length === 0 && "Nothing matches."));
    }

    function clear() {
        input.value = "";
        results.hidden = true;
    }

    /** @param {KeyboardEvent} event */
    function walk(event) {
        const stops = [input, ...results.querySelectorAll("a")], at = stops.findIndex((e) => e === event.target);

        if (event.key === "Escape") {
            clear();
            input.focus();
        } else if (event.key === "ArrowDown" || event.key === "ArrowUp") {
            event.preventDefault();
            stops[at + (event.key === "ArrowDown" ? 1 : -1)]?.focus();
        }
    }

    watch(({nodes, vms, volumes}) => {
        if (nodes.size + vms.size + volumes.size > 0 && document.activeElement === input && !form.matches(":active")) {
            draw();
        }
    });
    input.oninput = draw;
    input.onfocus = async () => {
        await loadAddresses();
        document.activeElement === input && draw();
    };
    form.onsubmit = (event) => {
        event.preventDefault();
        results.querySelector("a")?.click();
    };
    form.addEventListener("focusout", (event) => {
        results.hidden = results.hidden || !form.contains(/** @type {Node|null} */ (event.relatedTarget));
    });
    return form;
}
