"""Cockpit itself, without a login, on a host of the lab; and Chromium as if it ran there."""
import contextlib
import ctypes
import os
import pathlib
import subprocess
import time

import browser
from page import Page

LAB = pathlib.Path(__file__).resolve().parents[1] / "lab/lab"
WS = LAB.parents[2] / "build/tools/cockpit-ws"  # tests/prepare puts it there
ROOT = os.environ.get("COCKPIT_ROOT")  # another Cockpit's unpacked packages, in a directory that the hosts see
CLONE_NEWNET = 0x40000000


@contextlib.contextmanager
def network_of(host):
    """Sockets and processes that this thread makes meanwhile are in that host's network."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net", encoding="ascii") as here, \
            open(f"/proc/{host.pid()}/ns/net", encoding="ascii") as there:
        if libc.setns(there.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")
        try:
            yield
        finally:
            libc.setns(here.fileno(), CLONE_NEWNET)


def wait_for_port(host, port):
    """Until it listens, without a word to it: a local session belongs to the first browser that asks."""
    until = time.monotonic() + 60
    while time.monotonic() < until:
        rows = [row.split() for row in pathlib.Path(f"/proc/{host.pid()}/net/tcp").read_text("ascii").splitlines()]
        if any(row[1].endswith(f":{port:04X}") and row[3] == "0A" for row in rows[1:]):
            return
        time.sleep(0.05)
    raise TimeoutError("cockpit-ws does not listen")


def web_server():
    if not ROOT:
        return [WS, "--local-session=cockpit-bridge"]
    return [f"XDG_DATA_DIRS={ROOT}/usr/share:/usr/share", f"PYTHONPATH={ROOT}/usr/lib/python3/dist-packages",
            f"{ROOT}/usr/lib/cockpit/cockpit-ws", f"--local-session={ROOT}/usr/bin/cockpit-bridge"]


@contextlib.contextmanager
def cockpit(host, port=9090, user=()):
    """The page as that host's Cockpit serves it; user: a command that runs the rest as another one."""
    words = [LAB, "exec", host.name, *user, "env", "LC_ALL=C.UTF-8", *web_server(), "--no-tls",
             "--address", "127.0.0.1", "--port", port]
    with subprocess.Popen([str(word) for word in words], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as process:
        try:
            wait_for_port(host, port)
            with opened(host) as driver:
                browser.resize(driver, 1280, 900)
                driver.get(f"http://127.0.0.1:{port}/cockpit/@localhost/clusterd/index.html")
                yield Page(driver, None)
        finally:
            process.terminate()


@contextlib.contextmanager
def opened(host):
    """A browser whose every word goes through the host's network."""
    with contextlib.ExitStack() as stack:
        with network_of(host):
            driver = stack.enter_context(browser.opened())
        execute = driver.execute

        def inside(*words, **more):
            with network_of(host):
                return execute(*words, **more)

        driver.execute = inside
        yield driver
