"""The page on a simulated cluster: real are clusterctl and the daemon's code, but not the hosts (tests/cli/cluster.c).

    from simulated import THREE, ready  # noqa: F401 (for run)

    def test_a_crash_is_shown(page):
        cluster = page.new_cluster(THREE)
        page.open("/node/node3")
        cluster.order("off node3")
        page.see("offline")

tests/cli/simulated_cluster.py has the cluster's methods."""
import contextlib
import itertools
import json
import os
import sys

import bridge
import browser
from page import Page

sys.path += [os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", name) for name in ("cli", "schema")]
import conformance  # noqa: E402
from simulated_cluster import ROOT, Cluster  # noqa: E402, F401

# A healthy cluster, in which db1 runs on node1, web1 on node2 and web2 on node3. The VM spare is stopped.
THREE = """
clusterctl volume add vol1 --source /srv/vol1
clusterctl fence add pdu --agent fence_test --nodes node1,node2,node3 host.node{1=node1,2=node2,3=node3} --no-wait
for vm in db1 web1 web2 spare; do mkdomain $vm | clusterctl vm add -; done
clusterctl vm start db1 --node node1; clusterctl vm start web1 --node node2; clusterctl vm start web2 --node node3
while clusterctl status | grep -q 'not confirmed to work'; do sleep 0.3; done
"""


class PageCluster(Cluster):
    def __init__(self, *words):
        super().__init__(*words)
        self.has_clusterctl, self.replays = True, {}

    def replay(self, words, *documents):
        """From now on, the page's commands that begin with these words print these documents, and do not run.

        It is for what this cluster cannot have, such as 8,000 VMs. Make the documents from its real output."""
        self.replays[tuple(words)] = checked_lines(words, documents)

    def replay_for(self, command):
        words = tuple(word for word in command[1:] if word != "--json")
        return next((output for start, output in self.replays.items() if words[:len(start)] == start), None)


def checked_lines(words, documents):
    text = "".join(json.dumps(document) + "\n" for document in documents)
    conformance.check(["--json", *words], text)
    return text


class SimulatedPage(Page):
    def __init__(self, driver, server):
        super().__init__(driver, server.url)
        self.server, self.shared, self.loads = server, {}, itertools.count()

    @property
    def cluster(self):
        return self.server.cluster

    def use(self, cluster):
        before = self.cluster
        self.server.use(cluster)
        if before and before not in self.shared.values():
            before.close()

    def new_cluster(self, script="", *words):
        """Replaces the cluster by a new one, and runs the script there. The words are for cluster.c."""
        self.use(PageCluster(*words))
        self.cluster.sh(script)
        return self.cluster

    def shared_cluster(self, prepare):
        """For tests that change nothing: one cluster for all that give the same function prepare(cluster)."""
        if prepare in self.shared:
            self.use(self.shared[prepare])
        else:
            prepare(self.new_cluster())
            self.shared[prepare] = self.cluster
        return self.cluster

    def open(self, place="/", user="root", cockpit=287):
        """Loads the page again."""
        self.driver.get(f"{self.url}?user={user}&cockpit={cockpit}&load={next(self.loads)}#{place}")
        self.until("the page", lambda: self.all("main *, #notice *"))

    def asked(self, *words):
        """The commands with all these words that the page has run since it was loaded, without clusterctl --json."""
        return [" ".join(command) for command in self.driver.execute_script("return stand.asked")
                if set(words) <= set(command)]

    def add_status_line(self, line):
        """As if the page's `status --changes` had printed it."""
        self.driver.execute_script("stand.addToStatus(arguments[0])", checked_lines(["status", "--changes"], [line]))

    def close(self):
        for cluster in {self.cluster, *self.shared.values()} - {None}:
            cluster.close()


@contextlib.contextmanager
def ready():
    with bridge.served(may_cache=True) as server, browser.opened() as driver:
        browser.resize(driver, 1280, 900)
        with contextlib.closing(SimulatedPage(driver, server)) as page:
            yield page
