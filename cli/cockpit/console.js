/* console.js - a VM's screen and serial console, as two tabs. */
import {ScreenViewer} from "./console_screen.js";
import {SerialViewer} from "./console_serial.js";
import {Session} from "./console_session.js";
import {element} from "./dom.js";

/** @typedef {import("./console_session.js").Status} Status */

const STATE_TEXT = {connecting: "Connecting…", connected: "Connected", waiting: "Not running", failed: "Disconnected"};

/** @param {string} text */
function capitalize(text) {
    return text.charAt(0).toUpperCase() + text.slice(1);
}

/** @param {string} label @param {() => void} onclick */
function button(label, onclick) {
    return element("button", {type: "button", onclick}, label);
}

/** One console. It connects when its tab is first selected, and then stays connected. */
class Tab {
    /**
     * @param {string} label
     * @param {"screen"|"console"} command
     * @param {string} vmName
     * @param {ScreenViewer|SerialViewer} viewer
     * @param {() => void} changed
     */
    constructor(label, command, vmName, viewer, changed) {
        this.viewer = viewer;
        this.changed = changed;
        this.session = new Session(command, vmName, viewer, (status) => this.show(status));
        /** @type {Status} */
        this.status = {state: "connecting"};
        /** @type {"new"|"started"|"closed"} */
        this.phase = "new";
        this.button = element("button", {type: "button", role: "tab"}, label);
        this.message = element("div", {class: "console-message", role: "alert", hidden: true});
        this.panel = element("div", {class: "console-panel", role: "tabpanel", "aria-label": label},
            viewer.element, this.message);
    }

    /** @param {boolean} isSelected */
    async select(isSelected) {
        this.button.setAttribute("aria-selected", String(isSelected));
        this.panel.hidden = !isSelected;
        if (!isSelected || this.phase !== "new") {
            return;
        }
        this.phase = "started";
        const failure = await this.viewer.load();

        if (failure) {
            this.show({state: "failed", ...failure}, false);
        } else if (this.phase === "started") {
            this.session.start();
        }
    }

    close() {
        this.phase = "closed";
        this.session.stop();
    }

    /** @param {Status} status */
    show(status, canRetry = status.state === "failed") {
        if (JSON.stringify(status) === JSON.stringify(this.status)) {
            return;
        }
        const {message, hint} = status;
        const retry = (/** @type {string[]} */ ...options) => {
            this.session.start(...options);
            this.viewer.focus();
        };

        this.status = status;
        this.message.hidden = !message;
        this.message.replaceChildren(element("div", {},
            element("p", {}, capitalize(message || "")),
            hint && element("p", {class: "console-hint"}, capitalize(hint)),
            canRetry && button("Connect again", () => retry()),
            hint?.endsWith(" --force") && button("Disconnect the other session", () => retry("--force"))));
        this.changed();
    }
}

/**
 * @param {string} vmName
 * @returns {{element: HTMLElement, close(): void}}
 */
export function consoleView(vmName) {
    const screenViewer = new ScreenViewer();
    const screen = new Tab("Screen", "screen", vmName, screenViewer, drawToolbar);
    const serial = new Tab("Serial", "console", vmName, new SerialViewer(), drawToolbar);
    const state = element("span", {role: "status"});
    const ctrlAltDel = tool(() => screenViewer.sendCtrlAltDel(), "Ctrl+Alt+Del");
    const scale = tool(() => screenViewer.setScaled(!screenViewer.isScaled));
    const fullScreen = tool(() => (isFullScreen() ? document.exitFullscreen() : root.requestFullscreen()));
    const root = element("div", {class: "console", onfullscreenchange: drawToolbar},
        element("div", {class: "console-toolbar"},
            element("div", {role: "tablist", "aria-label": "Consoles"}, screen.button, serial.button),
            state,
            element("div", {class: "console-tools"}, ctrlAltDel, scale, fullScreen)),
        screen.panel, serial.panel);
    let current = screen;

    /** @returns {boolean} */
    function isFullScreen() {
        return document.fullscreenElement === root;
    }

    /**
     * A button that gives the keyboard back to the guest.
     * @param {() => void} action
     */
    function tool(action, label = "") {
        return button(label, () => {
            action();
            drawToolbar();
            current.viewer.focus();
        });
    }

    function drawToolbar() {
        const now = current.status.state;

        state.className = `console-state ${now}`;
        // An idle serial line is silent, so the page cannot tell when it is connected.
        state.textContent = current === serial && now === "connecting" ? "Press Enter for a prompt" : STATE_TEXT[now];
        ctrlAltDel.hidden = scale.hidden = current !== screen;
        ctrlAltDel.disabled = scale.disabled = now !== "connected";
        scale.textContent = screenViewer.isScaled ? "Actual size" : "Scale to fit";
        fullScreen.textContent = isFullScreen() ? "Exit full screen" : "Full screen";
        fullScreen.hidden = !document.fullscreenEnabled;
    }

    /** @param {Tab} tab */
    function select(tab) {
        current = tab;
        screen.select(tab === screen);
        serial.select(tab === serial);
        drawToolbar();
    }

    for (const tab of [screen, serial]) {
        tab.button.onclick = () => {
            select(tab);
            tab.viewer.focus();
        };
    }
    select(screen);
    return {
        element: root,
        close() {
            screen.close();
            serial.close();
        },
    };
}
