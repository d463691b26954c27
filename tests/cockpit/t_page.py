"""Each view of the page renders for clusters of every size and state, and its actions run the right commands."""
import json

import browser
import scenes
from scenes import MARKUP, broken, crowded, odd, show, show_own, three, wait_for
from simulated import THREE, ready  # noqa: F401 (for run)

ELEMENTS = ":is(main, dialog) :is(img, script, iframe, marquee, b)"
VIEWS = ("vms", "volumes", "networks", "rules", "backups", "replicas", "alerts", "updates", "recoveries",
         "availability", "events")


def wait_until_loaded(page):
    page.until("all answers", lambda: page.driver.execute_script(
        "const count = (word) => stand.running(word).length;"
        "return count('--json') === count('--changes') + count('--follow')"))
    page.until("all cards", lambda: "Loading" not in page.text("main"))


def events_of(cluster):
    return [json.loads(line) for line in cluster.sh("clusterctl --json events").splitlines()]


def test_each_view_renders_without_errors_for_each_cluster(page):
    """The browser logs no error, and no text is parsed as HTML."""
    page.complaints()
    for name, scene in scenes.SCENES.items():
        show(page, scene)
        objects = ["node/node2"] if name in ("empty", "big") else ["node/node2", "vm/db1", "vm/spare", "volume/vol1"]
        tabs = ("hardware", "snapshots", "backups", "load", "events") if name in ("three", "odd") else ()
        for place in (*objects, *(f"vm/db1/{tab}" for tab in tabs), *VIEWS):
            page.go(f"/{place}")
            page.until(place, lambda: page.driver.title.lower().startswith(" - ".join(place.split("/")[1:]) or place))
            wait_until_loaded(page)
            assert not page.all(ELEMENTS), f"{name}/{place}: a text is an element"
        page.see("task")
        complaints = [text for text in page.complaints() if "novnc/core/rfb.js" not in text]  # the stand-in lacks it
        assert not complaints, f"{name}: {complaints}"


def test_the_overview_shows_how_many_failures_are_tolerated(page):
    show(page, three)
    page.see("the cluster can lose one more vote")
    page.see("Failover capacity: enough to restart all VMs after the loss of any")


def test_sleeping_and_hung_vms_are_not_counted_as_running(page):
    db1, db2 = show(page, three).json("status")["vms"][:2]
    page.see("running 4")
    page.add_status_line({"changes": {"vms": {"set": [{**db1, "condition": "sleeping"}, {**db2, "guest": "hangs"}],
                                              "gone": []}}})
    for count in ("sleeping 1", "hung 1", "running 2"):
        page.see(count)
    page.go("/vms?state=hung")
    page.see("1 of 5 VMs")
    page.see("db2", "tbody")


def test_a_node_shows_where_its_vms_would_restart(page):
    page.new_cluster(THREE + "mkdomain zoo | clusterctl vm add - --priority none; clusterctl vm start zoo --node node2")
    page.open("/node/node2")
    card = page.card("If this node fails")
    page.see("web1 node1", card)
    assert page.text(f"{card} tbody tr").startswith("zoo"), "VMs that stay down come first"


def test_a_node_shows_when_it_last_passed_a_drill(page):
    node = show(page, three, "/node/node1").json("status")["nodes"][0]
    page.see("Last passed a failover drill: never")
    page.add_status_line({"changes": {"nodes": {"set": [{**node, "drill_passed": "2025-03-15T12:00:00.000Z"}],
                                                "gone": []}}})
    page.see("Last passed a failover drill: 2025-03-1")


def test_a_console_is_open_only_while_it_is_shown(page):
    for user, name, consoles in (("root", "db2", 1), ("root", "spare", 0), ("wendy", "web1", 1), ("wendy", "db2", 0)):
        show(page, three, f"/vm/{name}", user=user)
        page.see("Last backup")
        page.driver.execute_script(  # the simulated cluster has no consoles
            "window.consoles = 0;"
            "cockpit.channel = () => (consoles++, {addEventListener() {}, send() {}, close: () => consoles--})")
        assert len(page.all(".console")) == consoles, f"{user} {name}"
        if consoles:
            page.click("Serial", ".console")
        page.until("the connection", lambda n=consoles: page.driver.execute_script("return consoles") == n)
        page.go("/")
        page.until("no connection", lambda: page.driver.execute_script("return consoles") == 0)


