/* dialog.js - modal dialogs. The browser keeps the focus inside a dialog, and Escape closes it. */
import {element} from "./dom.js";

let opened = 0;

/**
 * After a dialog closes, returns the focus to the previous element, or else to its redrawn replacement or its menu.
 * @param {Element|null} was
 * @param {Element|null|undefined} menu
 */
function giveBack(was, menu) {
    const same = was instanceof HTMLElement && was.dataset.key
        ? document.querySelector(`[data-key="${CSS.escape(was.dataset.key)}"]`) : null;
    const to = was?.isConnected ? was : same || (menu?.isConnected ? menu : document.querySelector("main"));

    if (to instanceof HTMLElement) {
        to.focus({preventScroll: true});
    }
}

/**
 * @param {string} title
 * @returns {Dialog} the caller fills in the content and the buttons
 */
export function dialog(title) {
    const was = document.activeElement, menu = was?.closest("details")?.querySelector("summary");
    const id = `dialog-${++opened}`;
    const body = element("div", {class: "dialog-body"}), foot = element("div", {class: "dialog-foot"});
    const box = element("dialog", {"aria-labelledby": id},
        element("h2", {id, tabindex: -1, autofocus: true}, title), body, foot);
    /** @type {Dialog} */
    const made = {
        title, body, foot,
        closed: () => {},
        reword: (error) => error,
        close: () => box.close(),
        open() {
            document.body.append(box);
            box.showModal();
        },
    };

    box.onclose = () => {
        box.remove();
        made.closed();
        giveBack(was, menu);
    };
    made.open();
    return made;
}

/**
 * @param {string} label
 * @param {() => void} onclick
 * @param {"primary"|"danger"|"link"} [style]
 */
export const button = (label, onclick, style) => element("button", {type: "button", class: style, onclick}, label);
