"""A folder as if it lay on a hard disk: 8 ms for each jump of the head, then 100 MB/s; all of it TIMES slower.

Only root may mount it.

As in a real one, the nearest request ahead of the head comes first, a short way ahead is read over, and what was read
last is still in the disk's own buffer. Everything else is usb_disk.py's.

Usage: slow_disk.py FOLDER MOUNTPOINT TIMES    prints "ready"; with a line on its standard input, or that one's end, it
unmounts the disk, and prints "jumps N".
"""
import os
import select
import struct
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "../../WeightSwarm.IntegrationTests/Node/FileSystems"))
import usb_disk  # noqa: E402

JUMP_SECONDS, BYTES_PER_SECOND, BUFFER = 0.008, 100_000_000, 8 << 20
READ, KEEP_CACHE, FILE_DISTANCE = 15, 2, 1 << 40
# As many requests wait as at a disk of the system's own.
WAITING, CONGESTED = 256, 192


class SlowDisk(usb_disk.Disk):
    def __init__(self, folder, device, times):
        super().__init__(folder, device)
        self.times = times
        os.set_blocking(device, False)
        self.waiting, self.buffered, self.head, self.free_at, self.jumps = [], 0, 0, 0.0, 0

    def init(self, node, body):
        answer = bytearray(super().init(node, body))
        struct.pack_into("<HH", answer, 16, WAITING, CONGESTED)
        return bytes(answer)

    def opened(self, file, node):
        self.handles[file] = node
        return struct.pack("<QII", file, KEEP_CACHE, 0)

    def take_requests(self):
        try:
            while True:
                request = os.read(self.device, usb_disk.LARGEST_WRITE + 4096)
                _, call, _, node, *_ = usb_disk.HEADER.unpack_from(request)
                if call != READ:
                    self.answer(request)
                    continue
                _, offset, size = struct.unpack_from("<QQI", request, usb_disk.HEADER.size)
                self.waiting.append((node * FILE_DISTANCE + offset, size, request))
        except BlockingIOError:
            return

    def read_nearest(self):
        nearest = min(self.waiting, key=lambda one: (one[0] < self.buffered, one[0]))
        self.waiting.remove(nearest)
        begin, size, request = nearest
        self.free_at = max(self.free_at, time.monotonic()) + self.times * self.seconds(begin, begin + size)
        time.sleep(max(0, self.free_at - time.monotonic()))
        self.answer(request)

    def seconds(self, begin, end):
        if self.buffered <= begin <= self.head + JUMP_SECONDS * BYTES_PER_SECOND:
            taken = max(0, end - self.head) / BYTES_PER_SECOND
            self.head = max(self.head, end)
            self.buffered = max(self.buffered, self.head - BUFFER)
            return taken
        self.jumps += 1
        self.buffered, self.head = begin, end
        return JUMP_SECONDS + (end - begin) / BYTES_PER_SECOND


def main(folder, mountpoint, times):
    device = usb_disk.mount(mountpoint)
    disk = SlowDisk(folder, device, int(times))
    print("ready", flush=True)
    try:
        while True:
            ready, _, _ = select.select([0, device], [], [], 0 if disk.waiting else None)
            if 0 in ready:
                return
            disk.take_requests()
            if disk.waiting:
                disk.read_nearest()
    finally:
        usb_disk.LIBC.umount2(os.fsencode(mountpoint), usb_disk.DETACH)
        print(f"jumps {disk.jumps}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
