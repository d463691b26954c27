"""The page as Cockpit serves it on a host of the lab, with clusterd and real guests, while another host dies."""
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


def test_vm_moves(page):
    page.go("/vm/db1")
    page.see("the VM is on this node")
    page.click("Migrate")
    page.see("1 VM would move", "dialog")
    page.click("Migrate", "dialog")
    page.see("Done.", "dialog")
    page.click("Close", "dialog")
    assert page.lab.vm("db1")["node"] != "node2"
    page.see(f"Node\n{page.lab.vm('db1')['node']}")
    assert page.lab.guests["db1"].evidence()["lives"] <= 1


def test_host_dies(page):
    """Who looks at the overview sees it without a reload, and then what came of it."""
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


def test_drain_and_back(page):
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


def test_what_looks_like_html_stays_text(page):
    """A VM has a disk whose name is a script."""
    name = "<img src=x onerror=document.title='hacked'>.raw"
    odd = page.lab.guest("odd1")
    xml = page.lab.host("node1").file(odd.xml)
    (xml.parent / "disk.raw").rename(xml.parent / name)
    text = xml.read_text(encoding="utf-8").replace("disk.raw", name.replace("<", "&lt;").replace("'", "&apos;"))
    xml.write_text(text, encoding="utf-8")
    page.lab.ctl("vm", "add", odd.xml)
    del page.lab.guests["odd1"]  # it is never started
    page.go("/vm/odd1")
    page.see(name)
    assert not page.all("main img")
    assert "hacked" not in page.driver.title


def test_who_may_only_look(page):
    host = page.lab.host("node1")
    host.run("groupadd", "-f", "-r", "clusterd")
    host.run("useradd", "-m", "-G", "clusterd", "looker")
    host.service("clusterd", "restart")
    page.lab.wait_nodes("online", ["node1"])
    with real.cockpit(host, 9091, ("runuser", "-u", "looker", "--")) as own:
        own.see("node1")
        own.go("/vm/web1")
        own.see("the VM is on this node")
        assert not own.all("main .actions, header .actions"), own.text("main")
