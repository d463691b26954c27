/* moments.js - formats times and durations as clusterctl does, and limits how often a function runs. */

/** @param {number} n */
const two = (n) => String(n).padStart(2, "0");

/** @param {Date} d */
const day = (d) => `${d.getFullYear()}-${two(d.getMonth() + 1)}-${two(d.getDate())}`;

/** @param {string|Date} time */
export function when(time) {
    const t = new Date(time), hour = `${two(t.getHours())}:${two(t.getMinutes())}:${two(t.getSeconds())}`;

    return day(t) === day(new Date()) ? hour : `${day(t)} ${hour}`;
}

/** @param {number} ms */
export function seconds(ms) {
    const s = Math.max(0, ms) / 1000;

    return s < 60 ? `${s.toFixed(1)} s` : s < 3600 ? `${Math.floor(s / 60)} min ${Math.floor(s % 60)} s`
        : `${Math.floor(s / 3600)} h ${Math.floor(s / 60) % 60} min`;
}

/**
 * Returns a throttled `run`: the first call runs immediately, and later calls run at most once every `ms`.
 * @param {() => void} run
 * @param {number} [ms]
 */
export function gently(run, ms = 1000) {
    let again = false, busy = false;

    function begin() {
        busy = true;
        again = false;
        run();
        setTimeout(() => {
            busy = false;
            again && begin();
        }, ms);
    }
    return () => {
        again = true;
        busy || begin();
    };
}
