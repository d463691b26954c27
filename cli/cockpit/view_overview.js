/* view_overview.js - #/: the cluster at a glance, problems first. */
import {actions, offer, toolbar} from "./actions.js";
import {children, element} from "./dom.js";
import {forecasts} from "./forecasts.js";
import {hint} from "./hints.js";
import {combined} from "./listing.js";
import {counted, link, place, shownState, size, state} from "./parts.js";
import {picture} from "./picture.js";
import {problems} from "./problems.js";
import {ownQuotas} from "./quota.js";
import {isOnlyOwner} from "./rights.js";
import {everything, hasQuorum, live} from "./state.js";

const OPERATIONS = 20; /* the maximum number of operations shown */

const LEGEND = [["here", "running"], ["busy", "starting, stopping or migrating"], ["coming", "incoming"],
    ["lost", "paused, hung or failed"], ["unknown", "unknown"], ["mean", "average of all nodes"]];

/** Describes the votes, as `clusterctl quorum` does. */
function votes() {
    const c = /** @type {Cluster} */ (live.cluster);

    return [
        c.quorate ? element("strong", {}, "Quorate") : element("strong", {class: "bad"}, "NO QUORUM"),
        `: ${c.votes} of ${counted(c.expected_votes, "vote")} present, ${c.quorum} needed`,
        c.outlook && `; ${c.outlook}`,
    ];
}

/**
 * Counts the words, and returns the most frequent first.
 * @param {string[]} words
 */
function tally(words) {
    /** @type {Map<string, number>} */
    const all = new Map();

    words.forEach((word) => all.set(word, (all.get(word) || 0) + 1));
    return [...all].sort((a, b) => b[1] - a[1]);
}

/** Returns the number of VMs in each state, as links to the filtered VM list. */
function counts() {
    const vms = [...live.vms.values()];
    const lastKnown = tally(vms.flatMap((vm) => vm.last_known_state || []))
        .map(([word, n]) => `${n.toLocaleString()} ${word}`).join(", ");

    return tally(vms.map(shownState)).map(([word, n]) => element("span", {},
        element("a", {href: `${place("vms")}?state=${word}`}, state(word), ` ${n.toLocaleString()}`), " ",
        word === "unknown" && lastKnown && element("span", {class: "last-known"}, `last known: ${lastKnown}`)));
}

/** @param {string} title @param {string} text @param {string} place in the table of actions */
const step = (title, text, place) =>
    element("li", {}, element("p", {}, element("strong", {}, title), " ", text), offer(place));

/** Returns the next steps that `clusterctl cluster setup` prints, as long as the cluster has no VMs. */
function next() {
    return live.vms.size ? [] : [element("h2", {}, "Next steps"),
        element("ol", {},
            live.problems.some(({code}) => code === "no-fence-device") &&
                step("Add a fence device for each node.",
                    "Without one, the VMs of a lost node cannot restart automatically on another node.", "fences"),
            !live.volumes.size && step("Add a volume for VM disks.",
                "Use a directory that all nodes mount at the same path, such as an NFS share.", "volumes"),
            step("Add the first VM.", "Create one from a disk image, or import one from another hypervisor.", "vms"))];
}

/** @param {Operation} _ @param {string} id */
function operation(_, id) {
    const note = (/** @type {Operation} */ op) => op.error ||
        (op.scheduled && op.state === "queued" && `scheduled for ${new Date(op.scheduled).toLocaleString()}`) ||
        (op.state === "running" ? [op.activity, op.waits].filter(Boolean).join(": ") : op.state);
    const text = element("span", {class: "text"});
    const bar = element("div", {class: "bar", role: "progressbar", "aria-label": "Progress"});
    const amount = element("span", {class: "amount"}), tools = toolbar(() => actions("operation", id));

    return {
        element: element("li", {}, text, bar, amount, tools.element),
        /** @param {Operation} op */
        set(op) {
            const of = op.vm ? link("vm", op.vm) : op.node ? link("node", op.node) : op.volume || op.fence || "";

            text.replaceChildren(`${op.kind} `, of, op.from ? ` ${op.from}` : "", op.to ? ` → ${op.to}` : "",
                element("span", {class: "note"}, note(op)));
            bar.style.visibility = op.progress === null ? "hidden" : "";
            bar.style.setProperty("--used", `${100 * (op.progress || 0)}%`);
            bar.setAttribute("aria-valuenow", String(Math.round(100 * (op.progress || 0))));
            amount.textContent = op.progress === null ? "" : `${Math.round(op.progress * 100)} %`;
            tools.update();
        },
    };
}

