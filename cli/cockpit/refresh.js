/* refresh.js - keeps current whatever a view loads beside the status, such as a forecast or a list of rules.

       const rules = keepCurrent(async () => show(await call("rule", "list")));
       ...
       rules.close();

   The status cannot tell which answers a change has outdated, so every change repeats the load. While changes keep
   coming, the pause between loads grows to ten times their duration. This limits a page's cost in a large cluster. */
import {hasQuorum, live, watch} from "./state.js";

const PAUSE_MS = 2000, PAUSE_MAX_MS = 30000;
const PAUSE_PER_LOAD_MS = 10;
const SHARED_MS = 1000;

/**
 * @typedef {object} Pace
 * @property {number} [refreshMs] the shortest pause between two loads
 * @property {number} [pollMs] for data that also changes outside the journal: the pause if nothing else changes
 */

/**
 * Whether more than the progress of operations has changed. Every journal entry changes the cluster's `index`.
 * @param {Change} change
 */
const isOutdating = ({cluster, problems, error, nodes, vms, volumes}) =>
    cluster || problems || error || nodes.size + vms.size + volumes.size > 0;

/**
 * Calls `load` now, and again after each change of the cluster. Calls never overlap, and none begins while the page is
 * hidden. The user's own commands and a change of quorum end the pause.
 * @param {() => Promise<unknown>} load handles its own errors
 * @param {Pace} [pace]
 * @returns {{reload: () => void, close: () => void}} reload() ends the pause too
 */
export function keepCurrent(load, pace = {}) {
    const {refreshMs = PAUSE_MS, pollMs = Infinity} = pace;
    let isOpen = true, isLoading = false, isOutdated = true, isUrgent = true, hadQuorum = hasQuorum();
    let ended = 0, pause = 0, longestPause = PAUSE_MS, timer = 0;

    function schedule() {
        const wait = isUrgent ? 0 : ended + Math.max(pause, isOutdated ? 0 : pollMs) - performance.now();

        clearTimeout(timer);
        if (!isOpen || isLoading || wait === Infinity) {
            return;
        }
        if (wait > 0 || (cockpit.hidden && ended > 0)) {
            timer = window.setTimeout(schedule, wait > 0 ? wait : PAUSE_MS);
        } else {
            run();
        }
    }

    function run() {
        const began = performance.now();

        longestPause = began - ended > 2 * pause ? PAUSE_MS : Math.min(2 * longestPause, PAUSE_MAX_MS);
        isLoading = true;
        isOutdated = isUrgent = false;
        load().finally(() => {
            ended = performance.now();
            pause = Math.max(refreshMs, Math.min(PAUSE_PER_LOAD_MS * (ended - began), longestPause));
            isLoading = false;
            schedule();
        });
    }

    function reload() {
        isUrgent = true;
        schedule();
    }

    const stop = watch((change) => {
        const hasQuorumChanged = hadQuorum !== (hadQuorum = hasQuorum());

        if (change.command || hasQuorumChanged) {
            reload();
        } else if (isOutdating(change) && !live.error) {
            isOutdated = true;
            schedule();
        }
    });

    schedule();
    return {
        reload,
        close() {
            isOpen = false;
            clearTimeout(timer);
            stop();
        },
    };
}

/**
 * Returns `ask` for several cards, which share one answer if they ask at about the same time about the same state.
 * @template T
 * @param {() => Promise<T>} ask
 * @returns {() => Promise<T>}
 */
export function shared(ask) {
    /** @type {{answer: Promise<T>, revision: number, time: number}|null} */
    let last = null;

    return () => {
        if (!last || last.revision !== live.revision || performance.now() - last.time > SHARED_MS) {
            last = {answer: ask(), revision: live.revision, time: performance.now()};
        }
        return last.answer;
    };
}
