"""The views of the Cockpit page, for the test views-agree. Each reads the visible text, and yields it beside the
truth."""

import dataclasses
import re
import time
from collections.abc import Callable

from views_clusterctl import recovery_report, state_in_text
from views_truth import Fact, each, only

# For each visible element that matches a selector: its text, and that of the first match of each inner selector.
READ = """const [css, inner] = arguments;
return [...document.querySelectorAll(css)].filter((e) => e.checkVisibility()).map((e) => ({text: e.innerText,
    ...Object.fromEntries(Object.entries(inner).map(([key, css]) => [key, e.querySelector(css)?.innerText ?? ""]))}));
"""


def read(page, css, **inner):
    return page.driver.execute_script(READ, css, inner)


def first_word(text):
    return re.match(r"[\w-]*", text.lstrip())[0].replace("suspended", "paused")


def described(page):
    """The terms of the view's definition lists, with their values."""
    return dict(zip((term["text"] for term in read(page, "main dl.facts > dt")),
                    (value["text"] for value in read(page, "main dl.facts > dd"))))


def backup_time(text, vm):
    """The page gives the time of day, and the test knows the period in which the command ran."""
    shown = re.search(r"\d\d:\d\d:\d\d", text)
    if not vm.last_backup:
        return Fact("last backup", shown and shown[0], None, vm.name)
    times = [time.strftime("%H:%M:%S", time.localtime(second))
             for second in range(int(vm.last_backup.begin) - 1, int(vm.last_backup.end) + 2)]
    period = f"{times[0]} to {times[-1]}"
    return Fact("last backup", period if shown and shown[0] in times else text, period, vm.name)


def node_rows(page, known, names):
    rows = read(page, "main ul.nodes .head", name="a.name", state=".state")
    shown = {row["name"]: state_in_text("online" if row["state"] == "drained" else row["state"], row["text"]) |
             {"mode": "drained" if "drained" in row["text"] else "active"} for row in rows}
    return each("node", shown, {name: known.nodes[name] for name in names})


def vm_rows(page, known):
    rows = read(page, "main table.vms tbody tr:not(.gap)", name="a.name", state=".of-state .state", whole=".of-state",
                node=".of-node", tags=".tags")
    return {row["name"]: state_in_text(row["state"], row["whole"]) |
            {"node": row["node"] if row["node"] in known.nodes else None,  # not the owner, which is in parentheses
             "tags": sorted(re.findall("prod|test|web|db", row["tags"]))} for row in rows}


def counts(page, css):
    return {first_word(one["text"]): int(re.search(r"\d+", one["text"])[0]) for one in read(page, css)}


def overview(page, known, _subject):
    yield Fact("quorum", [one["text"].startswith("Quorate") for one in read(page, "main .votes")], [known.has_quorum])
    yield Fact("VM counts", counts(page, "main .counts a"), known.vm_counts())
    yield from node_rows(page, known, known.nodes)


def vm_list(page, known, _subject):
    yield Fact("VM counts", counts(page, "main .states button"), known.vm_counts())
    yield from each("VM", vm_rows(page, known), only(("state", "last_known_state", "node", "tags"), known.vms))


def node(page, known, name):
    yield from node_rows(page, known, [name])
    placed = {vm: row for vm, row in vm_rows(page, known).items() if row["node"]}
    yield from each("VM", placed, only(("state", "last_known_state", "node", "tags"),
                                       {vm: truth for vm, truth in known.vms.items() if truth["node"] == name}))
    if not known.has_quorum:
        yield Fact("restarts promised", [one["text"] for one in read(page, "[data-label='Restarts on'] a")], [])


def volume(page, known, name):
    rows = read(page, "main tr:has([data-label=VM])", name="[data-label=VM] a", state="[data-label=State] .state")
    yield from each("VM", {row["name"]: first_word(row["state"]) for row in rows},
                    {vm.name: known.vms[vm.name]["state"] for vm in known.site.vms if vm.volume == name})


def vm_summary(page, known, name):
    shown, vm = described(page), next((vm for vm in known.site.vms if vm.name == name), None)
    if not vm:  # it was renamed or removed while its page was open, which may follow it to its new name
        headings = [one["text"].split()[-1] for one in read(page, "main .heading h2")]
        yield Fact("state of a VM that does not exist", shown.get("State") if name in headings else None, None, name)
        return
    truth = known.vms[name]
    yield Fact("VM", state_in_text(shown.get("State", "")) | {"node": shown.get("Node", shown.get("Last known node"))},
               {key: truth[key] for key in ("state", "last_known_state", "node")}, name)
    yield Fact("has the last backup", "Last backup" in shown, True, name)
    yield backup_time(shown.get("Last backup", ""), vm)
    yield Fact("failed backup", "failed" in shown.get("Last backup", ""), vm.has_backup_failed, name)
    if not known.has_quorum:
        yield Fact("restarts promised", re.findall(r"restarts on \w+", shown.get("If its node fails", "")), [], name)


def backups(page, known, _subject):
    last = "[data-label='Last backup']"
    rows = {row["name"]: row for row in read(page, f"main tr:has([data-label=VM]):has({last})", last=last,
                                             name="[data-label=VM] a", state="[data-label=State] .state")}
    yield Fact("VMs", sorted(rows), sorted(known.vms))
    for vm in known.site.vms:
        if vm.name in rows:
            yield backup_time(rows[vm.name]["last"], vm)
            yield Fact("failed backup", rows[vm.name]["state"] == "failed", vm.has_backup_failed, vm.name)


def recoveries(page, known, _subject):
    """The truth is this node's report, which another view compares with the auditor's record."""
    report = recovery_report(known)["recoveries"]
    summaries = [one["text"] for one in read(page, "main details.folded > summary") if " at " in one["text"]]
    shown = [re.findall(r"(\d+ of \d+) (?:displaced )?VMs? up", text) for text in summaries]
    truth = [[f"{sum(bool(vm['up']) for vm in vms)} of {len(vms)}" for vms in (one["vms"], one.get("displaced")) if vms]
             for one in report]
    older = re.search(r"Older recoveries \((\d+)\)", read(page, "main")[0]["text"])
    yield Fact("recoveries", len(shown) + (int(older[1]) if older else 0), len(truth))
    yield Fact("VMs that are up, of all in each recovery", shown, truth[:len(shown)])


@dataclasses.dataclass
class View:
    path: str
    read: Callable
    subject: str = ""

    @property
    def place(self):
        return f"/{self.path}/{self.subject}" if self.subject else f"/{self.path}"

    def facts(self, page, known):
        yield from self.read(page, known, self.subject)
        says_so = any(re.search("no quorum", one["text"], re.IGNORECASE) for one in read(page, "#notice, main .votes"))
        yield Fact("warning that quorum is lost", says_so, not known.has_quorum)
        yield Fact("page was reloaded", page.driver.execute_script("return window.isFirstLoad !== true"), False)


def views_of(vm, host):
    """Every kind of view, for this VM and this host."""
    return [View("", overview), View("vms", vm_list), View("node", node, host), View("volume", volume, vm.volume),
            View("vm", vm_summary, vm.name), View("backups", backups), View("recoveries", recoveries)]
