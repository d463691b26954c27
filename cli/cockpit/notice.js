/* notice.js - the banner that explains why the page cannot show the cluster's current state, and what to do. */
import {element, redraw} from "./dom.js";
import {when} from "./moments.js";
import {counted, nodeNames} from "./parts.js";
import {hasQuorum, live} from "./state.js";

const place = /** @type {HTMLElement} */ (document.getElementById("notice"));

const NO_RIGHTS = "Turn on administrative access at the top of this window. " +
    "Or ask an administrator for a role (clusterctl role add).";
/** Cockpit-specific advice for each error code, which clusterctl's own hints cannot give. */
const REMEDIES = {
    "access-denied": NO_RIGHTS,
    denied: NO_RIGHTS,
    "not-found": "The clusterd package is missing or incomplete on this host. Install or reinstall it.",
    unreachable: "If this host is not in a cluster yet, create one (clusterctl cluster setup NAME HOST…). " +
        "Or add this host from a node of an existing cluster (clusterctl cluster join HOST).",
};

/** @param {{code: string, hint: string|null}} error */
function remedies({code, hint}) {
    const own = /** @type {Record<string, string>} */ (REMEDIES)[code];

    return [code === "denied" ? null : hint && `hint: ${hint}`, live.cluster && code === "unreachable" ? null : own]
        .filter((text) => text).map((text) => element("p", {}, text));
}

/** @param {import("./clusterctl.js").Refusal} error */
function failure(error) {
    return element("section", {class: "notice"},
        element("h2", {}, error.code === "not-found" ? "clusterctl was not found" : error.message),
        ...remedies(error),
        live.cluster && element("p", {}, `This page shows the cluster as of ${live.seen && when(live.seen)}. `,
            "It updates automatically when clusterd responds again."),
        error.code === "unreachable" && element("button", {
            onclick: () => cockpit.jump("/system/services#/clusterd.service"),
        }, "View the clusterd service"));
}

/** @param {Cluster} cluster */
function noQuorum({votes, expected_votes: expected, quorum}) {
    const unknown = [...live.nodes.values()].filter((node) => node.state === "unknown").map((node) => node.name);

    return element("section", {class: "notice no-quorum"},
        element("h2", {}, "No quorum",
            votes < quorum && `: ${votes} of ${counted(expected, "vote")} present, ${quorum} needed`),
        element("p", {}, unknown.length > 0 && `The state of ${nodeNames(unknown)} and ${
            unknown.length === 1 ? "its" : "their"} VMs is unknown. `,
        "Without quorum, this node cannot change anything or restart VMs."));
}

/** @param {Change} change */
export function notice({error, cluster, nodes}) {
    if (!error && !cluster && nodes.size === 0) {
        return;
    }
    document.body.classList.toggle("old", live.error !== null && live.cluster !== null);
    redraw(place, live.error ? failure(live.error) : live.cluster && !hasQuorum() ? noQuorum(live.cluster) : null);
}
