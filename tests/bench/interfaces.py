"""The CPU time of each feature through each interface, in a small and in a large cluster of stand-in VMs.

Everything runs on the coordinator, so the daemon's time includes its decisions. It is the time of the daemon's main
thread, which also does its periodic work meanwhile. Each figure is therefore the least of several rounds. Ansible and
the page take long enough for that work to count, so the table also has the cost of an idle second."""

import contextlib
import functools
import importlib
import pathlib
import shlex
import sys
from collections.abc import Callable, Iterator
from typing import NamedTuple

from scale import markdown
from scale_meter import daemon_cpu_s
from trial import Trial, check, wait_until
from lablib import standin

SIZES = (10, 2000)
ROUNDS = 3
RUNNING_EVERY = 4  # every fourth VM runs, because starting all of them would take most of the benchmark's time
RULE_EVERY = 40
DEADLINE_S = 900
WORK = "/run/interfaces"
# {vm} runs on {node}, and {other} is another node. {stopped} does not run.
QUERIES = """
status
status --all
explain vm {vm}
explain vm {stopped}
explain vm {vm} --where
explain node {node}
explain node {node} --if-lost
events
events --vm {vm}
events --search {vm}
events --recoveries
events --recoveries --vm {vm}
ops list
ops list --all
ops wait --all
vm list
vm list --node {node}
vm list --tag web
vm show {vm}
vm show {vm} --domain
vm create --list
vm snapshot list {stopped}
rule list
load
load --vm {vm}
node list
node show {node}
fence list
fence describe fence_ipmilan
quorum
volume list
volume show vol1
network list
network vlan list
site list
replica list
alert list
metrics
option list
role list
role mine
commands
config export
config check {work}/config.xml
config diff {work}/config.xml
"""
DRY_RUNS = """
vm create new --image {work}/image.raw --storage vol1 --network br0 --dry-run
vm clone {stopped} new --dry-run
vm remove {stopped} --disks --dry-run
vm boot-order {stopped} vda --dry-run
vm set {vm} priority=low --dry-run
vm migrate {vm} --to {other} --live --dry-run
vm migrate {stopped} --storage vol2 --dry-run
vm disk add {stopped} 1M --dry-run
vm disk attach {stopped} /srv/vol1/spare.raw --format raw --dry-run
vm disk limit {stopped} vda --iops 100 --dry-run
vm disk resize {stopped} vda 2M --dry-run
vm disk remove {stopped} vda --dry-run
vm nic add {stopped} br0 --dry-run
vm nic link {stopped} br0 down --dry-run
vm nic remove {stopped} br0 --dry-run
vm backup {stopped} --to /srv/vol2/backups --dry-run
balance --dry-run
make-room --dry-run
node drain {node} --live --dry-run
update --run /bin/true --dry-run
drill --dry-run
cluster shutdown --dry-run
config apply {work}/config.xml --dry-run
"""
# Together, these leave the cluster as it was.
CHANGES = """
vm set {vm} notes=changed
vm set {vm} notes=
vm migrate {vm} --to {other} --live
vm migrate {vm} --to {node} --live
vm stop {vm}
vm start {vm} --node {node}
vm add {work}/extra.xml
vm set extra memory=3G
vm rename extra renamed
vm remove renamed
"""
ANSIBLE_TASKS = """
cluster_info
vm name={vm} state=running
vm name={stopped} cpus=3
vm name={stopped} cpus=2
node name={node} state=active
volume name=vol1 source=/srv/vol1
fence name=absent state=absent
vlan name=absent state=absent
witness state=absent
config path={work}/config.xml
"""
VIEWS = ("/vms", "/vm/{vm}", "/node/{node}", "/volumes", "/volume/vol1", "/networks", "/rules", "/backups", "/replicas",
         "/alerts", "/updates", "/recoveries", "/events", "/")
# Counts the page's commands that have not exited, except for those that never do.
COUNT_COMMANDS = """
const spawn = cockpit.spawn;

window.pendingCommands = 0;
cockpit.spawn = (words, options) => {
    const process = spawn(words, options);

    if (!words.includes("--changes") && !words.includes("--follow")) {
        window.pendingCommands++;
        process.always(() => window.pendingCommands--);
    }
    return process;
};"""
AWAIT_PAINT = "requestAnimationFrame(() => setTimeout(arguments[0]))"


