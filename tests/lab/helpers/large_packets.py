"""Helpers for tests of switch ports that drop large packets."""

import os
import re
import time

from lablib import standin
from trial import run
from vms import check, wait_until

CONF = "/etc/corosync/corosync.conf"


def filter_ports(t, *rules):
    """Replaces the rules by which the lab's switches drop frames. Without rules, they drop none."""
    drops = "".join(f"{rule} drop; " for rule in rules)
    run("nsenter", f"--net={t.lab.network.path}", "nft", "-f", "-",
        input="add table bridge faulty\ndelete table bridge faulty\n"
              f"table bridge faulty {{ chain through {{ type filter hook forward priority 1; {drops}}}; }}\n")


def larger_than(port, size):
    """The rules for a port that drops larger IP packets in both directions."""
    return [f'{side} "{port}" meta length > {size}' for side in ("iifname", "oifname")]


def packet_size(host):
    """The knet_mtu of the running corosync; 0 if knet discovers it."""
    return int(host.run("corosync-cmapctl", "-g", "runtime.config.totem.knet_mtu").stdout.split()[-1])


def configured_sizes(host):
    return re.findall(r"knet_mtu: (\d+)", host.file(CONF).read_text(encoding="ascii"))


def start_one_vm_on_each_host(t):
    t.wait_volume(len(t.lab.hosts))
    for host in t.lab.hosts:
        t.ctl("vm", "add", standin.write_vm(t.lab, f"on-{host.name}", 2048))
        t.ctl("vm", "start", f"on-{host.name}", "--node", host.name)


def add_large_vm(t, name, node, **options):
    """Its definition is a message of 8 kB that does not compress well."""
    xml = standin.write_vm(t.lab, name, 2048)
    text = t.lab.any_host().file(xml).read_text(encoding="ascii")
    t.host(node).file(f"/run/{name}.xml").write_text(
        text.replace("</name>", f"</name><description>{os.urandom(4000).hex()}</description>"), encoding="ascii")
    t.lab.any_host().run("sync", "--file-system", "/srv/vol1")
    t.ctl("vm", "add", f"/run/{name}.xml", node=node, **options)


def commit_large_change(t, name, node):
    """Returns when every running host has received it."""
    began = time.monotonic()
    add_large_vm(t, name, node, check=False)  # the command may time out, and still takes effect
    wait_until(f"all hosts know {name}", lambda: all(t.vm(name, host.name) for host in t.lab.running_hosts()), 40, 0.5)
    t.note(f"{name} has reached all hosts after {time.monotonic() - began:.1f} s")


def check_no_vm_stopped(t, since, but_on=None):
    stops = [entry for entry in t.lab.audit(history=True)["history"]
             if entry["time"] >= since and entry["what"] in ("stopped", "gone") and entry["host"] != but_on]
    check(not stops, f"no VM was stopped: {stops}")


def wait_named(t, node, *words):
    """Within a minute, `status` on the node reports lost packets with these words."""
    found = wait_until(f"{node} names {words}", lambda: [
        one for one in t.problems("large-packets-lost", node)
        if all(word in f"{one['text']}; {one['hint']}" for word in words)], 60, 1)
    t.note(f"{node}: {found[0]['text']}; {found[0]['hint']}")
