"""What the tests that type the manual have in common."""

import http.cookiejar
import pathlib
import re
import sys
import time
import urllib.request

from .terminal import Terminal
from .transcripts import read_transcripts

# The user publishes what is offered, and presses Enter at every other question.
ANSWERS = {
    r"\[sudo\] password for \w+:": "volunteer",
    r"(Publish it|Share it|Follow and publish)\? \[y/N\]": "y",
    r"Share which\? \[.*\]": "all",
    r"\[(Y/n|y/N)\]": "",
    r"to start a network:": "",
    r"'none' \[[^\]]+\]:": "",
}

failures: list[str] = []

INSTALL = "sudo apt install ./out/weightswarm_*.deb"

def read_commands(page: pathlib.Path) -> list[str]:
    """Returns the lines of a page's shell blocks, and the typed lines of its transcripts."""
    lines: list[str] = []
    for kind, block in re.findall(r"(?ms)^```(sh|console)\n(.*?)^```", page.read_text()):
        if "/releases/download/" in block:
            # This machine has no internet. tests/packaging/install types the same commands.
            block = INSTALL
        lines += block.splitlines() if kind == "sh" else re.findall(r"(?m)^\$ (.*)", block)
    return lines

def check(terminal: Terminal, line: str, *patterns: str, code: int = 0) -> str:
    """Types a line and returns its output. Records a failure unless the exit code and the patterns match."""
    actual, output = terminal.run(line)
    if actual != code:
        failures.append(f"'{line}' exited with {actual}, not {code}")
    for pattern in patterns:
        if not re.search(pattern, output):
            failures.append(f"the output of '{line}' does not match {pattern}:\n{output}")
    return output

def check_transcript(page: pathlib.Path, command: str, output: str) -> None:
    """Compares the output with the page's first transcript of the command, unless that shows no output."""
    steps = (step for transcript in read_transcripts(page) for step in transcript.steps if step.command == command)
    step = next(steps, None)
    if step is None:
        failures.append(f"{page.name} has no transcript of '{command}'")
    elif step.shown.strip() and not step.matches(output):
        failures.append(f"the output of '{command}' is not what {page.name} shows")


def follow_link(output: str) -> None:
    """Opens the dashboard with the printed link."""
    link = next(line for line in output.splitlines() if line.startswith("http://"))
    browser = urllib.request.build_opener(
        urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()))
    with browser.open(link, timeout=60) as page:
        if page.status != 200:
            failures.append(f"{link} returned {page.status}")

def wait_for(terminal: Terminal, line: str, pattern: str) -> str:
    """Repeats a command for up to five minutes, until its output matches, and returns that output."""
    deadline = time.monotonic() + 300
    while not re.search(pattern, output := terminal.run(line)[1]):
        if time.monotonic() > deadline:
            failures.append(f"the output of '{line}' never matched {pattern}")
            finish()
        time.sleep(3)
    return output

def finish() -> None:
    print()
    if failures:
        sys.exit("\n".join(f"FAILED: {failure}" for failure in failures))
