"""Keeps a TCP connection open to a guest's echo server (guest/guest.c), to detect when it breaks."""

import socket
import time

PERIOD_S, RETRY_S = 0.1, 1
PIECE = 512
AHEAD_MAX = 16 * PIECE  # not more is on the way
RECEIVED_MAX = 1 << 16
PATTERN = bytes(range(251)) * (RECEIVED_MAX // 251 + 2)  # what is missing or comes twice shifts it


def piece(at, size):
    return PATTERN[at % 251:at % 251 + size]


class Connection:
    """take() never waits, and is to be called often. BREAKS: when it ended, though the guest had not; LAST: when data
    came back last."""

    def __init__(self, address):
        self.address, self.breaks = address, []
        self._begin(0)

    def _begin(self, at):
        self.socket, self.next = None, at
        self.sent = self.received = 0
        self.last = None

    def close(self):
        if self.socket:
            self.socket.close()

    def take(self):
        now = time.time()
        try:
            if self.socket:
                self._receive(now)
            if now >= self.next:
                self.next = now + PERIOD_S
                self._send()
        except BlockingIOError:
            pass
        except OSError:  # refused: the guest has only begun
            self.breaks += [now] if self.last else []
            self.close()
            self._begin(now + RETRY_S)

    def _receive(self, now):
        try:
            data = self.socket.recv(RECEIVED_MAX)
        except BlockingIOError:
            return
        if not data or data != piece(self.received, len(data)):
            raise ConnectionError
        self.received += len(data)
        self.last = now

    def _send(self):
        if self.socket is None:
            self.socket = socket.socket(socket.AF_INET, socket.SOCK_STREAM)
            self.socket.setblocking(False)
            self.socket.connect(self.address)
        elif self.sent - self.received < AHEAD_MAX:
            self.sent += self.socket.send(piece(self.sent, PIECE))
