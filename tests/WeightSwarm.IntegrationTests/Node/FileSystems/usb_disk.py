"""A disk as people plug in, in user space (FUSE): it behaves as exFAT does, over a folder of this machine.

A file takes all of its length at once, also where nothing was written; inode numbers are new at each mount; times have
steps of 10 ms; there are no links and no modes. Its sizes are told in blocks that are larger than its fragments, as
shared folders do. The kernel's protocol is spoken directly, so that no package is needed; only root may mount it.

Usage: usb_disk.py FOLDER MOUNTPOINT    prints "ready"; then reads commands, and answers each with one line:
  hang      nothing is answered any more
  stale     everything is answered with ESTALE
  uncached  files that are opened from now on bypass the page cache, as on a mergerfs pool, and cannot be mapped
  go        all is as before
It ends, and the disk is unmounted, with its standard input.
"""
import ctypes
import errno
import os
import random
import select
import stat
import struct
import sys

LIBC = ctypes.CDLL(None, use_errno=True)
NOSUID_NODEV, DETACH, DIRECT_IO = 6, 2, 1
HEADER, ANSWER = struct.Struct("<IIQQIIII"), struct.Struct("<IiQ")
ATTRIBUTES = struct.Struct("<QQQQQQIIIIIIIIII")
LARGEST_WRITE, TIME_STEP_NS, FRAGMENT, BLOCK = 128 << 10, 10_000_000, 4096, 1 << 20