def test_problems_are_ranked(page):
    show(page, broken)
    assert [title.split("\n")[0] for title in (e.text for e in page.all(".problems h2"))] == [
        "Down now", "At risk", "For information"]
    assert "node2 is lost" in page.text(".problems.down") and "nearly full" in page.text(".problems.risk")
    assert page.all("nav .wrong.down")


def test_a_lost_node_and_its_vms_are_one_problem(page):
    consequences = sum(bool(problem["cause"]) for problem in show(page, crowded).json("status")["problems"])
    page.see("8 VMs are down for lack of memory", ".problems .impact")
    assert "node3" in page.text(".problems.down li") and page.text(".problems.down h2 .label") == "1"
    assert len(page.all(".consequences li")) == 3
    page.click(f"Show {consequences - 3} more consequences")
    page.until("all consequences", lambda: len(page.all(".consequences li")) == consequences)
    page.see("Zone a\n0 of 1 node online", ".nodes")
    page.go("/vm/app7")
    page.see("should be running", ".problems")


def test_the_overview_forecasts_the_loss_of_a_zone(page):
    page.new_cluster(THREE + "for node in node1:a node2:b node3:c; do clusterctl node set ${node/:/ zone=}; done")
    page.open()
    page.see("Zone 'b' loses power", page.card("What would happen if"))


def test_the_search_finds_names_tags_and_addresses(page):
    show(page, three)
    search = page.all(".search input")[0]
    for text, first in (("node3", "node3"), ("public", "web1"), ("DB2", "db2"), ("10.0.0.4", "db1")):
        search.send_keys(text)
        page.until(first, lambda first=first: page.text(".search a bdi").split("\n")[0] == first)
        page.key("ENTER")
        page.until("its page", lambda first=first: page.text("main h2").split()[1:2] == [first])


def test_selected_vms_are_edited_together(page):
    show(page, three, "/vms")
    for name in ("web1", "web2"):
        page.all(f"tbody input[value={name}]")[0].click()
    page.click("Edit", ".choice")
    page.choose("priority=", "low")
    page.until("one command", lambda: page.text("dialog .line") == "clusterctl vm set web1 web2 priority=low")


def test_a_volume_lists_its_images(page):
    page.new_cluster(THREE + "head -c 1M /dev/zero >netinst.iso; clusterctl volume upload netinst.iso")
    page.open("/volumes")
    page.follow("/volume/vol1")
    page.see("netinst.iso")


def test_html_in_texts_and_output_is_shown_as_text(page):
    cluster = show_own(page, odd, "/vm/spare")
    page.see(MARKUP, page.card("Overview"))
    page.go("/vm/db1")
    page.until("the notes and the system", lambda: page.text(page.card("Overview")).count(MARKUP) == 2)
    assert not page.all(ELEMENTS)
    cluster.sh("mkdomain app | sed s/raw/qcow2/ | clusterctl vm add -")
    cluster.order("broken change_disks <b>from the agent</b>")
    page.go("/vm/app/snapshots")
    page.see("R&D <1>")
    page.click("Take snapshot")
    page.click_submit()
    page.see("<b>from the agent</b>", "dialog")
    assert not page.all(ELEMENTS)


