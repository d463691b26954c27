"""Every view shows what the cluster knows now, also after a change that was made elsewhere."""
import time

from simulated import THREE, ready  # noqa: F401 (for run)

TABS = ("/volumes", "/networks", "/rules", "/backups", "/replicas", "/alerts", "/updates", "/recoveries", "/events",
        "/availability", "/setup")


def row(page, name, css="main"):
    """The text of the table row for that object, on one line."""
    rows = (" ".join(text.split()) for text in page.driver.execute_script(
        "return [...document.querySelectorAll(arguments[0])].map((tr) => tr.innerText)", f"{css} tbody tr"))
    return next((text for text in rows if text.startswith(f"{name} ")), "")


def see_row(page, name, words, css="main"):
    page.until(f"'{words}' in the row of {name}", lambda: words in row(page, name, css))


def visit(page, place):
    """Goes to another view, and waits until it has loaded."""
    page.driver.execute_script("window.previous = document.querySelector('main').firstChild")
    page.go(place)
    page.until(place, lambda: page.driver.execute_script("return !previous.isConnected") and
               "Loading" not in page.text("main"))


def select(page, *names):
    for name in names:
        page.until(name, lambda name=name: page.all(f"tbody input[value={name}]"))[0].click()


def test_without_quorum_every_view_shows_what_is_unknown(page):
    cluster = page.new_cluster(THREE + "clusterctl vm remove spare --yes")
    page.open("/")
    page.see("running 3", ".counts")
    cluster.order("off node2", "off node3")
    page.see("unknown 2 last known: 2 running", ".counts")
    page.see("running 1", ".counts")
    page.see("node2\nunknown\nlast known: online", ".nodes")
    assert [name.text for name in page.all(".frame a.unknown")] == ["web1", "web2"]

    for place, text in (("/vms", "last known: running"), ("/node/node2", "last known: online"), ("/node/node1", "db1"),
                        ("/vm/web1", "last known: running"), ("/vm/db1", "If its node fails\nunknown"),
                        ("/vm/db1/hardware", "vCPUs"), ("/volume/vol1", "last known: running"),
                        *((tab, "") for tab in TABS)):
        visit(page, place)
        page.see("No quorum: 1 of 3 votes present, 2 needed", "#notice")
        page.see(text)
        assert not page.all(".actions"), f"{place} offers {page.text('.actions')}"
        assert "restarts on" not in page.text("main") and not page.all("[data-label='Restarts on'] a"), place

    page.all(".search input")[0].send_keys("web1")
    page.see("unknown last known: running", ".search .results")


def test_an_open_view_follows_the_loss_and_return_of_quorum(page):
    cluster = page.new_cluster(THREE)
    page.open("/vms")
    select(page, "db1")
    page.button("Migrate", ".choice")
    cluster.order("cut node2", "cut node3")
    see_row(page, "web1", "unknown last known: running")
    page.until("no actions", lambda: not page.all(".actions"))
    cluster.order("heal")
    page.button("Create VM")
    page.until("known states", lambda: "unknown" not in page.text("main") and not page.all("#notice section"))


def test_a_suspended_vm_on_a_lost_node_is_unknown(page):
    cluster = page.new_cluster(THREE)
    page.open("/vms")
    cluster.order("suspend web1")
    see_row(page, "web1", "suspended")
    cluster.order("cut node2", "cut node3")
    see_row(page, "web1", "unknown last known: paused")


def test_a_vm_without_its_storage_is_not_counted_as_running(page):
    """node3 has no fence device, and finds its volume gone when it returns."""
    cluster = page.new_cluster("""
        clusterctl volume add vol1 --source /srv/vol1
        mkdomain web1 | clusterctl vm add -; clusterctl vm set web1 storage_loss=wait
        clusterctl vm start web1 --node node3""")
    page.open("/vms")
    cluster.order("lacks 3", "cut node3")
    see_row(page, "web1", "unknown last known: running; its node is lost")
    cluster.order("heal")
    see_row(page, "web1", "unknown last known: running; it hangs without its disks")
    visit(page, "/")
    assert page.text(".counts a") == "unknown 1"


