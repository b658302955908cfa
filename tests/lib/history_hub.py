"""A mock of Hugging Face with Git histories, tags and renames, which real clients can load from."""
import hashlib
import threading
import time
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from socketserver import ThreadingTCPServer
from urllib.parse import parse_qs, unquote, urlsplit

from .git_store import GitStore
from .hub import GIT_TYPE, BaseHandler, make_lfs_pointer

PAGE_COMMITS = 50


@dataclass(frozen=True)
class File:
    data: bytes
    is_lfs: bool = False

    @cached_property
    def blob(self) -> bytes:
        return make_lfs_pointer(self.data) if self.is_lfs else self.data

    @cached_property
    def git_id(self) -> str:
        return hashlib.sha1(b"blob %d\0" % len(self.blob) + self.blob).hexdigest()

    @cached_property
    def etag(self) -> str:
        return hashlib.sha256(self.data).hexdigest() if self.is_lfs else self.git_id

    def describe(self, path: str) -> dict[str, object]:
        entry = {"type": "file", "path": path, "size": len(self.data), "oid": self.git_id}
        if self.is_lfs:
            entry["lfs"] = {"oid": self.etag, "size": len(self.data), "pointerSize": len(self.blob)}
            entry["xetHash"] = self.etag[::-1]
        return entry


@dataclass(frozen=True)
class Commit:
    id: str
    date: str
    files: dict[str, File]
    card: dict[str, str]


@dataclass
class History:
    """One repository. Its commits are newest first. Any token opens a gated one."""
    name: str
    git: GitStore
    is_gated: bool
    commits: list[Commit] = field(default_factory=list)
    tags: dict[str, str] = field(default_factory=dict)

    def commit(self, files: dict[str, File], card: dict[str, str], seconds: int) -> Commit:
        parent = self.commits[0].id if self.commits else None
        commit_id = self.git.append({path: file.blob for path, file in files.items()}, parent, seconds)
        date = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(seconds))
        self.commits.insert(0, Commit(commit_id, date, files, card))
        return self.commits[0]

    def find(self, revision: str) -> Commit | None:
        wanted = self.commits[0].id if revision == "main" else self.tags.get(revision, revision)
        return next((commit for commit in self.commits if commit.id == wanted), None)

    def describe(self, commit: Commit) -> dict[str, object]:
        return {"id": self.name, "sha": commit.id, "private": False, "gated": "auto" if self.is_gated else False,
                "createdAt": self.commits[-1].date, "lastModified": commit.date, "cardData": commit.card,
                "siblings": [{"rfilename": path} for path in commit.files]}

    def describe_refs(self) -> dict[str, object]:
        main = {"name": "main", "ref": "refs/heads/main", "targetCommit": self.commits[0].id}
        tags = [{"name": tag, "ref": f"refs/tags/{tag}", "targetCommit": commit} for tag, commit in self.tags.items()]
        return {"branches": [main], "tags": tags, "converts": []}


@dataclass(frozen=True)
class Request:
    name: str
    route: str
    revision: str
    path: str

    @staticmethod
    def parse(target: str) -> "Request":
        parts = unquote(urlsplit(target).path).removeprefix("/api/models").strip("/").split("/")
        name = "/".join(parts[:2]).removesuffix(".git")
        if "git-upload-pack" in target:
            return Request(name, "git", "main", "")
        return Request(name, "".join(parts[2:3]) or "revision", "".join(parts[3:4]) or "main", "/".join(parts[4:]))


class HistoryHub(ThreadingTCPServer):
    """Serves on loopback. It lists Xet hashes as the real hub does, but has no Xet storage and no request quota."""
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, folder: Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.repositories: dict[str, History] = {}
        self.renamed: dict[str, str] = {}
        self.requests: list[Request] = []
        self._folder = folder
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def create(self, name: str, is_gated: bool = False) -> History:
        (self._folder / name).mkdir(parents=True)
        self.repositories[name] = History(name, GitStore(self._folder / name), is_gated)
        return self.repositories[name]

    def stop(self) -> None:
        # Open connections outlive the listening socket.
        self.repositories, self.renamed = {}, {}
        self.shutdown()
        self.server_close()


class Handler(BaseHandler):
    server: HistoryHub

    def do_GET(self) -> None:
        request, body = Request.parse(self.path), self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(request)
        is_locked = request.route in ("resolve", "git", "auth-check", "commits") and "Authorization" not in self.headers
        if new_name := self.server.renamed.get(request.name):
            self._send(307, b"", {"Location": self.path.replace(request.name, new_name, 1)})
        elif not (history := self.server.repositories.get(request.name)):
            self._send(401, b"", {"X-Error-Code": "RepoNotFound"})
        elif history.is_gated and is_locked:
            self._send(401, b"", {"X-Error-Code": "GatedRepo"})
        elif commit := history.find(request.revision):
            self._serve(request, body, history, commit)
        else:
            self._send(404, b"", {"X-Error-Code": "RevisionNotFound"})

    do_HEAD = do_POST = do_GET

    def _serve(self, request: Request, body: bytes, history: History, commit: Commit) -> None:
        match request.route:
            case "revision":
                self._send_json(history.describe(commit))
            case "auth-check":
                self._send(200, b"", {})
            case "refs":
                self._send_json(history.describe_refs())
            case "commits":
                self._send_commits(history.commits[history.commits.index(commit):])
            case "tree" if not request.path:
                self._send_json([file.describe(path) for path, file in commit.files.items()])
            case "resolve" if request.path in commit.files:
                file = commit.files[request.path]
                self._send_file(file.data, **{"ETag": f'"{file.etag}"', "X-Repo-Commit": commit.id})
            case "git" if body:
                self._send(200, history.git.upload(body), {"Content-Type": f"{GIT_TYPE}-result"})
            case "git":
                self._send(200, history.git.advertise(), {"Content-Type": f"{GIT_TYPE}-advertisement"})
            case _:
                self._send(404, b"", {"X-Error-Code": "EntryNotFound", "X-Repo-Commit": commit.id})

    def _send_commits(self, commits: list[Commit]) -> None:
        url = urlsplit(self.path)
        page = int(parse_qs(url.query).get("p", ["0"])[0])
        rows = [{"id": commit.id, "date": commit.date, "title": "Upload", "message": "", "authors": []}
                for commit in commits[page * PAGE_COMMITS:]]
        if len(rows) > PAGE_COMMITS:
            self._send_json(rows[:PAGE_COMMITS], Link=f'<{self.server.url}{url.path}?p={page + 1}>; rel="next"')
        else:
            self._send_json(rows)
