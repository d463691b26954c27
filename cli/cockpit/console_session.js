/* console_session.js - keeps one of a VM's consoles connected, across migrations and restarts of the VM. */
import {call} from "./clusterctl.js";

const POLL_MS = 2000; // how often the VM's state is checked while its console is closed
const RECONNECT_MS = 300;
const STABLE_MS = 5000; // connections that keep closing sooner are not retried forever
const RETRIES = 5; // attempts after a working connection has closed, enough for a restart of clusterd
const UNREACHABLE = 6; // exit status of clusterctl

/**
 * @typedef {object} Stream
 * @property {(data: Uint8Array) => void} send
 * @property {() => void} close
 *
 * @typedef {object} Viewer
 * @property {(stream: Stream) => void} attach begins a new connection
 * @property {(data: Uint8Array) => void} receive
 * @property {() => void} detach
 *
 * @typedef {{message: string, hint?: string|null}} Failure
 * @typedef {{state: "connecting"|"connected"|"waiting"|"failed"} & Partial<Failure>} Status
 */

/**
 * @param {{message?: string, problem?: string}} closing Cockpit's options for the closed channel
 * @returns {Failure}
 */
function failureOf(closing) {
    const [message, hint] = (closing.message || "").trim().replace(/^clusterctl: /, "").split("\nhint: ");

    return {message: message || `the connection was closed${closing.problem ? ` (${closing.problem})` : ""}`, hint};
}

export class Session {
    /**
     * @param {"screen"|"console"} command the word after `clusterctl vm`
     * @param {string} vmName
     * @param {Viewer} viewer
     * @param {(status: Status) => void} report
     */
    constructor(command, vmName, viewer, report) {
        this.command = command;
        this.vmName = vmName;
        this.viewer = viewer;
        this.report = report;
        /** @type {any} */
        this.channel = null;
        this.timer = 0;
        /** Increases at each stop(), so that late replies are ignored. */
        this.generation = 0;
        /** The VM's state at the last attempt. Another attempt is useless until it changes. */
        this.attempted = "";
        this.retries = 0;
        this.hasBeenOpen = false;
    }

    /** @param {string[]} options for the first attempt, such as --force */
    start(...options) {
        this.stop();
        this.attempted = "";
        this.retries = 0;
        this.report({state: "connecting"});
        this.check(options);
    }

    stop() {
        const channel = this.channel;

        this.generation++;
        clearTimeout(this.timer);
        this.channel = null;
        if (channel) {
            channel.close("terminated");
            this.viewer.detach();
        }
    }

    /** @param {number} ms */
    checkAfter(ms) {
        this.timer = window.setTimeout(() => (cockpit.hidden ? this.checkAfter(POLL_MS) : this.check([])), ms);
    }

    /**
     * Connects if the VM is running, and something has changed since the last attempt.
     * @param {string[]} options
     */
    async check(options) {
        const generation = this.generation;
        const vm = await call("vm", "show", "--", this.vmName)
            .catch((/** @type {import("./clusterctl.js").Refusal} */ error) => error);

        if (generation !== this.generation) {
            return;
        }
        const situation = vm instanceof Error ? "" : JSON.stringify([vm.state, vm.node, vm.operation]);

        if (vm instanceof Error) {
            this.report({state: "failed", message: vm.message, hint: vm.hint});
        } else if (!vm.node) {
            this.report({state: "waiting", message: `The VM is ${vm.state}. Its console opens when it runs.`});
        } else if (situation !== this.attempted) {
            this.attempted = situation;
            this.connect(options);
            return;
        }
        this.attempted = situation;
        this.checkAfter(POLL_MS);
    }

    /** @param {string[]} options */
    connect(options) {
        const channel = /** @type {any} */ (cockpit).channel({
            payload: "stream",
            spawn: ["clusterctl", "vm", this.command, "--stdio", ...options, "--", this.vmName],
            binary: true,
            err: "message",
            superuser: "try",
        });
        const began = performance.now();
        let hasData = false;

        this.channel = channel;
        this.report({state: "connecting"});
        channel.addEventListener("message", (/** @type {Event} */ _, /** @type {Uint8Array} */ data) => {
            if (this.channel !== channel) {
                return;
            }
            if (!hasData) {
                hasData = true;
                this.report({state: "connected"});
            }
            this.viewer.receive(data);
        });
        channel.addEventListener("close", (/** @type {Event} */ _, /** @type {any} */ closing) => {
            if (this.channel === channel) {
                this.closed(closing, performance.now() - began);
            }
        });
        this.viewer.attach({
            send: (data) => this.channel === channel && channel.send(data),
            close: () => this.channel === channel && channel.close("terminated"),
        });
    }

    /**
     * @param {any} closing Cockpit's options for the closed channel
     * @param {number} lastedMs
     */
    closed(closing, lastedMs) {
        const wasOpen = closing["exit-status"] === 0;

        this.channel = null;
        this.viewer.detach();
        if (wasOpen && (lastedMs >= STABLE_MS || !this.hasBeenOpen)) {
            this.hasBeenOpen = true;
            this.retries = RETRIES;
        }
        if (this.retries > 0 && (wasOpen || closing["exit-status"] === UNREACHABLE)) {
            this.retries--;
            this.attempted = "";
            this.report({state: "connecting"});
            this.checkAfter(wasOpen ? RECONNECT_MS : POLL_MS);
        } else {
            this.report({state: "failed", ...failureOf(closing)});
            this.checkAfter(POLL_MS);
        }
    }
}
