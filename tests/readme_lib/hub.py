"""A mock of the Hugging Face API that serves one folder as one model, on loopback."""

import hashlib
import http.server
import json
import pathlib
import re
import threading
import urllib.parse

COMMIT = "89abcdef" * 5
WEIGHTS = (".safetensors", ".gguf")

def describe(path: str, data: bytes) -> dict[str, object]:
    """Returns a file's entry in the tree of a commit."""
    entry: dict[str, object] = {"type": "file", "path": path, "size": len(data)}
    blob = data
    if path.endswith(WEIGHTS):
        digest = hashlib.sha256(data).hexdigest()
        blob = f"version https://git-lfs.github.com/spec/v1\noid sha256:{digest}\nsize {len(data)}\n".encode()
        entry["lfs"] = {"oid": digest, "size": len(data), "pointerSize": len(blob)}
    entry["oid"] = hashlib.sha1(b"blob %d\0" % len(blob) + blob).hexdigest()
    return entry

def start(model: str, folder: pathlib.Path) -> str:
    """Serves the model until this process ends, and returns the hub's URL."""
    files = {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}
    info = {"id": model, "sha": COMMIT, "cardData": {"license": "mit"}, "siblings": [{"rfilename": p} for p in files]}
    api = {
        "": info, "/revision/main": info, f"/revision/{COMMIT}": info,
        f"/tree/{COMMIT}": [describe(path, data) for path, data in files.items()],
    }
    pages = {f"/api/models/{model}{path}": json.dumps(value).encode() for path, value in api.items()}
    pages["/api/models"] = json.dumps([info]).encode()
    pages |= {f"/{model}/resolve/{COMMIT}/{path}": data for path, data in files.items()}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = pages.get(urllib.parse.unquote(urllib.parse.urlsplit(self.path).path))
            if body is None:
                self.send_error(404)
                return
            wanted = re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", ""))
            self.send_response(206 if wanted else 200)
            if wanted:
                first, last = int(wanted[1]), min(int(wanted[2] or len(body)), len(body) - 1)
                self.send_header("Content-Range", f"bytes {first}-{last}/{len(body)}")
                body = body[first:last + 1]
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, format: str, *args: object) -> None:
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"
