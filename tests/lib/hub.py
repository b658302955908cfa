"""As much of Hugging Face's API as 'add' and 'follow' need."""
import hashlib
import json
import re
import threading
from contextlib import suppress
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import ThreadingTCPServer
from urllib.parse import parse_qs, unquote, urlsplit

from .git_store import GitStore

PORT = 8000
RELEASED_AT = "2024-01-01T00:00:00.000Z"
WEIGHTS = (".safetensors", ".gguf")
GIT_TYPE = "application/x-git-upload-pack"
# docs/getting-started.md shows this commit.
MANUAL_COMMIT = "89abcdef" * 5


@dataclass(frozen=True)
class Repository:
    name: str
    commit: str
    files: dict[str, bytes]


class Hub(ThreadingTCPServer):
    """Serves until this process ends. Without a Git store, its commits have no proofs."""
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, address: str, port: int = PORT, git: GitStore | None = None) -> None:
        super().__init__((address, port), Handler)
        self.git = git
        # Each repository at its newest commit, and every commit by its id.
        self.models: dict[str, Repository] = {}
        self.commits: dict[str, Repository] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def release(self, name: str, files: dict[str, bytes], commit: str | None = None) -> None:
        commit = commit or hashlib.sha1(name.encode()).hexdigest()
        self.models[name] = self.commits[commit] = Repository(name, commit, files)


def serve_folder(name: str, folder: Path) -> str:
    """Serves the folder as one model on loopback, and returns the hub's URL."""
    files = {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}
    hub = Hub("127.0.0.1", port=0)
    hub.release(name, files, MANUAL_COMMIT)
    return f"http://127.0.0.1:{hub.server_address[1]}"


class BaseHandler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        # Daemons are killed in the middle of requests.
        with suppress(ConnectionError):
            super().handle()

    def log_message(self, format: str, *args: object) -> None:
        """Keeps requests out of the journal."""

    def _send_json(self, value: object, **headers: str) -> None:
        self._send(200, json.dumps(value).encode(), {"Content-Type": "application/json"} | headers)

    def _send_file(self, data: bytes, **headers: str) -> None:
        if wanted := re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", "")):
            first, last = int(wanted[1]), min(int(wanted[2] or len(data)), len(data) - 1)
            self._send(206, data[first:last + 1], {"Content-Range": f"bytes {first}-{last}/{len(data)}"} | headers)
        else:
            self._send(200, data, {"Accept-Ranges": "bytes"} | headers)

    def _send(self, status: int, body: bytes, headers: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in (headers | {"Content-Length": str(len(body))}).items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)


class Handler(BaseHandler):
    server: Hub

    def do_GET(self) -> None:
        url, models = urlsplit(self.path), dict(self.server.models)
        if url.path == "/api/models":
            authors = parse_qs(url.query).get("author", [])
            self._send_json([describe(model) for name, model in models.items() if name.split("/")[0] in authors])
            return
        if self.server.git and url.path.endswith("/info/refs"):
            self._send(200, self.server.git.advertise(), {"Content-Type": f"{GIT_TYPE}-advertisement"})
            return
        parts = unquote(url.path).removeprefix("/api/models").strip("/").split("/")
        model, route, file = models.get("/".join(parts[:2])), parts[2:3], "/".join(parts[4:])
        if model and len(parts) > 3:
            model = self.server.commits.get(parts[3], model)
        if model and route in ([], ["revision"]):
            self._send_json(describe(model))
        elif model and route == ["tree"]:
            self._send_json([describe_file(name, data) for name, data in model.files.items()])
        elif model and route == ["resolve"] and file in model.files:
            self._send_file(model.files[file])
        else:
            self._send(404, b"", {})

    def do_POST(self) -> None:
        request = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.server.git and self.path.endswith("/git-upload-pack"):
            self._send(200, self.server.git.upload(request), {"Content-Type": f"{GIT_TYPE}-result"})
        else:
            self._send(404, b"", {})


def describe(model: Repository) -> dict[str, object]:
    return {"id": model.name, "sha": model.commit, "private": False, "gated": False,
            "createdAt": RELEASED_AT, "lastModified": RELEASED_AT, "cardData": {"license": "mit"},
            "siblings": [{"rfilename": path} for path in model.files]}


def describe_file(path: str, data: bytes) -> dict[str, object]:
    """Returns a file's entry in the tree of a commit."""
    entry: dict[str, object] = {"type": "file", "path": path, "size": len(data)}
    blob = get_blob(path, data)
    if path.endswith(WEIGHTS):
        entry["lfs"] = {"oid": hashlib.sha256(data).hexdigest(), "size": len(data), "pointerSize": len(blob)}
    entry["oid"] = hashlib.sha1(b"blob %d\0" % len(blob) + blob).hexdigest()
    return entry


def get_blob(path: str, data: bytes) -> bytes:
    """Returns what Git stores for a file, which for weights is an LFS pointer."""
    return make_lfs_pointer(data) if path.endswith(WEIGHTS) else data


def make_lfs_pointer(data: bytes) -> bytes:
    digest = hashlib.sha256(data).hexdigest()
    return f"version https://git-lfs.github.com/spec/v1\noid sha256:{digest}\nsize {len(data)}\n".encode()
