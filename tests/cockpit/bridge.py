"""Stands in for Cockpit's web server and bridge: it serves the page, and runs clusterctl for it on a simulated cluster.

stand-in/cockpit.js is the browser's side. It receives messages from GET /events, and sends them by POST /SESSION. A
message is {channel, command, ...}, with the commands open, data (in base64), done and close."""
import base64
import contextlib
import http.server
import json
import os
import pty
import queue
import secrets
import select
import subprocess
import threading

HERE = os.path.dirname(os.path.abspath(__file__))
PAGE = os.path.normpath(os.path.join(HERE, "../../cli/cockpit"))
IDLE_S = 0.2  # how soon a closed page is noticed


def in_background(function):
    threading.Thread(target=function, daemon=True).start()


class Process:
    """The channel of a running command."""

    def __init__(self, cluster, options, send):
        self.send, self.input = send, queue.SimpleQueue()
        if options.get("pty"):
            master, slave = pty.openpty()
            self.process = cluster.start(["setsid", "--ctty", *options["spawn"]], options["user"],
                                         stdin=slave, stdout=slave, stderr=slave)
            os.close(slave)
            self.writer, self.reader = open(os.dup(master), "wb"), open(master, "rb")
        else:
            self.process = cluster.start(options["spawn"], options["user"],
                                         stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            self.writer, self.reader = self.process.stdin, self.process.stdout
        in_background(self.write)
        in_background(self.read)

    def write(self):
        with contextlib.suppress(OSError), self.writer:  # the process need not read all of it
            while (data := self.input.get()) is not None:
                self.writer.write(data)
                self.writer.flush()

    def read(self):
        with contextlib.suppress(OSError), self.reader:  # a terminal ends with EIO
            while data := self.reader.read1():
                self.send(command="data", data=base64.b64encode(data).decode())
        message = self.process.stderr.read().decode(errors="replace") if self.process.stderr else ""
        status = self.process.wait()
        self.input.put(None)
        self.send(command="close", message=message, **{"exit-status" if status >= 0 else "exit-signal": abs(status)})

    def receive(self, message):
        if message["command"] == "close":
            self.process.terminate()
        else:
            self.input.put(base64.b64decode(message["data"]) if message["command"] == "data" else None)


def list_directory(cluster, options, send):
    try:
        entries = list(os.scandir(cluster.path(options["path"])))
    except OSError:
        send(command="close", problem="not-found")
        return
    for entry in entries:
        text = json.dumps({"event": "present", "path": entry.name, "type": "directory" if entry.is_dir() else "file"})
        send(command="data", data=base64.b64encode(text.encode()).decode())
    send(command="close")


class Session:
    """The channels of one loaded page."""

    def __init__(self, cluster):
        self.cluster, self.processes, self.outgoing = cluster, {}, queue.SimpleQueue()

    def receive(self, message):
        channel = message["channel"]

        def send(**members):
            self.outgoing.put({"channel": channel, **members})

        if message["command"] != "open":
            if channel in self.processes:
                self.processes[channel].receive(message)
        elif message["payload"] == "fslist1":
            list_directory(self.cluster, message, send)
        elif message["spawn"][0] != "clusterctl" or not self.cluster.has_clusterctl:
            send(command="close", problem="not-found")
        elif (output := self.cluster.replay_for(message["spawn"])) is not None:
            send(command="data", data=base64.b64encode(output.encode()).decode())
            if {"--changes", "--follow"}.isdisjoint(message["spawn"]):
                send(command="close", **{"exit-status": 0})
        else:
            self.processes[channel] = Process(self.cluster, message, send)

    def close(self):
        for channel in list(self.processes.values()):
            channel.process.terminate()


class Handler(http.server.SimpleHTTPRequestHandler):
    """Has Cockpit's paths, and its rule that nothing comes from elsewhere or stands in the page itself."""

    def translate_path(self, path):
        path = path.split("?")[0]
        if path == "/base1/cockpit.js":
            return os.path.join(HERE, "stand-in/cockpit.js")
        if path.startswith("/static/"):
            return os.environ.get("COCKPIT_ROOT", "") + "/usr/share/cockpit" + os.path.normpath(path)
        return os.path.join(PAGE, os.path.basename(path))

    def do_GET(self):
        if self.path == "/events":
            self.serve_session()
        elif self.path == "/favicon.ico":
            self.respond(204)
        else:
            super().do_GET()

    def do_POST(self):
        messages = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        with self.server.lock:
            session = self.server.sessions.get(self.path[1:])
            for message in messages if session else ():
                session.receive(message)
        self.respond(204)

    def serve_session(self):
        name, session = secrets.token_hex(), Session(self.server.cluster)
        self.server.sessions[name] = session
        session.outgoing.put({"session": name})
        with contextlib.suppress(ConnectionError):
            self.respond(200, "text/event-stream")
            while not select.select([self.connection], [], [], 0)[0]:
                with contextlib.suppress(queue.Empty):
                    self.wfile.write(f"data: {json.dumps(session.outgoing.get(timeout=IDLE_S))}\n\n".encode())
        with self.server.lock:
            self.server.sessions.pop(name, None)
            session.close()

    def respond(self, status, content_type="text/plain"):
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.end_headers()

    def end_headers(self):
        self.send_header("Cache-Control", "max-age=3600" if self.server.may_cache and self.path != "/events"
                         else "no-store")
        self.send_header("Content-Security-Policy", "default-src 'self'; object-src 'none'; img-src 'self' data:")
        super().end_headers()

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, may_cache):
        super().__init__(("127.0.0.1", 0), Handler)
        self.may_cache = may_cache
        self.url = f"http://127.0.0.1:{self.server_port}/clusterd/index.html"
        self.cluster, self.sessions, self.lock = None, {}, threading.Lock()

    def use(self, cluster):
        """Ends the commands of the loaded pages. Pages that are loaded from now on get this cluster."""
        with self.lock:
            while self.sessions:
                self.sessions.popitem()[1].close()
            self.cluster = cluster


@contextlib.contextmanager
def served(may_cache=False):
    with Server(may_cache) as server:
        in_background(server.serve_forever)
        try:
            yield server
        finally:
            server.shutdown()
            server.use(None)
