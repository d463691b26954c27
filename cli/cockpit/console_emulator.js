/*
 * console_emulator.js - a VT220-style terminal with colours, without a display. It suffices for shells, editors, boot
 * loaders and installers. Each character takes one cell, and unknown sequences are ignored.
 *
 * Debian 12's xterm.js does not load in a browser, and term.js needs inline styles, which Cockpit forbids.
 */
export const COLUMNS = 80, ROWS = 24; // a serial line cannot report a size, so guests assume this one
export const HISTORY_LINES = 1000;
const PARAMETERS_MAX = 64;

/**
 * Cells and pens are shared, and never modified.
 * @typedef {{color?: string, background?: string, bold?: boolean, underline?: boolean, inverse?: boolean}} Pen
 * @typedef {{text: string, pen: Pen}} Cell
 */

const BASIC_COLORS = [
    "#000000", "#e5534b", "#57ab5a", "#c69026", "#3b78d8", "#b083f0", "#39c5cf", "#d2d2d2",
    "#777777", "#ff8a80", "#7cc674", "#f4c145", "#73bcf7", "#dcbdfb", "#56d4dd", "#ffffff",
];
/** DEC's line-drawing characters for "`" to "~". */
const LINE_DRAWING = "◆▒␉␌␍␊°±␤␋┘┐┌└┼⎺⎻─⎼⎽├┤┴┬│≤≥π≠£·";
/** @type {Record<number, Pen>} */
const PEN_CHANGES = {
    1: {bold: true}, 4: {underline: true}, 7: {inverse: true},
    22: {bold: false}, 24: {underline: false}, 27: {inverse: false},
    39: {color: undefined}, 49: {background: undefined},
};

/** @param {number} n one of xterm's 256 colours */
function indexedColor(n) {
    if (n < 16) {
        return BASIC_COLORS[n];
    }
    const cube = [36, 6, 1].map((weight) => Math.floor((n - 16) / weight) % 6).map((i) => i && 55 + 40 * i);

    return `rgb(${n < 232 ? cube : Array(3).fill(8 + 10 * (n - 232))})`;
}

/**
 * Removes one attribute from the parameters of the sequence SGR, and returns the changed pen.
 * @param {Pen} pen
 * @param {number[]} codes
 * @returns {Pen}
 */
function applyAttribute(pen, codes) {
    const code = codes.shift() || 0, tens = Math.floor(code / 10);
    const key = tens === 3 || tens === 9 ? "color" : "background";

    if (code === 38 || code === 48) {
        return {...pen, [key]: codes.shift() === 5 ? indexedColor(codes.shift() || 0) : `rgb(${codes.splice(0, 3)})`};
    }
    if ([3, 4, 9, 10].includes(tens) && code % 10 < 8) {
        return {...pen, [key]: BASIC_COLORS[code % 10 + (tens >= 9 ? 8 : 0)]};
    }
    return code === 0 ? {} : {...pen, ...PEN_CHANGES[code]};
}

/** @param {number} value @param {number} low @param {number} high */
function clamp(value, low, high) {
    return Math.min(Math.max(value, low), high);
}

/** The cells and the cursor. */
class Grid {
    constructor() {
        /** @type {Pen} */
        this.pen = {};
        this.lines = Array.from({length: ROWS}, () => this.blanks(COLUMNS));
        /** @type {Cell[][]|null} the normal lines, while a program uses the alternate screen */
        this.normalLines = null;
        /** @type {Cell[][]} lines that have scrolled out at the top; the display removes them */
        this.history = [];
        /** COLUMNS after the last column was written: the next character then begins a new line. */
        this.x = 0;
        this.y = 0;
        this.saved = {x: 0, y: 0, pen: this.pen};
        /** The scrolling region, inclusive. */
        this.top = 0;
        this.bottom = ROWS - 1;
        this.wraps = true;
        this.inserts = false;
    }

    /** @param {number} count @returns {Cell[]} */
    blanks(count) {
        return Array(count).fill({text: " ", pen: {background: this.pen.background}});
    }

    /** @param {number} x @param {number} y */
    moveTo(x, y) {
        this.x = clamp(x, 0, COLUMNS - 1);
        this.y = clamp(y, 0, ROWS - 1);
    }

    /** @param {string} text one character */
    print(text) {
        if (this.x === COLUMNS && this.wraps) {
            this.x = 0;
            this.lineFeed();
        }
        this.x = Math.min(this.x, COLUMNS - 1);
        if (this.inserts) {
            this.shiftCells(1);
        }
        this.lines[this.y][this.x++] = {text, pen: this.pen};
    }

