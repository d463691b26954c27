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
 * @param {() => void} closed
 * @returns {{body: HTMLElement, foot: HTMLElement, close: () => void}} the caller fills in the content and the buttons
 */
export function dialog(title, closed) {
    const was = document.activeElement, menu = was?.closest("details")?.querySelector("summary");
    const id = `dialog-${++opened}`;
    const body = element("div", {class: "dialog-body"}), foot = element("div", {class: "dialog-foot"});
    const box = element("dialog", {"aria-labelledby": id},
        element("h2", {id, tabindex: -1, autofocus: true}, title), body, foot);

    box.onclose = () => {
        box.remove();
        closed();
        giveBack(was, menu);
    };
    document.body.append(box);
    box.showModal();
    return {body, foot, close: () => box.close()};
}

/**
 * Renders an error from clusterctl, with its hint.
 * @param {{message: string, hint?: string|null}} error
 */
export function trouble(error) {
    return element("div", {class: "trouble", role: "alert"},
        element("p", {}, error.message), error.hint && element("p", {class: "hint"}, "hint: ", error.hint));
}
