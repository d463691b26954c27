"""The page on a simulated cluster: real are clusterctl and the daemon's code, but not the hosts (tests/cli/cluster.c).

    from simulated import THREE, ready  # noqa: F401 (for run)

    def test_a_crash_is_shown(page):
        cluster = page.new_cluster(THREE)
        page.open("/node/node3")
        cluster.order("off node3")
        page.see("offline")

tests/cli/simulated_cluster.py has the cluster's methods."""
import contextlib
import os
import sys

import bridge
import browser
from page import Page

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../cli"))
from simulated_cluster import Cluster  # noqa: E402

# A healthy cluster, in which db1 runs on node1, web1 on node2 and web2 on node3. The VM spare is stopped.
THREE = """
clusterctl volume add vol1 --source /srv/vol1
clusterctl fence add pdu --agent fence_test --nodes node1,node2,node3 host.node{1=node1,2=node2,3=node3} --no-wait
for vm in db1 web1 web2 spare; do mkdomain $vm | clusterctl vm add -; done
clusterctl vm start db1 --node node1; clusterctl vm start web1 --node node2; clusterctl vm start web2 --node node3
while clusterctl status | grep -q 'not confirmed to work'; do sleep 0.05; done
"""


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
