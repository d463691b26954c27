"""The files that a test depends on, and their hash. It does not need git, and is the same in every checkout."""

import ast
import fnmatch
import functools
import hashlib
import os
import pathlib
import re
from typing import NamedTuple

TOP = pathlib.Path(__file__).resolve().parents[2]
GENERATED = ["build/", "__pycache__/", "autom4te.cache/"]  # the tarball has no .gitignore


class Stamp(NamedTuple):
    """Differs after every change to a file, even one that was undone."""

    inode: int
    modified_ns: int
    changed_ns: int


def _matcher(patterns):
    return re.compile("|".join(map(fnmatch.translate, patterns)) or "(?!)").match


@functools.cache
def _file_hash(path, _stamp):
    if os.path.islink(path):
        return f"link {os.readlink(path)}"
    return f"{os.stat(path).st_mode & 0o100} {hashlib.sha256(pathlib.Path(path).read_bytes()).hexdigest()}"


class Snapshot:
    """The source tree. It lists each directory only once, so take a new snapshot to see changes."""

    def __init__(self, top=TOP):
        self.top = top
        ignore_file = top / ".gitignore"
        ignored = ignore_file.read_text(encoding="utf-8").split() if ignore_file.exists() else GENERATED
        self._is_generated = _matcher([".git", "*~", ".*.sw?", *(pattern.lstrip("/") for pattern in ignored)])
        self._stamps = functools.cache(self._list)

    def _list(self, path):
        full = self.top / path
        if full.is_dir() and not full.is_symlink():
            if self._is_generated(f"{os.path.basename(path)}/"):
                return []
            names = [name for name in os.listdir(full) if not self._is_generated(name)]
            return [entry for name in names for entry in self._stamps(os.path.normpath(f"{path}/{name}"))]
        try:
            status = full.lstat()
        except FileNotFoundError:
            return []
        return [(path, Stamp(status.st_ino, status.st_mtime_ns, status.st_ctime_ns))]

    def stamps(self, inputs):
        """The stamp of each file. INPUTS are files and directories; "!PATTERN" leaves out paths in the latter."""
        is_left_out = _matcher([one[1:] for one in inputs if one.startswith("!")])
        return {path: stamp for one in inputs if not one.startswith("!")
                for path, stamp in self._stamps(one) if path == one or not is_left_out(path)}

    def hash(self, inputs, *more):
        """Of the names and contents of the files, and of MORE."""
        lines = [f"{path} {_file_hash(f'{self.top}/{path}', stamp)}"
                 for path, stamp in sorted(self.stamps(inputs).items())]
        return hashlib.sha256("\n".join([*lines, *more]).encode()).hexdigest()[:16]


@functools.cache
def _imported_names(path):
    nodes = list(ast.walk(ast.parse(path.read_bytes(), str(path))))
    return ({alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names} |
            {node.module for node in nodes if isinstance(node, ast.ImportFrom)})


def with_imports(script, directories, top=TOP):
    """A Python SCRIPT and the modules of DIRECTORIES that it imports, directly or not."""
    found = [script]
    for path in found:
        modules = [f"{directory}/{name}.py" for name in _imported_names(top / path) for directory in directories]
        found += [module for module in modules if module not in found and (top / module).exists()]
    return found


def touch_backdated(snapshot, inputs, since_ns):
    """make misses a file that was replaced by an older one, as by `cp -p` or `mv`. This touches such files."""
    for path, stamp in snapshot.stamps(inputs).items():
        if stamp.changed_ns > max(since_ns, stamp.modified_ns + 10**9):
            os.utime(snapshot.top / path, follow_symlinks=False)
