"""An interactive shell on a pseudo-terminal of 80 columns."""

import os
import pty
import re
import select
import signal
import sys
import termios

SILENCE_SECONDS = 120
ESCAPES = re.compile(r"\x1b(\[[0-9;?]*[A-Za-z]|\][^\x07\x1b]*(\x07|\x1b\\)|[78=>])|\r")
# A progress bar hides the cursor, and erases itself before it shows it again. Only a slow command draws one.
PROGRESS_BAR = re.compile(r"\x1b\[\?25l.*?(\x1b\[\?25h|\Z)", re.DOTALL)
PROMPT = re.compile(r"<exit (\d+)>\$ \Z")


class Terminal:
    """Types commands and answers their questions. Everything on the screen is copied to standard output."""

    def __init__(self, login: list[str], answers: dict[str, str]) -> None:
        """`answers` maps a pattern for the end of a question to the line that is typed."""
        self._answers = answers
        child, self._master = pty.fork()
        if child == 0:
            termios.tcsetwinsize(0, (24, 80))
            # A test that runs in the background ignores Ctrl-C, and the shell would inherit that.
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            os.execvpe(login[0], login, {"PATH": os.environ["PATH"], "TERM": "xterm"})
        self._read_until(re.compile(r"[$#] \Z"))
        self.run("PS1='<exit $?>$ '")

    def run(self, command: str) -> tuple[int, str]:
        """Returns the exit code of a command, and the text that it showed."""
        self._type(command)
        prompt = self._read_until(PROMPT)
        return int(prompt[1]), prompt.string[:prompt.start()].partition("\n")[2]

    def start(self, command: str, ready: str) -> str:
        """Starts a command that keeps running, and returns what it showed until the pattern `ready`."""
        self._type(command)
        return self._read_until(re.compile(ready)).string

    def interrupt(self) -> int:
        """Presses Ctrl-C, and returns the exit code of the running command."""
        os.write(self._master, b"\x03")
        return int(self._read_until(PROMPT)[1])

    def _type(self, line: str) -> None:
        os.write(self._master, line.encode() + b"\r")

    def _read_until(self, end: re.Pattern[str]) -> re.Match[str]:
        received, shown, answered = b"", 0, 0
        while True:
            if not select.select([self._master], [], [], SILENCE_SECONDS)[0]:
                raise TimeoutError(f"the command hangs, or asks an unexpected question: {received[-200:]!r}")
            received += os.read(self._master, 65536)
            text = ESCAPES.sub("", PROGRESS_BAR.sub("", received.decode(errors="replace")))
            found = end.search(text)
            complete = len(text) if found else text.rfind("\n") + 1
            sys.stdout.write(text[shown:complete])
            sys.stdout.flush()
            shown = complete
            if found:
                return found
            for question, answer in self._answers.items():
                if re.search(question + r" ?\Z", text[answered:]):
                    answered = len(text)
                    self._type(answer)
                    break
