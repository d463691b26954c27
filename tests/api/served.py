"""The real clusterd-api in front of the simulated cluster, and a client that checks its replies against OpenAPI."""
import ctypes
import dataclasses
import http.client
import itertools
import json
import os
import pathlib
import re
import ssl
import subprocess
import sys

import jsonschema

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "cli"), str(TESTS / "schema")]
if os.path.exists("clusterctl"):
    os.environ.setdefault("top_builddir", os.getcwd())

from simulated_cluster import BUILD, PATIENCE_S, Cluster  # noqa: E402

PORT = 5415
PROGRAM = f"{BUILD}/clusterd/api/clusterd-api"
CLONE_NEWNET = 0x40000000
# The host gets an /etc of its own, for the cluster's CA.
PREPARE = """ip link set lo up
mkdir /run/upper /run/work
mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work etc /etc
cp passwd group /etc
rm -rf /etc/clusterd; mkdir -p /etc/clusterd/pki /etc/clusterd/api
clusterctl option set api=yes
clusterctl volume add vol1 --source /var/lib/clusterd/volumes/vol1
"""


def skip_unless_root():
    if subprocess.run(["unshare", "--net", "--mount", "true"], check=False, capture_output=True).returncode != 0:
        print("skipped: needs root, for network and mount namespaces")
        sys.exit(77)


@dataclasses.dataclass
class Reply:
    status: int
    headers: http.client.HTTPMessage
    text: str

    @property
    def json(self):
        return json.loads(self.text)


class Api:
    """This process moves into the network namespace of the cluster's host, which has only a loopback interface."""

    def __init__(self):
        self.cluster = Cluster()
        self.cluster.sh(PREPARE)
        with open(f"/proc/{self.cluster.process.pid}/ns/net") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) == 0
        self.addresses = (f"127.1.{n // 250}.{n % 250 + 1}" for n in itertools.count())
        self.new_cluster_ca()
        self.cluster.sh(f"{PROGRAM} certificate")
        self.server = self.cluster.start([PROGRAM, "serve"], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert "listening" in self.server.stdout.readline()
        self.trust_ca()
        self.document = self.send("GET", "/v1/openapi.json").json

    def file(self, path):
        return pathlib.Path(self.cluster.path(path))

    def new_cluster_ca(self):
        pki = json.loads(self.cluster.sh(f"{BUILD}/tests/lab/lab-pki test node1 10.0.0.1"))["pki"]
        self.file("/etc/clusterd/pki/ca.pem").write_text(pki["ca"])
        self.file("/etc/clusterd/pki/ca.key").write_text(pki["ca_key"])

    def trust_ca(self):
        self.tls = ssl.create_default_context(cadata=self.cluster.json("api", "ca")["certificate"])
        self.tls.verify_flags |= ssl.VERIFY_X509_STRICT

    def add_token(self, name, role, *options):
        return self.cluster.json("token", "add", name, "--role", role, *options)["token"]

    def connect(self, source=None):
        """Each connection has another source address by default, so that failed logins do not add up."""
        return http.client.HTTPSConnection("127.0.0.1", PORT, timeout=PATIENCE_S, context=self.tls,
                                           source_address=(source or next(self.addresses), 0))

    def send(self, method, path, token=None, body=None, headers=None, source=None):
        headers = {**({"Authorization": f"Bearer {token}"} if token else {}), **(headers or {})}
        connection = self.connect(source)
        try:
            connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, headers)
            response = connection.getresponse()
            return Reply(response.status, response.headers, response.read().decode())
        finally:
            connection.close()

    def call(self, method, path, token=None, body=None, **options):
        """Like send(), but the reply must match the OpenAPI document."""
        reply = self.send(method, path, token, body, **options)
        check_reply(self.document, method, path, reply)
        return reply

    def close(self):
        """Returns the server's log."""
        log, _ = self.server.communicate(timeout=PATIENCE_S)
        assert self.server.returncode == 0, f"the server exited with status {self.server.returncode}"
        self.cluster.close()
        return log


def validate(document, schema, value):
    jsonschema.Draft202012Validator({**schema, "components": document["components"]}).validate(value)


def check_reply(document, method, path, reply):
    path = path.split("?")[0]
    template = next(key for key in document["paths"] if re.fullmatch(key.replace("{name}", "[^/]+"), path))
    responses = document["paths"][template][method.lower()]["responses"]
    response = (responses.get(str(reply.status)) or responses["2XX"] if reply.status < 300
                else document["components"]["responses"]["Failure"])
    kind = reply.headers.get_content_type()
    validate(document, response["content"][kind]["schema"], reply.json if kind == "application/json" else reply.text)
