"""A command that is bound to fail must do so before it opens a folder to the service and restarts it."""

from .checks import check, failures
from .terminal import Terminal

SERVICE_STATE = "systemctl show -p InvocationID weightswarm | cat; systemctl cat weightswarm | cksum"

def check_rejections(terminal: Terminal) -> None:
    before = check(terminal, SERVICE_STATE, r"InvocationID=\w+")
    add = "sudo weightswarm add ~/bare --name"
    check(terminal, "mkdir ~/bare")
    check(terminal, f"{add} me/bare --licence MIT", r"no\s+files", code=2)
    check(terminal, "head -c 2000000 /dev/urandom >~/bare/pytorch_model.bin")
    check(terminal, f"{add} me/bare", r"--licence", code=2)
    check(terminal, f"{add} me/bare --yes", r"--licence", code=2)
    check(terminal, f"{add} a/b/c/d --licence MIT", code=2)
    check(terminal, "echo {} >~/bare/config.json")
    check(terminal, "sudo weightswarm adopt ~/bare --yes", code=2)
    check(terminal, "sudo weightswarm donate 900TB ~/bare", r"does\s+not\s+fit", code=8)
    check(terminal, "rm -rf ~/bare")
    if check(terminal, SERVICE_STATE) != before:
        failures.append("a rejected command changed or restarted the service")
