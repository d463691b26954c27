"""A real guest's screen and serial console work in Cockpit on node1, and reconnect after a migration or restart."""
import contextlib
import os
import pathlib
import sys

import real
from page import NOVNC_WARNINGS

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lab/t"))
from vms import Cluster  # noqa: E402
import consoles  # noqa: E402

LIT_PIXELS = """const canvas = document.querySelector(".console canvas");
    return !canvas?.width ? 0 : canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data
        .filter((value, i) => i % 4 === 0 && value > 100).length"""


@contextlib.contextmanager
def ready():
    os.environ.setdefault("LAB", f"con{os.getpid()}"[:16])
    with Cluster(nodes=2) as lab:
        guest = consoles.start_guest(lab, "web1", "node2")
        with real.cockpit(lab.host("node1")) as page:
            page.lab, page.guest = lab, guest
            page.see("node2")
            yield page


def open_console(page):
    page.go("/")
    page.until("the overview", lambda: not page.all(".console"))
    page.go("/vm/web1")
    page.see("Connected", ".console-state")


def migrate(page):
    page.lab.ctl("vm", "migrate", "web1", "--live")


def lit_pixels(page):
    return page.driver.execute_script(LIT_PIXELS)


def type_on_screen(page, word):
    """Appends the word to /tmp/typed, and waits until the screen shows more text."""
    before = page.until("a picture", lambda: lit_pixels(page))
    page.key(f"echo {word} | tee -a /tmp/typed", "ENTER")
    page.until("the screen shows the keys", lambda: lit_pixels(page) > before + 200)


def test_console_screen_follows_a_live_migration(page):
    """The keyboard stays with the guest: nothing is clicked after the first time."""
    open_console(page)
    page.all(".console canvas")[0].click()
    words = ["before", "local", "remote"]
    for count, word in enumerate(words, 1):
        type_on_screen(page, word)
        consoles.wait_for_words(page.lab, page.guest, *words[:count])
        if word != words[-1]:
            old = page.all(".console canvas")
            migrate(page)
            page.until("a new connection", lambda: page.all(".console canvas") not in (old, []) and lit_pixels(page))
    assert page.guest.evidence()["lives"] == 1
    page.picture("console-screen")


def test_serial_console_follows_a_live_migration(page):
    open_console(page)
    page.click("Serial", ".console")
    page.key("printf '\\033[32m<b>%s</b>\\033[0m\\n' $((6 * 7))", "ENTER")
    page.see("<b>42</b>", ".console-serial")
    migrate(page)
    page.key("echo $((6 * 1001))", "ENTER")
    page.see("6006", ".console-serial")
    assert "<b>42</b>" in page.text(".console-serial") and not page.all(".console b")
    page.picture("console-serial")


def test_console_full_screen_scaling_and_ctrl_alt_del_work(page):
    open_console(page)
    canvas = page.all(".console canvas")[0]
    page.click("Full screen", ".console")
    page.button("Exit full screen", ".console")
    page.until("the screen is scaled", lambda: canvas.size["width"] > int(canvas.get_attribute("width")))
    page.click("Exit full screen", ".console")
    page.click("Actual size", ".console")
    page.until("the screen has its own size", lambda: canvas.size["width"] == int(canvas.get_attribute("width")))
    page.click("Ctrl+Alt+Del", ".console")
    page.guest.wait_boots(2, 180)


def test_console_returns_after_a_restart_and_closes_with_the_view(page):
    open_console(page)
    page.lab.ctl("vm", "stop", "web1", "--force")
    page.until("no screen", lambda: not page.all(".console canvas"))
    page.lab.ctl("vm", "start", "web1")
    page.see("Connected", ".console-state")
    page.go("/")
    page.until("no session is left", lambda: not any(map(consoles.programs_on, page.lab.lab.hosts)))
    complaints = page.complaints(NOVNC_WARNINGS)
    assert not complaints, complaints
