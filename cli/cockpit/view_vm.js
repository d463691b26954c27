/* view_vm.js - #/vm/NAME and #/node/NAME: a VM's or node's state, explanation, actions and recent events. */
import {toolbar} from "./actions.js";
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {loadCharts} from "./load.js";
import {when} from "./moments.js";
import {link, memory, state} from "./parts.js";
import {picture} from "./picture.js";
import {problems} from "./problems.js";
import {everything, live} from "./state.js";
import {story} from "./story.js";
import {unfiltered, vmTable} from "./vm_table.js";

/** @param {[string, Node|string|number|null|undefined|false][]} facts entries without a value are omitted */
function list(facts) {
    return element("dl", {class: "facts"}, ...facts.filter(([, value]) => value).flatMap(
        ([name, value]) => [element("dt", {}, name), element("dd", {}, value)]));
}

/** @param {Vm} vm @param {any} more the reply to `vm show`, or null until it arrives */
function facts(vm, more) {
    const cpus = more?.cpus ?? vm.cpus;

    return list([
        ["State", element("span", {}, state(vm.state), more?.suspended && " (suspended by an operator)")],
        ["Desired state", vm.wanted],
        ["Node", vm.node && link("node", vm.node)],
        ["Owner", vm.owner !== vm.node && vm.owner && link("node", vm.owner)],
        ["Last error", vm.error],
        ["Last stop", more?.ended && `${when(more.ended.time)} on node ${more.ended.node}, because ${more.ended.text}`],
        ["Guest", more?.guest &&
            `${more.guest === "hangs" ? "not responding" : "responding"} since ${when(more.guest_since)}`],
        ["Application check", more?.check &&
            [more.check.probe, more.check.state ?? "no result", more.check.answer].filter(Boolean).join(": ")],
        ["Restart needed", more?.restart_needed],
        ["Priority", vm.priority],
        ["Size", `${memory(vm.memory_mib)}, ${cpus} CPU${cpus === 1 ? "" : "s"}`],
        ["Disks", more?.disks.join(", ")],
        ["Networks", more?.networks.join(", ")],
    ]);
}

/** @type {View} */
export const vm = {
    path: "vm",
    title: "VM",
    show(root, [name = ""]) {
        const tools = toolbar("vm", name), how = element("div"), charts = loadCharts("vm", name);
        /** @type {any} */
        let more = null;
        const tale = story("vm", name, async () => {
            more = await call("vm", "show", "--", name);
            draw();
        });

        function draw() {
            const now = live.vms.get(name);

            tools.update();
            how.replaceChildren(now ? facts(now, more) : element("p", {role: "alert"}, `VM '${name}' does not exist.`));
        }

        root.append(element("h2", {}, "VM ", element("bdi", {}, name)), tools.element, element("section", {}, how),
            charts.element, ...tale.elements);
        draw();
        return {
            update: (change) => {
                draw();
                tale.update(change);
            },
            close: () => {
                charts.close();
                tale.close();
            },
        };
    },
};

/** @type {View} */
export const node = {
    path: "node",
    title: "Node",
    show(root, [name = ""]) {
        const tools = toolbar("node", name), wrong = problems((p) => p.about === name), tale = story("node", name);
        const row = picture((n) => n.name === name), vms = element("div"), charts = loadCharts("node", name);

        root.append(element("h2", {}, "Node ", element("bdi", {}, name)), tools.element);
        if (!live.nodes.has(name)) {
            root.append(element("p", {role: "alert"}, `Node '${name}' does not exist.`));
        }
        root.append(wrong.element, element("section", {}, row.element), charts.element, vms, ...tale.elements);
        const table = vmTable(vms, unfiltered(), (one) => one.node === name || (!one.node && one.owner === name));

        /** @param {Change} change */
        function update(change) {
            tools.update();
            wrong.update(change);
            row.update(change);
            table.update(change);
            tale.update(change);
        }

        update(everything());
        return {
            update,
            close: () => {
                charts.close();
                table.close();
                tale.close();
            },
        };
    },
};
