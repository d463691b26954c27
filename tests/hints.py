#!/usr/bin/python3
"""Stores each hint of the golden files once, in tests/hints.txt.

A line of that file is "NAME TEXT", where each {} in TEXT is a value. A golden file refers to it as <<NAME|VALUE|...>>.
To reword a hint, change it in the code and in tests/hints.txt; the golden files stay as they are.

    tests/hints.py              fails if a hint is written out in several files, or if a stored one is unused
    tests/hints.py --collect    repairs both
    tests/hints.py FILE         prints a golden file with its hints expanded
"""
import collections
import pathlib
import re
import sys

TESTS = pathlib.Path(__file__).resolve().parent
STORE = TESTS / "hints.txt"
REFERENCE = re.compile(r"<<([a-z0-9-]+)((?:\|[^|<>\n]*)*)>>")
VALUE = r"('[^'|<>\n]*'|[^\s|<>']+)"
VARIABLE = re.compile(r"('[^'|<>\n]*'|\b[a-z]*\d+\b)")  # names and numbers, which differ between the uses of a hint
LINE = re.compile(r"^( *(?:hint: )?)(.+)$", re.M)


def load():
    return dict(line.split(" ", 1) for line in STORE.read_text(encoding="utf-8").splitlines())


def expand(text, hints):
    def one(match):
        first, *rest = hints[match[1]].split("{}")
        return first + "".join(value + part for value, part in zip(match[2].split("|")[1:], rest, strict=True))
    return REFERENCE.sub(one, text)


def fold(text, hints):
    """The reverse of expand()."""
    patterns = [(name, hint.split("{}")[0], re.compile(VALUE.join(map(re.escape, hint.split("{}")))))
                for name, hint in hints.items()]

    def one(line):
        for name, prefix, pattern in patterns:
            match = line[2].startswith(prefix) and pattern.fullmatch(line[2])
            if match:
                return f"{line[1]}<<{'|'.join((name, *match.groups()))}>>"
        return line[0]
    return LINE.sub(one, text)


def read(path):
    return expand(pathlib.Path(path).read_text(encoding="utf-8"), load())


def write(path, text):
    pathlib.Path(path).write_text(fold(text, load()), encoding="utf-8")


def repeated(goldens):
    """The hints that several files write out, with {} where their uses differ."""
    uses = collections.defaultdict(list)
    for path, text in goldens.items():
        for hint in re.findall(r"^ *hint: (?!<<)(.+)$", text, re.M):
            parts = VARIABLE.split(hint)
            uses[tuple(parts[::2])].append((path, parts))
    return ["".join(same[0] if len(set(same)) == 1 else "{}" for same in zip(*(parts for _, parts in found)))
            for found in uses.values() if len({path for path, _ in found}) > 1]


def name_for(hint, taken):
    stem = "-".join([word for word in re.findall("[a-z]+", hint.lower()) if word != "clusterctl"][:4])
    return next(name for name in (stem, *(f"{stem}-{n}" for n in range(2, len(taken) + 3))) if name not in taken)


def main():
    if sys.argv[1:] and sys.argv[1] != "--collect":
        print(read(sys.argv[1]), end="")
        return None
    hints = load()
    paths = sorted([*TESTS.glob("scenarios/*.out"), *TESTS.glob("cli/scenarios/*.txt")])
    stored = {path: path.read_text(encoding="utf-8") for path in paths}
    goldens = {path: fold(text, hints) for path, text in stored.items()}
    used = {match[1] for text in goldens.values() for match in REFERENCE.finditer(text)}
    new = repeated(goldens)
    if not sys.argv[1:]:
        wrong = [f"written out in several files: {hint}" for hint in new]
        wrong += [f"unused: {name}" for name in hints if name not in used]
        wrong += [f"{path} writes out a stored hint" for path in paths if goldens[path] != stored[path]]
        return "\n".join([*wrong, "hint: tests/hints.py --collect"]) if wrong else None
    hints = {name: hint for name, hint in hints.items() if name in used}
    for hint in new:
        hints[name_for(hint, hints)] = hint
    STORE.write_text("".join(f"{name} {hint}\n" for name, hint in sorted(hints.items())), encoding="utf-8")
    for path, text in goldens.items():
        write(path, text)
    return None


if __name__ == "__main__":
    sys.exit(main())
