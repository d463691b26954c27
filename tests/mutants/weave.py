#!/usr/bin/env python3
"""Weaves the deliberate bugs of tests/mutants/list into a copy of the tree.

usage: weave.py         checks that each fragment occurs exactly once in its function (make check)
       weave.py COPY    creates or updates the copy. Its build has all bugs, but only the one that the environment
                        variable MUTANT names is active (tests/mutants/check)

README.md in this directory describes the format of the list.
"""
import os
import re
import shutil
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
TOKEN = re.compile(r'\s+|//[^\n]*|/\*.*?\*/|("(?:\\.|[^"\\])*"|\'(?:\\.|[^\'\\])*\'|\.?\d(?:[eEpP][+-]|[\w.])*|\w+'
                   r'|->|\+\+|--|<<=|>>=|<<|>>|&&|\|\||[-+*/%&|^=!<>]=|.)', re.S)
BINARY_OPERATORS = {"&&", "||", "|", "^", "/", "%", "==", "!=", "<", "<=", ">", ">=", "<<", ">>"}
NOT_COPIED = {".git", "build", "autom4te.cache", "__pycache__", ".deps"}


class Change:
    """What a bug changes in one place: behind the context, the fragment becomes another one."""

    def __init__(self, mutant, path, function):
        self.mutant, self.path, self.function = mutant, path, function
        self.context, self.old, self.new = "", "", ""

    def add(self, line):
        name = {"-": "old", "+": "new"}.get(line[4:5], "context")
        setattr(self, name, getattr(self, name) + line[5:].strip() + "\n")

    def weave(self, old):
        """The fragment, in which other bugs may be woven already, and this bug beside it."""
        new = self.new.strip()
        if self.old.strip()[-1:] in (";", "}") or new[-1:] in (";", "}"):
            return "if (MUTANT(%s)) { %s } else { %s }" % (self.mutant.name, new, old)
        return "(MUTANT(%s) ? (%s) : (%s))" % (self.mutant.name, new, old)


class Mutant:
    def __init__(self, name, rules, finder):
        self.name, self.rules, self.finder, self.changes = name, rules, finder, []


def read_list():
    mutants = []
    for name in sorted(os.listdir(os.path.join(HERE, "list"))):
        with open(os.path.join(HERE, "list", name), encoding="utf-8") as f:
            for line in f:
                place = re.match(r"    (\S+\.[ch]) (\w+)$", line)
                if place:
                    mutants[-1].changes.append(Change(mutants[-1], *place.groups()))
                elif line.startswith("    "):
                    mutants[-1].changes[-1].add(line)
                elif line.split("#")[0].strip():
                    mutants.append(Mutant(*line.split("#")[0].split()))
    return mutants


def tokens(text):
    return [m for m in TOKEN.finditer(text) if m.group(1)]


def words(text):
    return [m.group() for m in tokens(text)]


def body(text, name):
    """Where a function's braces are: both stand in column 0."""
    arguments = r"[^;{}()]*(?:\([^()]*\)[^;{}()]*)*"
    head = re.search(r"^(?:[a-z][^;{}()]*[ *])?%s\(%s\)\n\{\n" % (name, arguments), text, re.M)
    return (head.end() - 2, text.index("\n}", head.end() - 2) + 2) if head else None


def place(text, change):
    """(begin, end) of the fragment in a file's text, or what is wrong."""
    where = body(text, change.function)
    if where is None:
        return None, "there is no function %s()" % change.function
    code = tokens(text[where[0]:where[1]])
    all_words, before, old = [m.group() for m in code], words(change.context), words(change.old)
    wanted = before + old
    if old and (old[0] in BINARY_OPERATORS or old[-1] in BINARY_OPERATORS):
        return None, "an operator is no expression that could be exchanged: %s" % " ".join(change.old.split())
    if old and old[-1] not in (";", "}") and not change.new.strip():
        return None, "nothing stands in the place of the expression %s" % " ".join(change.old.split())
    found = [i for i in range(len(code) - len(wanted) + 1) if all_words[i:i + len(wanted)] == wanted]
    if len(found) != 1 or not wanted:
        return None, "%s() has %s: %s" % (change.function, "it %d times" % len(found) if found else "no such fragment",
                                          " ".join((change.context + change.old).split()))
    first = found[0] + len(before)
    begin = code[first].start() if old else code[first - 1].end()
    return (where[0] + begin, where[0] + (code[first + len(old) - 1].end() if old else begin)), None