class Cost(NamedTuple):
    daemon_ms: float
    client_ms: float


class Cluster(Trial):
    """Three nodes with that many VMs. `costs` has the results, by interface and feature."""

    def __init__(self, vms: int) -> None:
        super().__init__(volumes=2, stand_in=True)
        self.vms = vms
        self.costs: dict[tuple[str, str], Cost] = {}
        self.names = {"vm": standin.vm_name(RUNNING_EVERY), "stopped": standin.vm_name(2), "work": WORK}
        self.coordinator = None

    def ask(self, *words: str) -> dict:
        return self.ctl(*words, deadline_s=DEADLINE_S)

    def vm_names(self, every: int) -> list[str]:
        return [standin.vm_name(number) for number in range(every, self.vms + 1, every)]

    def populate(self) -> None:
        standin.define_vms(self.lab, self.vms)
        for number in range(5, self.vms, RULE_EVERY):
            self.ask("rule", "add", "apart", *map(standin.vm_name, range(number, number + 4, 3)))
        self.ask("vm", "set", *self.vm_names(10), "tags=web")
        self.ask("vm", "start", *self.vm_names(RUNNING_EVERY))
        self.coordinator = self.host(self.ask("status")["cluster"]["coordinator"])
        self.names["node"] = self.ask("vm", "show", self.names["vm"])["node"]
        self.names["other"] = next(host.name for host in self.lab.hosts if host.name != self.names["node"])
        self.write_files()
        self.note(f"the cluster has {self.vms:,} VMs")

    def write_files(self) -> None:
        work, volumes = self.coordinator.file(WORK), self.coordinator.file("/srv")
        work.mkdir()
        (work / "extra.xml").write_text(standin.make_vm(volumes, "extra", 2048), encoding="ascii")
        (work / "clusterd.yml").write_text("plugin: clusterd.cluster.clusterd\n", encoding="ascii")
        for image in (work / "image.raw", volumes / "vol1/spare.raw"):
            image.write_bytes(bytes(standin.DISK_BYTES))
        (volumes / "vol2/backups").mkdir()
        self.coordinator.run("clusterctl", "config", "export", "--output", f"{WORK}/config.xml", deadline_s=DEADLINE_S)

    def run_program(self, *words: str) -> float:
        """Returns the CPU time in ms of the program and its children."""
        done = self.coordinator.run(
            "env", "LC_ALL=C.UTF-8", f"HOME={WORK}", "TIMEFORMAT=%3U %3S", "bash", "-c", 'time "$@" 2>&1', "bash",
            *words, input="", check=False, deadline_s=DEADLINE_S)
        check(done.returncode == 0, f"`{shlex.join(words)}` exited with {done.returncode}: {done.stdout[-600:]}")
        return 1000 * sum(map(float, done.stderr.split()))

    def measure(self, interface: str, feature: str, client: Callable[[], float]) -> None:
        """CLIENT uses the feature, and returns its own CPU time in ms."""
        begin = daemon_cpu_s(self.coordinator)
        client_ms = client()
        cost = Cost(1000 * (daemon_cpu_s(self.coordinator) - begin), client_ms)
        self.costs[interface, feature] = Cost(*map(min, cost, self.costs.get((interface, feature), cost)))


def lines(text: str) -> list[str]:
    return text.strip().splitlines()


# ---- the interfaces ----

def measure_commands(t: Cluster) -> None:
    for commands in (QUERIES, DRY_RUNS, CHANGES):
        for interface, options in [("command line", []), ("JSON", ["--json"])] * ROUNDS:
            for command in lines(commands):
                words = ["clusterctl", "--yes", *options, *command.format(**t.names).split()]
                t.measure(interface, command, functools.partial(t.run_program, *words))


def measure_idle(t: Cluster) -> None:
    for _ in range(ROUNDS):
        t.measure("none", "sleep 1", functools.partial(t.run_program, "sleep", "1"))


