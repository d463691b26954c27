/* listing.js - a card with a table of objects, such as rules or a VM's disks, and the buttons for them. */
import {offer, toolbar} from "./actions.js";
import {button} from "./dialog.js";
import {children, element} from "./dom.js";
import {trouble} from "./hints.js";
import {heading, place} from "./parts.js";
import {keepCurrent} from "./refresh.js";
import {live} from "./state.js";

const FIRST_ROWS = 10, MORE_ROWS = 200;

/**
 * @param {string} title
 * @param {HTMLElement|null} tools
 * @param {import("./dom.js").Child[]} content
 */
export function card(title, tools, ...content) {
    return element("section", {}, element("div", {class: "title"}, element("h3", {}, title), tools), ...content);
}

/**
 * @template T
 * @param {Listing<T>} spec
 */
function tableRow(spec) {
    const tr = element("tr");
    let drawn = "";

    return {
        element: tr,
        /** @param {T} item */
        set(item) {
            const cells = Object.entries(spec.columns).map(([title, cell], i) =>
                element(i === 0 ? "th" : "td", {scope: i === 0 && "row", "data-label": title}, ...[cell(item)].flat()));
            const buttons = spec.buttons && element("td", {class: "tools"}, spec.buttons(item));

            if (drawn !== (drawn = [...cells, buttons].map((cell) => cell?.textContent).join("\n"))) {
                tr.replaceChildren(...cells, buttons || ""); // otherwise a button would lose the focus
            }
        },
    };
}

/**
 * Returns a card that follows the cluster's changes. Its cells and buttons may also depend on the live state.
 * @template T
 * @param {Listing<T>} spec
 * @returns {Part}
 */
export function listing(spec) {
    const tools = toolbar(() => (spec.place ? offer(spec.place, spec.subject) : null));
    const body = element("tbody"), message = element("div", {class: "empty"}, "Loading…");
    const table = element("table", {class: "listing", hidden: true},
        element("thead", {}, element("tr", {},
            ...Object.keys(spec.columns).map((title) => element("th", {scope: "col"}, title)),
            spec.buttons && element("td"))), body);
    const filter = element("input",
        {type: "search", placeholder: "Filter", "aria-label": `Filter ${spec.title}`, hidden: true, oninput: draw});
    const more = button("", () => {
        limit += MORE_ROWS;
        draw();
    }, "link");
    const arrange = children(body, () => tableRow(spec));
    /** @type {T[]} */
    let items = [];
    let limit = spec.rows || FIRST_ROWS;

    function drawRows() {
        const text = filter.value.toLowerCase();
        const found = text === "" ? items
            : items.filter((item) => JSON.stringify(Object.values(Object(item))).toLowerCase().includes(text));
        const shown = found.slice(0, limit);

        arrange(shown.map((item) => [spec.key(item), item]), new Set(shown.map(spec.key)));
        table.hidden = found.length === 0;
        filter.hidden = items.length <= FIRST_ROWS && text === "";
        more.hidden = found.length <= limit;
        more.textContent = `Show ${Math.min(found.length - limit, MORE_ROWS)} more`;
    }

    function draw() {
        drawRows();
        message.replaceChildren(!table.hidden ? "" : filter.value ? "Nothing matches the filter." : spec.empty);
    }

    async function load() {
        try {
            items = await spec.load();
            draw();
        } catch (error) {
            items = live.error ? items : []; // old rows remain only while the whole page is marked as old
            drawRows();
            message.replaceChildren(trouble(/** @type {Error} */ (error)));
        }
    }

    more.hidden = true;
    return {
        element: card(spec.title, tools.element, spec.intro, filter, table, message, more),
        update(change) {
            if (change.cluster || change.nodes.size + change.vms.size + change.volumes.size > 0) {
                tools.update();
                drawRows();
            }
        },
        close: keepCurrent(load, spec).close,
    };
}

/**
 * Makes one view of several parts.
 * @param {Shown[]} parts
 * @returns {Shown}
 */
export function combined(...parts) {
    return {
        update: (change) => parts.forEach((part) => part.update?.(change)),
        close: () => parts.forEach((part) => part.close?.()),
    };
}

/**
 * Returns a view with a tab, which shows its parts below each other.
 * @param {string} path
 * @param {string} title
 * @param {() => Part[]} makeParts
 * @returns {View}
 */
export function tab(path, title, makeParts) {
    return {
        path, title, listed: true,
        show(root) {
            const parts = makeParts();

            root.append(element("h2", {class: "aloud"}, title), ...parts.map((part) => part.element));
            return combined(...parts);
        },
    };
}

/**
 * Returns the view of one object, at #/KIND/NAME/REST. While the object does not exist, the view only says so.
 * @param {"vm"|"node"|"volume"} kind
 * @param {string} title
 * @param {{path: string, title: string}} parent the view that lists such objects
 * @param {(root: HTMLElement, name: string, rest: string[]) => Shown} showExisting
 * @returns {View}
 */
export function objectView(kind, title, parent, showExisting) {
    return {
        path: kind, title, parent: parent.path,
        show(root, [name = "", ...rest]) {
            /** @type {Shown} */
            let shown = {};
            /** @type {boolean|null} */
            let existed = null;

            /** @param {Change} [change] */
            function update(change) {
                if (existed === (existed = live[`${kind}s`].has(name))) {
                    change && shown.update?.(change);
                    return;
                }
                shown.close?.();
                root.replaceChildren(...existed ? [] : [heading(title, name),
                    element("section", {role: "alert"}, `${title} '${name}' does not exist. `,
                        element("a", {href: place(parent.path)}, `Go to ${parent.title}`))]);
                shown = existed ? showExisting(root, name, rest) : {};
            }

            update();
            return {update, close: () => shown.close?.()};
        },
    };
}
