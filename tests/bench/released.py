"""Clusters that run a release, to tell a slower clusterd from a slower machine."""

import os
import pathlib
import re
import shutil

from trial import Lab
import older
from vms import Cluster


class ReleasedLab(Lab):
    """Its hosts run the daemon and agents of a release, compiled with the flags of the current build."""

    def __init__(self, commit: str) -> None:
        super().__init__(f"{os.environ['LAB'][:12]}-old")
        self.commit = commit

    def _stage(self, build: pathlib.Path) -> None:
        super()._stage(build)
        files = {**older.DAEMON, **older.AGENTS, "agents/fence-keeper": "/usr/libexec/clusterd/fence-keeper",
                 "clusterctl": "/usr/sbin/clusterctl"}
        flags = re.findall(r"^CFLAGS = (.*)$", (build / "Makefile").read_text(encoding="utf-8"), re.MULTILINE)[0]
        self.build = build
        tree = older.build(f"bench-{self.commit}", files, f"CFLAGS={flags}", source=older.released_source(self.commit))
        for name, path in files.items():
            shutil.copy(tree / name, f"{self.dir}/stage{path}")


def cluster(commit: str | None, **options: int) -> Cluster:
    """Without COMMIT, it runs the current build."""
    t = Cluster(**options)
    if commit:
        t.lab = ReleasedLab(commit)
    return t
