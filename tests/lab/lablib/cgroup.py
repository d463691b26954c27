"""One control group per host and one for what runs outside: to stop, to count and to end processes as a whole."""

import contextlib
import os
import pathlib
from collections.abc import Iterable, Iterator

from .shell import LabError, wait_until


def root():
    """Where the version 2 hierarchy is mounted; on some systems beside version 1."""
    for line in open("/proc/mounts", encoding="ascii"):
        _, point, kind, *_ = line.split()
        if kind == "cgroup2":
            return pathlib.Path(point)
    raise LabError("no cgroup2 hierarchy is mounted")


def version_1_group(controller: str) -> pathlib.Path | None:
    """Returns the calling process's group in the version 1 hierarchy of CONTROLLER, if that is mounted."""
    for line in pathlib.Path("/proc/self/cgroup").read_text(encoding="ascii").splitlines():
        _, controllers, path = line.split(":", 2)
        if controller in controllers.split(","):
            return pathlib.Path("/sys/fs/cgroup", controllers, path.lstrip("/"))
    return None


class Cgroup:
    def __init__(self, name):
        self.path = root() / name

    def create(self):
        self.path.mkdir(exist_ok=True)

    def enter(self):
        """Moves the calling process; meant for a child about to run a program."""
        (self.path / "cgroup.procs").write_text(f"{os.getpid()}\n", encoding="ascii")

    def wrap(self, command):
        """Returns a command that runs COMMAND in this group. Unlike a preexec_fn, it is safe with threads."""
        return [str(word) for word in ["sh", "-c", 'echo 0 >"$0" && exec "$@"', self.path / "cgroup.procs", *command]]

    def pids(self):
        try:
            return [int(pid) for pid in (self.path / "cgroup.procs").read_text(encoding="ascii").split()]
        except FileNotFoundError:
            return []

    def _event(self, name):
        with contextlib.suppress(FileNotFoundError):  # it goes away with its processes
            for line in (self.path / "cgroup.events").read_text(encoding="ascii").splitlines():
                if line.startswith(name + " "):
                    return line.endswith(" 1")
        return False

    def populated(self):
        """Whether a process lives in it or below."""
        return self._event("populated")

    def frozen(self):
        return self._event("frozen")

    def freeze(self):
        (self.path / "cgroup.freeze").write_text("1", encoding="ascii")
        wait_until(f"{self.path.name} is frozen", self.frozen, 5, 0.002)

    def thaw(self):
        (self.path / "cgroup.freeze").write_text("0", encoding="ascii")

    @contextlib.contextmanager
    def limited(self, version_1: dict[str, str], version_2: dict[str, tuple[str, str]]) -> Iterator[None]:
        """Limits one resource of the present processes and their children. VERSION_1 has the value of each control
        file. VERSION_2 has the value, and the one that lifts the limit."""
        parent = version_1_group(next(iter(version_1)).split(".")[0])
        with self._limited_below(parent, version_1) if parent else self._limited_in_place(version_2):
            yield

    @contextlib.contextmanager
    def _limited_in_place(self, limits: dict[str, tuple[str, str]]) -> Iterator[None]:
        for group in (root(), self.path.parent):
            (group / "cgroup.subtree_control").write_text("+" + next(iter(limits)).split(".")[0], encoding="ascii")
        try:
            for name, (limit, _) in limits.items():
                (self.path / name).write_text(limit, encoding="ascii")
            yield
        finally:
            for name, (_, lifted) in limits.items():
                (self.path / name).write_text(lifted, encoding="ascii")

    @contextlib.contextmanager
    def _limited_below(self, parent: pathlib.Path, limits: dict[str, str]) -> Iterator[None]:
        group = parent / f"{self.path.parent.name}-{self.path.name}"

        def move(pids: Iterable[int | str], target: pathlib.Path) -> None:
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    if "cpu.cfs_quota_us" in limits and os.sched_getscheduler(int(pid)) == os.SCHED_RR:
                        continue  # as in version 2, a CPU quota does not apply to real-time processes
                    (target / "cgroup.procs").write_text(str(pid), encoding="ascii")

        def emptied() -> bool:
            pids = (group / "cgroup.procs").read_text(encoding="ascii").split()
            move(pids, parent)
            return not pids

        group.mkdir(exist_ok=True)
        try:
            for name, limit in limits.items():
                (group / name).write_text(limit, encoding="ascii")
            move(self.pids(), group)
            yield
        finally:
            wait_until(f"{group} is empty", emptied, 60)
            group.rmdir()

    def destroy(self):
        """Kills every process in it and below, and removes it. Fine when it is gone already."""
        if not self.path.exists():
            return
        (self.path / "cgroup.kill").write_text("1", encoding="ascii")
        wait_until(f"the processes of {self.path.name} ended", lambda: not self.populated(), 60, 0.01)
        for folder, _, _ in os.walk(self.path, topdown=False):
            os.rmdir(folder)
