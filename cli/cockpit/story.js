/* story.js - the sections of a VM's or node's page that show `clusterctl explain` and the recent events. */
import {call, lines} from "./clusterctl.js";
import {element} from "./dom.js";
import {trouble} from "./hints.js";
import {card} from "./listing.js";
import {place} from "./parts.js";
import {keepCurrent} from "./refresh.js";
import {finishedOperations, groupIntoTasks, taskList} from "./tasks.js";

const TASKS = 10;

/**
 * @param {"vm"|"node"} kind
 * @param {string} name
 * @returns {Part}
 */
export function story(kind, name) {
    const why = element("pre"), tasks = taskList(), failed = element("div");

    async function load() {
        try {
            const [{text}, events, finished] = await Promise.all([
                kind === "vm" ? call("explain", "vm", "--", name) : call("explain", "node", "--", name),
                lines("events", `--${kind}`, name), finishedOperations()]);

            why.textContent = text;
            tasks.draw(groupIntoTasks(events, finished).slice(0, TASKS));
            failed.replaceChildren();
        } catch (error) {
            why.textContent = "";
            failed.replaceChildren(trouble(/** @type {Error} */ (error)));
        }
    }

    return {
        element: element("div", {},
            card("Recent events", element("a", {href: place("events", kind, name)}, "View all events"), tasks.element),
            card("Explanation", null, failed, why)),
        update() {},
        close: keepCurrent(load).close,
    };
}
