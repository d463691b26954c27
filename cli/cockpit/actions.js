/* actions.js - the buttons for the actions in action_table.js. Actions that clusterd would refuse are hidden. */
import {ACTIONS} from "./action_table.js";
import {commands, namedVms} from "./commands.js";
import {element} from "./dom.js";
import {counted} from "./parts.js";
import {perform} from "./perform.js";
import {isAccepted, may, permits} from "./rights.js";
import {live} from "./state.js";

/** @typedef {"node"|"vm"|"operation"} Kind */

const OBJECTS = {vm: live.vms, node: live.nodes, operation: live.operations};

/**
 * Returns what an action needs. Returns undefined if no user can run its command now.
 * @param {Action} action
 */
function needsOf({command: name, needs = []}) {
    const command = commands.get(name);

    return command && isAccepted(command)
        ? [command, ...command.fields.filter(({id}) => needs.includes(id))] : undefined;
}

/**
 * @param {Action} action
 * @param {string} key identifies the button after it is redrawn
 * @param {() => Subject} subject
 * @param {string|false} [suffix]
 */
function actionButton(action, key, subject, suffix) {
    return element("button", {
        type: "button", class: action.danger ? "danger" : action.primary && "primary",
        "data-key": `${action.label} ${key}`, onclick: () => perform(action, subject()),
    }, action.label, suffix);
}

/**
 * @param {string|undefined} about
 * @param {HTMLElement[]} buttons
 */
function group(about, buttons) {
    return buttons.length === 0 ? null : element("span",
        {class: "actions", role: "group", "aria-label": about ? `Actions for ${about}` : "Actions"}, ...buttons);
}

/**
 * Returns the buttons for one place of the page, or null if the user can do nothing there.
 * @param {string} place
 * @param {Subject} [subject]
 * @param {any} [object] is passed to each action's `can`, and with the subject to its `adjust`
 */
export function offer(place, subject = {}, object = null) {
    /** @param {Action} action */
    function isPossible(action) {
        const command = commands.get(action.command), vms = command ? namedVms(command, subject.values || {}) : [];

        return needsOf(action)?.every((need) => may(need, vms)) && (action.can?.(object) ?? true);
    }

    return group(subject.name, ACTIONS[place].filter(isPossible)
        .map((action) => actionButton(action, `${place} ${subject.name}`, () => ({...subject, object}))));
}

/**
 * Returns the names of the objects that the action currently applies to.
 * @param {Kind} kind
 * @param {string[]} names
 * @param {Action} action
 */
function applicable(kind, names, action) {
    const tests = needsOf(action)?.map(permits);

    return !tests ? [] : names.filter((name) => {
        const object = OBJECTS[kind].get(name), vm = kind === "vm" ? name : live.operations.get(name)?.vm;

        return object && tests.every((test) => test(vm)) && (action.can?.(object) ?? true);
    });
}

/**
 * @param {Kind} kind
 * @param {string[]} names
 * @returns {Subject}
 */
function selection(kind, names) {
    const one = kind === "operation" ? `${live.operations.get(names[0])?.kind} (operation ${names[0]})` : names[0];

    return {name: names.length === 1 ? one : counted(names.length, kind === "vm" ? "VM" : kind), values: {1: names}};
}

/**
 * Like offer(), for one or more objects of the live state.
 * @param {Kind} kind
 * @param {string[]} names the objects' names, or IDs for operations
 */
export function actions(kind, ...names) {
    const about = selection(kind, names).name;
    const takesSoMany = (/** @type {Action} */ action) => action.follows || Boolean(action.many) === names.length > 1;

    return group(about, ACTIONS[kind].filter(takesSoMany)
        .map((action) => ({action, n: applicable(kind, names, action).length})).filter(({n}) => n > 0)
        .map(({action, n}) => actionButton(action, `${kind} ${about}`,
            () => selection(kind, applicable(kind, names, action)), n < names.length && ` (${n})`)));
}

/**
 * Returns a container for buttons. They are redrawn only if they change, so that they keep the focus.
 * @param {() => HTMLElement|null} buttons
 * @returns {{element: HTMLElement, update: () => void}}
 */
export function toolbar(buttons) {
    const bar = element("div", {class: "toolbar"});

    function update() {
        const now = buttons();

        if ((now?.textContent || "") !== bar.textContent) {
            bar.replaceChildren(now || "");
        }
    }

    update();
    return {element: bar, update};
}
