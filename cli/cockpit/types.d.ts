/* types.d.ts - what clusterctl prints (clusterctl(8), JSON AND XML), and what the page uses of Cockpit. */

interface Exception {
    message: string;
    problem?: string;
    exit_status?: number;
}

interface Process {
    done(then: (printed: string) => void): Process;
    fail(then: (exception: Exception, printed?: string) => void): Process;
    stream(each: (text: string) => void): Process;
    close(problem?: string): void;
}

declare const cockpit: {
    spawn(command: string[], options: {superuser?: "try" | "require"; err?: "message" | "out"}): Process;
    permission(options: {admin: boolean}): EventTarget & {allowed: boolean | null};
    location: {
        path: string[];
        options: Record<string, string>;
        go(path: string[] | string, options?: Record<string, string>): void;
    };
    addEventListener(event: "locationchanged" | "visibilitychange", then: () => void): void;
    jump(path: string): void;
    hidden: boolean;
    transport: {host: string};
};

interface Cluster {
    name: string;
    quorate: boolean;
    coordinator: string | null;
    index: number;
    armed: boolean;
    disarmed_by: string | null;
    disarmed_until: string | null;
    votes: number;
    expected_votes: number;
    quorum: number;
    /** How many more votes may be lost. */
    can_lose: number;
    /** The same as a sentence. */
    outlook: string | null;
    /** Whether the VMs of lost nodes find a place. */
    room: string | null;
    /** What the balancer or power saving proposes, and the command for it. An older clusterd omits them. */
    advice?: string | null;
    advice_hint?: string | null;
    problem: string | null;
}

interface Load {
    cpu: number;
    cpu_ready: number;
    /** Only nodes have it. */
    memory_stall?: number;
    swap_mib: number;
    disk_kib_s: number;
    network_kib_s: number;
}

interface Problem {
    /** The kind of problem, such as "no-fence-device". An older clusterd omits it. */
    code?: string;
    about: string;
    text: string;
    hint: string | null;
}

interface ClusterNode {
    name: string;
    id: number;
    state: "online" | "joining" | "offline" | "unclean" | "fencing";
    mode: "active" | "draining" | "drained";
    power?: "awake" | "emptying" | "asleep" | "waking" | "failed";
    memory_mib: number;
    memory_used_mib: number;
    cpus: number;
    cpus_used: number;
    vms: number;
    operation: string | null;
    error: string | null;
}

interface Vm {
    name: string;
    state: "running" | "stopped" | "starting" | "stopping" | "saving" | "saved" | "restoring" | "migrating" | "paused" |
        "failed" | "unknown";
    node: string | null;
    owner: string | null;
    wanted: "running" | "stopped" | "saved" | "paused";
    priority: "high" | "medium" | "low" | "none";
    memory_mib: number;
    cpus: number;
    operation: string | null;
    error: string | null;
    restart_needed: string | null;
    restart_gives: string | null;
    guest?: "answers" | "hangs" | null;
    guest_since?: string | null;
    check?: { probe: string; state: string | null; answer: string | null };
    /** Paused by a person. */
    suspended: boolean;
}

interface Volume {
    name: string;
    type: string;
    path: string;
    state: string;
    owner: string | null;
    size_bytes: number;
    free_bytes: number;
    nodes: string[];
    error: string | null;
}

interface Operation {
    id: string;
    kind: string;
    vm: string | null;
    /** All that move together, for a rule keeps them so. */
    vms?: string[];
    from: string | null;
    to: string | null;
    state: "queued" | "running" | "done" | "failed" | "cancelled" | "timed-out";
    progress: number | null;
    started: string;
    ended: string | null;
    error: string | null;
    scheduled?: string;
    /** Of a rolling update: its step, and what that waits for. */
    activity?: string;
    waits?: string | null;
    update?: {paused: boolean};
    /** Of which one it is a part, such as a drain. */
    parent: string | null;
    node: string | null;
    volume: string | null;
    fence: string | null;
    by: string | null;
    why: string | null;
}

/** An operation as `ops wait` has it at its end. */
type Ended = Operation & {
    operations?: Operation[];
    blocked?: {vm: string; why: string}[];
    remedies?: {vm: string; hint: string}[];
};

/** What `ops wait` prints: of several operations the lists. */
interface Outcome {
    operation?: Ended;
    operations?: Ended[];
    error?: {message: string; hint: string | null};
    errors?: {message: string; hint: string | null}[];
}

/** What is printed of what was begun; of several objects the errors have their names. */
interface Begun {
    operation?: Operation;
    operations?: Operation[];
    error?: {message: string; hint: string | null};
    errors?: {name: string | null; message: string; hint: string | null}[];
}

