"""Runs tests from the catalog, and records each result under the hash of its inputs."""

import argparse
import collections
import dataclasses
import math
import os
import pathlib
import re
import shlex
import signal
import subprocess
import time

from . import build, catalog, results
from .process import Process
from .record import Record
from .sources import TOP, Snapshot, touch_backdated

LABS = pathlib.Path("/var/tmp/clusterd-lab")
BUILD_DEADLINE_S = 3600
POLL_S = 0.1


@dataclasses.dataclass
class Running:
    test: catalog.Test
    process: Process
    lab: str
    hash: str
    stamps: dict

    def has_stale_sources(self) -> bool:
        return Snapshot().stamps(self.test.inputs) != self.stamps


def expected_s(record, test):
    return record.duration_s(test.name) or test.guessed_s


def in_order(tests, record, oldest_first):
    """Of the tests that run side by side, the longest start first, so that the last ones end together."""
    tests = sorted(tests, key=lambda test: (test.alone, 0 if test.alone else -expected_s(record, test)))
    return sorted(tests, key=lambda test: record.last_run(test.name)) if oldest_first else tests


def take_down(lab):
    """Also the second lab of a test with two sites. A further Ctrl+C does not reach it."""
    for name in [lab, *(path.name for path in LABS.glob(f"{lab}-b"))]:
        subprocess.run([TOP / "tests/lab/lab", "down"], env={**os.environ, "LAB": name}, check=False,
                       start_new_session=True)


class Run:
    """The release gate and the search override choose(), verdict(), ended() and conclude()."""

    def __init__(self, record, jobs, limit_s):
        self.record, self.jobs, self.end = record, jobs, time.monotonic() + limit_s
        self.logs = record.path.with_name(f"{record.path.name}-logs") / time.strftime(f"%F-%H%M%S-{os.getpid()}")
        self.keeps_labs = bool(os.environ.get("LAB_KEEP"))
        self.agents_lab = os.environ.get("LAB", "agents")
        self.agents_position = None  # of the last test in the agents' lab, while that is up
        self.is_recorded = not self.keeps_labs and build.source_directory() == TOP
        self.running, self.prepared, self.built_from = [], set(), None
        self.counts, self.started, self.interrupted = collections.Counter(), 0, False

    def interrupt(self, *_):
        self.interrupted = True

    def choose(self, tests: list[catalog.Test], options: argparse.Namespace) -> list[catalog.Test]:
        """The tests to run, in their order."""
        snapshot = Snapshot()
        resumes = self.is_recorded and not options.names and not options.again
        due = [test for test in tests
               if test.searches or not (resumes and self.record.has_passed(test.name, test.hash(snapshot)))]
        if len(due) < len(tests):
            print(f"{len(tests) - len(due)} tests have passed on these sources; --again repeats them.", flush=True)
        return in_order(due, self.record, oldest_first=options.limit_s < math.inf)

    def verdict(self, one: Running) -> tuple[str, str]:
        """The outcome of a test that has ended, and a remark for its line."""
        return one.process.outcome(), "" if one.process.stopped_at is None else " (deadline)"

    def ended(self, one: Running, outcome: str | None) -> None:
        """Called after each test. OUTCOME is None if the run was stopped during the test."""

    def conclude(self, tests: list[catalog.Test]) -> int:
        """Prints the totals, and returns the exit status."""
        passed, failed = self.counts["passed"], self.counts["failed"]
        print(f"{passed} passed, {failed} failed, {max(0, len(tests) - passed - failed)} skipped")
        return 1 if failed or self.interrupted else 0

    def run(self, tests):
        if tests and self.end == math.inf and self._build():
            for test in tests:
                self._prepare(test)
        try:
            for test in tests:
                self._start_if_it_fits(test)
            self._wait(lambda: not self.running)
        finally:
            self.interrupted = self.interrupted or bool(self.running)  # the runner itself has failed
            self._wait(lambda: not self.running)
            self._end_agents_lab()

    def _fits(self, test):
        return not self.interrupted and time.monotonic() + expected_s(self.record, test) <= self.end

    def _start_if_it_fits(self, test):
        if not self._fits(test):
            return
        is_prepared = self.prepared.issuperset(test.preparations)
        at_once = self.jobs if is_prepared and not test.alone else 1
        self._wait(lambda: len(self.running) < at_once and not any(one.test.alone for one in self.running))
        if not self._fits(test):
            return
        self._prepare(test)
        snapshot = self._build()
        if snapshot and self._fits(test):
            self._start(test, snapshot)

    def _wait(self, condition):
        while True:
            for one in list(self.running):
                if self.interrupted:
                    one.process.stop()
                if one.process.has_ended():
                    self.running.remove(one)
                    self._finish(one)
            if condition():
                return
            time.sleep(POLL_S)

    def _succeeds(self, what, command):
        """Runs a build step, while no test runs."""
        self._wait(lambda: not self.running)
        if self.interrupted:
            return False
        process = Process(command, self.logs / "build.log", BUILD_DEADLINE_S)
        while not process.has_ended():
            if self.interrupted:
                process.stop()
            time.sleep(POLL_S)
        if process.outcome() == "failed" and not self.interrupted:
            print(f"{what} failed:")
            process.print_log()
            return False
        if time.monotonic() > process.begin + 10:
            print(f"{what} took {time.monotonic() - process.begin:.0f} s", flush=True)
        process.log.unlink()
        return not self.interrupted

    def _build(self):
        """Brings the build up to date, also after an edit during the run, and returns the snapshot that it matches.
        If the build fails, the run ends."""
        snapshot = Snapshot()
        if snapshot.stamps(catalog.CODE) == self.built_from:
            return snapshot
        self._wait(lambda: not self.running)
        if self.built_from:
            self._end_agents_lab()  # it has the previous build
        touch_backdated(Snapshot(), catalog.CODE, (build.TREE / "config.h").stat().st_mtime_ns)
        self.built_from = Snapshot().stamps(catalog.CODE)
        if self._succeeds("the build", f"make -s -j2 -C {shlex.quote(str(build.TREE))}"):
            return self._build()
        self.counts["failed"] += not self.interrupted
        self.interrupted = True
        return None

    def _prepare(self, test):
        """If a preparation fails, the test repeats it, and fails or is skipped."""
        for call in test.preparations:
            if call not in self.prepared and not self.interrupted:
                self.prepared.add(call)
                program = f"import trial, {call.partition('(')[0].rpartition('.')[0]}; {call}"
                self._succeeds(call, f"cd tests/lab/t && /usr/bin/python3 -Bc {shlex.quote(program)}")

    def _end_agents_lab(self):
        if self.agents_position is not None and not self.keeps_labs:
            take_down(self.agents_lab)
        self.agents_position = None

    def _lab_for(self, test):
        if test.position is None:
            self._end_agents_lab()
            return f"t{os.getpid()}-{self.started}"
        if not self.keeps_labs and (self.agents_position is None or self.agents_position > test.position):
            take_down(self.agents_lab)
        self.agents_position = test.position
        return self.agents_lab

    def _start(self, test, snapshot):
        self.started += 1
        lab = self._lab_for(test)
        source_hash, stamps = test.hash(snapshot), snapshot.stamps(test.inputs)
        process = Process(test.command, self.logs / f"{test.name.replace('/', '-')}.log", test.deadline_s, LAB=lab)
        self.running.append(Running(test, process, lab, source_hash, stamps))

    def _finish(self, one):
        test, process = one.test, one.process
        (outcome, remark), seconds = self.verdict(one), time.monotonic() - process.begin
        if test.position is None and not self.keeps_labs:
            take_down(one.lab)
        elif outcome == "failed":
            self._end_agents_lab()  # what the test has left behind must not fail the next one
        if self.interrupted and process.stopped_at is not None and process.stopped_at < process.deadline:
            print(f"stopped  {test.name}", flush=True)
            self.ended(one, None)
            return
        if one.has_stale_sources():
            remark += " (not recorded: its sources changed meanwhile)"
        elif self.is_recorded:
            self.record.add(test.name, one.hash, outcome, seconds, process.log, results.current_commit())
        self.counts[outcome] += 1
        print(f"{outcome}  {test.name}  {seconds:.1f} s{remark}", flush=True)
        if outcome == "failed" or test.shows_output:
            process.print_log()
        self.ended(one, outcome)


