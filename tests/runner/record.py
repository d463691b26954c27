"""The record of test results: a file with one JSON object per line, which only grows."""

import collections
import contextlib
import json
import os
import pathlib
import time
from typing import NamedTuple

from .sources import TOP


class Result(NamedTuple):
    test: str
    hash: str
    outcome: str  # passed, failed or skipped
    time: float
    seconds: float
    log: str
    commit: str = ""  # as results.current_commit() gives it


class Record:
    def __init__(self, path=None):
        self.path = pathlib.Path(path or os.environ.get("TEST_RECORD") or TOP / "build/record")
        self.results = collections.defaultdict(list)
        with contextlib.suppress(FileNotFoundError):
            for line in self.path.read_bytes().splitlines():
                with contextlib.suppress(ValueError, TypeError):  # a line that a crash has cut short
                    result = Result(**json.loads(line))
                    self.results[result.test].append(result)

    def add(self, test, source_hash, outcome, seconds, log="", commit=""):
        result = Result(test, source_hash, outcome, round(time.time(), 3), round(seconds, 1), str(log), commit)
        self.results[test].append(result)
        self.path.parent.mkdir(parents=True, exist_ok=True)
        with open(self.path, "ab+", buffering=0) as file:  # one write, because other runs may share the file
            size = file.seek(0, os.SEEK_END)
            start = b"\n" if size and os.pread(file.fileno(), 1, size - 1) != b"\n" else b""
            file.write(start + json.dumps(result._asdict()).encode() + b"\n")

    def state(self, test, source_hash):
        """The last outcome on this hash; "flaky" for a pass after a failure; or "never run"."""
        outcomes = [result.outcome for result in self.results[test] if result.hash == source_hash]
        decided = [outcome for outcome in outcomes if outcome != "skipped"]  # another checkout may lack a tool
        if not decided:
            return "skipped" if outcomes else "never run"
        return "flaky" if decided[-1] == "passed" and "failed" in decided else decided[-1]

    def has_passed(self, test, source_hash):
        return self.state(test, source_hash) in ("passed", "flaky")

    def last_run(self, test):
        """On any hash; 0 if it never ran."""
        return max((result.time for result in self.results[test]), default=0)

    def duration_s(self, test):
        """Of its last pass on any hash, or None."""
        return next((result.seconds for result in reversed(self.results[test]) if result.outcome == "passed"), None)