class Disk:
    def __init__(self, folder, device):
        self.folder, self.device = folder, device
        self.paths, self.nodes, self.handles = {1: ""}, {"": 1}, {}
        self.first_inode = random.randrange(1 << 20, 1 << 40)
        self.fault, self.open_flags = None, 0
        self.calls = {
            1: self.lookup, 3: self.getattr, 4: self.setattr, 9: self.mkdir, 10: self.unlink, 11: self.rmdir,
            12: self.rename, 14: self.open, 15: self.read, 16: self.write, 17: self.statfs, 18: self.release,
            20: self.fsync, 25: self.nothing, 26: self.init, 27: self.opendir, 28: self.readdir, 29: self.nothing,
            30: self.nothing, 35: self.create, 45: self.rename2,
        }

    def answer_one(self):
        self.answer(os.read(self.device, LARGEST_WRITE + 4096))

    def answer(self, request):
        _, call, unique, node, *_ = HEADER.unpack_from(request)
        if call in (2, 42):  # FORGET has no answer.
            return
        error, body = 0, b""
        try:
            if self.fault and call != 26:
                raise OSError(self.fault, "")
            if call not in self.calls:
                raise OSError(errno.ENOSYS, "")
            body = self.calls[call](node, request[HEADER.size:]) or b""
        except OSError as failed:
            error = -failed.errno
        try:
            os.write(self.device, ANSWER.pack(ANSWER.size + len(body), error, unique) + body)
        except FileNotFoundError:
            pass  # Whoever asked does not wait any more.

    def at(self, node):
        if self.paths.get(node) is None:
            raise OSError(errno.ENOENT, "")
        return self.folder + self.paths[node]

    def below(self, node, name):
        return f"{self.paths[node]}/{os.fsdecode(name.rstrip(bytes(1)))}"

    def attributes(self, node):
        opened = next((fd for fd, of in self.handles.items() if of == node), None)
        found = os.fstat(opened) if self.paths.get(node) is None and opened is not None else os.lstat(self.at(node))
        changed = found.st_mtime_ns - found.st_mtime_ns % TIME_STEP_NS
        seconds, rest = divmod(changed, 1_000_000_000)
        kind = stat.S_IFDIR if stat.S_ISDIR(found.st_mode) else stat.S_IFREG
        return ATTRIBUTES.pack(
            self.first_inode + node, found.st_size, found.st_blocks, seconds, seconds, seconds, rest, rest, rest,
            kind | 0o755, 1, 0, 0, 0, FRAGMENT, 0)

    def entry(self, path):
        os.lstat(self.folder + path)
        if path not in self.nodes:
            self.nodes[path] = max(self.paths) + 1
            self.paths[self.nodes[path]] = path
        node = self.nodes[path]
        return struct.pack("<QQQQII", node, 0, 0, 0, 0, 0) + self.attributes(node)

    def lookup(self, node, body):
        return self.entry(self.below(node, body))

    def getattr(self, node, _):
        return bytes(16) + self.attributes(node)

    def setattr(self, node, body):
        valid, _, _, size, _, accessed, modified, _, accessed_ns, modified_ns = struct.unpack_from("<IIQQQQQQII", body)
        opened = next((fd for fd, of in self.handles.items() if of == node), None)
        with os.fdopen(os.dup(opened) if opened is not None else os.open(self.at(node), os.O_RDWR), "r+b") as file:
            if valid & 8:
                os.ftruncate(file.fileno(), size)
                self.fill(file.fileno(), size)
            if valid & 256:
                os.utime(file.fileno())
            elif valid & 32:
                os.utime(file.fileno(), ns=(
                    accessed * 10**9 + accessed_ns, modified * 10**9 + modified_ns))
        return self.getattr(node, body)

    @staticmethod
    def fill(file, size):
        if size > 0:
            os.posix_fallocate(file, 0, size)

    def mkdir(self, node, body):
        path = self.below(node, body[8:])
        os.mkdir(self.folder + path)
        return self.entry(path)

    def unlink(self, node, body):
        path = self.below(node, body)
        os.unlink(self.folder + path)
        self.forget(path)

    def rmdir(self, node, body):
        path = self.below(node, body)
        os.rmdir(self.folder + path)
        self.forget(path)

    def forget(self, path):
        if path in self.nodes:
            self.paths[self.nodes.pop(path)] = None

    def rename(self, node, body):
        self.move(node, struct.unpack_from("<Q", body)[0], body[8:])

    def rename2(self, node, body):
        target, flags = struct.unpack_from("<QI", body)
        if flags:
            raise OSError(errno.EINVAL, "")
        self.move(node, target, body[16:])

    def move(self, node, target, names):
        old, new = names.rstrip(bytes(1)).split(bytes(1))
        source, goal = self.below(node, old), self.below(target, new)
        os.rename(self.folder + source, self.folder + goal)
        self.forget(goal)
        for path in [path for path in self.nodes if path == source or path.startswith(source + "/")]:
            moved = self.nodes.pop(path)
            self.nodes[goal + path[len(source):]] = moved
            self.paths[moved] = goal + path[len(source):]

    def open(self, node, body):
        flags = struct.unpack_from("<I", body)[0]
        return self.opened(os.open(self.at(node), os.O_RDWR | flags & os.O_TRUNC), node)

    def opened(self, file, node):
        self.handles[file] = node
        return struct.pack("<QII", file, self.open_flags, 0)

    def create(self, node, body):
        path = self.below(node, body[16:])
        file = os.open(self.folder + path, os.O_RDWR | os.O_CREAT, 0o644)
        entry = self.entry(path)
        return entry + self.opened(file, self.nodes[path])

    def read(self, _, body):
        file, offset, size = struct.unpack_from("<QQI", body)
        return os.pread(file, size, offset)

    def write(self, _, body):
        file, offset, size = struct.unpack_from("<QQI", body)
        if offset > os.fstat(file).st_size:
            self.fill(file, offset)
        return struct.pack("<II", os.pwrite(file, body[40:40 + size], offset), 0)

    def release(self, _, body):
        file = struct.unpack_from("<Q", body)[0]
        del self.handles[file]
        os.close(file)

    def fsync(self, _, body):
        os.fsync(struct.unpack_from("<Q", body)[0])

    def nothing(self, _node, _body):
        return None

    def opendir(self, _node, _body):
        return bytes(16)

    def readdir(self, node, body):
        _, offset, room = struct.unpack_from("<QQI", body)
        listed = b""
        for number, name in enumerate(sorted(os.listdir(self.at(node)))[offset:], offset + 1):
            raw = os.fsencode(name)
            one = struct.pack("<QQII", number, number, len(raw), 0) + raw
            one += bytes(-len(one) % 8)
            if len(listed) + len(one) > room:
                break
            listed += one
        return listed

    def statfs(self, _node, _body):
        found = os.statvfs(self.folder)
        blocks = (count * found.f_frsize // FRAGMENT for count in (found.f_blocks, found.f_bfree, found.f_bavail))
        return struct.pack("<QQQQQIIII24x", *blocks, found.f_files, found.f_ffree, BLOCK, 255, FRAGMENT, 0)

    def init(self, _node, body):
        major, _, ahead, _ = struct.unpack_from("<IIII", body)
        return struct.pack("<IIIIHHIIHHI28x", major, 31, ahead, 1 | 32, 12, 9, LARGEST_WRITE, 1, 0, 0, 0)


def mount(mountpoint):
    device = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={device},rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions"
    if LIBC.mount(b"usb", os.fsencode(mountpoint), b"fuse.usb", NOSUID_NODEV, options.encode()) != 0:
        sys.exit(f"{mountpoint} cannot be mounted: {os.strerror(ctypes.get_errno())}")
    return device


def main(folder, mountpoint):
    # Nothing is cached, so opening one file takes dozens of requests. None may wait for a turn on a busy processor.
    LIBC.nice(-20)
    device = mount(mountpoint)
    # A request is withdrawn when its caller is killed, possibly after select() has reported it.
    os.set_blocking(device, False)
    disk, hangs = Disk(folder, device), False
    print("ready", flush=True)
    try:
        while True:
            ready, _, _ = select.select([0] if hangs else [0, device], [], [])
            if 0 in ready:
                command = sys.stdin.readline().strip()
                if not command:
                    return
                hangs, disk.fault = command == "hang", errno.ESTALE if command == "stale" else None
                disk.open_flags = DIRECT_IO if command == "uncached" else 0
                print(f"now: {command}", flush=True)
            elif device in ready:
                try:
                    disk.answer_one()
                except BlockingIOError:
                    pass
    finally:
        LIBC.umount2(os.fsencode(mountpoint), DETACH)


if __name__ == "__main__":
    main(*sys.argv[1:])
