/* view_vms.js - #/vms lists all VMs, and #/vms?state=STATE only the VMs in that state. */
import {offer, toolbar} from "./actions.js";
import {element} from "./dom.js";
import {combined} from "./listing.js";
import {ownQuotas} from "./quota.js";
import {everything} from "./state.js";
import {unfiltered, vmTable} from "./vm_table.js";

/** The filter, kept across views. A node's table has its own filter, so that this one never hides a node's VMs. */
const asked = unfiltered();

/** @type {View} */
export const vms = {
    path: "vms",
    title: "VMs",
    listed: true,
    show(root) {
        const {state} = cockpit.location.options;

        if (state) {
            Object.assign(asked, {state, text: ""});
        }
        const table = vmTable(root, asked), tools = toolbar(() => offer("vms")), quotas = ownQuotas();

        root.firstElementChild?.prepend(
            element("div", {class: "title"}, element("h2", {}, "Virtual machines"), tools.element), quotas.element);
        table.update(everything());
        return combined(table, tools, quotas);
    },
};
