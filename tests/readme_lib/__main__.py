"""Types README's commands into a login shell and checks their results. Arguments: README HUB-FOLDER LOGIN-COMMAND..."""

import pathlib
import sys

from lib import hub

from .checks import ANSWERS, INSTALL, check, check_transcript, failures, finish, follow_link, read_commands
from .rejections import check_rejections
from .terminal import Terminal
from .transcripts import strip_comment

# Patterns that the output of each command must match. README's code blocks have exactly these commands, in any order.
EXPECTED = {
    INSTALL: [r"sudo weightswarm setup"],
    "sudo weightswarm setup": [r"/mnt/disk2 +ext4", r"Donated: .* in /mnt/disk2/weightswarm", r"Access: +volunteer"],
    "sudo weightswarm donate 80% /mnt/disk2": [r"/mnt/disk2/weightswarm"],
    "weightswarm add ORG/MODEL": [r"Added ORG/MODEL@"],
    "sudo weightswarm add ~/my-model --name me/my-model --licence MIT": [r"Added me/my-model@"],
    "weightswarm health": [r"ORG/MODEL +1 of 5 +critical"],
    "weightswarm restore ORG/MODEL ~/models/ORG/MODEL": [r"all\s+verified"],
    # The machine has no internet. VanishedModelTests runs these with a DHT.
    "weightswarm find ORG/MODEL --anywhere": [r"no\s+DHT\s+node\s+answered"],
    "weightswarm restore ORG/MODEL@COMMIT DIR --anywhere": [r"no\s+DHT\s+node\s+answered"],
}

# `health` reports the single copy with its exit code too.
EXIT_CODES = {"weightswarm health": 10} | {command: 7 for command in EXPECTED if "--anywhere" in command}

def check_next_steps(terminal: Terminal) -> None:
    """Types the commands in README's sentences, and the everyday ones of the manual."""
    check(terminal, "weightswarm status", r"(?m)^No problems", r"You keep 2 models alive", r"weightswarm invite")
    check(terminal, "weightswarm invite", r"(?m)^wsw1\w+$")
    link = check(terminal, "weightswarm open", r"(?m)^http://127\.0\.0\.1:6892/\S+$")
    if not failures:
        follow_link(link)
    check(terminal, "sudo weightswarm adopt example/cached", r"Added example/cached@")
    check(terminal, "weightswarm acknowledge single-copy", r"no longer reported")
    check(terminal, "weightswarm follow ORG --budget 2TB", r"1 preserved")
    check(terminal, "sudo weightswarm publish /var/www/html/archive --keep", r"Published 3 models")

def check_results(terminal: Terminal) -> None:
    check(terminal, "! id -nG | grep weightswarm  # the login is older than the membership")
    check(terminal, "diff --recursive /srv/hub ~/models/ORG/MODEL && touch ~/models/mine")
    restore = next(command for command in EXPECTED if " restore " in command)
    check(terminal, restore.replace("ORG/MODEL", "me/my-model"), *EXPECTED[restore])
    check(terminal, "grep -q ORG/MODEL /var/www/html/archive/index.html")
    check(terminal, "! find ~/models ! -user volunteer -o ! -group volunteer | grep .")
    check(terminal, "sudo find /mnt/disk2/weightswarm -name '*.gguf' | grep .")
    # The machine has no address at which the site's visitors could reach it.
    check(terminal, "weightswarm status", r"(?m)^1 problem needs attention: visitors cannot download")
    check(terminal, "weightswarm publish --stop")
    check(terminal, "weightswarm status", r"(?m)^No problems", r"You keep 3 models alive")
    check(terminal, "weightswarm health", r"1 of 5 +critical", code=10)

    state = "weightswarm network show; weightswarm donations | cut -c 1-35"
    before = check(terminal, state)
    check(terminal, "sudo weightswarm setup")
    check(terminal, "sudo weightswarm setup </dev/null")
    if check(terminal, state) != before:
        failures.append("repeating setup changed the node")

    check(terminal, "echo damage | dd of=my-model/tiny-f16.gguf bs=1 seek=99999 conv=notrunc")
    terminal.run("weightswarm verify")
    check(terminal, "weightswarm doctor", r"my-model", code=11)

def main() -> None:
    readme, model, *login = sys.argv[1:]
    # tests/tutorial types the commands that run from the source folder.
    lines = [line for line in read_commands(pathlib.Path(readme)) if not line.startswith("./")]
    if different := {strip_comment(line) for line in lines} ^ EXPECTED.keys():
        sys.exit(f"README and EXPECTED in {__file__} differ in: {sorted(different)}")
    terminal = Terminal(login, ANSWERS)
    # The model has the name of README's placeholder, so that nothing has to be substituted.
    check(terminal, f"export HF_ENDPOINT={hub.serve_folder('ORG/MODEL', pathlib.Path(model))}")
    check(terminal, "rm ~/my-model/README.md  # a folder without a licence")
    for line in lines:
        command = strip_comment(line)
        output = check(terminal, line, *EXPECTED[command], code=EXIT_CODES.get(command, 0))
        if command == INSTALL:
            check(terminal, "weightswarm status", r"sudo weightswarm setup", code=4)
            check(terminal, "sudo weightswarm status", r"sudo weightswarm setup")
        elif "--anywhere" not in command:
            check_transcript(pathlib.Path(readme), command, output)
    check_rejections(terminal)
    check_next_steps(terminal)
    check_results(terminal)
    finish()

main()
