"""Each view of the page renders for clusters of every size and state, and its actions run the right commands. A
stand-in replaces Cockpit and clusterctl."""
import contextlib

import browser
from page import Page

SCENES = ("empty", "three", "big", "broken", "room", "noquorum", "odd")
MARKUP = "main :is(img, script, iframe, marquee, b)"


@contextlib.contextmanager
def ready():
    with browser.served() as url, browser.opened() as driver:
        browser.resize(driver, 1280, 900)
        yield Page(driver, url)


def show(page, scene, place="/"):
    page.driver.get("about:blank")
    page.driver.get(f"{page.url}?scene={scene}#{place}")
    page.until("the page", lambda: page.all("main *"))


def asked(page, *words):
    """The commands that the page has run whose words these are among."""
    return [line for line in page.driver.execute_script("return stand.asked.map((words) => words.join(' '))")
            if all(word in line.split() for word in words)]


def test_each_view_renders_without_errors_for_each_cluster(page):
    """The browser logs no error, and no VM or node name is parsed as HTML."""
    for scene in SCENES:
        show(page, scene)
        for place, tab, text in (("node", [], "is explained here"), ("vm", [], "Last backup"),
                                 ("vm", ["hardware"], "Network interfaces"), ("vm", ["backups"], "Schedule"),
                                 ("vm", ["load"], "latest"), ("vm", ["events"], "is explained here")):
            name = page.driver.execute_script(f"return (stand.status.{place}s[0] || {{}}).name")
            if name and (not tab or scene in ("three", "odd")):
                page.driver.execute_script("cockpit.location.go(arguments[0])", [place, name, *tab])
                page.until(f"{place} {name}", lambda name=name: name.strip()[:20] in page.text("main h2"))
                page.see(text)
                page.until("all cards", lambda: "Loading" not in page.text("main"))
                assert not page.all(MARKUP), f"{scene}/{place}: a text is an element"
        for view in ("vms", "volumes", "networks", "rules", "backups", "replicas", "alerts", "updates", "recoveries",
                     "events"):
            page.go(f"/{view}")
            page.until(view, lambda: page.text("[aria-current=page]").lower() == view and
                       "Loading" not in page.text("main"))
            assert not page.all(MARKUP), f"{scene}/{view}: a text is an element"
        page.see("task")
        complaints = [text for text in page.complaints() if "novnc/core/rfb.js" not in text]  # the stand-in lacks it
        assert not complaints, f"{scene}: {complaints}"


def test_the_overview_shows_how_many_failures_are_tolerated(page):
    show(page, "three")
    page.see("the cluster can lose one more vote")
    page.see("Failover capacity: the VMs of any 2 nodes fit on the other nodes")


def test_frozen_and_hung_vms_are_not_counted_as_running(page):
    show(page, "broken")
    for count in ("frozen 1", "hung 1", "running 20"):
        page.see(count)
    show(page, "broken", "/vms?state=frozen")
    page.see("app15")


def test_a_node_shows_where_its_vms_would_restart(page):
    show(page, "three", "/node/node2")
    card = page.card("If this node fails")
    page.see("db2 node1 3.9 s", card)
    assert page.text(f"{card} tbody tr").startswith("windows-2022 no node"), "VMs that stay down come first"


def test_a_node_shows_when_it_last_passed_a_drill(page):
    show(page, "three", "/node/node1")
    page.see("Last passed a failover drill: never")
    show(page, "three", "/node/node2")
    page.see("Last passed a failover drill: 2025-03-1")


def test_a_console_is_open_only_while_it_is_shown(page):
    for scene, name, consoles in (("three", "db2", 1), ("three", "old-wiki", 0), ("operator", "web1", 1),
                                  ("operator", "db2", 0)):
        show(page, scene, f"/vm/{name}")
        page.see("Ask the DBAs")
        assert len(page.all(".console")) == consoles, f"{scene} {name}"
        if consoles:
            page.click("Serial", ".console")
        page.until("the connection", lambda n=consoles: page.driver.execute_script("return stand.consoles") == n)
        page.go("/")
        page.until("no connection", lambda: page.driver.execute_script("return stand.consoles") == 0)


def test_problems_are_ranked(page):
    show(page, "broken")
    assert [title.split("\n")[0] for title in (e.text for e in page.all(".problems h2"))] == [
        "Down now", "At risk", "For information"]
    assert "node2 is lost" in page.text(".problems.down") and "nearly full" in page.text(".problems.risk")
    assert page.all("nav .wrong.down")


