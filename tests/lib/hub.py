"""As much of Hugging Face's API as 'add' and 'follow' need. Each repository has one commit."""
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

PORT = 8000
RELEASED_AT = "2024-01-01T00:00:00.000Z"
WEIGHTS = (".safetensors", ".gguf")
# docs/getting-started.md shows this commit.
MANUAL_COMMIT = "89abcdef" * 5


@dataclass(frozen=True)
class Repository:
    name: str
    commit: str
    files: dict[str, bytes]


class Hub(ThreadingTCPServer):
    """Serves until this process ends."""
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, address: str, port: int = PORT) -> None:
        super().__init__((address, port), Handler)
        self.models: dict[str, Repository] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def release(self, name: str, files: dict[str, bytes], commit: str | None = None) -> None:
        self.models[name] = Repository(name, commit or hashlib.sha1(name.encode()).hexdigest(), files)


def serve_folder(name: str, folder: Path) -> str:
    """Serves the folder as one model on loopback, and returns the hub's URL."""
    files = {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}
    hub = Hub("127.0.0.1", port=0)
    hub.release(name, files, MANUAL_COMMIT)
    return f"http://127.0.0.1:{hub.server_address[1]}"


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Hub

    def handle(self) -> None:
        # Daemons are killed in the middle of requests.
        with suppress(ConnectionError):
            super().handle()

    def log_message(self, format: str, *args: object) -> None:
        """Keeps requests out of the journal."""

    def do_GET(self) -> None:
        url, models = urlsplit(self.path), dict(self.server.models)
        if url.path == "/api/models":
            authors = parse_qs(url.query).get("author", [])
            self._send_json([describe(model) for name, model in models.items() if name.split("/")[0] in authors])
            return
        parts = unquote(url.path).removeprefix("/api/models").strip("/").split("/")
        model, route, file = models.get("/".join(parts[:2])), parts[2:3], "/".join(parts[4:])
        if model and route in ([], ["revision"]):
            self._send_json(describe(model))
        elif model and route == ["tree"]:
            self._send_json([describe_file(name, data) for name, data in model.files.items()])
        elif model and route == ["resolve"] and file in model.files:
            self._send_file(model.files[file])
        else:
            self._send(404, b"", {})

    def _send_json(self, value: object) -> None:
        self._send(200, json.dumps(value).encode(), {"Content-Type": "application/json"})

    def _send_file(self, data: bytes) -> None:
        if wanted := re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", "")):
            first, last = int(wanted[1]), min(int(wanted[2] or len(data)), len(data) - 1)
            self._send(206, data[first:last + 1], {"Content-Range": f"bytes {first}-{last}/{len(data)}"})
        else:
            self._send(200, data, {"Accept-Ranges": "bytes"})

    def _send(self, status: int, body: bytes, headers: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in (headers | {"Content-Length": str(len(body))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)


def describe(model: Repository) -> dict[str, object]:
    return {"id": model.name, "sha": model.commit, "private": False, "gated": False,
            "createdAt": RELEASED_AT, "lastModified": RELEASED_AT, "cardData": {"license": "mit"},
            "siblings": [{"rfilename": path} for path in model.files]}


def describe_file(path: str, data: bytes) -> dict[str, object]:
    """Returns a file's entry in the tree of a commit."""
    entry: dict[str, object] = {"type": "file", "path": path, "size": len(data)}
    blob = data
    if path.endswith(WEIGHTS):
        digest = hashlib.sha256(data).hexdigest()
        blob = f"version https://git-lfs.github.com/spec/v1\noid sha256:{digest}\nsize {len(data)}\n".encode()
        entry["lfs"] = {"oid": digest, "size": len(data), "pointerSize": len(blob)}
    entry["oid"] = hashlib.sha1(b"blob %d\0" % len(blob) + blob).hexdigest()
    return entry