def duration_s(text):
    found = re.fullmatch(r"(\d+)([smh])", text)
    if not found:
        raise argparse.ArgumentTypeError(f"'{text}' is not a duration such as 90s, 60m or 8h")
    return int(found[1]) * {"s": 1, "m": 60, "h": 3600}[found[2]]


def option_parser(description):
    parser = argparse.ArgumentParser(description=description, allow_abbrev=False)
    parser.add_argument("names", nargs="*", metavar="NAME",
                        help="run the test of this name, or else all whose name contains it, even if they have passed")
    parser.add_argument("--again", action="store_true", help="also run the tests that have passed on these sources")
    parser.add_argument("--for", dest="limit_s", type=duration_s, default=math.inf, metavar="60m",
                        help="start only tests that should end within this time, the longest untested first")
    parser.add_argument("--jobs", type=int, choices=range(1, 17), default=2, metavar="N",
                        help="lab tests at a time (default: 2)")
    parser.add_argument("--timed", action="store_true",
                        help="also enforce the speed limits, one test at a time; needs an idle machine")
    return parser


def main(tests, options, kind=Run):
    """Returns the exit status."""
    if options.timed:
        os.environ["LAB_TIMED"] = "1"
    os.environ["PATH"] += f":{TOP}/build/tools"
    try:
        tests = catalog.by_name(tests, options.names) if options.names else tests
    except LookupError as error:
        return str(error)
    if build.source_directory() is None:
        return f"no build in {build.TREE}\nhint: run tests/prepare, or set LAB_BUILD to a build tree"
    run = kind(Record(), 1 if options.timed else options.jobs, options.limit_s)
    if not run.is_recorded:
        print("The record is not used: LAB_KEEP is set, or LAB_BUILD is a build of another checkout.")
    due = run.choose(tests, options)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # nohup
            signal.signal(number, run.interrupt)
    run.run(due)
    left = len(due) - run.counts.total()
    if left > 0:
        print(f"{left} tests have not run: {'the run was stopped' if run.interrupted else 'they did not fit'}.")
    return run.conclude(tests)
