/* listing.js - a card with a table of objects, such as rules or a VM's disks, and the buttons for them. */
import {offer, toolbar} from "./actions.js";
import {button} from "./dialog.js";
import {children, element} from "./dom.js";
import {trouble} from "./hints.js";
import {gently} from "./moments.js";

const FIRST_ROWS = 10, MORE_ROWS = 200;
const REFRESH_MS = 3000;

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
    let limit = spec.rows || FIRST_ROWS, isOpen = true, isLoading = false, isStale = false;

    function draw() {
        const text = filter.value.toLowerCase();
        const found = items.filter((item) => JSON.stringify(Object.values(Object(item))).toLowerCase().includes(text));

        arrange(found.slice(0, limit).map((item) => [spec.key(item), item]));
        table.hidden = found.length === 0;
        filter.hidden = items.length <= FIRST_ROWS && text === "";
        more.hidden = found.length <= limit;
        more.textContent = `Show ${Math.min(found.length - limit, MORE_ROWS)} more`;
        message.replaceChildren(found.length > 0 ? "" : text ? "Nothing matches the filter." : spec.empty);
    }

    async function load() {
        isStale = true;
        if (isLoading) {
            return;
        }
        for (isLoading = true; isStale && isOpen;) {
            isStale = false;
            try {
                items = await spec.load();
                draw();
            } catch (error) {
                message.replaceChildren(trouble(/** @type {Error} */ (error)));
            }
        }
        isLoading = false;
    }

    const loadSoon = gently(load, spec.refreshMs || REFRESH_MS);
    const timer = spec.polls ? setInterval(() => cockpit.hidden || loadSoon(), REFRESH_MS) : undefined;

    more.hidden = true;
    loadSoon();
    return {
        element: card(spec.title, tools.element, spec.intro, filter, table, message, more),
        update(change) {
            tools.update();
            if (change.command) {
                load();
            } else if (spec.isAffected?.(change) ?? change.cluster) {
                loadSoon();
            }
        },
        close() {
            isOpen = false;
            clearInterval(timer);
        },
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
