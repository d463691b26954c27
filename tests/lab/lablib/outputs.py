"""Compares the JSON and XML that clusterctl prints on the lab's hosts with the schemas."""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "schema"))

import conformance  # noqa: E402

LONGEST = 1 << 18  # checking the output for thousands of VMs would distort the times that tests measure
OLDER_PROGRAMS = "/var/lib/clusterd/older"  # helpers/older.py

_validated: set[str | None] = set()
_mismatches: set[str] = set()


def compare(host, words, text):
    if len(text) > LONGEST:
        return
    try:
        _validated.add(conformance.check([str(word) for word in words], text))
    except conformance.Mismatch as mismatch:
        if not host.file(OLDER_PROGRAMS).exists():
            _mismatches.add(str(mismatch))


def faults(test):
    """The mismatches so far, and the outputs that tests/schema/in_lab.txt expects of this test in vain."""
    missing = conformance.outputs_of_lab_tests().get(test, set()) - _validated
    return sorted(_mismatches) + [f"no output of `clusterctl --json {name}` was validated" for name in sorted(missing)]
