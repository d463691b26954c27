"""Helpers for tests in which the migration network fails while memory is being sent."""

import concurrent.futures
import json
import time

from large_packets import filter_ports, larger_than, wait_named
from links import Link
from vms import check, wait_until

LOST = "drops packets of 1500 bytes, but carries 1400"


def events(t):
    return t.host("node1").run("clusterctl", "events", "--vm", "web1").stdout


def sent_mib(host, interface):
    return json.loads(host.run("ip", "-s", "-j", "link", "show", interface).stdout)[0]["stats64"]["tx"]["bytes"] >> 20


def during_copy(t, interface, source, command, fault):
    """Runs the command, and causes the fault when memory is being sent on the interface. Returns the answer."""
    before = sent_mib(source, interface)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        answer = pool.submit(t.ctl, *command, check=False, deadline_s=200)
        wait_until("memory is being sent", lambda: sent_mib(source, interface) > before + 2, 60)
        fault()
        began = time.monotonic()
    t.note(f"{' '.join(command)} has ended {time.monotonic() - began:.0f} s after the fault")
    return answer.result()


def wait_network_up(t):
    wait_until("the network is up", lambda: all(
        node["state"] == "up" for node in t.ctl("network", "list")["networks"][0]["nodes"]), 60)


def survive(t, link, web1, drain, fault, cause):
    source, target = sorted(t.lab.hosts, key=lambda host: host.name not in web1.hosts())
    wait_network_up(t)
    known, since = len(events(t)), time.time()
    command = ("node", "drain", source.name) if drain else ("vm", "migrate", "web1", "--to", target.name)
    answer = during_copy(t, link.name, source, command, lambda: fault(link.port(target), target))
    check(answer["operation"]["state"] == "done", answer)
    t.moved(web1, since, target.name, gap_ms=5000)
    said = events(t)[known:]
    check(cause in said, f"the events name the cause: {said}")
    if cause == LOST:
        wait_named(t, source.name, "network 'fast'", LOST)
    filter_ports(t)
    link.cable(target, "up")
    if drain:
        t.ctl("node", "resume", source.name)


def add_vm(t):
    t.wait_volume(2)
    wait_until("image locks are proven", lambda: t.ctl("volume", "show", "vol1").get("locks_proven"), 60)
    web1 = t.add("web1", node="node1")
    web1.wait_boots(1)
    return web1


def prepare(t):
    """Returns a slow migration network between the two hosts, and a VM on node1."""
    link = Link(t.lab, "fast", 9)
    t.ctl("network", "add", "fast", "--subnet", "10.9.0.0/24", "--role", "migration", "--limit", "4M")
    return link, add_vm(t)


def survive_each_fault(t, link, web1, drain):
    """Leaves the VM on node2."""
    silent = "network 'fast' gets no reply"
    survive(t, link, web1, drain, lambda _, host: link.cable(host, "down"), silent)
    survive(t, link, web1, drain, lambda port, _: filter_ports(t, f'iifname "{port}"'), silent)
    survive(t, link, web1, drain, lambda port, _: filter_ports(t, *larger_than(port, 1400)), LOST)
