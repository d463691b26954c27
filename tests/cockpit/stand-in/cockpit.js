/* cockpit.js - what the page uses of Cockpit's own file of this name, with clusterctl's part played by scenes.js.

   For tests and for the browser's console:
       stand.change({nodes: {set: [...], gone: []}})   clusterctl says that this has changed
       stand.line({error: {...}}), stand.end()         ... or anything else, or ends
       stand.answers["vm stop web1"] = {operation: {}} what a command answers: a value, a function of the words, a list
                                                       of lines, or {error: {...}}
       stand.asked                                     the commands that the page has run
       stand.terminal                                  the last process on a terminal, with the text `typed` into it
       stand.hold = true                               such a process runs until stand.terminal.finish() or Ctrl+C */
"use strict";

const stand = {
    scene: new URLSearchParams(location.search).get("scene") || "three",
    /** @type {string[][]} */
    asked: [],
    /** @type {Record<string, any>} */
    answers: {},
    /** @type {any} */
    status: null,
    /** @type {Set<any>} processes that go on */
    streams: new Set(),
    /** the number of open consoles */
    consoles: 0,
    line(value) {
        this.streams.forEach((p) => p.say(value));
    },
    change(changes) {
        this.line({changes});
    },
    end(exception = {message: "clusterctl was terminated", problem: "terminated"}) {
        [...this.streams].forEach((p) => p.finish(exception));
    },
};

/** A process as cockpit.spawn has it. */
class Process {
    constructor() {
        this.then = {done: [], fail: [], stream: []};
        this.printed = "";
        this.ended = null;
    }

    on(what, each) {
        this.then[what].push(each);
        return this;
    }

    done(each) {
        return this.on("done", each);
    }

    fail(each) {
        return this.on("fail", each);
    }

    stream(each) {
        return this.on("stream", each);
    }

    say(value, indent = 0) { // clusterctl prints an error that ends it over several lines
        this.print(JSON.stringify(value, null, indent) + "\n");
    }

    input(text) {
        this.typed = (this.typed || "") + text;
        this.reads?.(text);
    }

    print(text) {
        if (this.then.stream.length) {
            this.then.stream.forEach((each) => each(text));
        } else {
            this.printed += text;
        }
    }

    finish(exception = null) {
        if (!this.ended) {
            this.ended = true;
            stand.streams.delete(this);
            this.then[exception ? "fail" : "done"].forEach((each) =>
                (exception ? each(exception, this.printed) : each(this.printed)));
        }
    }

    close(problem) {
        this.finish({message: problem || "closed", problem: problem || "closed"});
    }
}

/** A command that runs without --json, on a terminal. Its answer in stand.answers is an error or a text. */
function playOnTerminal(process, words) {
    const answer = stand.answers[words.slice(0, 2).join(" ")], asks = !words.includes("--dry-run") && question(words);
    const fail = ({message, hint}) => {
        process.print(`clusterctl: ${message}\r\n${hint ? `hint: ${hint}\r\n` : ""}`);
        process.finish({message: "clusterctl exited with code 4", exit_status: 4});
    };
    const work = () => {
        process.print(`\rcopying: 10 %\x1b[K\rcopying: 42 %\x1b[K`);
        if (!stand.hold || words.includes("--dry-run")) {
            process.print(`\r\x1b[K${answer || `${words.includes("--dry-run") ? "would run" : "ran"} ${words[0]}`}\r\n`);
            process.finish();
        }
    };

    stand.terminal = process;
    process.reads = (text) => {
        process.print(text === "\x03" ? "^C\r\n" : text.replace("\n", "\r\n"));
        text === "y\n" ? work() : fail({message: "the command was cancelled"});
    };
    answer?.error ? fail(answer.error) : asks ? process.print(`${asks} Continue? [y/N] `) : work();
}

function play(process, words) {
    const refusal = refusals[stand.scene], key = words.join(" ");
    let answer = stand.answers[key] ?? stand.answers[words.slice(0, 2).join(" ")] ?? stand.answers[words[0]];

    if (refusal && key !== "commands") {
        if (refusal.error) {
            process.say({error: refusal.error}, 2);
        }
        process.finish({message: refusal.error ? "clusterctl exited with code " + refusal.status : "not found",
            problem: refusal.problem || null, exit_status: refusal.status || null});
        return;
    }
    if (key === "status --changes") {
        stand.streams.add(process);
        process.say({status: stand.status});
        return;
    }
    answer = typeof answer === "function" ? answer(words) : answer ?? usual(words, stand.status);
    (Array.isArray(answer) ? answer : [answer]).forEach((line) => process.say(line));
    if (words.includes("--follow")) {
        return;
    }
    process.finish(answer.error ? {message: "clusterctl exited with code 1", exit_status: 1} : null);
}

const events = new EventTarget();

window.cockpit = {
    spawn(command, {pty}) {
        const process = new Process(), words = command.filter((w) => w !== "clusterctl" && w !== "--json");

        stand.asked.push(words);
        setTimeout(pty ? playOnTerminal : play, 0, process, words);
        return process;
    },
    channel({path, spawn}) {
        const listeners = {};

        if (spawn) { // a console, which stays silent
            stand.consoles++;
            return {addEventListener() {}, send() {}, close: () => stand.consoles--};
        }
        setTimeout(() => {
            [["images", "directory"], ["debian.iso", "file"]].forEach(([name, type]) => path.endsWith("/vol1/") &&
                listeners.message({}, JSON.stringify({event: "present", path: name, type})));
            listeners.close();
        });
        return {addEventListener: (event, each) => (listeners[event] = each)};
    },
    info: {version: new URLSearchParams(location.search).get("cockpit") || "287.1"},
    permission() {
        return Object.assign(new EventTarget(), {allowed: !["denied", "looks", "operator"].includes(stand.scene)});
    },
    get location() {
        const [path, options] = location.hash.replace(/^#/, "").split("?");

        return {
            path: path.split("/").filter(Boolean).map(decodeURIComponent),
            options: Object.fromEntries(new URLSearchParams(options || "")),
            go(to, also = {}) {
                const query = new URLSearchParams(also).toString();

                location.hash = (Array.isArray(to) ? "/" + to.map(encodeURIComponent).join("/") : to) + (query && "?" + query);
            },
        };
    },
    addEventListener: events.addEventListener.bind(events),
    hidden: false,
    transport: {host: "localhost", wait: (then) => then()},
};
window.addEventListener("hashchange", () => events.dispatchEvent(new Event("locationchanged")));
stand.status = refusals[stand.scene] ? null : scenes[stand.scene]();
window.stand = stand;
