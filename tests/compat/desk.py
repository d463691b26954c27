"""Runs tests/cli/cluster of any build for the compatibility tests: three simulated hosts with real journals on disk."""

import json
import os
import subprocess
import sys
import time

HOSTS = ("node1", "node2", "node3")
LISTS = ("vm", "volume", "fence", "rule", "option")
PATIENCE_S = 30


def in_own_network(*namespaces, env="COMPAT_UNSHARED"):
    """Runs this program again in a network of its own: clusterctl finds its cluster by a name that only one has.
    namespaces: further options of unshare."""
    if env not in os.environ:
        how = ["-n"] if os.getuid() == 0 else ["-r", "-n"]
        os.environ[env] = "1"
        os.execvp("unshare", ["unshare", *how, *namespaces, sys.executable, *sys.argv])


class Desk:
    """The cluster whose stores are in FOLDER, run by the build in BUILD. alone: only this host is ever heard.
    new: the cluster is not created yet, and node3 is absent."""

    def __init__(self, build, folder, alone=None, new=False):
        self.build = build
        read, write = os.pipe()
        self.orders = os.fdopen(write, "w")
        first = [f"off {host}" for host in HOSTS if host != alone] + [f"talk {alone}"] if alone else []
        self._order(*first)  # they wait for it, so that it has heard nobody else
        # At the end its journals are as a power cut leaves them.
        self.process = subprocess.Popen([f"{build}/tests/cli/cluster", folder, *["new"] * new], stdin=read,
                                        stdout=subprocess.PIPE, text=True)
        os.close(read)
        for word in ["ok"] * len(first) or ["ready"]:
            self._expect(word)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.orders.close()
        if self.process.wait(timeout=PATIENCE_S) != 0:
            raise RuntimeError("the cluster did not end well")

    def _expect(self, word):
        line = self.process.stdout.readline().strip()
        if line != word:
            raise RuntimeError(f"the cluster said '{line}', not '{word}'")

    def _order(self, *lines):
        self.orders.writelines(line + "\n" for line in lines)
        self.orders.flush()

    def tell(self, line):
        self._order(line)
        self._expect("ok")

    def text(self, *words, given=None):
        """What clusterctl prints; it must succeed."""
        done = subprocess.run([f"{self.build}/clusterctl", "--yes", *words], input=given, capture_output=True,
                              text=True, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"clusterctl {' '.join(words)}: {done.returncode}: {done.stderr or done.stdout}")
        return done.stdout

    def ask(self, *words, given=None):
        return json.loads(self.text("--json", *words, given=given))

    def wait(self, what, true):
        until = time.monotonic() + PATIENCE_S
        while not true():
            if time.monotonic() > until:
                raise RuntimeError(f"not within {PATIENCE_S} s: {what}\n{self.text('status')}")
            time.sleep(0.05)

    def all_it_knows(self):
        """What users and their programs are told of a cluster, less what is worded for people at the moment."""
        status = self.ask("status")
        del status["problems"], status["cluster"]["problem"]
        known = {"status": status, "operations": self.ask("ops", "list", "--all")["operations"],
                 "configuration": self.text("config", "export").splitlines()}
        for kind in LISTS:
            known[f"{kind}s"] = self.ask(kind, "list")[f"{kind}s"]
        known["vms"] = [self.ask("vm", "show", "--domain", vm["name"]) for vm in known["vms"]]
        known["nodes"] = [self.ask("node", "show", host) for host in HOSTS]
        for thing in known["vms"] + known["nodes"]:
            del thing["why"]
        for option in known["options"]:
            del option["help"]
        events = map(json.loads, self.text("--json", "events", "--since", "2000-01-01").splitlines())
        known["events"] = [event for event in events if event["kind"] != "option-set"]  # thousands that say the same
        return known
