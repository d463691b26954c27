#!/usr/bin/python3
"""Runs the transcripts in tests/cli/scenarios against clusterctl and compares what it says.

A transcript is a text file. A line "$ COMMAND" is run by sh (clusterctl is in its PATH; standard error goes to
standard output), and what follows must be what it printed, then "[STATUS]" when that is not 0. A line "@ WORDS"
goes to the cluster's standard input (cluster.c). A first line "# cluster" asks for a cluster ("# cluster new":
one that is not created yet, without node3); without it none is there. Other lines that begin with "# " are remarks. Numbers that differ from run to run stand as N, T, TIME, UUID, MAC.
All JSON and XML output must also match the schemas (tests/schema/conformance.py).

    scenarios.py [--update] [NAME…]      --update writes down what is printed now
"""
import concurrent.futures
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.dirname(HERE), os.path.join(HERE, "../schema")]
sys.dont_write_bytecode = True

BUILD = os.environ.setdefault("top_builddir", os.getcwd())

import conformance  # noqa: E402
import hints  # noqa: E402

AT_ONCE = 4  # they mostly wait
PATIENCE_S = 10
NORMAL = [
    # Whether a short operation is seen running, or waiting for the first look at a new VM, depends on the moment.
    (re.compile(r"^.*: running \(operation \d+\)\n", re.M), ""),
    (re.compile(r"^.*: waiting: node '.*' has not yet reported whether it is already running the VM \(C1\)\n", re.M),
     ""),
    (re.compile(r"\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z"), "TIME"),
    (re.compile(r"\b52:54:00(:[0-9a-f]{2}){3}\b"), "MAC"),
    (re.compile(r"\b(\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d\b"), "TIME"),
    (re.compile(r"\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b"), "UUID"),
    (re.compile(r"\b(\d+ min )?\d+(\.\d)? s\b"), "T s"),
    (re.compile(r"(operation |ops cancel |index |job |rule |rule remove )\d+"), r"\1N"),
    (re.compile(r"\(ID \d+\)"), "(ID N)"),
    (re.compile(r"(ops wait )\d+( \d+)*"), r"\1N"),
    (re.compile(r'("(id|parent|operation|op)": )"\d+"'), r'\1"N"'),
    (re.compile(r'("(index|term)": )\d+'), r"\1N"),
    (re.compile(r"\bterm [1-9]\d{0,3}\b"), "term N"),  # a busy machine has more of them; a forced one is far higher
    (re.compile(r"^\d+ {2,}", re.M), "N  "),
    (re.compile(r"^(TIME +)\d+ ", re.M), r"\1N "),
    (re.compile(r"(ends at entry) \d+"), r"\1 N"),
    (re.compile(r"\.m[0-9-]+\b"), ".mN"),  # names of disks that have moved
    (re.compile(r"([\[{])\n *([\]}])"), r"\1\2"),  # json-c before 0.17 prints an empty list on two lines
]


def normal(text):
    for pattern, by in NORMAL:
        text = pattern.sub(by, text)
    return "\n".join(line.rstrip() for line in text.split("\n"))


