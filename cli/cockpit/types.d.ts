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
    /** What the balancer or power saving proposes, and the command for it. */
    advice: string | null;
    advice_hint: string | null;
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
    /** The kind of problem, such as "no-fence-device". */
    code: string;
    severity: "down" | "risk" | "info";
    /** Only a cause has an ID and an impact. Its consequences have that ID as their `cause`. */
    id?: string;
    impact?: string;
    cause?: string | null;
    about: string;
    text: string;
    hint: string | null;
}

interface Forecast {
    title: string;
    zone?: string | null;
    nodes: string[];
    all_nodes?: boolean;
    condition: string | null;
    text: string;
    hint: string | null;
}

interface ClusterNode {
    name: string;
    zone?: string | null;
    id: number;
    state: "online" | "joining" | "offline" | "unclean" | "fencing";
    mode: "active" | "draining" | "drained";
    power?: "awake" | "emptying" | "asleep" | "waking" | "failed";
    memory_mib: number;
    memory_used_mib: number;
    cpus: number;
    cpus_used: number;
    drill_passed?: string | null;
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
    condition?: "frozen" | "sleeping";
    guest?: "answers" | "hangs" | null;
    guest_since?: string | null;
    check?: { probe: string; state: string | null; answer: string | null };
    /** The VM was paused by an operator. */
    suspended: boolean;
    template?: boolean;
    tags?: string[];
    /** The changes that wait for the next cold start. */
    next?: string | null;
    /** The last stop that the cluster did not order. */
    ended?: {time: string; node: string; text: string} | null;
}

interface DiskUsage {
    target: string;
    size_bytes: number;
    allocated_bytes: number | null;
}

/** What `vm list` and `vm show` add to a VM's status. Unknown values are omitted. */
interface VmUsage {
    addresses?: string[];
    os?: string;
    memory_used_mib?: number;
    guest_memory_used_mib?: number;
    disk_usage?: DiskUsage[];
}

interface SharedDetails {
    get(): Promise<VmDetails>;
    expire(): void;
}

interface Failover {
    vm: string;
    to: string | null;
    down_ms: number | null;
    measured: boolean;
    why: string | null;
}

/** The output of `explain node --if-lost`. */
interface NodeLoss {
    keeps_quorum: boolean;
    detection_ms: number;
    fence_ms: number | null;
    failovers: Failover[];
}

interface Vlan {
    name: string;
    id: number;
    parent: string;
    nodes: string[];
}

/** The output of `vm show`. Only administrators get the domain XML. */
interface VmDetails extends Vm, VmUsage {
    uuid: string;
    disks: string[];
    networks: string[];
    settings: Record<string, string | null>;
    xml?: string;
    next_xml?: string | null;
    replica: Replica | null;
    backup?: {
        schedule?: string | null;
        to?: string | null;
        damage?: string | null;
        shortcomings?: {text: string}[];
        last: string | null; next: string | null; node: string | null; overdue: boolean; error: string | null;
        request?: {folder: string | null; error: string | null};
    };
}

interface Rule {
    id: string;
    kind: string;
    vms: string[];
    possible?: string[];
    preferred?: string[];
    heartbeat_ms?: number;
    violation?: string;
}

interface Alert {
    name: string;
    mail: string | null;
    program: string | null;
    kinds: string[];
    state: string;
    error: string | null;
}

interface Site {
    name: string;
    addresses: string | null;
    volume: string | null;
    paired: boolean;
}

interface Replica {
    vm: string;
    site: string;
    state: string;
    text: string | null;
    every_ms: number;
    proven: string | null;
    figures?: {point_ms: number; pending_bytes: number} | null;
}

interface ReceivedReplica {
    vm: string;
    site: string;
    state: string;
    points: {time_ms: number}[];
    proof?: {proven_ms?: number; error?: string; waits?: string};
}

interface Volume {
    name: string;
    type: string;
    path: string;
    source: string;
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
    warning?: string | null;
    scheduled?: string;
    /** For a rolling update: its current step, and what that step waits for. */
    activity?: string;
    waits?: string | null;
    update?: {
        paused: boolean; hosts: string[]; updated: string[]; rebooted: string[]; migrations: number;
        longest_downtime_ms: number; longest_downtime_vm: string | null;
    };
    /** For a failed rolling update: how to continue. */
    remedy?: string;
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
    off_by?: string | null;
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

type Level = "view" | "operate" | "admin";

/** An argument in the output of `clusterctl --json commands`. */
interface Argument {
    /** A positional argument's name in the usage line. */
    word: string | null;
    option: string | null;
    /** The placeholder for an option's value. */
    value: string | null;
    key: string | null;
    type: string;
    choices: string[] | null;
    default: string | null;
    help: string | null;
    many: boolean;
    required: boolean;
    level: Level;
    /** The VM settings or cluster options that a KEY=VALUE argument accepts. */
    keys?: {key: string; type: string; choices: string[] | null; default: string | null; help: string}[];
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
    /** Whether to load again. The default is after any change of the cluster. */
    isAffected?(change: Change): boolean;
    /** The shortest time between two loads. */
    refreshMs?: number;
    /** The data also changes while the cluster's state does not. */
    polls?: boolean;
    key(item: T): string;
    columns: Record<string, (item: T) => Cell | Cell[]>;
    buttons?(item: T): Cell;
}
