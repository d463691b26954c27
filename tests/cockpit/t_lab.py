"""The page works in real Cockpit on a lab host with clusterd and guests: it migrates a VM, drains a node, and shows a
host's failure as it happens."""
import contextlib
import os
import pathlib
import sys

import real

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lab/t"))
from vms import Cluster  # noqa: E402


@contextlib.contextmanager
def ready():
    os.environ.setdefault("LAB", f"page{os.getpid()}"[:16])
    with Cluster() as lab:
        lab.add("web1", node="node3")
        lab.add("web2", node="node3", priority="high")
        lab.add("db1", node="node2")
        with real.cockpit(lab.host("node1")) as page:
            page.lab = lab
            page.see("node3")
            page.driver.execute_script("window.loaded = 'once'")
            yield page


def test_a_vm_is_migrated(page):
    page.go("/vm/db1")
    page.see("restarts on")
    page.click("Migrate")
    page.see("1 VM would move", "dialog")
    page.click("Migrate", "dialog")
    page.see("Done.", "dialog")
    page.click("Close", "dialog")
    assert page.lab.vm("db1")["node"] != "node2"
    page.see(f"Node\n{page.lab.vm('db1')['node']}")
    assert page.lab.guests["db1"].evidence()["lives"] <= 1


def test_a_host_failure_and_its_recovery_are_shown(page):
    """The page is not reloaded."""
    page.go("/")
    page.see("node3")
    page.lab.host("node3").crash()
    page.see("was fenced and is powered off", ".problems")
    page.until("its VMs run elsewhere", lambda: all(
        (vm.get("state"), vm.get("node") != "node3") == ("running", True)
        for vm in map(page.lab.vm, ("web1", "web2"))))
    page.go("/recoveries")
    page.see("node3 lost at")
    page.see("fenced after")
    page.see("2 of 2 VMs up after")
    assert page.driver.execute_script("return window.loaded") == "once"


def test_a_node_is_drained_and_resumed(page):
    node = page.lab.vm("web1")["node"]
    there = [vm["name"] for vm in page.lab.status()["vms"] if vm["node"] == node]
    page.go(f"/node/{node}")
    page.click("Drain")
    for name in there:
        page.see(name, "dialog table")
    page.click("Drain", "dialog")
    page.see("Done.", "dialog")
    page.click("Close", "dialog")
    assert page.lab.node(node)["mode"] == "drained"
    assert not [vm["name"] for vm in page.lab.status()["vms"] if vm["node"] == node]
    page.click("Resume", "main")
    page.click("Resume", "dialog")
    page.see("Done.", "dialog")
    page.click("Close", "dialog")
    page.until("they are home", lambda: all(page.lab.vm(name)["node"] == node for name in there))


def test_html_in_a_disk_name_is_shown_as_text(page):
    """A VM has a disk whose name is a script."""
    name = "<img src=x onerror=document.title='hacked'>.raw"
    odd = page.lab.guest("odd1")
    xml = page.lab.host("node1").file(odd.xml)
    (xml.parent / "disk.raw").rename(xml.parent / name)
    text = xml.read_text(encoding="utf-8").replace("disk.raw", name.replace("<", "&lt;").replace("'", "&apos;"))
    xml.write_text(text, encoding="utf-8")
    page.lab.ctl("vm", "add", odd.xml)
    del page.lab.guests["odd1"]  # it is never started
    page.go("/vm/odd1/hardware")
    page.see(name)
    assert not page.all("main img")
    assert "hacked" not in page.driver.title


def test_a_read_only_user_sees_no_actions(page):
    host = page.lab.host("node1")
    host.run("groupadd", "-f", "-r", "clusterd")
    host.run("useradd", "-m", "-G", "clusterd", "looker")
    host.service("clusterd", "restart")
    page.lab.wait_nodes("online", ["node1"])
    with real.cockpit(host, 9091, ("runuser", "-u", "looker", "--")) as own:
        own.see("node1")
        own.go("/vm/web1/events")
        own.see("the VM is on this node")
        assert not own.all("main .actions, header .actions"), own.text("main")


def test_without_quorum_the_lost_hosts_and_their_vms_are_unknown(page):
    """This test comes last, because the lab does not recover."""
    page.lab.ctl("vm", "migrate", "db1", "--to", "node2", check=False)  # it may be there already
    page.go("/vm/db1")
    page.see("Node\nnode2")
    for node in page.lab.status()["nodes"][1:]:
        if node["state"] != "offline":
            page.lab.host(node["name"]).crash(off=True)
    page.see("No quorum", "#notice")
    page.see("unknown last known: running")
    page.see("Last known node\nnode2")
    assert "restarts on" not in page.text("main") and not page.all(".actions"), page.text("body")
