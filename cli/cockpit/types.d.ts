/* types.d.ts - the page's own types, and the Cockpit API that it uses. output.d.ts has clusterctl's output. */

interface Exception {
    message: string;
    problem?: string;
    exit_status?: number;
}

interface Process {
    done(then: (printed: string) => void): Process;
    fail(then: (exception: Exception, printed?: string) => void): Process;
    stream(each: (text: string) => void): Process;
    input(text: string, more: boolean): void;
    close(problem?: string): void;
}

declare const cockpit: {
    spawn(command: string[], options: {superuser?: "try" | "require"; err?: "message"; pty?: boolean}): Process;
    channel(options: Record<string, string | string[] | boolean>): {
        addEventListener(event: "message" | "close", then: (event: Event, data: any) => void): void;
        send(data: Uint8Array): void;
        control(message: {command: string}): void;
        close(options: {problem: string; message?: string}): void;
    };
    info: {version?: string};
    permission(options: {admin: boolean}): EventTarget & {allowed: boolean | null};
    location: {
        path: string[];
        options: Record<string, string>;
        go(path: string[] | string, options?: Record<string, string>): void;
    };
    addEventListener(event: "locationchanged" | "visibilitychange", then: () => void): void;
    jump(path: string): void;
    hidden: boolean;
    transport: {host: string; wait(then: () => void): void};
};

/** The changes since a view's last update. Each set has the names (or IDs) of added, changed and removed objects. */
interface Change {
    /** live.error or live.seen changed: the state has become outdated, or is current again. */
    error: boolean;
    cluster: boolean;
    problems: boolean;
    /** A command that the user ran from this page has ended. */
    command: boolean;
    nodes: Set<string>;
    vms: Set<string>;
    volumes: Set<string>;
    operations: Set<string>;
}

/** The result of View.show(). */
interface Shown {
    update?(change: Change): void;
    /** Called when the user leaves the view, to stop its background work. */
    close?(): void;
}

/** A view at the URL #/PATH/REST. `show` draws it into the empty element `root`. */
interface View {
    path: string;
    title: string;
    /** Whether the view has a tab in the navigation. Other views are reached through links. */
    listed?: boolean;
    /** For a view without a tab: the path of the tab that it belongs to. */
    parent?: string;
    show(root: HTMLElement, rest: string[]): Shown;
}

/** An input of a form. Its ID is "1" for the first positional argument, "--node" for an option, or "memory=". */
interface Field extends Argument {
    id: string;
    label: string;
    /** Shown while the field is empty. */
    example?: string;
    /** The values to choose from, instead of those of the argument's type. */
    offered?: Choice[];
    /** The field takes one of these images, an upload, or a path. */
    images?: Choice[];
}

interface Control {
    element: HTMLElement;
    read(): string[];
    /** Called when the dialog closes. */
    close?(): void;
}

interface Command {
    name: string;
    summary: string;
    details: string | null;
    level: Level;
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
    /** Returns what the cluster offers for some fields. */
    offers?(): Promise<Record<string, Partial<Field>>>;
    fixed?: Values;
    initial?(subject: Subject): Promise<Record<string, string>>;
    /** The command only begins operations, so it runs with --no-wait and the page follows them. */
    follows?: boolean;
    /** The action is also offered for several objects, like one that `follows`. */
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
}

interface Trouble {
    message: string;
    hint?: string | null;
}

/** What a command printed on a terminal, and its exit status. */
interface Transcript {
    lines: string[];
    errors: Trouble[];
    status: number;
}

/** A part of a view. */
interface Part {
    element: HTMLElement;
    update(change: Change): void;
    close?(): void;
}

type Cell = Node | string | number | null | undefined | false;

/** Describes a card with a table. */
interface Listing<T> {
    title: string;
    /** Select the buttons beside the title from the table of actions. */
    place?: string;
    subject?: Subject;
    intro?: HTMLElement;
    /** Shown instead of an empty table. */
    empty: string;
    /** The number of rows shown at first. */
    rows?: number;
    load(): Promise<T[]>;
    /** See Pace in refresh.js. */
    refreshMs?: number;
    pollMs?: number;
    key(item: T): string;
    columns: Record<string, (item: T) => Cell | Cell[]>;
    buttons?(item: T): Cell;
}