def weave(text, places):
    """The text with all bugs; places: ((begin, end), change), none of which cuts through another one."""
    def part(begin, end, inner):
        out, at = "", begin
        while inner:
            (first, last), change = inner[0]
            within = [p for p in inner[1:] if p[0][0] < last or p[0] == (first, last)]
            inner = inner[1 + len(within):]
            for p in within:
                assert p[0][1] <= last, "%s cuts through %s" % (p[1].mutant.name, change.mutant.name)
            out += text[at:first] + change.weave(part(first, last, within))
            at = last
        return out + text[at:end]
    return part(0, len(text), sorted(places, key=lambda p: (p[0][0], -p[0][1])))


def weave_all(mutants):
    """({path: text with the bugs}, what is wrong)"""
    files, wrong = {}, []
    for change in (c for m in mutants for c in m.changes):
        files.setdefault(change.path, []).append(change)
    for path, changes in files.items():
        try:
            with open(os.path.join(ROOT, path), encoding="utf-8") as f:
                text = f.read()
        except OSError as e:
            wrong += ["%s: %s: %s" % (c.mutant.name, path, e.strerror) for c in changes]
            continue
        places = []
        for change in changes:
            found, error = place(text, change)
            if error:
                wrong.append("%s: %s: %s" % (change.mutant.name, path, error))
            else:
                places.append((found, change))
        files[path] = weave(text, places)
    wrong += ["%s: it changes nothing" % m.name for m in mutants if not m.changes]
    names = [m.name for m in mutants]
    wrong += ["%s stands in the list twice" % name for i, name in enumerate(names) if name in names[:i]]
    return files, wrong


def renew(path, text):
    """Writes what differs, so that make builds only that."""
    try:
        with open(path, encoding="utf-8") as f:
            if f.read() == text:
                return
    except OSError:
        os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)


def is_built(path):
    """Whether a build within the sources has left it there, which that of the copy would take for its own."""
    with open(path, "rb") as f:
        return path.endswith("/config.status") or f.read(4) in (b"\x7fELF", b"!<ar")


def copy(to, woven):
    """The tree in the folder `to`, in which `build` is left alone."""
    to, kept = os.path.abspath(to), set()
    for folder, folders, names in os.walk(ROOT):
        folders[:] = [d for d in folders if d not in NOT_COPIED and os.path.join(folder, d) != to]
        for name in names:
            source = os.path.join(folder, name)
            path = os.path.relpath(source, ROOT)
            if is_built(source):
                continue
            kept.add(path)
            if path in woven:
                renew(os.path.join(to, path), woven[path])
            else:
                os.makedirs(os.path.dirname(os.path.join(to, path)), exist_ok=True)
                shutil.copy2(source, os.path.join(to, path))  # with its time, or make would run automake
    for folder, folders, names in os.walk(to):
        folders[:] = [d for d in folders if os.path.join(folder, d) != os.path.join(to, "build")]
        for name in names:
            if os.path.relpath(os.path.join(folder, name), to) not in kept:
                os.remove(os.path.join(folder, name))


def main():
    if len(sys.argv) > 2 or sys.argv[1:] == ["--help"]:
        sys.exit(__doc__)
    mutants = read_list()
    woven, wrong = weave_all(mutants)
    for line in wrong:
        print("tests/mutants/list: " + line)
    if wrong:
        return 1
    if len(sys.argv) == 2:
        copy(sys.argv[1], woven)
    print("%d bugs in %d places of %d files" % (len(mutants), sum(len(m.changes) for m in mutants), len(woven)))
    return 0


if __name__ == "__main__":
    sys.exit(main())