class Cluster:
    """tests/cli/cluster, in a folder of its own."""

    def __init__(self, folder, words):
        state = os.path.join(folder, "cluster")
        os.mkdir(state)
        self.process = subprocess.Popen([os.path.join(BUILD, "tests/cli/cluster"), state, *words],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.expect("ready")

    def expect(self, word):
        line = self.process.stdout.readline().strip()
        if line != word:
            raise RuntimeError(f"the cluster said '{line}', not '{word}'")

    def tell(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()
        self.expect("ok")

    def close(self):
        self.process.stdin.close()
        try:
            return self.process.wait(timeout=20)
        except subprocess.TimeoutExpired:
            self.process.kill()
            return -1


def run(command, folder):
    env = dict(os.environ, PATH=f"{HERE}/../schema/bin:{BUILD}:{BUILD}/tests/cli:{HERE}:{os.environ['PATH']}", TZ="UTC",
               LC_ALL="C.UTF-8", XML=os.path.join(HERE, "../../xml"), TESTS=HERE, CLUSTERCTL=f"{BUILD}/clusterctl",
               OUTPUTS=folder + ".outputs")
    done = subprocess.run(["sh", "-c", command], cwd=folder, env=env, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60)
    text = done.stdout.decode("utf-8", "replace")
    if text and not text.endswith("\n"):
        text += "\n"
    if done.returncode != 0:
        text += f"[{done.returncode}]\n"
    return normal(text)


LOOKS = re.compile(r"\s*(sleep [\d.]+|clusterctl (--json |--xml )?(status|quorum|metrics|load|explain|\w+ list|\w+ show)(?! force)\b.*)")


def only_looks(command):
    return all(LOOKS.fullmatch(part) for part in command.split(";"))


def settled(command, folder, wanted):
    """What it prints: where it only looks, once that is as wanted. How long a slow machine takes is no matter here."""
    text, until = run(command, folder), time.monotonic() + PATIENCE_S
    while wanted not in (None, text) and only_looks(command) and time.monotonic() < until:
        time.sleep(0.2)
        text = run(re.sub(r"sleep [\d.]+;", "", command), folder)
    return text


def play(lines, folder, update):
    """What the transcript looks like now."""
    cluster = Cluster(folder, lines[0].split()[2:]) if lines and lines[0].startswith("# cluster") else None
    out = []
    try:
        for at, line in enumerate(lines):
            if line.startswith("$ "):
                wanted = itertools.takewhile(lambda after: not re.match(r"[$@#] |#$", after), lines[at + 1:])
                wanted = None if update else "".join(after + "\n" for after in wanted)
                out.append(line + "\n" + settled(line[2:], folder, wanted))
            elif line.startswith("@ "):
                cluster.tell(line[2:])
                out.append(line + "\n")
            elif line == "#" or line.startswith("# "):
                out.append(line + "\n")
    finally:
        if cluster is not None and cluster.close() != 0:
            out.append("the cluster did not end well\n")
    return "".join(out)


def schema_mismatches(outputs):
    """Of what tests/schema/bin/clusterctl has kept in this directory."""
    mismatches = set()
    for path in pathlib.Path(outputs).glob("*.words"):
        try:
            conformance.check(path.read_text("utf-8", "replace").split("\0")[:-1], path.with_suffix("").read_text("utf-8"))
        except conformance.Mismatch as mismatch:
            mismatches.add(str(mismatch))
    return sorted(mismatches)


def scenario(path, update):
    wanted = hints.read(path)
    folder = tempfile.mkdtemp(prefix="cli.")
    os.mkdir(folder + ".outputs")
    try:
        got = play(wanted.splitlines(), folder, update)
        mismatches = schema_mismatches(folder + ".outputs")
    finally:
        shutil.rmtree(folder)
        shutil.rmtree(folder + ".outputs")
    for mismatch in mismatches:
        print(mismatch)
    return compare(path, wanted, got, update) and not mismatches


def compare(path, wanted, got, update):
    if got == wanted:
        return True
    if update:
        hints.write(path, got)
        return True
    import difflib
    sys.stdout.writelines(difflib.unified_diff(wanted.splitlines(True), got.splitlines(True), path, "now"))
    return False


def apart(name):
    """Plays it in a network namespace of its own, for libqb's sockets are abstract: what it printed, and whether it is good."""
    how = ["-n"] if os.getuid() == 0 else ["-r", "-n"]
    update = [word for word in sys.argv[1:] if word.startswith("--")]
    done = subprocess.run(["unshare", *how, sys.executable, os.path.abspath(__file__), *update, name],
                          env=dict(os.environ, CLI_UNSHARED="1"), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
    return done.stdout, done.returncode == 0


def main():
    if not os.path.exists(os.path.join(BUILD, "clusterctl")):
        sys.exit("run it in the top of a build tree")
    names = [a for a in sys.argv[1:] if not a.startswith("--")]
    folder = os.path.join(HERE, "scenarios")
    if "CLI_UNSHARED" in os.environ:
        good = scenario(os.path.join(folder, names[0]), "--update" in sys.argv)
        print(f"{'ok' if good else 'FAILED'}: {names[0]}", flush=True)
        sys.exit(not good)
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        for said, good in pool.map(apart, names or sorted(os.listdir(folder))):
            print(said, end="", flush=True)
            failed += not good
    sys.exit(failed > 0)


if __name__ == "__main__":
    main()
