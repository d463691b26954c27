"""Requests to the collector and the auditor: one JSON object each way over a Unix socket."""

import json
import socket
import sys


def listen(path):
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    listener.bind(path)
    listener.listen(16)
    return listener


def answer(listener, reply):
    connection, _ = listener.accept()
    with connection:
        connection.settimeout(1)
        try:
            connection.sendall(json.dumps(reply(json.loads(connection.makefile().readline()))).encode() + b"\n")
        except (OSError, ValueError, KeyError) as error:
            print(f"bad question: {error!r}", file=sys.stderr, flush=True)


def ask(path, question):
    """Raises OSError when nobody answers: the program has died, see its log."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
        connection.settimeout(10)
        connection.connect(str(path))
        connection.sendall(json.dumps(question).encode() + b"\n")
        return json.loads(connection.makefile().readline())