interface Status {
    cluster: Cluster;
    problems: Problem[];
    nodes: ClusterNode[];
    vms: Vm[];
    volumes: Volume[];
    operations: Operation[];
}

/** What a view is told: what has changed since it was told last. Names (of operations: ids) of what is new, other or gone. */
interface Change {
    /** live.error or live.seen: the picture is an old one now, or a live one again. */
    error: boolean;
    cluster: boolean;
    problems: boolean;
    nodes: Set<string>;
    vms: Set<string>;
    volumes: Set<string>;
    operations: Set<string>;
}

/** What `show` of a view returns. */
interface Shown {
    update?(change: Change): void;
    /** The user goes elsewhere: end what goes on for this view. */
    close?(): void;
}

/** A page of the page: #/PATH/REST. `show` puts it into `root`, which is empty. */
interface View {
    path: string;
    title: string;
    /** In the navigation; the others are reached from there. */
    listed?: boolean;
    show(root: HTMLElement, rest: string[]): Shown;
}

/** A list's part of a change: elements that are new or other, and names (of operations: ids) of those that are gone. */
interface ListChange<T> {
    set: T[];
    gone: string[];
}

/** A line of `clusterctl --json status --changes`. */
type StatusLine =
    | {status: Status}
    | {changes: {
        cluster?: Cluster;
        problems?: Problem[];
        nodes?: ListChange<ClusterNode>;
        vms?: ListChange<Vm>;
        volumes?: ListChange<Volume>;
        operations?: ListChange<Operation>;
    }}
    | {error: {code: string; message: string; hint: string | null}};

/** An element of `clusterctl --json events --recoveries`; times are null for what has not happened (yet). */
interface Recovery {
    node: string;
    /** The VM that ended there by itself; null: the node was lost. */
    vm: string | null;
    why: string;
    /** The node's last word before that. */
    heard: string | null;
    /** When the cluster saw it. Where `seen` is false it did not, as in a blackout: then the first word of it after that. */
    lost: string;
    seen: boolean;
    /** Nothing of it can run any more, and how that is known ("off": its fence devices said so, "ended": its node did). */
    confirmed: string | null;
    how: "fenced" | "off" | "operator" | "returned" | "ended" | null;
    /** Tries to fence it, and what was wrong with the last one that failed. */
    fences: number;
    error: string | null;
    /** The node has joined again. */
    back: string | null;
    /** All is up that is to be. */
    ended: string | null;
    /** Of the way of the VM that came up last: to see the loss, to know that the node was off, a place, its turn there, … */
    slowest: {
        part: "detect" | "confirm" | "place" | "turn" | "start" | "guest";
        ms: number; vm: string | null; hint: string | null;
    } | null;
    /** None: they ran on, or there were none that had to be started. */
    vms: RecoveredVm[];
}

interface RecoveredVm {
    vm: string;
    from: string;
    to: string | null;
    heard: string | null;
    lost: string;
    confirmed: string | null;
    decided: string | null;
    started: string | null;
    up: string | null;
    /** Its guest's agent has answered. */
    guest: string | null;
    state: "waiting" | "starting" | "up" | "failed";
    /** Why there; or why it is not up. */
    why: string | null;
    /** How often its start was begun, and what was wrong with the last one that failed. */
    starts: number;
    error: string | null;
}

interface ClusterEvent {
    time: string;
    term: number;
    index: number;
    kind: string;
    node: string | null;
    vm: string | null;
    op: string | null;
    text: string;
    why: string | null;
}

/** `--dry-run` of a move or a drain. */
interface Plan {
    plan: {
        vm: string;
        from: string | null;
        to: string | null;
        how: string;
        why: string | null;
        refused: boolean;
        hint: string | null;
    }[];
}

/** What the user chooses before an action, such as a node. Choices with a help stand below each other. */
interface Field {
    key: string;
    label: string;
    choices(): {value: string; label: string; help?: string}[];
}

/** What can be done with a kind of thing. */
interface Action {
    key: string;
    label: string;
    /** On the button that does it. */
    button: string;
    danger?: boolean;
    /** clusterctl has a dry run of it. */
    dry?: boolean;
    /** It puts a VM on a node, and has no dry run: `explain` says which ones are possible. */
    places?: boolean;
    /** Whether it makes sense now, for what the live state has of the thing. */
    can(thing: any): boolean;
    /** What it does, as clusterctl's own help says it. */
    says?: string;
    fields: Field[];
    /** The commands: words after `clusterctl`, names after "--". */
    words(names: string[], choice: Record<string, string>): string[][];
}
