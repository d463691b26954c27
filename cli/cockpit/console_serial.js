/* console_serial.js - displays a VM's serial console, and sends it the keys. The guest's output always stays text. */
import {COLUMNS, Emulator, HISTORY_LINES} from "./console_emulator.js";
import {element} from "./dom.js";

/** @typedef {import("./console_emulator.js").Cell} Cell */

/** @type {Record<string, string>} */
const KEYS = {
    Enter: "\r", Tab: "\t", Backspace: "\x7f", Escape: "\x1b",
    Home: "\x1b[1~", Insert: "\x1b[2~", Delete: "\x1b[3~", End: "\x1b[4~", PageUp: "\x1b[5~", PageDown: "\x1b[6~",
    F1: "\x1bOP", F2: "\x1bOQ", F3: "\x1bOR", F4: "\x1bOS", F5: "\x1b[15~", F6: "\x1b[17~",
    F7: "\x1b[18~", F8: "\x1b[19~", F9: "\x1b[20~", F10: "\x1b[21~", F11: "\x1b[23~", F12: "\x1b[24~",
};
/** @type {Record<string, string>} */
const ARROWS = {ArrowUp: "A", ArrowDown: "B", ArrowRight: "C", ArrowLeft: "D"};
const EARLY_INPUT_MS = 10000; /* keys that are typed while the console connects are kept this long */

/**
 * Returns what a key sends, or null to leave it to the browser: ordinary text, pasting, and Shift+Tab to leave.
 * @param {KeyboardEvent} event
 * @param {boolean} hasApplicationKeys
 */
function translateKey({key, ctrlKey, altKey, shiftKey, metaKey, isComposing}, hasApplicationKeys) {
    const isClipboardKey = shiftKey && (key === "Insert" || (ctrlKey && /^[cv]$/i.test(key)));

    if (isComposing || metaKey || isClipboardKey || (shiftKey && key === "Tab")) {
        return null;
    }
    if (ctrlKey && !altKey && /^[ @-_a-z]$/.test(key)) { // Windows reports AltGr as Ctrl+Alt
        return String.fromCharCode(key.charCodeAt(0) & 0x1f);
    }
    if (altKey && !ctrlKey && /^[a-z.]$/.test(key)) {
        return `\x1b${key}`;
    }
    return ARROWS[key] ? `\x1b${hasApplicationKeys ? "O" : "["}${ARROWS[key]}` : KEYS[key] || null;
}

/**
 * @param {import("./console_emulator.js").Pen} pen
 * @param {boolean} isCursor
 */
function drawRun(pen, isCursor) {
    const span = element("span", {class: isCursor && "console-cursor"});

    span.style.color = (pen.inverse ? pen.background || "var(--console-ground)" : pen.color) || "";
    span.style.backgroundColor = (pen.inverse ? pen.color || "var(--console-text)" : pen.background) || "";
    span.style.fontWeight = pen.bold ? "bold" : "";
    span.style.textDecoration = pen.underline ? "underline" : "";
    return span;
}

/** @param {Cell} cell */
function isInvisible({text, pen}) {
    return text === " " && !pen.background && !pen.inverse;
}

/**
 * @param {Cell[]} cells
 * @param {number} cursor its column, or -1
 */
function drawLine(cells, cursor = -1) {
    const line = element("div");
    let end = cells.length;

    while (end > cursor + 1 && isInvisible(cells[end - 1])) {
        end--; // so that copied text has no trailing spaces
    }
    for (let from = 0, to = 1; from < end; to++) {
        if (to === end || cells[to].pen !== cells[from].pen || to === cursor || from === cursor) {
            line.appendChild(drawRun(cells[from].pen, from === cursor))
                .append(cells.slice(from, to).map((cell) => cell.text).join(""));
            from = to;
        }
    }
    return line;
}

export class SerialViewer {
    constructor() {
        /** @type {import("./console_session.js").Stream|null} */
        this.stream = null;
        /** What was typed without a stream, and when that began. */
        this.early = {text: "", time: 0};
        this.emulator = new Emulator((text) => this.send(text));
        this.decoder = new TextDecoder();
        this.isDrawPending = false;
        this.history = element("div");
        this.rows = element("div", {}, ...this.emulator.grid.lines.map((cells) => drawLine(cells)));
        // Only an editable element receives composed characters, pasted text and an on-screen keyboard.
        this.input = element("textarea", {
            "aria-label": "Serial console input; Shift+Tab leaves it",
            autocapitalize: "off",
            spellcheck: "false",
            onkeydown: (event) => this.sendKey(event),
            oninput: (event) => event.isComposing || this.sendTypedText(),
        });
        this.input.addEventListener("compositionend", () => this.sendTypedText());
        this.element = element("div", {
            class: "console-serial",
            onclick: () => getSelection()?.toString() || this.focus(),
        }, this.history, this.rows, this.input);
    }

    async load() {
        return null;
    }

    /** @param {import("./console_session.js").Stream} stream */
    attach(stream) {
        this.stream = stream;
        this.dropStaleInput();
        if (this.early.text !== "") {
            this.send(this.early.text);
            this.early.text = "";
        }
    }

    dropStaleInput() {
        if (performance.now() - this.early.time > EARLY_INPUT_MS) {
            this.early = {text: "", time: performance.now()};
        }
    }

    /** @param {Uint8Array} data */
    receive(data) {
        this.emulator.write(this.decoder.decode(data, {stream: true}));
        if (!this.isDrawPending) {
            this.isDrawPending = true;
            requestAnimationFrame(() => this.draw());
        }
    }

    detach() {
        this.stream = null;
    }

    focus() {
        this.input.focus({preventScroll: true});
    }

    /** @param {string} text */
    send(text) {
        if (this.stream) {
            this.stream.send(new TextEncoder().encode(text));
            return;
        }
        this.dropStaleInput();
        this.early = {text: this.early.text + text, time: this.early.text === "" ? performance.now() : this.early.time};
    }

    /** @param {KeyboardEvent} event */
    sendKey(event) {
        const text = translateKey(event, this.emulator.hasApplicationKeys);

        if (text !== null) {
            event.preventDefault();
            this.input.value = "";
            this.send(text);
            this.scrollToEnd();
        }
    }

    sendTypedText() {
        if (this.input.value !== "") {
            this.send(this.input.value.replace(/\n/g, "\r"));
            this.input.value = "";
            this.scrollToEnd();
        }
    }

    scrollToEnd() {
        this.element.scrollTop = this.element.scrollHeight;
    }

    draw() {
        const {grid, showsCursor} = this.emulator;
        const wasAtEnd = this.element.scrollHeight - this.element.scrollTop - this.element.clientHeight < 4;

        this.isDrawPending = false;
        this.history.append(...grid.history.splice(0).map((cells) => drawLine(cells)));
        while (this.history.childElementCount > HISTORY_LINES) {
            this.history.children[0].remove();
        }
        grid.lines.forEach((cells, y) => {
            const line = drawLine(cells, showsCursor && y === grid.y ? Math.min(grid.x, COLUMNS - 1) : -1);

            if (!line.isEqualNode(this.rows.children[y])) { // an untouched line keeps the user's selection
                this.rows.children[y].replaceWith(line);
            }
        });
        if (wasAtEnd) {
            this.scrollToEnd();
        }
    }
}