function volume() {
    const text = element("span", {class: "text"}), bar = element("div", {class: "bar"});
    const amount = element("span", {class: "amount"});

    return {
        element: element("li", {}, text, bar, amount),
        /** @param {Volume} v */
        set(v) {
            text.replaceChildren(link("volume", v.name), " ", state(v.state),
                element("span", {class: "note"}, v.error || v.type));
            bar.style.setProperty("--used", `${100 * (1 - v.free_bytes / (v.size_bytes || 1))}%`);
            amount.textContent = v.size_bytes ? `${size(v.free_bytes)} of ${size(v.size_bytes)} free` : "";
        },
    };
}

/** @type {View} */
export const overview = {
    path: "",
    title: "Overview",
    listed: true,
    show(root) {
        const wrong = problems(), nodes = picture(), outlook = isOnlyOwner() ? ownQuotas() : forecasts();
        const calm = element("p", {class: "calm"}), quorum = element("p", {class: "votes"});
        const room = element("p"), advice = element("div");
        const summary = element("p", {class: "counts"}), todo = element("section", {class: "next"});
        const operations = element("ul", {class: "operations"}), volumes = element("ul", {class: "volumes"});
        const rest = element("p", {class: "note"});
        const under_way = element("section", {}, element("h2", {}, "Operations in progress"), operations, rest);
        const storage = element("section", {}, element("h2", {}, "Volumes"), volumes);
        const drawOperations = children(operations, operation), drawVolumes = children(volumes, volume);
        let advised = "", hadQuorum = hasQuorum();

        root.append(wrong.element, element("section", {class: "summary"}, calm, quorum, room, advice), todo,
            element("section", {class: "picture"}, element("h2", {}, "Nodes"), summary, nodes.element,
                element("p", {class: "legend"}, ...LEGEND.map(([kind, text]) => element("span", {class: kind}, text))),
                element("p", {class: "note"}, "The frames show the memory allocated to VMs.")),
            element("div", {class: "columns"}, under_way, storage), outlook.element);

        /** @param {Change} change */
        function update(change) {
            wrong.update(change);
            nodes.update(change);
            if (change.cluster || change.problems) {
                calm.textContent = live.problems.length ? "" : "No problems found.";
                quorum.replaceChildren(...votes().map((part) => part || ""));
                room.hidden = !live.cluster?.room;
                room.replaceChildren(element("strong", {}, "Failover capacity"), `: ${live.cluster?.room}`);
                advice.hidden = !live.cluster?.advice;
                if (advised !== (advised = `${live.cluster?.advice} ${live.cluster?.advice_hint}`)) {
                    advice.replaceChildren(element("strong", {}, "Load: "), `${live.cluster?.advice || ""}.`,
                        hint(live.cluster?.advice_hint));
                }
            }
            if (change.vms.size) {
                summary.replaceChildren(...live.vms.size ? ["VMs:", ...counts()] : []);
            }
            if (change.vms.size || change.problems || change.volumes.size) {
                todo.replaceChildren(...isOnlyOwner() ? [] : next());
                todo.hidden = !todo.hasChildNodes();
            }
            if (change.operations.size || change.cluster) {
                const shown = [...live.operations].slice(0, OPERATIONS);

                drawOperations(shown, new Set(hadQuorum === hasQuorum() ? [] : shown.map(([id]) => id)));
                rest.textContent = `and ${live.operations.size - OPERATIONS} more`;
                rest.hidden = live.operations.size <= OPERATIONS;
                under_way.hidden = !live.operations.size;
            }
            if (change.volumes.size || change.cluster) {
                drawVolumes(live.volumes);
                storage.hidden = !live.volumes.size;
            }
            hadQuorum = hasQuorum();
        }

        update(everything());
        return combined({update, close: nodes.close}, outlook);
    },
};
