/* rights.js - what the user may do. clusterd enforces this; the page only hides what would be refused. */
import {call} from "./clusterctl.js";
import {hasQuorum} from "./state.js";

const LEVELS = ["view", "operate", "admin"];

export const administrativeAccess = cockpit.permission({admin: true});

/** @type {Rights[]} */
let grants = [];
let user = "";

/**
 * Returns what to assume if the roles cannot be read. The known ones remain valid unless the user was denied access.
 * @param {import("./clusterctl.js").Refusal} error
 * @returns {{user: string, grants: typeof grants}}
 */
function assumed({code}) {
    return user && !["denied", "access-denied"].includes(code) ? {user, grants}
        : {user: "", grants: [{level: administrativeAccess.allowed === false ? "view" : "admin", vms: null}]};
}

/** Asks for the user's roles, and returns whether they have changed. */
export async function loadRights() {
    const mine = await call("role", "mine").catch(assumed);
    const hasChanged = JSON.stringify(grants) !== JSON.stringify(mine.grants);

    ({grants, user} = mine);
    return hasChanged;
}

/** @param {string} pattern with the wildcards * and ? */
function matcher(pattern) {
    return new RegExp(`^${pattern.replace(/[^\w*?]/g, "\\$&").replace(/\*+/g, ".*").replace(/\?/g, ".")}$`);
}

/** Returns the user's roles that have the level own. */
export const owned = () => grants.filter(({level}) => level === "own");

/** Whether the user sees only the VMs of those roles, and little else of the cluster. */
export const isOnlyOwner = () => grants.length > 0 && owned().length === grants.length;

/**
 * Returns a test of whether the user may use a command or argument for a VM. Without a VM, it tests for the whole
 * cluster.
 * @param {Need} need
 * @returns {(vm?: string|null) => boolean}
 */
export function permits({level, own}) {
    const enough = grants.filter((grant) =>
        (grant.level === "own" ? own : LEVELS.indexOf(grant.level) >= LEVELS.indexOf(level)));
    const patterns = enough.flatMap((grant) => grant.vms || []).map(matcher);
    const everywhere = enough.some((grant) => !grant.vms || (level === "view" && grant.level !== "own"));

    return (vm) => everywhere || (vm ? patterns.some((pattern) => pattern.test(vm)) : Boolean(own && owned()[0]));
}

/**
 * @param {Level|Need} need
 * @param {string[]} vms
 */
export function may(need, vms) {
    const test = permits(typeof need === "string" ? {level: need} : need);

    return vms.length === 0 ? test() : vms.every((vm) => test(vm));
}

/**
 * Whether the cluster accepts the command now. Without quorum, it refuses every change but the one that forces quorum.
 * @param {Command} command
 */
export const isAccepted = ({name, level}) => hasQuorum() || level === "view" || name === "quorum force";

/** @param {Operation} op may be cancelled by an administrator, or by the operator or owner who began it for a VM */
export function mayCancel({vm, by}) {
    return may("admin", []) ||
        (vm !== null && by?.replace(/@[^@]*$/, "") === user && may({level: "operate", own: true}, [vm]));
}
