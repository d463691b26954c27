/* story.js - the sections of a VM's or node's page that show `clusterctl explain` and the recent events. */
import {call, lines} from "./clusterctl.js";
import {trouble} from "./dialog.js";
import {element} from "./dom.js";
import {gently} from "./moments.js";
import {place} from "./parts.js";
import {eventRow} from "./view_events.js";

const EVENTS = 30;

/**
 * @param {"vm"|"node"} kind
 * @param {string} name
 * @param {() => Promise<void>} [more] an additional query to run on each refresh
 * @returns {{elements: HTMLElement[], update: (change: Change) => void, close: () => void}}
 */
export function story(kind, name, more = async () => {}) {
    const why = element("pre"), events = element("ol", {class: "events"}), failed = element("div");
    let goes = true;

    const ask = gently(async () => {
        try {
            const [{text}, last] = await Promise.all(
                [call("explain", kind, "--", name), lines("events", `--${kind}`, name), more()]);

            if (goes) {
                why.textContent = text;
                events.replaceChildren(...last.slice(-EVENTS).reverse().map(eventRow));
                failed.replaceChildren();
            }
        } catch (error) {
            failed.replaceChildren(trouble(/** @type {Error} */ (error)));
        }
    });

    ask();
    return {
        elements: [
            element("section", {}, element("h3", {}, "Explanation"), failed, why),
            element("section", {}, element("h3", {}, "Recent events"), events,
                element("p", {}, element("a", {href: place("events", kind, name)}, "View all events"))),
        ],
        update: (change) => {
            if (change.cluster || change.nodes.size > 0 || change[kind === "vm" ? "vms" : "nodes"].has(name)) {
                ask();
            }
        },
        close: () => {
            goes = false;
        },
    };
}
