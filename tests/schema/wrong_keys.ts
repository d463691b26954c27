/* The type checker finds the page's mistakes about clusterctl's output. `tsc -p cli/cockpit` fails if it misses one. */
import {call, lines} from "../../cli/cockpit/clusterctl.js";

export async function mistakes(name: string) {
    const volume = await call("volume", "show", "--", name);
    const [event] = await lines("events", "--vm", name);

    return [
        volume.vm_names,
        // @ts-expect-error: the member is vm_names
        volume.vms,
        // @ts-expect-error: only `volume show` has it
        (await call("volume", "list")).volumes[0].vm_names,
        // @ts-expect-error: no volume has this state
        volume.state === "ready",
        // @ts-expect-error: it can be null
        volume.error.length,
        (await call("vm", "restore", "--list", "--", name)).backups,
        // @ts-expect-error: only the output with --list has it
        (await call("vm", "restore", "--", name)).backups,
        // @ts-expect-error: there is no such command
        (await call("volume", "shows", name)).name,
        event.op,
        // @ts-expect-error: the member is op
        event.operation,
    ];
}
