/* story.js - the sections of a VM's or node's page that show `clusterctl explain` and the recent events. */
import {call, lines} from "./clusterctl.js";
import {element} from "./dom.js";
import {trouble} from "./hints.js";
import {card} from "./listing.js";
import {gently} from "./moments.js";
import {place} from "./parts.js";
import {eventRow} from "./view_events.js";

const EVENTS = 10;

/**
 * @param {"vm"|"node"} kind
 * @param {string} name
 * @returns {{elements: HTMLElement[], update: (change: Change) => void, close: () => void}}
 */
export function story(kind, name) {
    const why = element("pre"), events = element("ol", {class: "events"}), failed = element("div");
    let goes = true;

    const ask = gently(async () => {
        try {
            const [{text}, last] = await Promise.all(
                [call("explain", kind, "--", name), lines("events", `--${kind}`, name)]);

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
            card("Explanation", null, failed, why),
            card("Recent events", element("a", {href: place("events", kind, name)}, "View all events"), events),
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
