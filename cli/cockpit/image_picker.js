/* image_picker.js - a form's control for an image: one that is on a volume, an upload, or any path. */
import {OTHER, announceChange, openList, option} from "./controls.js";
import {size} from "./parts.js";
import {live} from "./state.js";
import {uploadArea} from "./upload_area.js";

const UPLOAD = "\nupload";

/**
 * @param {import("./controls.js").Identity} identity
 * @param {Field} field
 * @param {Choice[]} images
 * @returns {Control}
 */
export function imagePicker(identity, field, images) {
    const initial = images.length === 0 && field.word !== null ? OTHER : "";
    const {select, element, read} = openList(identity, field, [
        ...identity.required ? [] : [{value: "", label: "None"}], ...images,
        {value: OTHER, label: "Other path or URL…"}, {value: UPLOAD, label: "Upload a file…"},
    ], initial);
    const uploads = uploadArea(`${identity.name}-file`, volume, (file, transfer) => {
        select.setCustomValidity("Wait for the upload to finish.");
        transfer.then((path) => uploadEnded(file, path));
    });

    /** @param {File} file @param {string|null} path */
    function uploadEnded(file, path) {
        if (path) {
            select.add(option({value: path, label: path.slice(path.lastIndexOf("/") + 1), note: size(file.size)}), 1);
            select.value = path;
        }
        select.setCustomValidity("");
        announceChange(select);
    }

    /** An upload goes to the volume that the form has for the disks, or else to the default. */
    function volume() {
        const chosen = String(new FormData(select.form || undefined).get("--storage"));

        if (live.volumes.get(chosen)?.type === "directory") {
            return chosen;
        }
        return field.hasDefaultVolume ? "" : null;
    }

    select.addEventListener("change", () => {
        if (select.value === UPLOAD) {
            select.value = initial;
            announceChange(select);
            uploads.choose();
        }
    });
    element.append(uploads.element);
    return {element, read, close: uploads.cancel};
}
