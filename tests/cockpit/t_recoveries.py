"""The views Recoveries and Events, on a simulated cluster."""
from simulated import ready  # noqa: F401 (for run)

FULL = """
clusterctl volume add vol1 --source /srv/vol1
clusterctl fence add pdu --agent fence_test --nodes node1,node2,node3 host.node{1=node1,2=node2,3=node3} --no-wait
add() { mkdomain $1 2900 | clusterctl vm add - --priority $2; clusterctl vm start $1 --node $3; }
add fill1 low node1; add fill2 medium node2; add big high node3
while clusterctl status | grep -q 'not confirmed to work'; do sleep 0.05; done
"""


def test_a_recovery_follows_waiting_and_displaced_vms(page):
    cluster = page.new_cluster(FULL)
    page.open("/recoveries")
    cluster.order("off node3")
    cluster.sh("until clusterctl status | grep -q 'lack of capacity'; do sleep 0.05; done; clusterctl --yes make-room")
    page.see("0 of 1 displaced VM up")
    page.see("1 of 1 VM up after")
    page.see("shut down to make room for VM 'big'", "table")
    cluster.sh("clusterctl vm stop fill2")
    page.see("1 of 1 displaced VM up")
    page.go("/events")
    page.see("make room for VM 'big': shut down 'fill1', start 'big' on node 'node1'")


CHAIN = """
clusterctl volume add vol1 --source /srv/vol1
clusterctl fence add pdu --agent fence_test --nodes node1,node2,node3 host.node{1=node1,2=node2,3=node3}
for vm in db app; do mkdomain $vm | clusterctl vm add -; clusterctl vm set $vm tags=shop check=tcp:80; done
clusterctl vm set app start_after=db
clusterctl vm start db app --node node3
"""


def test_a_tag_is_followed_from_its_forecast_until_it_is_ready(page):
    cluster = page.new_cluster(CHAIN)
    page.open("/node/node3")
    page.see("the boot of VM 'db' has not been measured")
    page.see("waits for db", "table")
    cluster.order("checks pass")
    page.see("when VM 'app' is ready")
    page.go("/")
    page.see("the worst crash for tag shop")
    page.go("/recoveries")
    cluster.order("checks fail", "off node3")
    page.see("1 of 2 VMs up")
    cluster.order("checks pass")
    page.see(", ready after")
    page.see("Start order: db → app")
    page.see("app: wait for another VM (db)", "svg")


def test_a_gap_in_the_events_is_named(page):
    cluster = page.new_cluster("clusterctl volume add vol1 --source /srv/vol1; mkdomain db1 | clusterctl vm add -",
                               "old")
    cluster.order("upgrade node1", "upgrade node2", "upgrade node3", "talk node3")
    # A rise of the feature level takes a snapshot, so no replay can refill the deleted file.
    cluster.sh("until clusterctl events | grep -q feature-level; do sleep 0.05; done")
    cluster.sh("rm cluster/node3/history.db*")
    cluster.order("start node3", "talk node3")
    cluster.sh("until clusterctl events | grep -q missing; do sleep 0.05; done")
    for place in ("/recoveries", "/events", "/events/vm/db1"):
        page.open(place)
        page.see("are missing on this node", ".gap")
        page.see("another node", ".gap")
