"""Does what the manual asks of two NAS owners, in Chromium. Arguments: FOUNDER-LINK FRIEND-LINK WEBHOOK."""
import json
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any
from urllib.error import URLError
from urllib.request import Request, urlopen

DRIVER = "http://127.0.0.1:9515"
TIMEOUT_SECONDS = 300


def call(method: str, path: str, **body: object) -> Any:
    """Sends one command of the WebDriver protocol."""
    data = json.dumps(body).encode() if method == "POST" else None
    with urlopen(Request(DRIVER + path, data, method=method)) as response:
        return json.load(response)["value"]


def retry(action: Callable[[], Any], describe: Callable[[], str]) -> Any:
    """Repeats an action while the driver refuses it, as it does while a page loads or updates."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        try:
            return action()
        except URLError:
            time.sleep(0.5)
    raise TimeoutError(describe())


class Browser:
    def __init__(self) -> None:
        # The test runs as root, for which Chromium has no sandbox.
        options = {"args": ["--headless", "--no-sandbox", "--disable-background-networking"]}
        session = call("POST", "/session", capabilities={"alwaysMatch": {"goog:chromeOptions": options}})
        self.path = f"/session/{session['sessionId']}"

    def press(self, text: str) -> None:
        self.use(f'(//a|//button|//summary)[normalize-space()="{text}"]', "POST", "click")

    def fill(self, name: str, text: str) -> None:
        self.use(f"//input[@name='{name}']", "POST", "clear")
        self.use(f"//input[@name='{name}']", "POST", "value", text=text)

    def expect(self, text: str) -> None:
        self.use(f"//main[contains(normalize-space(), '{text}')]", "GET", "text")

    def use(self, xpath: str, method: str, command: str, **body: object) -> str:
        def attempt() -> Any:
            (element,) = call("POST", f"{self.path}/element", using="xpath", value=xpath).values()
            return call(method, f"{self.path}/element/{element}/{command}", **body)

        return str(retry(attempt, lambda: f"no {xpath} in:\n{self.use('//body', 'GET', 'text')}"))


def set_up(link: str, name: str) -> Browser:
    browser = Browser()
    call("POST", f"{browser.path}/url", url=link)
    for field in "password", "repeated":
        browser.fill(field, f"password of the {name}")
    browser.press("Set the password")
    browser.press("Donate space")
    browser.fill("size", "100 MB")
    browser.press("Donate")
    browser.expect("You are donating")
    browser.press("Settings")
    browser.fill("name", name)
    browser.press("Set the name")
    browser.use(f"//input[@value='{name}']", "GET", "text")
    browser.press("Overview")
    return browser


def preserve(founder: Browser, friend: Browser, webhook: str) -> None:
    founder.press("Or create your own, and fill it with a lab's models")
    founder.fill("name", "homes")
    founder.press("Create a network")
    founder.fill("model", "org/model")
    founder.press("Look up")
    founder.press("Add this model")
    founder.expect("Downloaded")
    founder.press("Settings")
    founder.fill("copies", "2")
    founder.press("Set the target")
    founder.press("Continue")
    founder.fill("url", webhook)
    founder.press("Add the webhook")
    founder.expect("A test message was sent")
    founder.press("Nodes")
    founder.press("Invite someone")
    friend.fill("invite", founder.use("//textarea", "GET", "property/value"))
    friend.press("Join")
    founder.press("Catalogue")
    founder.expect("2 of 2")


def main(founder_link: str, friend_link: str, webhook: str) -> None:
    with subprocess.Popen(["chromedriver", "--port=9515", "--silent"]):
        retry(lambda: call("GET", "/status"), lambda: "chromedriver does not answer")
        try:
            preserve(set_up(founder_link, "founder"), set_up(friend_link, "friend"), webhook)
        finally:
            call("GET", "/shutdown")


if __name__ == "__main__":
    main(*sys.argv[1:])
