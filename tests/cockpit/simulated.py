"""The page on a simulated cluster: real are clusterctl and the daemon's code, but not the hosts (tests/cli/cluster.c).

    from simulated import THREE, ready  # noqa: F401 (for run)

    def test_a_crash_is_shown(page):
        cluster = page.new_cluster(THREE)
        page.open("/node/node3")
        cluster.order("off node3")
        page.see("offline")

It needs root, because each cluster has its own network and mount namespaces."""
import contextlib
import json
import os
import shlex
import shutil
import subprocess
import tempfile

import bridge
import browser
from page import PATIENCE_S, Page

ROOT = os.path.normpath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
BUILD = os.path.abspath(os.environ.get("LAB_BUILD", os.path.join(ROOT, "build/run")))

# olga may view, otto may not, and wendy has the roles that a test gives to the group webops.
USERS = "olga:x:64010:100::/:/bin/sh\notto:x:64011:100::/:/bin/sh\nwendy:x:64012:100::/:/bin/sh\n"
GROUPS = "clusterd:x:64001:olga\nwebops:x:64002:wendy\n"
# Mounting clusterctl lets those users run it, wherever the build is.
START = """mount --bind passwd /etc/passwd; mount --bind group /etc/group; mount --bind "$0/clusterctl" bin/clusterctl
for directory in /var/lib /run /mnt /usr/libexec; do mount -t tmpfs -o mode=755 tmpfs $directory; done
mkdir -p /var/lib/clusterd/volumes/vol1 /var/lib/clusterd/volumes/vol2 /run/clusterd /usr/libexec/clusterd
for program in import/import backup/disks replica/replicas; do ln -s "$0/agents/$program" /usr/libexec/clusterd; done
exec "$0/tests/cli/cluster" "$PWD/cluster" "$@"
"""

# A healthy cluster, in which db1 runs on node1, web1 on node2 and web2 on node3. The VM spare is stopped.
THREE = """
clusterctl volume add vol1 --source /srv/vol1
clusterctl fence add pdu --agent fence_test --nodes node1,node2,node3 host.node{1=node1,2=node2,3=node3} --no-wait
for vm in db1 web1 web2 spare; do mkdomain $vm | clusterctl vm add -; done
clusterctl vm start db1 --node node1; clusterctl vm start web1 --node node2; clusterctl vm start web2 --node node3
while clusterctl status | grep -q 'not confirmed to work'; do sleep 0.05; done
"""


class Cluster:
    """Three nodes with 4 GiB each. Its /var/lib/clusterd/volumes/{vol1,vol2} and /mnt are empty directories."""

    def __init__(self, *words):
        self.folder = tempfile.mkdtemp(prefix="page.")
        self.write_files()
        self.environment = dict(os.environ, TZ="UTC", LC_ALL="C.UTF-8",
                                PATH=f"{self.folder}/bin:{ROOT}/tests/cli:{os.environ['PATH']}")
        self.process = subprocess.Popen(["unshare", "--net", "--mount", "sh", "-ec", START, BUILD, *words], text=True,
                                        cwd=self.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.expect("ready")

    def write_files(self):
        os.chmod(self.folder, 0o755)
        for directory in ("bin", "cluster"):
            os.mkdir(f"{self.folder}/{directory}")
        for name, text in (("passwd", "root:x:0:0::/:/bin/sh\n" + USERS), ("group", "root:x:0:\n" + GROUPS),
                           ("bin/clusterctl", "")):
            with open(f"{self.folder}/{name}", "w") as file:
                file.write(text)

    def expect(self, word):
        line = self.process.stdout.readline().strip()
        if line != word:
            raise RuntimeError(f"the cluster said '{line}', not '{word}'")

    def order(self, *lines):
        """Gives orders of tests/cli/cluster_orders.c, such as "off node2". They take effect together."""
        self.process.stdin.write("".join(line + "\n" for line in lines))
        self.process.stdin.flush()
        for _ in lines:
            self.expect("ok")

    def start(self, words, user="root", **options):
        """Starts a program on the host of the page, and returns its Popen."""
        become = [] if user == "root" else ["setpriv", f"--reuid={user}", "--regid=100", "--init-groups"]
        enter = ["nsenter", f"--target={self.process.pid}", "--net", "--mount", "--wd"]
        return subprocess.Popen([*enter, *become, *words], env=self.environment, **options)

    def path(self, path):
        """Where this process finds an absolute path of that host."""
        return f"/proc/{self.process.pid}/root{path}"

    def sh(self, script):
        """Runs a bash script there, and returns its output. It has clusterctl and mkdomain, and must succeed."""
        with self.start(["timeout", str(PATIENCE_S), "bash", "-ec", script], text=True, stdin=subprocess.DEVNULL,
                        stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
            output, errors = process.communicate()
        assert process.returncode == 0, f"{script}\nexited with status {process.returncode}:\n{output}{errors}"
        return output

    def json(self, *words):
        return json.loads(self.sh(shlex.join(["clusterctl", "--json", *words])))

    def close(self):
        self.process.kill()
        self.process.communicate()
        shutil.rmtree(self.folder)


class SimulatedPage(Page):
    def __init__(self, driver, server):
        super().__init__(driver, server.url)
        self.server = server

    @property
    def cluster(self):
        return self.server.cluster

    def new_cluster(self, script="", *words):
        """Replaces the cluster by a new one, and runs the script there. The words are for cluster.c."""
        self.driver.get("about:blank")
        self.server.use(Cluster(*words))
        self.cluster.sh(script)
        return self.cluster

    def open(self, place="/", user="root"):
        """Loads the page anew."""
        self.driver.get("about:blank")
        self.driver.get(f"{self.url}?user={user}#{place}")
        self.until("the page", lambda: self.all("main *, #notice *"))

    def asked(self, *words):
        """The commands with all these words that the page has run since it was loaded, without clusterctl --json."""
        return [" ".join(command) for command in self.driver.execute_script("return stand.asked")
                if set(words) <= set(command)]


@contextlib.contextmanager
def ready():
    with bridge.served() as server, browser.opened() as driver:
        browser.resize(driver, 1280, 900)
        yield SimulatedPage(driver, server)
