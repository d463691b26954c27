"""Forwards a TCP port of one lab to a host of another. Labs cannot reach each other in any other way.

relay.py HERE NETWORK HOST PORT RATE DAMAGE: listens on port HERE of the network that it is started in, and connects in
NETWORK. It lets RATE bytes a second through (0: all), and flips a bit after every DAMAGE bytes (0: never).
"""

import asyncio
import contextlib
import ctypes
import os
import signal
import socket
import sys

from . import net
from .shell import wait_until

CLONE_NEWNET = 0x40000000
PIECE = 16384


async def pump(reader, writer, rate, damage):
    """One direction of a connection."""
    passed = 0
    while data := bytearray(await reader.read(PIECE)):
        if damage and passed // damage != (passed + len(data)) // damage:
            data[len(data) // 2] ^= 1
        passed += len(data)
        writer.write(data)
        await writer.drain()
        if rate:
            await asyncio.sleep(len(data) / rate)
    writer.close()


async def relay(listener, host, port, rate, damage):
    async def connected(reader, writer):
        try:
            there, back = await asyncio.open_connection(host, port)
        except OSError:
            writer.close()
            return
        await asyncio.gather(pump(reader, back, rate, damage), pump(there, writer, rate, 0), return_exceptions=True)
        writer.close()
        back.close()

    async with await asyncio.start_server(connected, sock=listener) as server:
        await server.serve_forever()


class Relay:
    """From the hosts of lab SOURCE to HOST of lab TARGET."""

    def __init__(self, source, target, host, port):
        self.source, self.target, self.host, self.port = source, target, host, port
        self.here = port + host.number - 1
        self.address = f"{net.COLLECTOR}:{self.here}"
        self.pid = None

    def open(self, rate=0, damage=0):
        self.cut()
        log = self.source.dir / "relay.log"
        log.unlink(missing_ok=True)
        self.pid = self.source.spawn_outside(
            [sys.executable, "-B", "-m", "lablib.relay", self.here, self.target.network.path,
             net.host_address(self.host.number), self.port, rate, damage], log,
            PYTHONPATH=os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
        wait_until("the relay listens", lambda: b"listening" in log.read_bytes(), 20, 0.01)

    @contextlib.contextmanager
    def held(self):
        """Nothing gets through meanwhile, but the connections stay open."""
        os.kill(self.pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(self.pid, signal.SIGCONT)

    def cut(self):
        """What is on its way is lost, and nothing gets through."""
        if self.pid:
            os.kill(self.pid, signal.SIGKILL)
            wait_until("the relay has ended", lambda: self.pid not in self.source.outside.pids(), 5, 0.01)
            self.pid = None


def main(here, network, host, port, rate, damage):
    listener = socket.create_server((net.COLLECTOR, int(here)))
    print("listening", flush=True)
    fd = os.open(network, os.O_RDONLY)
    if ctypes.CDLL(None, use_errno=True).setns(fd, CLONE_NEWNET) != 0:  # sockets stay where they were made
        raise OSError(ctypes.get_errno(), "setns")
    asyncio.run(relay(listener, host, int(port), int(rate), int(damage)))


if __name__ == "__main__":
    main(*sys.argv[1:])
