"""The page follows the cluster's status, recovers from a lost connection, and stays usable with 8,000 VMs, by keyboard,
in both themes and on a phone."""
import itertools

import browser
from scenes import big, broken, empty, odd, show, show_own, three
from simulated import THREE, ready  # noqa: F401 (for run)

# WCAG AA: each text against the nearest ground that is painted. The picture's names stand on blocks that are none.
CONTRASTS = """
const rgb = (text) => text.match(/[\\d.]+/g).map(Number);
const light = (colour) => rgb(colour).slice(0, 3).map((c) => c / 255)
    .map((c) => (c <= .03928 ? c / 12.92 : ((c + .055) / 1.055) ** 2.4))
    .reduce((sum, c, i) => sum + c * [.2126, .7152, .0722][i], 0);
const ground = (e) => {
    for (; e; e = e.parentElement) {
        const colour = getComputedStyle(e).backgroundColor;
        if ((rgb(colour)[3] ?? 1) > 0) {
            return colour;
        }
    }
    return "rgb(255, 255, 255)";
};
const faint = [];
for (const walk = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT); walk.nextNode();) {
    const e = walk.currentNode.parentElement, style = getComputedStyle(e);
    if (walk.currentNode.data.trim() && e.getClientRects().length && !e.closest(".frame, button:disabled")) {
        const [a, b] = [light(style.color), light(ground(e))].sort((x, y) => y - x), size = parseFloat(style.fontSize);
        if ((a + .05) / (b + .05) < (size >= 24 || (size >= 18.5 && style.fontWeight >= 700) ? 3 : 4.5)) {
            faint.push(`${walk.currentNode.data.trim()}: ${((a + .05) / (b + .05)).toFixed(1)}`);
        }
    }
}
return faint;
"""


def run(page, script, *values):
    return page.driver.execute_script(script, *values)


def test_a_status_change_keeps_existing_elements_and_the_focus(page):
    cluster = page.new_cluster(THREE)
    page.open()
    page.see("No problems found.")
    run(page, "window.kept = [...document.querySelectorAll('.nodes > li')];"
              "document.querySelector('.nodes .menu summary').focus()")
    cluster.order("broken off no answer", "off node2")
    page.see("Down now")
    page.see("no answer")
    assert run(page, "return kept.every((li) => li.isConnected) && document.activeElement.localName === 'summary'")
    cluster.sh("clusterctl --yes node confirm-down node2 --force; clusterctl --yes node remove node2")
    page.until("two nodes", lambda: "node2" not in page.text(".nodes .head"))


def test_a_menu_closes_when_something_is_chosen(page):
    show(page, three)
    page.all(".nodes .menu summary")[0].click()
    page.click("Drain", ".nodes .menu")
    page.see("Drain", "dialog")
    assert not page.all(".menu[open]")
    page.click("Cancel", "dialog")
    page.until("the focus is back", lambda: run(page, "return document.activeElement.localName === 'summary'"))


def test_the_last_status_is_shown_while_clusterd_is_unreachable(page):
    cluster = page.new_cluster(THREE)
    status = cluster.json("status")
    page.open()
    cluster.order("quit")
    page.see("systemctl status clusterd", "#notice")
    page.see("shows the cluster as of", "#notice")
    assert "db1" in page.text("main") and page.all("body.old")
    page.add_status_line({"status": {**status, "vms": []}})
    page.until("a live picture", lambda: not page.all("body.old, #notice section"))
    page.see("Next steps")


def test_next_steps_follow_the_cluster(page):
    cluster = show_own(page, empty)
    page.see("Add a fence device", ".next")
    cluster.sh("clusterctl fence add pdu --agent fence_test --nodes node1,node2,node3 host.node{1=1,2=2,3=3}")
    page.until("no such step", lambda: "Add a fence device" not in page.text(".next"))
    page.see("Add a volume", ".next")


def test_the_page_reconnects_after_clusterctl_exits(page):
    """As after an upgrade of the package, or when Cockpit's bridge was ended."""
    show(page, three)
    run(page, "stand.running('--changes')[0].close({problem: 'terminated', message: 'clusterctl was terminated'})")
    page.see("clusterctl was terminated", "#notice")
    page.until("a live picture", lambda: not page.all("body.old, #notice section"))


def test_a_failure_to_load_the_status_shows_its_remedy(page):
    cluster = page.new_cluster()
    page.open(user="otto")
    page.see("administrative access", "#notice")
    cluster.has_clusterctl = False
    page.open()
    page.see("clusterd package", "#notice")
    cluster.has_clusterctl = True
    cluster.order("quit")
    page.open()
    page.see("systemctl status clusterd", "#notice")