def measure_ansible(t: Cluster) -> None:
    """One round, because Ansible needs a second to start."""
    for task in lines(ANSIBLE_TASKS):
        module, _, arguments = task.format(**t.names).partition(" ")
        words = ["ansible", "localhost", "-m", f"clusterd.cluster.{module}", "-a", arguments]
        t.measure("Ansible", task, functools.partial(t.run_program, *words))
    words = ["ansible-inventory", "-i", f"{WORK}/clusterd.yml", "--graph"]  # --list mostly measures Ansible
    t.measure("Ansible", "inventory", functools.partial(t.run_program, *words))


def browser_ms(page) -> float:
    """The CPU time of the page's main thread."""
    metrics = page.driver.execute_cdp_cmd("Performance.getMetrics", {})["metrics"]
    return 1000 * next(metric["value"] for metric in metrics if metric["name"] == "TaskDuration")


def load_page(page, url: str) -> float:
    begin = browser_ms(page)
    page.driver.get(url)
    page.until("the overview", lambda: page.all(".nodes path"))
    page.driver.execute_async_script(AWAIT_PAINT)
    return browser_ms(page) - begin


def show_view(page, place: str) -> float:
    def is_complete() -> bool:
        page.driver.execute_async_script(AWAIT_PAINT)
        return page.driver.execute_script("return window.pendingCommands") == 0

    begin = browser_ms(page)
    page.go(place)
    wait_until(f"the view {place} is complete", is_complete, DEADLINE_S)
    page.driver.execute_async_script(AWAIT_PAINT)
    return browser_ms(page) - begin


@contextlib.contextmanager
def opened_page(t: Cluster) -> Iterator:
    sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "cockpit"))
    with importlib.import_module("real").cockpit(t.coordinator) as page:  # only this part needs Selenium
        page.driver.execute_cdp_cmd("Performance.enable", {"timeDomain": "threadTicks"})
        yield page


def measure_page(t: Cluster) -> None:
    with opened_page(t) as page:
        url = page.driver.current_url
        for _ in range(ROUNDS):
            page.driver.get("about:blank")
            t.measure("page", "first load", functools.partial(load_page, page, url))
            page.driver.execute_script(COUNT_COMMANDS)
            for view in VIEWS:
                t.measure("page", f"#{view}", functools.partial(show_view, page, view.format(**t.names)))


# ---- the report ----

def untimed_commands(t: Cluster) -> list[str]:
    """The commands that are read-only or have a dry run, and are missing from the lists above."""
    timed = lines(QUERIES) + lines(DRY_RUNS)
    return [command["name"] for command in t.ask("commands")["commands"]
            if (command["level"] == "view" or any(one["option"] == "dry-run" for one in command["arguments"]))
            and not any(f"{line} ".startswith(f"{command['name']} ") for line in timed)]


def print_table(small: dict[tuple[str, str], Cost], large: dict[tuple[str, str], Cost]) -> None:
    columns = ["Interface", "Feature", *(f"{who}, {what}" for who in ("Daemon", "Client")
                                         for what in (*(f"{size:,} VMs" for size in SIZES), "growth"))]
    print("", "CPU time in ms, by the daemon's time in the large cluster:", "", markdown(columns),
          "|---" * len(columns) + "|", sep="\n")
    for key in sorted(large, key=lambda key: -large[key].daemon_ms):
        figures = [text for few, many in zip(small[key], large[key])
                   for text in (f"{few:.1f}", f"{many:.1f}", f"{many / max(few, 0.1):.1f}")]
        print(markdown([key[0], "`" + key[1].replace("{work}/", "") + "`", *figures]))


def measure() -> None:
    costs = []
    for size in SIZES:
        with Cluster(size) as t:
            t.populate()
            for measure_interface in (measure_commands, measure_idle, measure_ansible, measure_page):
                measure_interface(t)
                t.note(f"{measure_interface.__name__} is done")
            costs.append(t.costs)
            untimed = untimed_commands(t)
    print_table(*costs)
    print("\nRead-only commands and dry runs that were not timed:", ", ".join(untimed))
