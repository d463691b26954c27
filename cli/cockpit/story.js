/* story.js - the sections of a VM's or node's page that show `clusterctl explain` and the recent events. */
import {call, lines} from "./clusterctl.js";
import {element} from "./dom.js";
import {trouble} from "./hints.js";
import {card} from "./listing.js";
import {gently} from "./moments.js";
import {place} from "./parts.js";
import {finishedOperations, groupIntoTasks, taskList} from "./tasks.js";

const TASKS = 10;

/**
 * @param {"vm"|"node"} kind
 * @param {string} name
 * @returns {Part}
 */
export function story(kind, name) {
    const why = element("pre"), tasks = taskList(), failed = element("div");
    let goes = true;

    const ask = gently(async () => {
        try {
            const [{text}, events, finished] = await Promise.all(
                [call("explain", kind, "--", name), lines("events", `--${kind}`, name), finishedOperations()]);

            if (goes) {
                why.textContent = text;
                tasks.draw(groupIntoTasks(events, finished).slice(0, TASKS));
                failed.replaceChildren();
            }
        } catch (error) {
            failed.replaceChildren(trouble(/** @type {Error} */ (error)));
        }
    });

    ask();
    return {
        element: element("div", {},
            card("Recent events", element("a", {href: place("events", kind, name)}, "View all events"), tasks.element),
            card("Explanation", null, failed, why)),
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