    lineFeed() {
        if (this.y !== this.bottom) {
            this.y = Math.min(this.y + 1, ROWS - 1);
            return;
        }
        if (this.top === 0 && !this.normalLines) {
            this.history.push(this.lines[0]);
            this.history.splice(0, this.history.length - HISTORY_LINES);
        }
        this.shiftLines(this.top, -1);
    }

    reverseLineFeed() {
        this.y === this.top ? this.shiftLines(this.top, 1) : this.moveTo(this.x, this.y - 1);
    }

    /**
     * Moves the lines from `first` to the end of the scrolling region down, or up if `count` is negative.
     * @param {number} first
     * @param {number} count
     */
    shiftLines(first, count) {
        for (let i = 0; i < Math.min(Math.abs(count), ROWS) && first >= this.top && first <= this.bottom; i++) {
            this.lines.splice(count > 0 ? this.bottom : first, 1);
            this.lines.splice(count > 0 ? first : this.bottom, 0, this.blanks(COLUMNS));
        }
    }

    /** @param {number} count moves the rest of the line to the right, or to the left if it is negative */
    shiftCells(count) {
        const line = this.lines[this.y], blanks = this.blanks(Math.min(Math.abs(count), COLUMNS));
        const rest = count > 0 ? [...blanks, ...line.slice(this.x)] : [...line.slice(this.x - count), ...blanks];

        this.lines[this.y] = [...line.slice(0, this.x), ...rest].slice(0, COLUMNS);
    }

    /** @param {number} from @param {number} to exclusive @param {number} y */
    eraseCells(from, to, y = this.y) {
        this.lines[y].fill(this.blanks(1)[0], from, to);
    }

    /** @param {number} part 0: after the cursor; 1: before it; otherwise all */
    eraseLine(part) {
        this.eraseCells(part === 0 ? this.x : 0, part === 1 ? this.x + 1 : COLUMNS);
    }

    /** @param {number} part as for eraseLine() */
    eraseScreen(part) {
        this.eraseLine(part);
        for (let y = part === 0 ? this.y + 1 : 0; y < (part === 1 ? this.y : ROWS); y++) {
            this.eraseCells(0, COLUMNS, y);
        }
    }

    /** @param {number} top @param {number} bottom */
    setRegion(top, bottom) {
        if (top < bottom) {
            Object.assign(this, {top, bottom, x: 0, y: 0});
        }
    }

    saveCursor() {
        this.saved = {x: this.x, y: this.y, pen: this.pen};
    }

    restoreCursor() {
        Object.assign(this, this.saved);
    }

    /** @param {boolean} isAlternate */
    switchScreen(isAlternate) {
        if (isAlternate && !this.normalLines) {
            this.saveCursor();
            this.normalLines = this.lines;
            this.lines = this.lines.map(() => this.blanks(COLUMNS));
        } else if (!isAlternate && this.normalLines) {
            this.lines = this.normalLines;
            this.normalLines = null;
            this.restoreCursor();
        }
    }
}

/**
 * Control sequences by their final character. `n` is the first parameter, but at least 1.
 * @type {Record<string, (grid: Grid, n: number, parameters: number[]) => void>}
 */
const SEQUENCES = {
    "@": (g, n) => g.shiftCells(n),
    A: (g, n) => g.moveTo(g.x, g.y - n),
    B: (g, n) => g.moveTo(g.x, g.y + n),
    C: (g, n) => g.moveTo(g.x + n, g.y),
    D: (g, n) => g.moveTo(Math.min(g.x, COLUMNS - 1) - n, g.y),
    E: (g, n) => g.moveTo(0, g.y + n),
    F: (g, n) => g.moveTo(0, g.y - n),
    G: (g, n) => g.moveTo(n - 1, g.y),
    H: (g, n, [, column]) => g.moveTo((column || 1) - 1, n - 1),
    J: (g, _, [part]) => part < 3 && g.eraseScreen(part),
    K: (g, _, [part]) => g.eraseLine(part),
    L: (g, n) => g.shiftLines(g.y, n),
    M: (g, n) => g.shiftLines(g.y, -n),
    P: (g, n) => g.shiftCells(-n),
    S: (g, n) => g.shiftLines(g.top, -n),
    T: (g, n) => g.shiftLines(g.top, n),
    X: (g, n) => g.eraseCells(g.x, g.x + n),
    d: (g, n) => g.moveTo(g.x, n - 1),
    f: (g, n, parameters) => SEQUENCES.H(g, n, parameters),
    m: (g, _, codes) => {
        while (codes.length > 0) {
            g.pen = applyAttribute(g.pen, codes);
        }
    },
    r: (g, n, [, bottom]) => g.setRegion(n - 1, Math.min(bottom || ROWS, ROWS) - 1),
    s: (g) => g.saveCursor(),
    u: (g) => g.restoreCursor(),
};

