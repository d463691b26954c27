/* upload.js - sends a file from the browser to `clusterctl volume upload`. */
import {Refusal} from "./clusterctl.js";

const MESSAGE_BYTES = 65536; /* cockpit-ws accepts no more than twice this */
const BATCH_BYTES = 16 * MESSAGE_BYTES;
const BATCHES_AHEAD = 8;

let running = 0;

addEventListener("beforeunload", (event) => running > 0 && event.preventDefault());

/**
 * @param {string} printed clusterctl's output
 * @param {{problem?: string, message?: string}} closing
 * @returns {string} the file's path on the volume
 */
function pathOrThrow(printed, {problem, message}) {
    const {path, error} = /^\{[^]*\}\s*$/.test(printed) ? JSON.parse(printed) : {path: null, error: null};

    if (!path) {
        throw new Refusal(error || {code: problem, message: problem === "cancelled" ? "The upload was cancelled."
            : message || problem});
    }
    return path;
}

/**
 * Cockpit would buffer any amount of input, so the page stays only a few batches ahead of clusterctl.
 * @param {File} file
 * @param {string} name on the volume
 * @param {string} volume "" for the default
 * @param {(bytes: number) => void} progress
 * @returns {{cancel: () => void, path: Promise<string>}}
 */
export function upload(file, name, volume, progress) {
    const channel = cockpit.channel({
        payload: "stream", binary: true, err: "message", superuser: "try",
        spawn: ["clusterctl", "--json", "volume", "upload", "--acknowledge", `--name=${name}`,
            `--size=${file.size}`, ...volume ? [`--storage=${volume}`] : [], "-"],
    });
    const decoder = new TextDecoder();
    let printed = "", acknowledged = 0, isOpen = true, wake = () => {};

    const answer = () => new Promise((resolve) => (wake = () => resolve(null)));
    const mayContinue = (/** @type {number} */ at) => !isOpen || at - acknowledged < BATCHES_AHEAD * BATCH_BYTES;

    async function send() {
        for (let at = 0; at < file.size && isOpen; at += BATCH_BYTES) {
            const batch = new Uint8Array(await file.slice(at, at + BATCH_BYTES).arrayBuffer());

            while (!mayContinue(at)) {
                await answer();
            }
            for (let i = 0; i < batch.length && isOpen; i += MESSAGE_BYTES) {
                channel.send(batch.subarray(i, i + MESSAGE_BYTES));
            }
        }
        isOpen && channel.control({command: "done"});
    }

    channel.addEventListener("message", (_, data) => {
        printed = (printed + decoder.decode(data, {stream: true})).replace(/^(\d+)\n/gm, (_line, bytes) => {
            progress(acknowledged = Number(bytes));
            return "";
        });
        wake();
    });
    running++;
    send().catch((error) => channel.close({problem: "unreadable", message: `Cannot read the file: ${error.message}`}));
    return {
        cancel: () => channel.close({problem: "cancelled"}),
        path: new Promise((resolve) => channel.addEventListener("close", (_, closing) => {
            running--;
            isOpen = false;
            wake();
            resolve(closing);
        })).then((closing) => pathOrThrow(printed, closing)),
    };
}
