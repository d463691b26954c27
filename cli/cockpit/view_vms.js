/* view_vms.js - #/vms: all VMs; #/vms?state=STATE: those. */
import {everything} from "./state.js";
import {unfiltered, vmTable} from "./vm_table.js";

/** Kept while the user is in another view. A node's table has its own, so that it hides none of the node's VMs. */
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
        const table = vmTable(root, asked);

        table.update(everything());
        return table;
    },
};
