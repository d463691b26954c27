"""Helpers that operate the page and read it, as a user does."""
import os
import time

from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.common.keys import Keys

PATIENCE_S = 60  # a busy machine takes long; what comes sooner is not waited for
LOGS = os.path.normpath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../build/logs/cockpit"))
NOVNC_WARNINGS = ("willReadFrequently", "A VideoFrame was garbage collected")  # the second is from its test for H.264


class Page:
    def __init__(self, driver, url):
        self.driver, self.url = driver, url

    def until(self, what, look):
        """Waits until look() is true, and returns that."""
        begin = time.monotonic()
        while True:
            try:
                seen = look()
            except StaleElementReferenceException:
                seen = None
            if seen:
                return seen
            waited_s = time.monotonic() - begin
            if waited_s > PATIENCE_S:
                raise AssertionError(f"not seen: {what}; {self.complaints()} {self.text('body')[:2000]}")
            time.sleep(min(0.05 + waited_s / 3, 0.5))  # each look takes CPU time from what it waits for

    def all(self, css):
        return self.driver.find_elements("css selector", css)

    def text(self, css):
        return "\n".join(e.text for e in self.all(css))

    def see(self, words, css="main"):
        return self.until(f"'{words}' in {css}", lambda: words in self.text(css))

    def button(self, words, css="body"):
        def find():
            return next((b for b in self.all(f"{css} button") if b.text.startswith(words) and b.is_enabled()), None)
        return self.until(f"button '{words}'", find)

    def click(self, words, css="body"):
        self.button(words, css).click()

    def click_submit(self):
        self.until("the form", lambda: self.all("dialog button[form]:enabled"))[0].click()

    def card(self, title):
        """A selector for the card with this title."""
        script = """const title = [...document.querySelectorAll("h3")].find((h) => h.textContent === arguments[0]);
                    return title && (title.closest("section").dataset.card = arguments[0]);"""
        self.until(f"card '{title}'", lambda: self.driver.execute_script(script, title))
        return f"[data-card='{title}']"

    def field(self, name):
        """The form's control for a field ID, such as "1", "--node" or "memory="."""
        return self.until(f"field {name}", lambda: self.all(f"dialog[open] [name='{name}']"))[0]

    def fill(self, name, text):
        self.field(name).send_keys(Keys.CONTROL, "a", Keys.NULL, text or Keys.DELETE)

    def choose(self, name, value):
        self.field(name)
        self.all(f"dialog [name='{name}'][value='{value}'], dialog [name='{name}'] [value='{value}']")[0].click()

    def choose_text(self, name, start):
        next(o for o in self.field(name).find_elements("tag name", "option") if o.text.startswith(start)).click()

    def follow(self, place):
        self.until(f"a link to {place}", lambda: self.all(f"a[href='#{place}']"))[0].click()

    def key(self, *keys):
        self.driver.switch_to.active_element.send_keys(*(getattr(Keys, k, k) for k in keys))

    def focused(self):
        return self.driver.switch_to.active_element.text

    def go(self, place):
        """By the address, as a link does: the page is not loaded anew."""
        self.driver.execute_script("location.hash = arguments[0]", place)

    def complaints(self, ignored=()):
        """What the browser has said of the page's own files since it was asked last."""
        messages = [entry["message"] for entry in self.driver.get_log("browser")]
        return [text for text in messages
                if "/clusterd/" in text and not any(warning in text for warning in ignored)]

    def picture(self, name):
        os.makedirs(LOGS, exist_ok=True)
        self.driver.save_screenshot(f"{LOGS}/{name}.png")
        print(f"{LOGS}/{name}.png", flush=True)