def test_open_views_follow_changes_made_elsewhere(page):
    cluster = page.new_cluster(THREE + "clusterctl option set no_quorum=keep")
    page.open("/vms")
    for place, command, text in (
            ("/rules", "rule add apart web1 web2", "on different nodes"),
            ("/node/node2", "rule add owners web1 --possible node2", "web1 no node"),
            ("/vm/web1", "vm set web1 notes=changed", "changed"),
            ("/volume/vol1", "vm rename spare renamed", "renamed stopped"),
            ("/", "option set no_quorum=stop", "are stopped")):
        visit(page, place)
        assert text not in page.text("main"), place
        cluster.sh(f"clusterctl {command}")
        page.see(text)


def test_a_burst_of_changes_causes_few_loads(page):
    cluster = page.new_cluster(THREE)
    page.open("/rules")
    page.see("There are no rules")
    began = time.monotonic()
    cluster.sh("for i in $(seq 30); do clusterctl vm set web1 notes=$i; sleep 0.1; done")
    cluster.sh("clusterctl rule add apart web1 db1")
    page.see("on different nodes")
    assert len(page.asked("rule", "list")) <= 2 + (time.monotonic() - began) / 2, "at most one load in 2 s"


def test_a_new_role_gives_buttons_and_its_removal_takes_them(page):
    cluster = page.new_cluster(THREE + "clusterctl role add viewers --group webops --level view")
    page.open("/vm/web1", user="wendy")
    page.see("Restart priority")
    assert not page.all(".actions")
    cluster.sh("clusterctl role add web --group webops --level operate --vms 'web*'")
    page.button("Reboot")
    cluster.sh("clusterctl role remove web")
    page.until("no actions", lambda: not page.all(".actions"))


def test_a_volume_shows_its_space_and_its_vms(page):
    cluster = page.new_cluster(THREE)
    page.open("/volume/vol1")
    page.see("State\nonline", page.card("Overview"))
    page.see("381.5 MiB of 953.7 MiB free")
    assert "381.5 MiB" in cluster.sh("clusterctl volume show vol1"), "sizes are formatted alike"
    for name, state in (("db1", "running"), ("spare", "stopped")):
        see_row(page, name, state)


def test_a_missing_object_has_no_actions(page):
    cluster = page.new_cluster(THREE)
    for kind in ("vm", "node", "volume"):
        page.open(f"/{kind}/vol2")
        page.see("'vol2' does not exist")
        assert len(page.all("main section")) == 1 and not page.all("main button"), kind
    cluster.sh("clusterctl volume add vol2 --source /srv/vol2")
    page.button("Remove")


def test_a_failed_vlan_shows_why(page):
    cluster = page.new_cluster(THREE)
    page.open("/networks")
    cluster.order("broken vlans no device")
    cluster.sh("clusterctl network vlan add dmz --id 20 --parent eth9 --no-wait")
    see_row(page, "dmz", "failed Missing on node1, node2, node3: see its log")


def test_finished_migrations_stay_in_the_dialog_of_a_drain(page):
    """The drain does not end, because it waits for web1 to stop."""
    cluster = page.new_cluster(THREE + "clusterctl vm start spare --node node2")
    cluster.order("slow 600000")
    cluster.sh("clusterctl vm stop web1 --no-wait")
    page.open("/node/node2")
    see_row(page, "web1", "stopping", ".vms")
    cluster.order("slow 50")
    page.click("Drain")
    page.click("Drain", "dialog")
    page.see("VMs: 1 done", "dialog .tally")
    assert page.text("dialog .part").startswith("spare: live-migrate node2")
    assert "The operation continues" in page.text("dialog")


def test_the_vm_list_marks_pending_changes(page):
    cluster = page.new_cluster(THREE)
    page.open("/node/node2")
    page.until("the count", lambda: page.text(".count") == "1 VM")
    cluster.order("left memory 64 -> 128 MiB")
    cluster.sh("clusterctl vm set web1 cpus=2")
    see_row(page, "web1", "pending changes", ".vms")


def test_a_bulk_action_leaves_out_the_vms_that_are_not_listed(page):
    cluster = page.new_cluster(THREE)
    page.open("/vms")
    select(page, "db1", "spare", "web1", "web2")
    cluster.sh("clusterctl vm remove spare --yes")
    page.see("3 selected", ".choice")
    page.click("running", ".states")
    cluster.sh("clusterctl vm stop web2")
    page.see("2 selected, not counting 1 VM that the filter hides", ".choice")
    page.all("main [type=search]")[0].send_keys("db1")
    page.see("1 selected, not counting 2 VMs", ".choice")
    page.click("Reboot", ".choice")
    page.until("a command for db1", lambda: page.text("dialog .line") == "clusterctl vm reboot db1")
