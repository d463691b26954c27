"""Simulated clusters in typical states. Each scene is a function that prepares a new cluster."""
import random

from simulated import THREE

MARKUP = "<img src=x onerror=alert(3)>"
UNTIL = "until {}; do sleep 0.2; done"


def show(page, scene, place="/", **options):
    """For a test that does not change the cluster."""
    cluster = page.shared_cluster(scene)
    page.open(place, **options)
    return cluster


def show_own(page, scene, place="/", **options):
    cluster = page.new_cluster()
    scene(cluster)
    page.open(place, **options)
    return cluster


def wait_for(cluster, command, pattern):
    cluster.sh(UNTIL.format(f"clusterctl {command} | grep -q -- '{pattern}'"))


def report_details(cluster, system):
    cluster.order(f"details disk vda {50 << 30} {11 << 30}|address 10.0.0.4|os {system}|memory 300")
    wait_for(cluster, "--json vm show db1", "10.0.0.4")


def empty(cluster):
    """As `cluster setup` leaves it."""


def three(cluster):
    """An ordinary day. The user wendy operates the VMs web*."""
    cluster.sh(THREE + """
        mkdomain db2 1024 | clusterctl vm add - --priority high; clusterctl vm start db2 --node node2
        clusterctl vm set db2 'notes=Ask the DBAs before a reboot.' backup='daily 02:00' backup_to=/mnt
        clusterctl vm set web1 web2 tags=public
        clusterctl role add web --group webops --level operate --vms 'web*'
        clusterctl rule add apart web1 web2
        clusterctl alert add ops --mail ops@example.org
        clusterctl network add fast --subnet 10.9.0.0/24 --role migration
        clusterctl site add berlin --address 10.2.0.1 --key $(printf %064d 0)-secret
        clusterctl replica add db1 --to berlin""")
    report_details(cluster, "Debian GNU/Linux 13 (trixie)")


def broken(cluster):
    """node2 is lost and cannot be fenced, the volume is nearly full, and db1 blocks the drain of node1."""
    cluster.order("room 1000000")
    cluster.sh(THREE + "clusterctl vm set db1 migration=none; clusterctl --no-wait node drain node1")
    cluster.order("broken off connection timed out", "off node2")
    wait_for(cluster, "status", "connection timed out")


def crowded(cluster):
    """node3, which is the zone a, has crashed. Its eight VMs do not fit on the other nodes."""
    cluster.sh(THREE + """
        clusterctl node set node1 zone=b; clusterctl node set node2 zone=b; clusterctl node set node3 zone=a
        for n in 1 2; do
            mkdomain fill$n 3200 | clusterctl vm add - --priority low; clusterctl vm start fill$n --node node$n
        done
        for n in 1 2 3 4 5 6 7; do mkdomain app$n 256 | clusterctl vm add -; done
        clusterctl vm start app{1..7} --node node3""")
    cluster.order("off node3")
    wait_for(cluster, "status", "8 VMs are down")


def noquorum(cluster):
    cluster.sh(THREE)
    cluster.order("off node2", "off node3")
    wait_for(cluster, "status", "no quorum")


def updating(cluster):
    """A rolling update waits for a VM that cannot migrate."""
    cluster.sh(THREE + """
        clusterctl vm set web1 migration=none
        clusterctl --yes --no-wait update node2 node3 --run /bin/true --blocked wait""")


def odd(cluster):
    """Texts that want to be more than text, and the longest name."""
    cluster.sh(THREE + f"""
        mkdomain {"a" * 63} | clusterctl vm add - --start
        clusterctl vm set db1 'notes={MARKUP}'
        clusterctl alert add odd --program '/bin/{MARKUP}'""")
    cluster.order(f"broken start {MARKUP}")
    cluster.sh("clusterctl vm start spare || true")
    report_details(cluster, MARKUP)


def big(cluster):
    """The largest cluster: copies of a real node and VM make 64 nodes and 8,000 VMs. Only lists show those."""
    three(cluster)
    status, any_of = cluster.json("status"), random.Random(7).choice
    nodes = [{**status["nodes"][0], "name": f"node{n}", "id": n, "memory_mib": 1 << 20, "cpus": 256, "vms": 125,
              "memory_used_mib": 600_000 + 5000 * n} for n in range(1, 65)]

    def copies(vms):
        running, stopped = (next(vm for vm in vms if vm["name"] == name) for name in ("web1", "spare"))
        return [{**(running if n % 40 else stopped), "name": f"vm{n:04}", "owner": f"node{1 + n % 64}",
                 "node": f"node{1 + n % 64}" if n % 40 else None, "memory_mib": memory}
                for n, memory in enumerate(memories, 1)]

    memories = [any_of((1024, 2048, 2048, 2048, 4096, 4096, 8192, 16384)) for _ in range(8000)]
    cluster.replay(["status", "--changes"], {"status": {**status, "nodes": nodes, "vms": copies(status["vms"])}})
    cluster.replay(["vm", "list"], {"vms": copies(cluster.json("vm", "list")["vms"])})


SCENES = {scene.__name__: scene for scene in (empty, three, broken, crowded, noquorum, updating, odd, big)}
