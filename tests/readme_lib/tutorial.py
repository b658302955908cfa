"""Two friends follow the manual. Arguments: SOURCE-FOLDER HUB-FOLDER, and a process id in each of their machines."""

import pathlib
import re
import sys
import textwrap

from lib import hub

from .checks import ANSWERS, INSTALL, check, check_transcript, failures, finish, read_commands, wait_for
from .guides import check_guides
from .rejections import check_rejections
from .terminal import Terminal
from .transcripts import strip_comment

# The installation and the commands of getting-started.md in their order, each with a pattern for its output.
EXPECTED = {
    INSTALL: r"To join a network and donate disk space, run:\s+sudo weightswarm setup",
    "sudo weightswarm setup": r"public, permanently",
    "sudo weightswarm keys backup /media/stick": r"1 founder's key",
    "weightswarm add ORG/MODEL": r"Added ORG/MODEL@",
    "weightswarm restore ORG/MODEL ~/models/ORG/MODEL": r"all\s+verified",
    "weightswarm invite": r"(?m)^wsw1\w+$",
}

def log_in(process: str, answers: dict[str, str]) -> Terminal:
    namespaces = ["--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup"]
    return Terminal(["nsenter", "--target", process, *namespaces, "/bin/su", "--pty", "--login", "volunteer"], answers)

def start_hub(model: pathlib.Path) -> str:
    """Serves the folder as ORG/MODEL, and a repository that the guides only preview. Returns the hub's URL."""
    server = hub.Hub("127.0.0.1")
    files = {str(path.relative_to(model)): path.read_bytes() for path in model.rglob("*") if path.is_file()}
    server.release("ORG/MODEL", files, hub.MANUAL_COMMIT)
    quantisations = {"model-Q4_K_M.gguf": bytes(18_000_000), "model-Q8_0.gguf": bytes(31_000_000)}
    server.release("ORG/MODEL-GGUF", quantisations | {"README.md": files["README.md"]})
    return f"http://127.0.0.1:{hub.PORT}"


def run_without_root(readme: pathlib.Path, process: str) -> None:
    daemon, setup = re.findall(r"`(\./out/[^`]+)`", readme.read_text())
    first, second = log_in(process, {}), log_in(process, ANSWERS)
    first.start(daemon, "listening on")
    check(second, setup, r"Donated: .* in\s+/home/volunteer/")
    if first.interrupt() != 0:
        failures.append("Ctrl-C did not stop the daemon cleanly")
    check(second, "rm -r ~/.local/state/weightswarm")

def join(friend: Terminal) -> None:
    """Setup waits only ten seconds for the first connection, and then advises running it again."""
    outcome = r"my-network|has\s+answered\s+yet"
    if "my-network" not in check(friend, "sudo weightswarm setup", outcome):
        wait_for(friend, "weightswarm status", r"my-network")
        check(friend, "sudo weightswarm setup", r"my-network")

def main() -> None:
    root, model, founders_process, friends_process = sys.argv[1:]
    page = pathlib.Path(root, "docs/getting-started.md")
    # The options for scripts are an alternative to the questions.
    commands = {INSTALL, *(strip_comment(line) for line in read_commands(page) if "--create" not in line)}
    if different := commands ^ {*EXPECTED, "weightswarm health", "weightswarm status"}:
        sys.exit(f"{page.name} and EXPECTED in {__file__} differ in: {sorted(different)}")
    readme = pathlib.Path(root, "README.md")
    run_without_root(readme, founders_process)

    founder = log_in(founders_process, ANSWERS)
    check(founder, f"export HF_ENDPOINT={start_hub(pathlib.Path(model))}")
    outputs = {command: check(founder, command, pattern) for command, pattern in EXPECTED.items()}
    for command in "weightswarm add ORG/MODEL", "weightswarm restore ORG/MODEL ~/models/ORG/MODEL":
        check_transcript(readme, command, outputs[command])
    check(founder, "diff --recursive /srv/hub ~/models/ORG/MODEL")
    check(founder, "weightswarm health", r"1 of 5 +critical", code=10)

    mailed = textwrap.fill(re.findall(r"wsw1\w+", outputs["weightswarm invite"])[0], 72)
    friend = log_in(friends_process, ANSWERS | {"to start a network:": mailed})
    check(friend, INSTALL)
    join(friend)
    for terminal in founder, friend:
        check_transcript(page, "weightswarm health", wait_for(terminal, "weightswarm health", r"2 of 5 +endangered"))
        check_transcript(page, "weightswarm status", wait_for(terminal, "weightswarm status", r"^No problems"))

    check_guides(page.parent, founder, outputs)
    check_rejections(founder)
    # A copy of a catalogued model needs no name. This restarts the service, so it comes last.
    check(founder, "sudo weightswarm add ~/models/ORG/MODEL --yes", r"restart the service", r"ORG/MODEL@")
    finish()

main()