def test_load_is_sorted_and_charted(page):
    cluster = page.new_cluster(THREE)
    cluster.order("load 1 10 0", "load 2 10 0", "load 3 90 40")
    cluster.sh("clusterctl option set balance_window_ms=10000")
    wait_for(cluster, "load", "web2")
    page.open("/vms")
    page.see("0.10")
    page.click("CPU use")
    page.until("the busiest VM", lambda: page.text("tbody th").startswith("web2\n"))
    browser.resize(page.driver, 1920, 1080)  # narrower windows omit this column
    page.click("VM", "thead")
    page.until("another VM", lambda: not page.text("tbody th").startswith("web2\n"))
    page.click("Waiting")
    page.until("the VM that waits most", lambda: page.text("tbody th").startswith("web2\n"))
    browser.resize(page.driver, 1280, 900)
    page.go("/vm/web2/load")
    page.see("latest 0.90, peak 0.90")
    assert page.all(".charts figure:first-child rect") and page.asked("load", "--hour")
    assert page.text(".charts figure:last-child .values").split("\n")[0] == "2 MiB/s", "a low load stays low"
    page.go("/node/node3")
    page.see("CPUs in use", ".cpus")


def test_a_vms_first_screen_has_the_essentials(page):
    show(page, three, "/vm/db2")
    for text in ("10.0.0.4", "Debian GNU/Linux 13", "300 MiB of 1 GiB", "11 GiB of 50 GiB", "restarts on",
                 "Last backup", "Ask the DBAs"):
        page.see(text)
    page.go("/vms")
    page.until("the filter", lambda: page.all("main [type=search]"))[0].send_keys("10.0.0.4")
    page.see("4 of 5", ".count")


def test_drain_shows_what_would_happen(page):
    cluster = page.new_cluster(THREE + "clusterctl vm start spare --node node2; clusterctl vm set spare migration=none")
    page.open("/node/node2")
    page.click("Drain")
    page.see("1 VM would move, 1 VM cannot move", "dialog")
    page.button("clusterctl vm", "dialog")
    assert not page.asked("node", "drain", "--no-wait"), "nothing was begun before it was confirmed"
    cluster.sh("clusterctl vm stop spare")
    page.click("Drain", "dialog")
    page.see("Done.", "dialog")
    page.key("ESCAPE")
    page.until("no dialog", lambda: not page.all("dialog"))
    assert cluster.json("node", "show", "node2")["mode"] == "drained"
    page.go("/node/node1")
    page.click("Drain")
    page.see("would move", "dialog")
    page.key("ESCAPE")
    page.until("the focus where it was", lambda: page.focused().startswith("Drain"))


def test_a_destructive_action_shows_clusterctls_warning_first(page):
    page.new_cluster(THREE)
    page.open("/vm/db1")
    page.click("Stop")
    page.field("--force").click()
    page.click("Stop", "dialog")
    page.see("db1 will be powered off immediately", "dialog")
    assert page.focused() == "Cancel"
    assert not page.asked("--yes")
    page.click("Continue", "dialog")
    page.see("Done.", "dialog")
    assert len(page.asked("--yes", "--force", "db1")) == 1


def test_several_selected_vms_are_migrated_together(page):
    page.new_cluster(THREE)
    page.open("/vms")
    for name in ("db1", "web1", "web2"):
        page.all(f"tbody input[value={name}]")[0].click()
    page.click("Migrate")
    page.see("3 VMs", "dialog h2")
    page.click("Migrate", "dialog")
    page.see("Done.", "dialog")


def test_a_read_only_user_sees_no_actions(page):
    """The user is in the read-only group, and has no administrative access in Cockpit."""
    for tab, text in (("", "Ask the DBAs"), ("/hardware", "default"), ("/backups", "daily"), ("/events", "vm start")):
        show(page, three, f"/vm/db2{tab}", user="olga")
        page.see(text)
        assert not page.all("main .actions, header .actions"), page.text("main")


def test_events_are_grouped_into_tasks(page):
    cluster = page.new_cluster(THREE)
    cluster.order("broken reset libvirt does not answer")
    cluster.sh("! clusterctl --yes vm reset web1")
    page.open("/events")
    page.see("does not answer")
    task = next(one for one in page.all(".tasks summary") if "vm reset" in one.text)
    assert all(text in task.text for text in ("root@node1", "web1", "failed", "does not answer")), task.text
    task.find_element("tag name", "time").click()
    page.until("its entries", lambda: len(page.all(".tasks .events li")) > 2)


