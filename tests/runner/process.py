"""A command that runs in its own session, with a log file and a deadline."""

import contextlib
import os
import signal
import subprocess
import time

from .sources import TOP

GRACE_S = 45  # between SIGINT and SIGKILL, to keep its logs and clean up
SKIPPED = 77


class Process:
    def __init__(self, command, log, deadline_s, **environment):
        self.log, self.begin = log, time.monotonic()
        self.deadline, self.stopped_at = self.begin + deadline_s, None
        log.parent.mkdir(parents=True, exist_ok=True)
        with open(log, "wb") as file:
            # With the trap, the shell survives SIGINT until its command has ended.
            self.child = subprocess.Popen(f"trap 'exit 130' INT; {command}", shell=True, cwd=TOP, stdout=file,
                                          stderr=file, stdin=subprocess.DEVNULL, start_new_session=True,
                                          env={**os.environ, **environment})

    def _signal(self, number):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.child.pid, number)

    def stop(self):
        if self.stopped_at is None and self.child.poll() is None:
            self.stopped_at = time.monotonic()
            self._signal(signal.SIGINT)

    def has_ended(self):
        """Also enforces the deadline, so call it regularly."""
        if time.monotonic() > self.deadline:
            self.stop()
        ended = self.child.poll() is not None
        if self.stopped_at is not None and (ended or time.monotonic() > self.stopped_at + GRACE_S):
            self._signal(signal.SIGKILL)
        return ended

    def outcome(self):
        if self.stopped_at is not None:
            return "failed"
        return {0: "passed", SKIPPED: "skipped"}.get(self.child.returncode, "failed")

    def output(self) -> str:
        return self.log.read_text(encoding="utf-8", errors="replace")

    def print_log(self):
        lines = self.output().splitlines()
        print(*(f"    {line}" for line in [*lines[-100:], f"whole output: {self.log}"]), sep="\n", flush=True)
