"""Chromium, for the tests and for look."""
import contextlib
import shutil
import tempfile

from selenium import webdriver
from selenium.webdriver.chrome.service import Service

# These save CPU time: the page needs no emulated GPU, and each load can reuse the process of the previous one.
LEAN = ("disable-gpu", "disable-software-rasterizer", "disable-extensions",
        "disable-features=BackForwardCache,RenderDocument,ProactivelySwapBrowsingInstance")


@contextlib.contextmanager
def opened(*more):
    """A browser of its own that ends with the block."""
    profile = tempfile.mkdtemp()
    options = webdriver.ChromeOptions()
    options.binary_location = shutil.which("chromium")
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    for one in ("headless=new", "no-sandbox", "disable-quic", "no-first-run", "disable-background-networking",
                "disable-component-update", "disable-sync", "hide-scrollbars", f"user-data-dir={profile}",
                *LEAN, *more):
        options.add_argument("--" + one)
    driver = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
    try:
        yield driver
    finally:
        driver.quit()
        shutil.rmtree(profile, ignore_errors=True)


def resize(driver, width, height):
    """The page's own size, as a phone's browser would have it, too."""
    driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                           {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