def test_each_command_is_one_task_with_its_real_result(page):
    """Backups and restores need real hosts, so their entries are written here."""
    cluster = page.new_cluster()
    real = events_of(cluster)[0]
    entries = [("vm-backup", None, "db1", "alice", "vm-backup db1 dir=/b"),
               ("backup-report", None, "db1", "root", "backup-report db1 state=progress percent=31"),
               ("backup-report", None, "db1", "root", "backup-report db1 state=done"),
               ("backup-report", None, "db1", "root", "backup-report db1 state=running"),
               ("create", "5", None, "alice", "create node1 command=vm restore order=b8c70176"),
               ("create", None, "db1", "alice", "create db1"), ("vm-hold", "6", "db1", "alice", "vm-hold db1"),
               ("op-end", "6", "db1", None, "operation 6 done"),
               ("op-end", "5", "db1", None, "operation 5 failed: no space"),
               ("vm-disk-change", None, "db1", "alice", "vm-disk-change db1 action=resize name=vda disk=/db1.img"),
               ("vlan-add", None, None, "alice", "vlan-add dmz id=20 parent=br0"),
               ("node-vlans", None, None, None, "node 1 cannot connect to VLAN 'dmz': no device")]
    cluster.replay(["events"], *[
        {**real, "time": "2026-01-31T02:00:00Z", "index": i, "kind": kind, "op": op, "vm": vm, "text": text,
         "node": "node1" if kind == "node-vlans" else None, "why": by and f"requested by {by}@node1", "user": by}
        for i, (kind, op, vm, by, text) in enumerate(entries)])
    page.open("/events")
    page.see("5 tasks")
    assert [" ".join(row.text.split()[2:]) for row in page.all(".tasks summary")] == [
        "alice@node1 vlan add dmz id=20 parent=br0 node 1 cannot connect to VLAN 'dmz': no device failed",
        "alice@node1 vm disk resize db1 vda done",
        "alice@node1 vm restore db1 no space failed", "cluster vm backup db1 no result",
        "alice@node1 vm backup db1 done"], page.text(".tasks")


def test_a_long_event_list_is_drawn_in_part_and_searched_in_full(page):
    cluster = page.new_cluster(THREE)
    real = events_of(cluster)
    cluster.replay(["events", "--follow", "--since"], *({**real[n % len(real)], "index": n} for n in range(10000)))
    page.open("/events")
    page.all("[name=detail] [value=entries]")[0].click()
    page.see("vm-start web1")
    page.all("main option[value='3650d']")[0].click()
    page.see("10,000 events")
    assert len(page.all(".events > li")) < 1000, "only some are drawn"
    page.all("main select")[0].find_element("tag name", "option").click()
    page.all("main [type=search]")[0].send_keys("vm-start WEB1")
    page.until("one event", lambda: page.text("main [role=status]") == "1 event")


def test_recoveries_are_shown_as_a_timeline_and_a_table(page):
    cluster = page.new_cluster(THREE + "clusterctl vm start spare --node node3")
    cluster.order("off node3")
    page.open("/recoveries")
    page.see("2 of 2 VMs up after")
    assert "slowest" in page.all(".timeline svg")[0].get_attribute("aria-label")
    page.until("the table's title", lambda: page.all("main summary")[1].click() is None)
    page.until("the table", lambda: len(page.all("section table tbody tr")) == 2)
    for vm in ("web1", "db1"):  # the second query shows that the page has handled the first answer
        before = len(page.asked("--recoveries"))
        cluster.sh(f"clusterctl vm stop {vm}")
        page.until("a refresh", lambda before=before: len(page.asked("--recoveries")) > before)
    assert len(page.all("section table tbody tr")) == 2, "the table stays open"
    show(page, crowded, "/recoveries")
    page.see("0 of 8 VMs up")
    page.until("what is open", lambda: len(page.all(".timeline rect.open")) == 8)
