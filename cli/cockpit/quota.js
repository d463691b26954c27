/* quota.js - what a role of the level own uses of its quotas. */
import {call} from "./clusterctl.js";
import {element} from "./dom.js";
import {size} from "./parts.js";
import {keepCurrent} from "./refresh.js";
import {owned} from "./rights.js";

/** @param {Rights} role */
export function quotaText({used, memory, cpus, disk}) {
    return !used ? "" : [
        `memory ${size(used.memory)}${memory ? ` of ${size(memory)}` : ""}`,
        `vCPUs ${used.cpus}${cpus ? ` of ${cpus}` : ""}`,
        `disks ${size(used.disk)}${disk ? ` of ${size(disk)}` : ""}`,
    ].join(", ");
}

/** @returns {Part} a line for each such role of the user */
export function ownQuotas() {
    const lines = element("div");

    return {element: lines, update() {}, ...keepCurrent(async () => {
        const {grants} = owned()[0] ? await call("role", "mine").catch(() => ({grants: []})) : {grants: []};

        lines.replaceChildren(...grants.filter(({used}) => used)
            .map((grant) => element("p", {}, `Role ${grant.role} uses: ${quotaText(grant)}`)));
    })};
}
