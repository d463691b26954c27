"""Reads the command table through the clusterctl in the current directory. Nothing here contacts a daemon."""

import functools
import re
import subprocess

KEYS = "(?:everyday |tuning )?keys"  # the titles of the sections that list KEY=VALUE arguments
TROFF_ESCAPES = {r"\-": "-", r"\(aq": "'", r"\(ga": "`", r"\e": "\\", r"\&": "", "\\ ": " "}


@functools.cache
def clusterctl(*words):
    return subprocess.run(["./clusterctl", *words], capture_output=True, encoding="utf-8", check=False)


def output(*words):
    done = clusterctl(*words)
    if done.returncode != 0:
        raise SystemExit(f"'{' '.join(done.args)}' failed with status {done.returncode}: {done.stderr}")
    return done.stdout


def command_help(*group):
    """Maps the name of each command to the text of its --help."""
    commands = {}
    for word in dict.fromkeys(output("_complete", *group, "").split()):
        text = output("--help", *group, word)
        if text.startswith("usage:"):
            commands[" ".join([*group, word])] = text
        if not text.startswith("usage:") or "\nsubcommands:\n" in text:
            commands |= command_help(*group, word)
    return commands


def entries(text, title):
    """The entries of the sections whose title matches, such as "options", each joined into one line."""
    sections = re.findall(rf"^{title}:\n((?:  .*\n)+)", text, re.M)
    return [" ".join(entry.split()) for section in sections for entry in re.split(r"\n(?=  \S)", section)]


def without_troff(page):
    """Removes macro names, fonts and escapes, and keeps the lines."""
    page = re.sub(r'^\.\\".*|^\.[A-Za-z]+ ?|\\f[BIR]', "", page, flags=re.M)
    return re.sub("|".join(map(re.escape, TROFF_ESCAPES)), lambda match: TROFF_ESCAPES[match[0]], page)