def test_thousands_of_vms_can_be_navigated_sorted_and_filtered(page):
    show(page, big, "/vms")
    page.see("8,000 VMs")
    assert page.all("table")[0].get_attribute("aria-rowcount") == "8001"
    run(page, "document.querySelector('tbody a').focus()")
    page.key("ARROW_DOWN")
    assert page.focused() == "vm0002"
    page.key("END")
    page.until("the last VM", lambda: page.focused() == "vm8000")
    assert len(page.all("tbody tr")) < 100
    run(page, "scrollTo(0, 0)")
    page.see("vm0001")
    assert page.focused() == "vm8000", "who scrolls keeps the focus"
    page.click("Memory")
    page.until("the largest first", lambda: "16 GiB" in page.all("tbody tr:not(.gap)")[0].text)
    page.all("main [type=search]")[0].send_keys("vm7 node2")
    page.until("a few", lambda: "of 8,000 VMs" in page.text(".count"))
    page.click("stopped")
    left = page.text(".count")
    page.go("/")
    page.see("Nodes")
    page.go("/vms")
    page.until("the same filter", lambda: page.text(".count") == left)


def test_the_vm_filter_does_not_apply_to_a_nodes_view(page):
    show(page, three, "/node/node2")
    unfiltered = page.until("the count", lambda: page.text(".count"))
    page.go("/vms")
    page.until("all VMs", lambda: page.text(".count") != unfiltered)
    page.click("running")
    page.all("main [type=search]")[0].send_keys("nothing-matches")
    page.see("0 of", ".count")
    page.go("/node/node2")
    page.see("Node node2")
    assert page.text(".count") == unfiltered
    assert page.all(".table [type=search]")[0].get_attribute("value") == ""


def test_selecting_moves_no_row(page):
    top = "return document.querySelector('.vms tbody tr:not(.gap)').getBoundingClientRect().top"
    for scene, place in ((three, "/vms"), (big, "/vms"), (three, "/node/node2")):
        show(page, scene, place)
        page.until("all cards", lambda: "Loading" not in page.text("main"))
        run(page, "document.querySelector('tbody [type=checkbox]').scrollIntoView({block: 'center'})")
        before = run(page, top)
        page.all("tbody [type=checkbox]")[0].click()
        page.see("1 selected")
        assert run(page, top) == before, f"{scene.__name__}{place}"
        assert run(page, "return document.querySelector('.choice').getBoundingClientRect().bottom <= innerHeight + 1")


def test_bars_say_that_they_show_allocation(page):
    show(page, big)
    page.see("the memory allocated to VMs")


def test_closing_a_dialog_does_not_scroll(page):
    """The button that opened it is gone, so the focus goes to the whole view."""
    show(page, big, "/vms")
    page.all("tbody [type=checkbox]")[0].click()
    page.click("Migrate")
    page.see("Migrate", "dialog h2")
    run(page, "document.querySelector('.choice .actions').remove()")
    page.key("ESCAPE")
    page.until("the focus on the view", lambda: run(page, "return document.activeElement.localName === 'main'"))
    assert run(page, "return scrollY") == 0


def test_the_theme_follows_cockpit_and_has_enough_contrast(page):
    show(page, empty)
    for style, version in itertools.product(("dark", "light"), (287, 337)):
        run(page, "localStorage.setItem('shell:style', arguments[0])", style)
        for scene, place in ((broken, "/"), (empty, "/"), (three, "/vms"), (three, "/events"),
                             (three, "/vm/db1")):
            show(page, scene, place, cockpit=version)
            page.until("all cards", lambda: "Loading" not in page.text("main"))
            faint = run(page, CONTRASTS)
            assert bool(page.all("html.dark")) == (style == "dark")
            assert bool(page.all("html.patternfly6")) == (version == 337)
            assert not faint, f"{style} {version} {scene.__name__}{place}: {faint}"
    run(page, "dispatchEvent(new CustomEvent('cockpit-style', {detail: {style: 'dark'}}))")
    assert page.all("html.dark"), "at once when the user chooses"


def test_a_phone_needs_no_horizontal_scrolling(page):
    browser.resize(page.driver, 320, 600)  # as 1280 points at 400 %
    for scene, place in ((broken, "/"), (odd, "/"), (odd, "/vms"), (big, "/"), (three, "/node/node1"),
                         (three, "/vm/db1"), (three, "/replicas"), (three, "/volumes")):
        show(page, scene, place)
        wide = run(page, "return document.documentElement.scrollWidth")
        assert wide <= 320, f"{scene.__name__}{place} is {wide} wide"
    browser.resize(page.driver, 1280, 900)
