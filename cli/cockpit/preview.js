/* preview.js - shows what a command would do: the result of --dry-run, or else the affected VMs. */
import {call} from "./clusterctl.js";
import {wordsOf} from "./commands.js";
import {element} from "./dom.js";
import {hint, trouble} from "./hints.js";
import {counted, state} from "./parts.js";
import {isOnlyOwner} from "./rights.js";
import {live} from "./state.js";
import {terminal} from "./terminal.js";

const ROWS_MAX = 200;
const USAGE_ERROR = 2; /* clusterctl's exit status */
/** With these options, the plan of `vm migrate` is more than a list of moves between nodes. */
const OTHER_MIGRATIONS = ["--storage", "--disk", "--to-host", "--to-site", "--from-host"];

/**
 * @param {string[]} heads
 * @param {HTMLTableRowElement[]} rows
 * @param {string[]} rest the names of the VMs that have no row
 */
function table(heads, rows, rest) {
    return element("div", {class: "wide", tabindex: rows.length > 8 && 0, role: "group", "aria-label": "Affected VMs"},
        element("table", {},
            element("thead", {}, element("tr", {}, ...heads.map((h) => element("th", {scope: "col"}, h)))),
            element("tbody", {}, ...rows)),
        rest.length > 0 && element("p", {}, `and ${rest.length} more: ${rest.join(", ")}`));
}

/** @param {Plan["plan"][0]} move @param {Reword} reword */
function moveRow(move, reword) {
    const reason = reword({message: move.why || "", hint: move.hint});

    return element("tr", {class: move.refused ? "refused" : null},
        element("th", {scope: "row"}, element("bdi", {}, move.vm)),
        element("td", {}, move.from || "-"), element("td", {}, move.to || "-"),
        element("td", {}, move.refused ? "blocked" : move.how),
        element("td", {}, reason.message, hint(reason.hint)));
}

/** @param {Plan} document @param {Reword} reword */
function planned({plan}, reword) {
    const stay = plan.filter((move) => move.refused), go = plan.filter((move) => !move.refused);

    return element("div", {class: "plan"},
        element("p", {}, plan.length === 0 ? "No VMs would move" : [
            go.length > 0 && `${counted(go.length, "VM")} would move`,
            stay.length > 0 && `${counted(stay.length, "VM")} cannot move`,
        ].filter(Boolean).join(", ")),
        plan.length > 0 && table(["VM", "From", "To", "Method", "Reason"],
            [...stay, ...go].slice(0, ROWS_MAX).map((move) => moveRow(move, reword)),
            [...stay, ...go].slice(ROWS_MAX).map((move) => move.vm)));
}

/**
 * @param {Transcript} transcript of a dry run, which may end with a new VM's domain XML
 * @param {Reword} reword
 */
function printed({lines, errors, status}, reword) {
    const xml = lines.findIndex((line) => /^<(\?xml|domain)/.test(line)), text = xml < 0 ? lines : lines.slice(0, xml);

    if (status === USAGE_ERROR && errors.length === 1 && lines.length === 0) { // the form is probably unfinished
        const error = reword(errors[0]);

        return element("div", {class: "note"}, element("p", {}, error.message), hint(error.hint));
    }
    return element("div", {}, text.length > 0 && element("pre", {class: "output"}, text.join("\n")),
        xml >= 0 && element("details", {}, element("summary", {}, "Domain XML"),
            element("pre", {class: "output"}, lines.slice(xml).join("\n"))),
        ...errors.map(reword).map(trouble));
}

/**
 * Whether the command has a dry run with these values. Its help may limit it, as in "with --disks: only show…".
 * @param {Command} command
 * @param {Values} values
 */
export function hasDryRun(command, values) {
    const option = command.fields.find((field) => field.id === "--dry-run");
    const needed = /^with (--[\w-]+):/.exec(option?.help || "");

    return option !== undefined && (option.own || !isOnlyOwner()) &&
        (!needed || values[needed[1]]?.length > 0);
}

/**
 * Whether the dry run is a table of the VMs that would move.
 * @param {Command} command
 * @param {Values} values
 */
export const plansMoves = (command, values) =>
    ["node drain", "vm migrate"].includes(command.name) && !OTHER_MIGRATIONS.some((id) => values[id]?.length);

/**
 * @param {Command} command
 * @param {Values} values
 * @returns {{result: Promise<(reword: Reword) => HTMLElement>, stop: () => void}} the result renders the answer
 */
export function dryRun(command, values) {
    const words = wordsOf(command, {...values, "--dry-run": [""]});

    if (plansMoves(command, values)) {
        return {
            result: call(...words).then((plan) => (reword) => planned(/** @type {Plan} */ (plan), reword),
                (error) => (reword) => trouble(reword(error))),
            stop: () => {},
        };
    }
    const run = terminal(words);

    return {result: run.ended.then((transcript) => (reword) => printed(transcript, reword)), stop: run.stop};
}

/** @param {string[]} names of VMs */
export function affectedVms(names) {
    return table(["VM", "State", "Node", "Priority", "Tags"], names.slice(0, ROWS_MAX).map((name) => {
        const vm = live.vms.get(name);

        return element("tr", {}, element("th", {scope: "row"}, element("bdi", {}, name)),
            element("td", {}, vm && state(vm.state)), element("td", {}, vm?.node || "-"),
            element("td", {}, vm?.priority), element("td", {}, vm?.tags?.join(", ") || "-"));
    }), names.slice(ROWS_MAX));
}

/**
 * Shows which nodes can run the VM, and why the others cannot.
 * @param {string} name
 */
export function possibleNodes(name) {
    const text = element("pre", {class: "output", hidden: true});

    call("explain", "vm", "--", name).then((explained) => {
        text.textContent = explained.text;
        text.hidden = false;
    }, () => {});
    return text;
}
