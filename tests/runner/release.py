"""`tests/run --release`: the fixed list of tests that one commit must pass, in one run, before it is released."""

import argparse
import dataclasses
import re
import textwrap

from . import build, catalog, results, run
from .record import Record
from .sources import TOP

PREVIOUS_RELEASE = "c5e12064"
SEED = "1001"
JOBS = 2
BUDGET_S = 2 * 3600
PREPARATIONS_S = 5 * 60  # mostly the build of the previous release

# These run two at a time. The default list has more: a failover, fencing, a partition, drains and migrations.
LAB_TESTS = """
    upgrade-beside-older upgrade-level-10 upgrade-stopped
    forecast-storage-network forecast-watchdog-two
    failover-stale-lock drain-failback
    vm-restart-checks vm-restart-random vm-pending vm-same-hardware
    backup-damage backup-markers backup-policy backup-replace backup-restore
    fence-disks quorum-keep-two-hosts witness-copied witness-slow witness-split
    migrate-96-gib migrate-exclusive migrate-warm-faults mirror-live mirror-host-dies
    disk-last-copy disk-locks volume-lvm
    replica-failover
    views-agree
    manual-examples vm-clone vm-create-faults vm-create-operation vm-snapshots
""".split()
# These run alone, and their timed_check() limits are enforced. No benchmark measures what they limit.
TIMED_LAB_TESTS = "migrate-each-kind network-limit fence-watchdog cli-setup-direct-cable forecast-two".split()
AGENT_TESTS = ["t_save."]
PARTS = ["long/nfs", "long/package"]

SUMMARY = re.compile(r"^\d+ passed, \d+ failed, [1-9]\d* skipped$", re.MULTILINE)


def _command(name: str, minutes: int, inputs: list[str], command: str, alone: bool = True) -> catalog.Test:
    return catalog.Test(f"release/{name}", command, inputs, 4 * 60 * minutes, 60 * minutes, alone=alone)


def _benchmark(name: str, minutes: int, pairs: int) -> catalog.Test:
    inputs = [*catalog.LAB, "tests/bench", "tests/lab/t/trial.py", "tests/lab/t/vms.py", "tests/lab/helpers"]
    test = _command(f"bench-{name}", minutes, inputs, f"tests/bench/run --check {name} {pairs}")
    return dataclasses.replace(test, shows_output=True)


def _timed(test: catalog.Test) -> catalog.Test:
    return dataclasses.replace(test, name=test.name.replace("lab/", "timed/"), command=f"LAB_TIMED=1 {test.command}",
                               alone=True)


def tests() -> list[catalog.Test]:
    """In the order in which they run."""
    labs = {test.name.removeprefix("lab/"): test for test in catalog.lab_tests()}
    side_by_side = [*(labs[name] for name in LAB_TESTS),
                    _command("journal", 6, catalog.SIMULATORS, f"{catalog.JSIM} --seeds 2001..12000", alone=False)]
    return [
        _command("default", 17, catalog.EVERYTHING, "tests/run"),  # the estimate includes the build
        *sorted(side_by_side, key=lambda test: -test.guessed_s),
        *catalog.by_name(catalog.agent_tests(), AGENT_TESTS),
        _command("sim", 9, catalog.SIMULATORS, f"{catalog.SIM} --seeds 1051..2050"),
        *catalog.by_name(catalog.parts(), PARTS),
        *(_timed(labs[name]) for name in TIMED_LAB_TESTS),
        _benchmark("moves", 3, pairs=5),
        _benchmark("storage", 3, pairs=3),
    ]


def estimate_s(chosen: list[catalog.Test]) -> float:
    return PREPARATIONS_S + sum(test.guessed_s / (1 if test.alone else JOBS) for test in chosen)


def stale_tests(record: Record) -> list[str]:
    """The tests outside the gate that have not passed since the previous release, or have failed since their pass."""
    position = {commit: n for n, commit in enumerate(results.commits_since(PREVIOUS_RELEASE))}
    passes = results.Results().passes
    in_gate = {test.name.replace("timed/", "lab/") for test in tests()}

    def last_outcome(name: str) -> str:
        runs = [(one.commit, one.time, one.outcome) for one in record.results[name] if one.outcome != "skipped"]
        if name in passes:
            runs.append((passes[name].commit, 0, "passed"))
        in_order = sorted((position[commit], time, outcome) for commit, time, outcome in runs if commit in position)
        return in_order[-1][2] if in_order else "never run"

    return [test.name for test in catalog.every_test()
            if test.name not in in_gate and last_outcome(test.name) != "passed"]


def refusal() -> str | None:
    """Why this checkout cannot be released, whatever the tests would say."""
    blockers = results.Results().release_blockers()
    if blockers:
        rows = "".join(f"\n    {failure.replay}: {failure.what}" for failure in blockers)
        return (f"cannot test a release: {results.FILE} has open safety failures:{rows}\n"
                "hint: fix each one, and delete its row in the same commit")
    if results.current_commit().endswith("+"):
        return "cannot test a release: the sources are not those of one commit\nhint: see git status"
    if build.source_directory() != TOP:
        return f"cannot test a release: {build.TREE} is not a build of this checkout\nhint: run tests/run --release"
    stale = stale_tests(Record())
    if stale:
        names = textwrap.fill(" ".join(stale), 120, initial_indent="    ", subsequent_indent="    ",
                              break_on_hyphens=False, break_long_words=False)
        return (f"cannot test a release: {len(stale)} tests have not passed since {PREVIOUS_RELEASE}, or have failed "
                f"since their last pass:\n{names}\nhint: run them with tests/run --long NAME...")
    return None


class Gate(run.Run):
    def __init__(self, *arguments) -> None:
        super().__init__(*arguments)
        self.commit, self.is_whole = results.current_commit(), False

    def choose(self, tests: list[catalog.Test], options: argparse.Namespace) -> list[catalog.Test]:
        """Earlier passes do not count."""
        self.is_whole = not options.names
        return tests

    def verdict(self, one: run.Running) -> tuple[str, str]:
        outcome, remark = super().verdict(one)
        if outcome == "failed":
            return outcome, remark
        if outcome == "skipped" or SUMMARY.search(one.process.output()):
            return "failed", " (it skipped a test)"
        if self.record.state(one.test.name, one.hash) in ("failed", "flaky"):
            return "failed", " (a retry: it has failed on these sources before; see tests/record)"
        if one.has_stale_sources():
            return "failed", ""
        return outcome, remark

    def conclude(self, tests: list[catalog.Test]) -> int:
        status = super().conclude(tests)
        if status or not self.is_whole:
            print("The release gate has not passed." if status else "This was only a part of the release gate.")
            return status
        if results.current_commit() != self.commit:
            print("The release gate has not passed: the sources changed during the run.")
            return 1
        results.Results().add_pass("release", self.commit, f"{len(tests)} tests")
        print(f"The release gate has passed on {self.commit}.")
        return 0
