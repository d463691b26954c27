"""Starts real Cockpit on a lab host, without a login, and connects Chromium to it."""
import contextlib
import ctypes
import os
import pathlib
import select
import socket
import socketserver
import subprocess
import threading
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


def copy_both_ways(one, other):
    """Until either socket is closed."""
    while True:
        for source in select.select([one, other], [], [])[0]:
            data = source.recv(65536)
            if not data:
                return
            (other if source is one else one).sendall(data)


@contextlib.contextmanager
def forwarded(host, port):
    """Yields a local port that leads to the host's loopback port. Chromium cannot run in the host's network: it aborts
    its requests whenever an address changes there, as one does when a VM starts or stops."""
    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            with network_of(host):
                cockpit_ws = socket.socket()
            with cockpit_ws, contextlib.suppress(ConnectionError):
                for end in (self.request, cockpit_ws):
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                cockpit_ws.connect(("127.0.0.1", port))
                copy_both_ways(self.request, cockpit_ws)

    class Server(socketserver.ThreadingTCPServer):
        daemon_threads = True
        request_queue_size = 64

    with Server(("127.0.0.1", 0), Relay) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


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
            with forwarded(host, port) as local_port, browser.opened() as driver:
                browser.resize(driver, 1280, 900)
                driver.get(f"http://127.0.0.1:{local_port}/cockpit/@localhost/clusterd/index.html")
                yield Page(driver, None)
        finally:
            process.terminate()
