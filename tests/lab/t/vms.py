"""What the tests of clusterd share: VMs of the cluster, and what it says of them."""

import json
import time

from trial import Trial, check, timed_check, wait_until

__all__ = ["Cluster", "check", "play_systemd", "timed_check", "wait_until"]

TLS_SOCKET_IS_ACTIVE = "case $* in is-active*libvirtd-tls.socket) exit ;; esac"  # clusterd checks that automatically


def play_systemd(host, systemctl):
    """The lab has no systemd. Until the host boots again, the script SYSTEMCTL stands in for it."""
    systemctl = systemctl.replace("\n", f"\n{TLS_SOCKET_IS_ACTIVE}\n", 1)
    host.run("sh", "-ec", "mkdir -p /run/systemd/system /run/usr/bin; cat >/run/usr/bin/systemctl; "
             "chmod +x /run/usr/bin/systemctl; mount -t overlay -o ro,lowerdir=/run/usr:/usr usr /usr",
             input=systemctl)


class Cluster(Trial):
    """A lab whose hosts run clusterd, formed and configured."""

    def __enter__(self):
        super().__enter__()
        self.wait_nodes("online")
        return self

    def status(self, node="node1"):
        return self.ctl("status", node=node)

    def quorate(self, node="node1"):
        return self.ctl("status", node=node, check=False).get("cluster", {}).get("quorate")

    def wait_nodes(self, state, names=None, ask="node1", deadline_s=40):
        names = names or [host.name for host in self.lab.hosts]
        wait_until(f"{', '.join(names)} {state}",
                   lambda: self.quorate(ask) and all(self.node(name, ask).get("state") == state for name in names),
                   deadline_s)

    def wait_volume(self, nodes=3, ask="node1"):
        wait_until("the volume is online on all nodes",
                   lambda: len(self.status(ask)["volumes"][0]["nodes"]) == nodes, 30)

    def add(self, name, priority="medium", node=None, start=True, **options):
        """A guest becomes a VM of the cluster; started on NODE, it is left to boot."""
        one = self.guest(name, **options)
        self.ctl("vm", "add", one.xml, "--priority", priority)
        if start:
            self.ctl("vm", "start", name, *(["--node", node] if node else []))
        return one

    def moved(self, one, since, node, gap_ms=1000):
        """The evidence of a move: same boot, on NODE only, no connection broken. GAP_MS is a speed limit."""
        wait_until(f"{one.name} ticks", one.ticking, 20)
        seen = one.evidence(since)
        whole = one.evidence()
        self.note(f"{one.name}: longest gap {seen['longest_gap_ms']} ms, boots {whole['boots']}")
        check(one.hosts() == [node], f"{one.name} runs on {node} only: {one.hosts()}")
        check(whole["lives"] == 1, f"{one.name} is the same life: {whole}")
        timed_check(seen["longest_gap_ms"] < gap_ms, f"a gap under {gap_ms} ms: {seen}")
        one.connected_since(since)

    def migrates_live(self, one, node, gap_ms=1000):
        """The cluster chooses live migration to move it to NODE."""
        since = time.time()
        done = self.ctl("vm", "migrate", one.name, "--to", node)["operation"]
        check(done["kind"] == "live-migrate" and done["state"] == "done", done)
        self.moved(one, since, node, gap_ms)

    def stops_ms(self, name, since):
        """How long each stop of its QEMU took, by QEMU's own clock."""
        stops, begin = [], None
        for h in self.lab.audit(history=True)["history"]:
            if h["vm"] == name and h["time"] >= since:
                if h["what"] == "stopped":
                    begin = h["time"]
                elif h["what"] == "running" and begin:
                    stops.append(round((h["time"] - begin) * 1000))
                    begin = None
        return stops

    def certify(self, hosts):
        """A new authority of the cluster, and the certificates that `cluster setup` would give HOSTS; the notes."""
        notes = []
        for host, request in self.lab.issue_certificates(hosts):
            answer = json.loads(host.run("clusterctl", "_host", "configure", input=request).stdout)
            check(answer["rc"] == 0, answer)
            notes += answer["result"]["notes"]
        return notes

    def leader(self, ask="node1"):
        return self.status(ask)["cluster"]["coordinator"]

    def others(self, name):
        return [host.name for host in self.lab.hosts if host.name != name]

    def same_everywhere(self, nodes):
        """Each node says the same of VMs and nodes (S5), once it has caught up."""
        def view(node):
            seen = self.status(node)
            return [(v["name"], v["state"], v["node"]) for v in seen["vms"]]
        wait_until("all nodes say the same", lambda: len({str(view(node)) for node in nodes}) == 1, 10)
