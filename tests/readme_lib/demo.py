"""Runs README's `deploy/try --keep`, and pastes each command that it prints. Argument: the source folder."""

import os
import pathlib
import re
import shlex
import sys
import tempfile

from .checks import check, failures, finish, follow_link, wait_for
from .terminal import Terminal

def main(home: str) -> None:
    os.chdir(sys.argv[1])
    first, second = (Terminal(["env", f"HOME={home}", "bash", "--norc"], {}) for _ in range(2))
    # The demo must not read the settings of a real node.
    check(first, "mkdir -p ~/.config/weightswarm && echo invalid >~/.config/weightswarm/weightswarm.toml")
    check(first, "deploy/make-model ~/my-model --bytes 50000000")
    [line] = re.findall(r"`(\./deploy/try --keep[^`]*)`", pathlib.Path("README.md").read_text())
    output = first.start(f"{line} --no-build", r"Ctrl-C stops.*\n")
    follow_link(output)

    health, add, donate, stop, restore, link = re.findall(r"(?m)^# .*\n(.*)", output)
    check(second, health, "The model is safe")
    check(second, add, "Added try/second")
    check(second, donate, "100 MB")
    check(second, stop)
    wait_for(second, health.replace(" health", " status"), "3 (online|other nodes)")
    wait_for(second, health + " try/model", r"safe +[34] ")
    check(second, restore)
    restored = shlex.split(restore)[-1]
    check(second, f"diff --recursive ~/my-model {shlex.quote(restored)}")
    follow_link(check(second, link))

    if first.interrupt() != 0 or os.path.exists(os.path.dirname(restored)):
        failures.append("Ctrl-C did not end the demo cleanly")
    check(second, "ls ~/my-model/config.json && ! ss --listening --tcp --no-header | grep .")
    finish()

with tempfile.TemporaryDirectory() as folder:
    main(folder)
