/* types.d.ts - types for clusterctl's output (clusterctl(8), JSON AND XML), the page, and the Cockpit API it uses. */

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
    /** How many more votes can be lost without losing quorum. */
    can_lose: number;
    /** can_lose as a sentence. */
    outlook: string | null;
    /** Describes whether there is enough capacity to restart the VMs of lost nodes. */
    room: string | null;
    /** What the balancer or power saving proposes, and the command for it. An older clusterd omits them. */
    advice?: string | null;
    advice_hint?: string | null;
    problem: string | null;
}

interface Load {
    cpu: number;
    cpu_ready: number;
    /** Only for nodes. */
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
    /** The VM was paused by an operator. */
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
    /** All VMs that migrate together because of a rule. */
    vms?: string[];
    from: string | null;
    to: string | null;
    state: "queued" | "running" | "done" | "failed" | "cancelled" | "timed-out";
    progress: number | null;
    started: string;
    ended: string | null;
    error: string | null;
    scheduled?: string;
    /** For a rolling update: its current step, and what that step waits for. */
    activity?: string;
    waits?: string | null;
    update?: {paused: boolean};
    /** The ID of the parent operation, such as a drain. */
    parent: string | null;
    node: string | null;
    volume: string | null;
    fence: string | null;
    by: string | null;
    why: string | null;
}

/** A finished operation, as `ops wait` prints it. */
type Ended = Operation & {
    operations?: Operation[];
    blocked?: {vm: string; why: string}[];
    remedies?: {vm: string; hint: string}[];
};

/** The output of `ops wait`. With several operations, it has the lists instead of the single members. */
interface Outcome {
    operation?: Ended;
    operations?: Ended[];
    error?: {message: string; hint: string | null};
    errors?: {message: string; hint: string | null}[];
}

/** The output of a command run with --no-wait. With several objects, each error names its object. */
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

/** The changes since a view's last update. Each set has the names (or IDs) of added, changed and removed objects. */
interface Change {
    /** live.error or live.seen changed: the state has become outdated, or is current again. */
    error: boolean;
    cluster: boolean;
    problems: boolean;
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
    show(root: HTMLElement, rest: string[]): Shown;
}

/** The changes to one list: the added or changed elements, and the names (or IDs) of the removed ones. */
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

/** An element of `clusterctl --json events --recoveries`. A time is null if that step has not happened. */
interface Recovery {
    node: string;
    /** The VM that stopped unexpectedly on the node, or null if the recovery is for the whole node. */
    vm: string | null;
    why: string;
    /** The last contact with the node before it was lost. */
    heard: string | null;
    /** When the failure was detected or, if `seen` is false (as after a power outage), when it became known. */
    lost: string;
    seen: boolean;
    /** When and how the VMs were confirmed stopped ("off": reported by the fence devices, "ended": by the node). */
    confirmed: string | null;
    how: "fenced" | "off" | "operator" | "returned" | "ended" | null;
    /** The number of fencing attempts, and the last failed attempt's error. */
    fences: number;
    error: string | null;
    /** When the node rejoined. */
    back: string | null;
    /** When all VMs that should run were up again. */
    ended: string | null;
    /** The slowest step of the VM that came up last. "turn" is the wait in the node's start queue. */
    slowest: {
        part: "detect" | "confirm" | "place" | "turn" | "start" | "guest";
        ms: number; vm: string | null; hint: string | null;
    } | null;
    /** Empty if the VMs kept running, or none had to be restarted. */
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
    /** When the guest agent first responded. */
    guest: string | null;
    state: "waiting" | "starting" | "up" | "failed";
    /** Why the new node was chosen, or why the VM is not up. */
    why: string | null;
    /** The number of start attempts, and the last failed attempt's error. */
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

/** The output of a migration or a drain with `--dry-run`. */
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

/** An input in an action's dialog, such as the target node. Choices with `help` are shown as radio buttons. */
interface Field {
    key: string;
    label: string;
    choices(): {value: string; label: string; help?: string}[];
}

/** An action on a kind of object, such as starting a VM. */
interface Action {
    key: string;
    label: string;
    /** The label of the dialog's submit button. */
    button: string;
    danger?: boolean;
    /** The command supports --dry-run. */
    dry?: boolean;
    /** The action places a VM but has no dry run, so the dialog shows the possible nodes from `explain`. */
    places?: boolean;
    /** Whether the action applies to the object in its current state. */
    can(thing: any): boolean;
    /** A description of the action, based on clusterctl's help. */
    says?: string;
    fields: Field[];
    /** Returns the commands to run, each as clusterctl's arguments, with the names after "--". */
    words(names: string[], choice: Record<string, string>): string[][];
}
