"""The kernel setting that post-copy migration needs."""

import contextlib
import pathlib

USERFAULTFD = pathlib.Path("/proc/sys/vm/unprivileged_userfaultfd")


@contextlib.contextmanager
def userfaultfd(allowed):
    """Whether QEMU may do post-copy, on all hosts: they have one kernel."""
    before = USERFAULTFD.read_text(encoding="ascii")
    USERFAULTFD.write_text(allowed, encoding="ascii")
    try:
        yield
    finally:
        USERFAULTFD.write_text(before, encoding="ascii")