def test_a_lost_room_is_one_problem(page):
    show(page, "room")
    assert page.text(".problems.down li").startswith("Zone 'a' is down since 03:12")
    page.see("56 VMs are down for lack of memory", ".problems .impact")
    assert len(page.all(".consequences li")) == 3 and page.text("nav .wrong").split()[0] == "1"
    page.click("Show 53 more consequences")
    page.until("all consequences", lambda: len(page.all(".consequences li")) == 56)
    page.see("Zone a\n0 of 3 nodes online", ".nodes")
    page.see("15.0 of 32 CPUs in use", ".nodes")
    page.see("Zone 'b' loses power", page.card("What would happen if"))
    page.go("/vm/vm7")
    page.see("should be running", ".problems")


def test_the_search_finds_names_tags_and_addresses(page):
    show(page, "room")
    search = page.all(".search input")[0]
    for text, first in (("node5", "node5"), ("web", "vm2"), ("VM15", "vm15"), ("10.0.0.110", "vm100")):
        search.send_keys(text)
        page.until(first, lambda first=first: page.text(".search a bdi").split("\n")[0] == first)
        page.key("ENTER")
        page.until("its page", lambda first=first: page.text("main h2").split()[1:2] == [first])


def test_selected_vms_are_edited_together(page):
    show(page, "three", "/vms")
    for name in ("web1", "web2"):
        page.all(f"tbody input[value={name}]")[0].click()
    page.click("Edit", ".choice")
    page.choose("priority=", "low")
    page.until("one command", lambda: page.text("dialog .line") == "clusterctl vm set web1 web2 priority=low")


def test_failed_backups_come_first(page):
    show(page, "three", "/backups")
    page.see("no space left on device")
    assert page.text("tbody tr").split()[:2] == ["web1", "failed"]
    page.click("Back up all")
    page.see("clusterctl vm backup --all", "dialog .line")


def test_a_volume_lists_its_vms_and_images(page):
    show(page, "three", "/volumes")
    page.follow("/volume/vol1")
    page.see("11 GiB")
    page.see("netinst.iso")


def test_html_in_names_and_output_is_shown_as_text(page):
    show(page, "odd", "/vms")
    page.all("tbody a[title^='<img']")[0].click()
    page.see("<marquee>503</marquee>")
    page.see("<img src=x onerror=alert(3)>", page.card("Overview"))
    assert page.text(page.card("Overview")).count("alert(3)") == 2 and not page.all("main img"), "notes and system"
    page.all(".tabs a[href$='/snapshots']")[0].click()
    page.see("<img src=x onerror=alert(3)>", page.card("Snapshots"))
    page.driver.execute_script("stand.answers['vm snapshot'] = '<b>from the guest</b>'")
    page.click("Take snapshot")
    page.see("<b>from the guest</b>", "dialog .output")
    page.see("snapshot add '<img src=x onerror=alert(1)>'", "dialog .line")
    assert not page.all(f"{MARKUP}, dialog :is(img, b)")


def test_load_is_sorted_and_charted(page):
    show(page, "three", "/vms")
    busiest = page.driver.execute_script("return stand.status.vms.at(-1).name")
    page.see("0.10")
    page.click("CPU use")
    page.until("the busiest VM", lambda: page.text("tbody th").startswith(busiest + "\n"))
    browser.resize(page.driver, 1920, 1080)  # narrower windows omit this column
    page.click("VM", "thead")
    page.until("another VM", lambda: not page.text("tbody th").startswith(busiest + "\n"))
    page.click("Waiting")
    page.until("the VM that waits most", lambda: page.text("tbody th").startswith(busiest + "\n"))
    browser.resize(page.driver, 1280, 900)
    page.go(f"/vm/{busiest}/load")
    page.see("latest 2.90, peak 2.90")
    assert len(page.all(".charts figure:first-child rect")) == 30
    assert page.text(".charts figure:last-child .values").split("\n")[0] == "2 MiB/s", "a low load stays low"
    assert asked(page, "load", "--hour")


def test_a_vms_first_screen_has_the_essentials(page):
    show(page, "three", "/vm/db2")
    for text in ("10.0.0.4", "Debian GNU/Linux 13", "% of", "11 GiB of 50 GiB", "restarts on",
                 "2026-01-31", "Ask the DBAs"):
        page.see(text)
    page.go("/vms")
    page.until("the filter", lambda: page.all("main [type=search]"))[0].send_keys("10.0.0.12")
    page.see("1 of ", ".count")


