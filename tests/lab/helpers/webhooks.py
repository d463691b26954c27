"""A webhook's server on a lab host."""

import json

from vms import wait_until
from lablib import net

PORT = 8642
LOG = "/run/webhook.log"
PROGRAM = """
import http.server, json, sys, threading

seen = set()

class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status = 403 if "/refuses" in self.path else 200 if event["index"] in seen else 503
        seen.add(event["index"])
        sys.stdout.write(json.dumps({"path": self.path, "status": status, "event": event}) + "\\n")
        if "/hangs" in self.path:
            threading.Event().wait()
        self.send_response(status, self.path)
        self.end_headers()
        self.wfile.write(self.path.encode())

server = http.server.ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler)
print(json.dumps({"status": "listening"}))
server.serve_forever()
"""


class Server:
    """Answers /refuses with 403 and /hangs never. On any other path, it accepts the second attempt of each event.
    Every answer repeats the path. The server ends with its host."""

    def __init__(self, host):
        address = net.host_address(host.number)
        self.host, self.url = host, f"http://{address}:{PORT}"
        host.run("sh", "-c", f'exec >{LOG} 2>/dev/null </dev/null; setsid -f python3 -uc "$@"', "sh", PROGRAM,
                 address, str(PORT))
        wait_until("the webhook's server listens", self.log, 30)

    def log(self):
        return self.host.file(LOG).read_text(encoding="utf-8")

    def accepted(self):
        return [post["event"] for post in map(json.loads, self.log().splitlines()) if post["status"] == 200]