/** @type {Record<string, (grid: Grid) => void>} */
const CONTROLS = {
    "\b": (g) => SEQUENCES.D(g, 1, []),
    "\t": (g) => g.moveTo(g.x - g.x % 8 + 8, g.y),
    "\n": (g) => g.lineFeed(),
    "\v": (g) => g.lineFeed(),
    "\f": (g) => g.lineFeed(),
    "\r": (g) => g.moveTo(0, g.y),
};

/** @type {Record<string, (grid: Grid) => void>} by the character after ESC */
const ESCAPES = {
    7: (g) => g.saveCursor(),
    8: (g) => g.restoreCursor(),
    D: (g) => g.lineFeed(),
    E: (g) => {
        g.lineFeed();
        g.moveTo(0, g.y);
    },
    M: (g) => g.reverseLineFeed(),
};

export class Emulator {
    /** @param {(text: string) => void} reply sends an answer to the guest */
    constructor(reply) {
        this.reply = reply;
        this.grid = new Grid();
        /** @type {"text"|"escape"|"sequence"|"string"} */
        this.state = "text";
        /** The characters of the unfinished escape or control sequence. */
        this.pending = "";
        this.showsCursor = true;
        this.hasApplicationKeys = false;
        /** For the character sets G0 and G1. */
        this.drawsLines = [false, false];
        this.characterSet = 0;
    }

    /** @param {string} text the guest's output */
    write(text) {
        for (const c of text) {
            if (c < " " || (c >= "\x7f" && c <= "\x9f")) {
                this.control(c);
            } else if (this.state === "text") {
                this.grid.print((this.drawsLines[this.characterSet] && LINE_DRAWING[c.charCodeAt(0) - 0x60]) || c);
            } else if (this.state !== "string") {
                this.continueSequence(c);
            }
        }
    }

    /** @param {string} c */
    control(c) {
        if (c === "\x1b") {
            this.state = "escape";
            this.pending = "";
        } else if (c === "\x0e" || c === "\x0f") {
            this.characterSet = c === "\x0e" ? 1 : 0;
        } else if (this.state === "string" || c === "\x18" || c === "\x1a") {
            this.state = "text"; // not only BEL ends a string, so that line noise cannot hide all further output
        } else {
            CONTROLS[c]?.(this.grid);
        }
    }

    /** @param {string} c */
    continueSequence(c) {
        const isEscape = this.state === "escape";

        if (c < (isEscape ? "0" : "@")) {
            this.pending = (this.pending + c).slice(0, PARAMETERS_MAX);
            return;
        }
        this.state = "text";
        isEscape ? this.finishEscape(c) : this.finishSequence(c);
    }

    /** @param {string} final */
    finishEscape(final) {
        if (this.pending === "(" || this.pending === ")") {
            this.drawsLines[this.pending === "(" ? 0 : 1] = final === "0";
        } else if (this.pending !== "") {
            return;
        } else if (final === "[") {
            this.state = "sequence";
        } else if ("]PX^_".includes(final)) {
            this.state = "string";
        } else if (final === "c") {
            const history = this.grid.history;

            Object.assign(this, new Emulator(this.reply)).grid.history = history;
        } else {
            ESCAPES[final]?.(this.grid);
        }
    }

    /** @param {string} final */
    finishSequence(final) {
        const [, prefix, digits] = /^(\??)([0-9;]*)$/.exec(this.pending) || [];

        if (digits === undefined) {
            return;
        }
        const parameters = digits.split(";").map((text) => Math.min(Number(text), 9999));

        if (final === "h" || final === "l") {
            parameters.forEach((mode) => this.setMode(prefix + mode, final === "h"));
        } else if (prefix !== "") {
            return;
        } else if (final === "n" && parameters[0] === 6) {
            this.reply(`\x1b[${this.grid.y + 1};${Math.min(this.grid.x + 1, COLUMNS)}R`);
        } else {
            SEQUENCES[final]?.(this.grid, parameters[0] || 1, parameters);
        }
    }

    /** @param {string} mode @param {boolean} isSet */
    setMode(mode, isSet) {
        if (mode === "4") {
            this.grid.inserts = isSet;
        } else if (mode === "?1") {
            this.hasApplicationKeys = isSet;
        } else if (mode === "?7") {
            this.grid.wraps = isSet;
        } else if (mode === "?25") {
            this.showsCursor = isSet;
        } else if (["?47", "?1047", "?1049"].includes(mode)) {
            this.grid.switchScreen(isSet);
        }
    }
}
