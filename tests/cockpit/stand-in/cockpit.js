/* What the page uses of Cockpit's cockpit.js. Its channels lead to ../bridge.py.

   The address can have ?user=NAME, who runs the commands, and ?cockpit=VERSION. */
"use strict";

(() => {
    const query = new URLSearchParams(location.search), user = query.get("user") || "root";
    const channels = new Map(), outgoing = [], events = new EventTarget(), source = new EventSource("/events");
    let session = null, isSending = false, lastId = 0;

    /** For tests and the browser's console. */
    window.stand = {
        /** The commands that the page has run, without "clusterctl" and "--json". */
        asked: [],
        /** Returns the open channels of the commands that have this word. */
        running: (word) => [...channels.values()].filter(({options}) => options.spawn?.includes(word)),
        addToStatus(text) {
            this.running("--changes").forEach((channel) => channel.received(new TextEncoder().encode(text)));
        },
    };

    /** Only one request is in progress at a time, which keeps the messages in order. */
    function flush() {
        if (session && !isSending && outgoing.length > 0) {
            isSending = true;
            fetch(`/${session}`, {method: "POST", body: JSON.stringify(outgoing.splice(0))}).then(() => {
                isSending = false;
                flush();
            });
        }
    }

    class Channel {
        constructor(options) {
            this.id = ++lastId;
            this.options = options;
            this.listeners = {message: [], close: []};
            this.decoder = new TextDecoder();
            channels.set(this.id, this);
            if (options.spawn) {
                window.stand.asked.push(options.spawn.slice(1).filter((word) => word !== "--json"));
            }
            this.control({...options, command: "open", user});
        }

        addEventListener(event, listener) {
            this.listeners[event].push(listener);
        }

        control(message) {
            outgoing.push({...message, channel: this.id});
            flush();
        }

        send(data) {
            const bytes = typeof data === "string" ? new TextEncoder().encode(data) : data;

            this.control({command: "data", data: bytes.toBase64()});
        }

        close(options = {}) {
            this.control({command: "close"});
            this.closed(typeof options === "string" ? {problem: options} : options);
        }

        received(bytes) {
            const data = this.options.binary ? bytes : this.decoder.decode(bytes, {stream: true});

            this.listeners.message.forEach((listener) => listener({}, data));
        }

        closed(options) {
            if (channels.delete(this.id)) {
                this.listeners.close.forEach((listener) => listener({}, options));
            }
        }
    }

    function exceptionOf({problem = null, message, "exit-status": status = null, "exit-signal": signal}) {
        if (!problem && status === 0) {
            return null;
        }
        const ending = signal ? `killed with signal ${signal}` : `exited with code ${status}`;

        return {problem, exit_status: status, message: message?.trim() || problem || `clusterctl ${ending}`};
    }

    function spawn(command, options) {
        const channel = new Channel({...options, payload: "stream", spawn: command});
        const handlers = {done: [], fail: [], stream: []};
        const register = (event) => (handler) => handlers[event].push(handler) && process;
        const process = {
            done: register("done"), fail: register("fail"), stream: register("stream"),
            input: (text) => channel.send(text),
            close: (problem) => channel.close({problem}),
        };
        let printed = "";

        channel.addEventListener("message", (_, text) => {
            printed += handlers.stream.length > 0 ? "" : text;
            handlers.stream.forEach((handler) => handler(text));
        });
        channel.addEventListener("close", (_, closing) => queueMicrotask(() => {
            const exception = exceptionOf(closing);

            handlers[exception ? "fail" : "done"].forEach((handler) =>
                (exception ? handler(exception, printed) : handler(printed)));
        }));
        return process;
    }

    function go(to, options = {}) {
        const path = Array.isArray(to) ? "/" + to.map(encodeURIComponent).join("/") : to;
        const parameters = new URLSearchParams(options).toString();

        location.hash = path + (parameters && `?${parameters}`);
    }

    source.addEventListener("message", ({data}) => {
        const message = JSON.parse(data), channel = channels.get(message.channel);

        if (message.session) {
            session = message.session;
            flush();
        } else if (message.command === "data") {
            channel?.received(Uint8Array.fromBase64(message.data));
        } else {
            channel?.closed(message);
        }
    });
    addEventListener("pagehide", () => source.close());
    addEventListener("hashchange", () => events.dispatchEvent(new Event("locationchanged")));

    window.cockpit = {
        spawn,
        channel: (options) => new Channel(options),
        info: {version: query.get("cockpit") || "287.1"},
        permission: () => Object.assign(new EventTarget(), {allowed: user === "root"}),
        get location() {
            const [path, options = ""] = location.hash.replace(/^#/, "").split("?");

            return {
                path: path.split("/").filter(Boolean).map(decodeURIComponent),
                options: Object.fromEntries(new URLSearchParams(options)),
                go,
                replace: go,
            };
        },
        addEventListener: events.addEventListener.bind(events),
        hidden: false,
        transport: {host: "localhost", wait: (then) => then()},
    };
})();
