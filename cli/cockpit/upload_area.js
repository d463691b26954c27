/* upload_area.js - lets the user upload a file: asks for its name and volume if necessary, and shows the progress. */
import {commands} from "./commands.js";
import {button, dialog} from "./dialog.js";
import {element} from "./dom.js";
import {buildForm} from "./form.js";
import {trouble} from "./hints.js";
import {size} from "./parts.js";
import {volumeChoices} from "./pickers.js";
import {announceCommandEnded} from "./state.js";
import {upload} from "./upload.js";

/** @typedef {{name: string, volume: string|null}} Target a volume of "" is the default, and null is still unknown */

/**
 * Asks where to store the file. Returns null if the user cancels, and throws an error that no other answer can avoid.
 * @param {Target} target
 * @param {Trouble} [error] of the previous attempt
 * @returns {Promise<Target|null>}
 */
async function askForTarget({name, volume}, error) {
    const form = await buildForm(/** @type {Command} */ (commands.get("volume upload")),
        {needs: ["--name", "--storage"], omit: ["1", "--size", "--acknowledge"]},
        {}, {"--name": {initial: name}, "--storage": {initial: volume || "", offered: volumeChoices("directory")}});
    const reworded = error && form.reword(error);

    if (reworded && !form.element.querySelector(".marked")) {
        throw reworded;
    }
    const box = dialog(`Upload ${name}`);

    box.body.append(reworded ? trouble(reworded) : "", form.element);
    box.foot.append(element("button", {form: form.element.id, class: "primary"}, "Upload"),
        button("Cancel", box.close, "link"));
    return new Promise((resolve) => {
        box.closed = () => resolve(null);
        form.element.onsubmit = (event) => {
            event.preventDefault();
            resolve({name: form.read()["--name"][0] || "", volume: form.read()["--storage"][0]});
            box.close();
        };
    });
}

/**
 * @param {string} name of the file input
 * @param {() => string|null} volume as in a Target
 * @param {(file: File, path: Promise<string|null>) => void} begun the path is null if the file was not stored
 */
export function uploadArea(name, volume, begun) {
    const status = element("div", {class: "upload", role: "status"});
    const input = element("input", {type: "file", hidden: true, name, onchange: begin});
    let cancel = () => {}, isBusy = false;

    /**
     * @param {File} file
     * @param {Target|null} target
     * @returns {Promise<string|null>}
     */
    async function send(file, target) {
        if (target === null) {
            return null;
        }
        if (target.volume === null) {
            return send(file, await askForTarget(target));
        }
        const bar = element("progress", {max: file.size, value: 0, "aria-label": `Upload of ${file.name}`});
        const text = element("span", {class: "note"});
        const transfer = upload(file, target.name, target.volume, (bytes) => {
            bar.value = bytes;
            text.textContent = `${size(bytes)} of ${size(file.size)}`;
        });

        ({cancel} = transfer);
        status.replaceChildren(bar, text, button("Cancel upload", cancel, "link"));
        return transfer.path.finally(() => status.replaceChildren())
            .catch(async (error) => send(file, await askForTarget(target, error)));
    }

    function begin() {
        const file = input.files?.[0];

        input.value = "";
        if (!file || isBusy) {
            return;
        }
        const sent = file.size > 0 ? send(file, {name: file.name, volume: volume()})
            : Promise.reject(new Error(`cannot upload '${file.name}': the file is empty`));

        isBusy = true;
        begun(file, sent.catch((error) => {
            status.replaceChildren(trouble(error));
            return null;
        }).finally(() => (isBusy = false)));
    }

    return {
        element: element("div", {}, input, status),
        choose: () => isBusy || input.click(),
        cancel: () => cancel(),
    };
}

/**
 * Fills the dialog that uploads images to a volume.
 * @param {Dialog} box
 * @param {Subject} subject the volume
 */
export function showUploads(box, {values = {}}) {
    const stored = element("div", {role: "log"});
    const uploads = uploadArea("file", () => values[1][0], async (_file, transfer) => {
        const path = await transfer;

        if (path) {
            stored.append(element("p", {}, "Stored as ", element("span", {class: "path"}, path)));
            announceCommandEnded();
        }
    });

    box.body.append(element("p", {}, "Store an ISO or disk image for new VMs. Closing this dialog cancels the upload."),
        stored, uploads.element);
    box.foot.append(button("Choose a file…", uploads.choose, "primary"), button("Close", box.close, "link"));
    box.closed = uploads.cancel;
}
