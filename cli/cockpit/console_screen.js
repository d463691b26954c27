/* console_screen.js - shows a VM's screen with noVNC, which the build copies into novnc/. */
import {element} from "./dom.js";

const NOVNC = "./novnc/core/rfb.js";

/** @typedef {import("./console_session.js").Stream} Stream */

/**
 * What noVNC accepts in place of a WebSocket.
 * @param {Stream} stream
 * @returns {any}
 */
function socketFor(stream) {
    return {
        binaryType: "arraybuffer",
        protocol: "",
        readyState: "open",
        onopen: null,
        onmessage: null,
        onerror: null,
        onclose: null,
        send: (/** @type {Uint8Array} */ data) => stream.send(data.slice()), // noVNC reuses its buffer
        close: stream.close,
    };
}

export class ScreenViewer {
    constructor() {
        this.element = element("div", {class: "console-screen", tabindex: -1});
        /** @type {any} noVNC's class */
        this.RFB = null;
        /** @type {any} */
        this.rfb = null;
        /** @type {any} */
        this.socket = null;
        this.isScaled = true;
    }

    /** @returns {Promise<import("./console_session.js").Failure|null>} why the viewer cannot be used */
    async load() {
        try {
            this.RFB = (await import(NOVNC)).default;
            return null;
        } catch (error) {
            return {
                message: "this build of clusterd does not include noVNC, which displays the screen",
                hint: "build clusterd with the package novnc installed, or use a VNC viewer: clusterctl vm screen VM",
            };
        }
    }

    /** @param {Stream} stream */
    attach(stream) {
        this.socket = socketFor(stream);
        this.rfb = new this.RFB(this.element, this.socket);
        this.rfb.background = "transparent";
        this.rfb.scaleViewport = this.isScaled;
        this.rfb.addEventListener("connect", () => document.activeElement === this.element && this.focus());
    }

    /** @param {Uint8Array} data */
    receive(data) {
        this.socket.onmessage({data});
    }

    detach() {
        if (this.element.contains(document.activeElement)) {
            this.element.focus({preventScroll: true}); // the next connection then gets the keyboard
        }
        this.socket.readyState = "closed";
        this.rfb.disconnect();
        this.socket.onclose({});
        this.rfb = null;
    }

    focus() {
        (this.rfb || this.element).focus({preventScroll: true});
    }

    /** @param {boolean} isScaled */
    setScaled(isScaled) {
        this.isScaled = isScaled;
        if (this.rfb) {
            this.rfb.scaleViewport = isScaled;
        }
    }

    sendCtrlAltDel() {
        this.rfb?.sendCtrlAltDel();
    }
}