def test_drain_shows_what_would_happen(page):
    show(page, "three", "/node/node2")
    page.click("Drain")
    page.see("2 VMs would move, 1 VM cannot move", "dialog")
    page.button("clusterctl vm set", "dialog")
    assert not asked(page, "node", "drain", "--no-wait"), "nothing was begun before it was confirmed"
    page.click("Drain", "dialog")
    page.see("Done.", "dialog")
    page.key("ESCAPE")
    page.until("no dialog", lambda: not page.all("dialog"))
    assert page.focused().startswith("Drain"), f"the focus is where it was, not on '{page.focused()}'"


def test_a_destructive_action_shows_clusterctls_warning_first(page):
    show(page, "three", "/vm/db2")
    page.click("Stop")
    page.field("--force").click()
    page.click("Stop", "dialog")
    page.see("VM 'db2' will be powered off immediately", "dialog")
    assert page.focused() == "Cancel"
    assert not asked(page, "--yes")
    page.click("Continue", "dialog")
    page.see("Done.", "dialog")
    assert len(asked(page, "--yes", "--force", "db2")) == 1


def test_several_selected_vms_are_migrated_together(page):
    show(page, "three", "/vms")
    for box in page.all("tbody [type=checkbox]")[:3]:
        box.click()
    page.click("Migrate")
    page.see("3 VMs", "dialog h2")
    page.click("Migrate", "dialog")
    page.see("Done.", "dialog")


def test_a_read_only_user_sees_no_actions(page):
    """The user is in the read-only group, and has no administrative access in Cockpit."""
    for tab, text in (("", "Ask the DBAs"), ("/hardware", "br0"), ("/backups", "daily"),
                      ("/events", "is explained here")):
        show(page, "looks", f"/vm/db2{tab}")
        page.see(text)
        assert not page.all("main .actions, header .actions"), page.text("main")


def test_events_are_grouped_into_tasks(page):
    show(page, "three", "/events")
    page.see("100 tasks")
    newest = page.all(".tasks summary")[0]
    assert all(text in newest.text for text in ("alice@node1", "vm start", "failed", "does not answer")), newest.text
    newest.find_element("tag name", "time").click()
    page.until("its entries", lambda: len(page.all(".tasks .events li")) == 5)


def test_each_command_is_one_task_with_its_real_result(page):
    show(page, "three")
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
    page.driver.execute_script("stand.answers.events = arguments[0]", [
        {"time": "2026-01-31T02:00:00Z", "index": i, "kind": kind, "op": op, "vm": vm, "text": text,
         "node": "node1" if kind == "node-vlans" else None, "why": by and f"requested by {by}@node1"}
        for i, (kind, op, vm, by, text) in enumerate(entries)])
    page.go("/events")
    page.see("5 tasks")
    assert [" ".join(row.text.split()[2:]) for row in page.all(".tasks summary")] == [
        "alice@node1 vlan add dmz id=20 parent=br0 node 1 cannot connect to VLAN 'dmz': no device failed",
        "alice@node1 vm disk resize db1 vda done",
        "alice@node1 vm restore db1 no space failed", "cluster vm backup db1 in progress",
        "alice@node1 vm backup db1 done"], page.text(".tasks")


def test_a_long_event_list_is_drawn_in_part_and_searched_in_full(page):
    show(page, "three", "/events")
    page.all("[name=detail] [value=entries]")[0].click()
    page.see("500 events")
    page.driver.execute_script("const s = document.querySelector('select'); s.value = '3650d'; s.onchange()")
    page.see("10,000 events")
    assert len(page.all(".events > li")) < 1000, "only some are drawn"
    page.all("main [type=search]")[0].send_keys("start 'DB2'")
    page.see("600 events")


def test_recoveries_are_shown_as_a_timeline_and_a_table(page):
    show(page, "big", "/recoveries")
    page.see("200 of 200 VMs up after")
    assert "slowest" in page.all(".timeline svg")[0].get_attribute("aria-label")
    page.until("bars", lambda: len(page.all(".timeline rect")) >= 600)
    page.all("summary")[1].click()
    page.until("the table", lambda: len(page.all("section table tbody tr")) == 200)
    for mode in ("drained", "active"):  # the second query shows that the page has handled the first answer
        before = len(asked(page, "--recoveries"))
        page.driver.execute_script("stand.change({nodes: {set: [{...stand.status.nodes[0], mode: arguments[0]}], "
                                   "gone: []}})", mode)
        page.until("a refresh", lambda before=before: len(asked(page, "--recoveries")) > before)
    assert len(page.all("section table tbody tr")) == 200, "the table stays open"
    show(page, "broken", "/recoveries")
    page.see("3 of 5 VMs up")
    page.until("what is open", lambda: len(page.all(".timeline rect.open")) == 2)
