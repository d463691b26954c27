/* dom.js - creates DOM elements. Strings are always inserted as text, and are never parsed as HTML. */

/** @typedef {{[name: string]: string|number|boolean|null|undefined|((event: any) => void)}} Attributes */
/** @template T @typedef {{element: Element, set?: (item: T) => void, item?: T}} Row */
/** @typedef {Node|string|number|null|undefined|false} Child */

/**
 * @template {Element} T
 * @param {T} e
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function fill(e, attributes, children) {
    for (const [name, value] of Object.entries(attributes)) {
        if (typeof value === "function") {
            /** @type {any} */ (e)[name] = value;
        } else if (name === "style") {
            /** @type {any} */ (e).style.cssText = value; // Cockpit's security policy forbids the attribute
        } else if (value !== false && value !== null && value !== undefined) {
            e.setAttribute(name, value === true ? "" : String(value));
        }
    }
    for (const child of children) {
        if (child !== null && child !== undefined && child !== false) {
            e.append(child instanceof Node ? child : String(child));
        }
    }
    return e;
}

/**
 * element("button", {class: "danger", onclick: stop}, "Stop ", vm.name)
 *
 * An attribute that is a function is set as a property (a listener), true stands for an empty value, and false, null
 * and undefined for no attribute. Children that are null, undefined or false are left out.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes} [attributes]
 * @param {Child[]} children
 * @returns {HTMLElementTagNameMap[T]}
 */
export function element(tag, attributes = {}, ...children) {
    return fill(document.createElement(tag), attributes, children);
}

/**
 * Like element(), for SVG: svg("rect", {x: 1, y: 2, width: 3, height: 4})
 * @template {keyof SVGElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes} [attributes]
 * @param {Child[]} children
 * @returns {SVGElementTagNameMap[T]}
 */
export function svg(tag, attributes = {}, ...children) {
    return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/**
 * Makes `content` the only child, unless an equal one is shown. This preserves the focus and selected text.
 * @param {Element} parent
 * @param {Element|null} content
 */
export function redraw(parent, content) {
    if (!parent.firstChild?.isEqualNode(content)) {
        parent.replaceChildren(...content ? [content] : []);
    }
}

/**
 * Keeps an element's children in sync with a list. Unchanged rows are not touched, which preserves focus and scrolling:
 *
 *     const draw = children(ul, () => {
 *         const li = element("li");
 *         return {element: li, set: (vm) => (li.textContent = vm.name)};
 *     });
 *     draw(live.vms);
 *
 * @template T
 * @param {Element} parent must have no other children
 * @param {(item: T, key: string) => Row<T>} make creates a row; its `set` is called whenever the item is a new object
 * @returns {(items: Iterable<[string, T]>, again?: Set<string>) => void} keys must be unique; `again` forces a `set`
 */
export function children(parent, make) {
    /** @type {Map<string, Row<T>>} */
    let rows = new Map();

    return (items, again) => {
        /** @type {Map<string, Row<T>>} */
        const next = new Map();
        let at = parent.firstElementChild;

        for (const [key, item] of items) {
            const row = rows.get(key) || make(item, key);

            if (row.item !== item || again?.has(key)) {
                row.item = item;
                row.set?.(item);
            }
            next.set(key, row);
        }
        for (const [key, row] of rows) {
            if (!next.has(key)) {
                at = at && row.element === at ? at.nextElementSibling : at;
                row.element.remove();
            }
        }
        for (const row of next.values()) {
            if (at && row.element === at) {
                at = at.nextElementSibling;
            } else {
                parent.insertBefore(row.element, at);
            }
        }
        rows = next;
    };
}
