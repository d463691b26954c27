"""The committed tables in tests/results.md: open failures, and the commit on which each part last passed."""

import calendar
import pathlib
import re
import subprocess
import time
from typing import NamedTuple

from .sources import TOP

FILE = "tests/results.md"
SAFETY, OTHER = "safety", "other"
FAILED_SEED = re.compile(r"^(?:seed|sequence) \d+(?: FAILED)?: (.*)\n +replay: (.*)$", re.MULTILINE)
LIVENESS = re.compile(r"L\d+:|liveness:|not settled")
WHAT_MAX = 120
COMMIT_DIGITS = 10


class Failure(NamedTuple):
    test: str
    commit: str
    kind: str
    replay: str
    what: str


class Pass(NamedTuple):
    part: str
    commit: str
    date: str
    extent: str


def _git(*words: str) -> str:
    try:
        return subprocess.run(["git", "-c", "safe.directory=*", *words], cwd=TOP, capture_output=True, text=True,
                              check=True, timeout=120).stdout.strip()
    except (FileNotFoundError, subprocess.CalledProcessError):
        return ""


def current_commit() -> str:
    """Ends with "+" if the sources are not exactly those of a commit. The tables themselves may differ."""
    commit = _git("rev-parse", "HEAD")[:COMMIT_DIGITS]
    return commit if commit and not _git("status", "--porcelain", "--", ".", f":!{FILE}") else f"{commit}+"


def commits_since(release: str) -> list[str]:
    """The commits that followed a release, oldest first, abbreviated as in the tables."""
    return [commit[:COMMIT_DIGITS] for commit in _git("rev-list", "--reverse", f"{release}..HEAD").split()]


def failed_seeds(test: str, commit: str, log: str) -> list[Failure]:
    """The failures in a simulator's log. Each counts as a safety failure, unless a liveness check reported it."""
    return [Failure(test, commit, OTHER if LIVENESS.match(what) else SAFETY, f"`{replay}`", what[:WHAT_MAX])
            for what, replay in FAILED_SEED.findall(log)]


def _cells(row: str) -> list[str]:
    return [cell.strip().replace(r"\|", "|") for cell in re.split(r"(?<!\\)\|", row.strip())[1:-1]]


def _row(cells: tuple[str, ...]) -> str:
    return "| " + " | ".join(cell.replace("|", r"\|") for cell in cells) + " |\n"


class Results:
    """People edit the file too, also during a run, so make a new object for each change."""

    def __init__(self, path: pathlib.Path | None = None) -> None:
        self.path = path or TOP / FILE
        # The text before the first table's rows, those rows, the text between, and the second table's rows.
        self.pieces = re.split(r"(?<=---\|\n)((?:\|.*\n?)*)", self.path.read_text(encoding="utf-8"))
        if len(self.pieces) != 5 or re.search(r"^ *\|", self.pieces[2].rsplit("\n\n", 1)[0], re.MULTILINE):
            raise ValueError(f"{self.path} must have two tables, without empty lines between their rows")
        self.failures = [Failure(*_cells(row)) for row in self.pieces[1].splitlines()]
        self.passes = {one.part: one for one in (Pass(*_cells(row)) for row in self.pieces[3].splitlines())}

    def _write(self) -> None:
        self.pieces[1] = "".join(map(_row, self.failures))
        self.pieces[3] = "".join(map(_row, sorted(self.passes.values())))
        self.path.write_text("".join(self.pieces), encoding="utf-8")

    def add_failures(self, failures: list[Failure]) -> None:
        known = {failure.replay for failure in self.failures}
        self.failures += [failure for failure in failures if failure.replay not in known]
        self._write()

    def add_pass(self, part: str, commit: str, extent: str) -> None:
        """A pass closes no failure, because the next run has other seeds or other timing."""
        if not commit.endswith("+"):
            self.passes[part] = Pass(part, commit, time.strftime("%F", time.gmtime()), extent)
            self._write()

    def release_blockers(self) -> list[Failure]:
        return [failure for failure in self.failures if failure.kind != OTHER]

    def last_passed(self, part: str) -> float:
        """In seconds since 1970; 0 if the part has no row."""
        return calendar.timegm(time.strptime(self.passes[part].date, "%Y-%m-%d")) if part in self.passes else 0
