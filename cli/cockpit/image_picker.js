/* image_picker.js - a form's control for an image: one that is on a volume, an upload, or any path. */
import {button} from "./dialog.js";
import {element} from "./dom.js";
import {trouble} from "./hints.js";
import {size} from "./parts.js";
import {live} from "./state.js";
import {upload} from "./upload.js";

const UPLOAD = "\nupload", OTHER = "\nother";

/** @param {Choice} choice */
const option = ({value, label, note}) => element("option", {value}, label || value, note && ` (${note})`);

/**
 * @param {string} id for the label
 * @param {string} name the field's ID
 * @param {Choice[]} images
 * @param {Control} path the text input for any other path
 * @returns {Control}
 */
export function imagePicker(id, name, images, path) {
    const status = element("div", {class: "upload", role: "status"});
    const file = element("input", {type: "file", hidden: true, name: `${name}-file`, onchange: send});
    const select = element("select", {id, name: `${name}-list`, onchange: choose}, ...[{value: "", label: "None"},
        ...images, {value: OTHER, label: "Other path or URL…"}, {value: UPLOAD, label: "Upload a file…"}].map(option));
    let cancel = () => {};

    function choose() {
        if (select.value === UPLOAD) {
            select.value = "";
            file.click();
        }
        path.element.hidden = select.value !== OTHER;
    }

    /** @param {File} chosen */
    function uploadWithProgress(chosen) {
        const bar = element("progress", {max: chosen.size, value: 0, "aria-label": `Upload of ${chosen.name}`});
        const text = element("span", {class: "note"});
        const volume = String(new FormData(select.form || undefined).get("--storage"));
        const transfer = upload(chosen, live.volumes.get(volume)?.type === "directory" ? volume : "", (bytes) => {
            bar.value = bytes;
            text.textContent = `${size(bytes)} of ${size(chosen.size)}`;
        });

        ({cancel} = transfer);
        status.replaceChildren(bar, text, button("Cancel upload", cancel, "link"));
        return transfer.path;
    }

    function send() {
        const chosen = file.files?.[0];

        if (!chosen || select.validity.customError) { // one upload at a time
            return;
        }
        select.setCustomValidity("Wait for the upload to finish.");
        uploadWithProgress(chosen).then((value) => {
            select.add(option({value, label: chosen.name, note: size(chosen.size)}), 1);
            select.value = value;
            status.replaceChildren();
        }, (error) => status.replaceChildren(trouble(error))).then(() => {
            file.value = "";
            select.setCustomValidity("");
            ["input", "change"].forEach((type) => select.dispatchEvent(new Event(type, {bubbles: true})));
        });
    }

    path.element.hidden = true;
    return {
        element: element("div", {class: "image"}, select, path.element, file, status),
        read: () => (select.value === OTHER ? path.read() : [select.value].filter(Boolean)),
        close: () => cancel(),
    };
}
