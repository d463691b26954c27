/* forms.d.ts - types for actions, their forms and their dialogs. */

/** An input of a form. Its ID is "1" for the first positional argument, "--node" for an option, or "memory=". */
interface Field extends Argument {
    id: string;
    label: string;
    /** Shown while the field is empty. */
    example?: string;
    /** The value that the field starts with. Commas separate several. */
    initial?: string;
    /** Like `initial`, but the object already has this value, so it is sent only if the user changes it. */
    current?: string;
    /** Sent if the user deletes the current value. */
    cleared?: string;
    /** Sent before the value, such as "zone=". */
    prefix?: string;
    /** The values to choose from, instead of those of the argument's type. */
    offered?: Choice[];
    /** The user may also type a value that is not offered. */
    isOpen?: boolean;
    /** The order of the chosen values matters. */
    isOrdered?: boolean;
    /** Completions for free text. */
    suggested?: string[];
    /** The field takes one of these images, an upload, or a path. */
    images?: Choice[];
    /** An upload needs no volume. */
    hasDefaultVolume?: boolean;
}

/** By field ID, how a form differs from the command table. */
type Adjustments = Record<string, Partial<Field>>;
type Adjust = (subject: Subject) => Adjustments | Promise<Adjustments>;

interface Control {
    element: HTMLElement;
    read(): string[];
    /** Called when the dialog closes. */
    close?(): void;
}

/** The lowest level that may use a command or argument, and whether the level own may use it too. */
interface Need {
    level: Level;
    own?: boolean;
}

interface Command extends Need {
    name: string;
    summary: string;
    details: string | null;
    fields: Field[];
}

/** The arguments of a command, by field ID. A flag that is set has one empty value. */
type Values = Record<string, string[]>;

interface Choice {
    value: string;
    label?: string;
    note?: string;
}

/** The objects that an action is applied to: their description, and the arguments that name them. */
interface Subject {
    name?: string;
    values?: Values;
    /** The object as its view shows it. */
    object?: any;
}

/** A command as the page offers it. The lists contain field IDs. */
interface Action {
    command: string;
    label: string;
    /** The dialog's title before the subject's name, and its submit button. Both default to the label. */
    title?: string;
    button?: string;
    /** Replaces the command's summary. */
    says?: string;
    primary?: boolean;
    danger?: boolean;
    /** Whether the action applies to the object in its current state. */
    can?(object: any): boolean;
    /** Fields that are shown before "More options", that the user must fill in, and that are left out. */
    common?: string[];
    needs?: string[];
    omit?: string[];
    fixed?: Values;
    /** Returns the values that the fields start from, and the choices that the cluster has for them. */
    adjust?: Adjust;
    /** Fills the dialog, instead of the command's form. */
    show?(box: Dialog, subject: Subject): void;
    /** The command only begins operations, so it runs with --no-wait and the page follows them. */
    follows?: boolean;
    /** The action is offered only for several objects. One that `follows` is offered for any number. */
    many?: boolean;
    /** The command has no fields and always asks before it acts, so its question replaces the form. */
    asks?: boolean;
    /** The dry run takes long, so it runs only on request. */
    slow?: boolean;
    /** The action places a VM but has no dry run, so the dialog shows the possible nodes from `explain`. */
    places?: boolean;
}

interface Dialog {
    title: string;
    body: HTMLElement;
    foot: HTMLElement;
    open(): void;
    close(): void;
    /** Called after the dialog has closed. Each stage of an action sets its own function. */
    closed: () => void;
    reword: Reword;
}

interface Trouble {
    message: string;
    hint?: string | null;
}

/** Returns an error with the labels of a dialog's form instead of clusterctl's options, and marks those fields. */
type Reword = (error: Trouble) => Trouble;

/** What a command printed on a terminal, and its exit status. */
interface Transcript {
    lines: string[];
    errors: Trouble[];
    status: number;
}
