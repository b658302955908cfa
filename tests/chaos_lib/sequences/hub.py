"""As much of Hugging Face's API as 'add' and 'follow' need. Each repository has one commit."""
import hashlib
import json
import re
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from urllib.parse import parse_qs, urlsplit

from ..models import Model
from .homes import HARNESS_ADDRESS

PORT = 8000
URL = f"http://{HARNESS_ADDRESS}:{PORT}"
RELEASED_AT = "2024-01-01T00:00:00.000Z"


class Hub(ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, address: str = HARNESS_ADDRESS) -> None:
        super().__init__((address, PORT), Handler)
        self.models: dict[str, Model] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()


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
        parts = url.path.removeprefix("/api/models").strip("/").split("/")
        model, route = models.get("/".join(parts[:2])), parts[2:3]
        if model and route in ([], ["revision"]):
            self._send_json(describe(model))
        elif model and route == ["tree"]:
            self._send_json([describe_file(name, data) for name, data in model.files.items()])
        elif model and route == ["resolve"] and parts[-1] in model.files:
            self._send_file(model.files[parts[-1]])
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


def describe(model: Model) -> dict[str, object]:
    return {"id": model.name, "sha": hashlib.sha1(model.name.encode()).hexdigest(), "private": False, "gated": False,
            "createdAt": RELEASED_AT, "lastModified": RELEASED_AT, "cardData": {"license": "mit"}}


def describe_file(name: str, data: bytes) -> dict[str, object]:
    return {"type": "file", "path": name, "size": len(data), "oid": hashlib.sha1(name.encode()).hexdigest(),
            "lfs": {"oid": hashlib.sha256(data).hexdigest(), "size": len(data)}}
