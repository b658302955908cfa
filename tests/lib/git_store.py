"""Real Git commits for the mock hub, from which daemons build commit proofs."""
import os
import subprocess
from pathlib import Path

SETTINGS = ["-c", "user.name=lab", "-c", "user.email=lab@example.org",
            "-c", "uploadpack.allowAnySHA1InWant=true", "-c", "uploadpack.allowFilter=true"]
# The same files and message always give the same commit.
DATE = "2024-01-01T00:00:00Z"


class GitStore:
    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._run("init", "--quiet", "--bare")

    def commit(self, blobs: dict[str, bytes], message: str) -> str:
        """Returns the id of a new commit. Its files cannot be in subfolders."""
        rows = [f"100644 blob {self._create('hash-object', '-w', '--stdin', data=blob)}\t{name}\n"
                for name, blob in blobs.items()]
        return self._create("commit-tree", self._create("mktree", data="".join(rows).encode()), "-m", message)

    def append(self, blobs: dict[str, bytes], parent: str | None, time: int) -> str:
        """Moves main to a new commit, and returns its id. The time is in Unix seconds."""
        stream = [b"commit refs/heads/main\ncommitter lab <lab@example.org> %d +0000\ndata 6\nUpload\n" % time]
        if parent:
            stream.append(f"from {parent}\ndeleteall\n".encode())
        stream += [b"M 100644 inline %s\ndata %d\n%s\n" % (path.encode(), len(blob), blob)
                   for path, blob in blobs.items()]
        self._run("fast-import", "--quiet", "--force", data=b"".join(stream))
        return self._create("rev-parse", "main")

    def advertise(self) -> bytes:
        return self._run("upload-pack", "--stateless-rpc", "--advertise-refs", str(self._folder))

    def upload(self, request: bytes) -> bytes:
        return self._run("upload-pack", "--stateless-rpc", str(self._folder), data=request)

    def _create(self, *command: str, data: bytes = b"") -> str:
        return self._run(*command, data=data).decode().strip()

    def _run(self, *command: str, data: bytes = b"") -> bytes:
        variables = {"PATH": os.environ["PATH"], "GIT_DIR": str(self._folder), "GIT_CONFIG_NOSYSTEM": "1",
                     "GIT_PROTOCOL": "version=2", "GIT_AUTHOR_DATE": DATE, "GIT_COMMITTER_DATE": DATE}
        return subprocess.check_output(["git", *SETTINGS, *command], input=data, env=variables)
