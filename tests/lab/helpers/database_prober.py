"""Uses servers as a client would, five times a second. Prints "NAME answered TIME" for each good answer, and
"NAME refused TIME" with the time at which a refused attempt began.

Run as a program: database_prober.py NAME=PROTOCOL:ADDRESS...; a protocol is `postgresql` or `http`.
"""

import http.client
import os
import socket
import struct
import sys
import threading
import time

PERIOD_S = 0.2
CONNECT_S = 0.3
ANSWER_S = 5
LOGIN = struct.pack("!HH", 3, 0) + b"user\0postgres\0\0"


def connect(address, port):
    connection = socket.create_connection((address, port), CONNECT_S)
    connection.settimeout(ANSWER_S)
    return connection


def with_length(body):
    return struct.pack("!I", 4 + len(body)) + body


def postgresql(address):
    """Yields at each answer in one session, because a login costs an emulated server much more than a query."""
    with connect(address, 5432) as connection, connection.makefile("rb") as messages:
        connection.sendall(with_length(LOGIN))
        while len(header := messages.read(5)) == 5:
            kind, length = struct.unpack("!cI", header)
            messages.read(length - 4)
            if kind == b"E":
                raise ConnectionRefusedError
            if kind in (b"R", b"D"):  # logged in, or a row
                yield
            elif kind == b"Z":  # ready for a query
                connection.sendall(b"Q" + with_length(b"SELECT 1\0"))


def web(address):
    with connect(address, 80) as connection, http.client.HTTPResponse(connection) as response:
        connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
        response.begin()
        if response.status == http.HTTPStatus.OK:
            yield


def record(name, what, moment):
    os.write(sys.stdout.fileno(), f"{name} {what} {moment:.3f}\n".encode())


def probe(name, target):
    protocol, address = target.split(":")
    answers = {"postgresql": postgresql, "http": web}[protocol]
    while True:
        began = time.time()
        try:
            for _ in answers(address):
                record(name, "answered", time.time())
                time.sleep(PERIOD_S)
        except ConnectionRefusedError:
            record(name, "refused", began)
        except (OSError, http.client.HTTPException):
            pass  # no answer
        time.sleep(PERIOD_S)


if __name__ == "__main__":
    for word in sys.argv[1:]:
        threading.Thread(target=probe, args=word.split("=")).start()
