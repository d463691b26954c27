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
