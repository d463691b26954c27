"""tests/cli/cluster.c on a host of its own, with the build's clusterctl. Its network and mount namespaces need root."""
import json
import os
import shlex
import shutil
import subprocess
import tempfile

ROOT = os.path.normpath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
BUILD = os.path.abspath(os.environ.get("top_builddir") or os.environ.get("LAB_BUILD") or f"{ROOT}/build/run")
PATIENCE_S = 60

# olga may view, otto may not, and wendy has the roles that a test gives to the group webops.
USERS = "olga:x:64010:100::/:/bin/sh\notto:x:64011:100::/:/bin/sh\nwendy:x:64012:100::/:/bin/sh\n"
USERS += "clusterd-api:x:64020:64020::/:/bin/sh\n"
GROUPS = "clusterd:x:64001:olga\nwebops:x:64002:wendy\n"
# Mounting clusterctl lets those users run it, wherever the build is.
START = """mount --bind passwd /etc/passwd; mount --bind group /etc/group; mount --bind "$0/clusterctl" bin/clusterctl
for directory in /var/lib /var/lib/clusterd/volumes/vol1 /var/lib/clusterd/volumes/vol2 /run /mnt /usr/libexec; do
    mkdir -p $directory; mount -t tmpfs -o mode=755 tmpfs $directory
done
mkdir /run/clusterd /usr/libexec/clusterd
for program in agents/import/import agents/backup/disks agents/replica/replicas agents/replica/replica \\
    agents/host/host cli/import/cib; do ln -s "$0/$program" /usr/libexec/clusterd; done
"$0/tests/cli/cluster" "$PWD/cluster" "$@"
exec cat >/dev/null # the host outlives its daemon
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
        self.process.communicate(timeout=PATIENCE_S)
        shutil.rmtree(self.folder)
