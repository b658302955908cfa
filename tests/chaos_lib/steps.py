"""The random steps: faults, their ends, and owner commands.

A step chooses only by the random generator and by what earlier steps did, never by what a daemon replied or stored.
That is why a seed always gives the same steps.
"""
import os
import random
import shutil
import signal
import time
from collections.abc import Callable, Iterable
from typing import TypeVar

from . import hangs, system_disk
from .cluster import MAX_MODELS, MB, QUOTAS, Cluster, Share
from .disks import Disk, erase, list_files
from .ledger import Ledger
from .node import Node, Reply, Violation

T = TypeVar("T")

CLOCK_OFFSETS = ["+20", "-20", "+2h", "-2h", "+40d", "-14d"]
# A third corrupt piece would rightly get a disk retired as failing, which changes how much space there is.
MAX_ROTS = 2


class NotApplicable(Exception):
    """The step has nothing to act on at present."""


class Steps:
    def __init__(self, cluster: Cluster, ledger: Ledger, rng: random.Random) -> None:
        self._cluster = cluster
        self._ledger = ledger
        self._rng = rng
        self._number = 0
        self._missed = 0
        faults: dict[Callable[[], None], int] = {
            self.kill: 3, self.stop: 1, self.restart: 2, self.jump_clock: 2, self.partition: 2,
            self.kill_disk: 3, self.detach_disk: 3, self.move_disk: 2, self.move_state: 2, self.make_read_only: 2,
            self.break_permissions: 2, self.take_snapshot: 1, self.roll_back: 3, self.fill_holes: 2, self.rot: 2,
            self.shift_timestamps: 2, self.delete_own_folder: 3,
            self.unshare: 2, self.resize: 3, self.take_back: 2, self.forget_absent_disk: 5, self.drain: 2,
            self.pause: 1, self.sleep: 4, self.hang_disk: 2, self.fill_system_disk: 3}
        always = {
            self.add: 3, self.start: 10, self.correct_clock: 4, self.heal_partition: 4, self.attach_disk: 4,
            self.declare_disk: 6, self.make_writable: 3, self.fix_permissions: 4, self.cancel_drain: 3, self.resume: 4,
            self.wake: 3}
        # Each seed leaves some faults out, so that the others occur more often and combine in more ways.
        self._weights = {step: weight for step, weight in faults.items() if rng.random() < 0.65} | always
        self._weights.setdefault(self.restart, 1)

    def take_one(self) -> None:
        self._number += 1
        while True:
            try:
                self._rng.choices(list(self._weights), list(self._weights.values()))[0]()
                # The step may have put a node to sleep, or woken it by restarting it.
                self._cluster.set_partition(self._cluster.minority)
                return
            except NotApplicable:
                continue

    def check_coverage(self) -> None:
        if 2 * self._missed > self._number:
            raise Violation(f"coverage: {self._missed} of {self._number} steps were refused or had no effect")

    # Processes, clocks and the network

    def kill(self) -> None:
        node = self._pick_running()
        self._say(f"kill -9 {node.name}")
        node.stop(signal.SIGKILL)

    def stop(self) -> None:
        node = self._pick_running()
        self._say(f"stop {node.name}")
        node.stop()

    def start(self) -> None:
        node = self._pick(node for node in self._cluster.nodes if not node.running)
        self._say(f"start {node.name}")
        node.start()

    def restart(self) -> None:
        node = self._pick_running()
        self._say(f"kill -9 {node.name} and start it again")
        node.stop(signal.SIGKILL)
        node.start()

    def sleep(self) -> None:
        # Sometimes for longer than the grace period, after which its copies are replaced.
        node, seconds = self._pick_running(), self._pick([0, 5, 25])
        self._say(f"{node.name} falls asleep, for at least {seconds} s")
        node.set_asleep(True)
        self._cluster.set_partition(self._cluster.minority)
        time.sleep(seconds)

    def wake(self) -> None:
        node = self._pick(node for node in self._cluster.nodes if node.asleep)
        self._say(f"{node.name} wakes up")
        node.set_asleep(False)

    def jump_clock(self) -> None:
        node, offset = self._pick(self._cluster.nodes), self._pick(CLOCK_OFFSETS)
        self._say(f"set the clock of {node.name} to {offset}")
        node.set_clock(offset)

    def correct_clock(self) -> None:
        node = self._pick(node for node in self._cluster.nodes if node.clock != "+0")
        self._say(f"correct the clock of {node.name}")
        node.set_clock("+0")

    def partition(self) -> None:
        minority = self._rng.sample(self._cluster.nodes, self._rng.randint(1, len(self._cluster.nodes) // 2))
        self._say(f"partition: {', '.join(node.name for node in minority)} against the rest")
        self._cluster.set_partition(minority)

    def heal_partition(self) -> None:
        self._require(bool(self._cluster.minority))
        self._say("heal the partition")
        self._cluster.set_partition([])

    # Disks

    def kill_disk(self) -> None:
        disk = self._pick(self._external_disks())
        with self._ledger.harness_at_work():
            disk.detach()
            self._cluster.disks.remove(disk)
            new = self._cluster.add_disk(disk.node, disk.quota, disk.mount, disk.subfolder)
            self._say(f"{disk.name} dies, and the empty {new.name} is mounted in its place")
            erase(disk.volume)
        new.undeclared = True
        if disk.known_folder:
            self._cluster.dead_paths.append((disk.node, disk.known_folder))

    def detach_disk(self) -> None:
        # Includes disks that are being emptied.
        disk = self._pick(disk for disk in self._cluster.disks
                          if disk.attached and not disk.holds_state and not disk.undeclared)
        self._say(f"unplug {disk.name}")
        disk.detach()

    def attach_disk(self) -> None:
        disk = self._pick(disk for disk in self._cluster.disks if not disk.attached)
        self._say(f"plug {disk.name} in again")
        disk.attach()

    def hang_disk(self) -> None:
        disk = self._pick(disk for disk in self._external_disks() if disk.node.awake and not disk.read_only)
        delay = self._pick([0, 1, 3])
        self._say(f"{disk.name} hangs until its node has noticed")
        with disk.as_share() as hang:
            time.sleep(delay)
            hang()
            if not hangs.check_reported(disk):
                self._note_miss("no effect: the node has no donation there")

    def fill_system_disk(self) -> None:
        node, seconds = self._pick_running(), self._pick([0, 2, 5])
        how = self._pick([None, signal.SIGTERM, signal.SIGKILL])
        self._say(f"the system disk of {node.name} is full for {seconds} s"
                  + (f", and for a restart by {how.name}" if how else ""))
        with system_disk.filled(node) as fill:
            system_disk.check_refuses_changes(node)
            time.sleep(seconds)
            if how:
                system_disk.restart(node, how, fill)

    def move_disk(self) -> None:
        disk = self._pick(self._external_disks())
        mount = disk.node.home / f"moved-{self._number}"
        self._say(f"mount {disk.name} at {mount} instead")
        disk.move(mount)
        disk.undeclared = disk.pending = True

    def move_state(self) -> None:
        disk = self._pick(disk for disk in self._cluster.disks if disk.holds_state)
        state = disk.node.home / f"state-{self._number}"
        self._say(f"move the state folder of {disk.node.name}, with {disk.name}, to {state} on a new volume")
        with disk.node.stopped(), self._ledger.harness_at_work():
            disk.copy_to_new_volume(sparse=True)
            disk.move(state)
            disk.node.state = state
        disk.known_folder = disk.folder

    def make_read_only(self) -> None:
        disk = self._pick(disk for disk in self._external_disks() if not disk.read_only)
        self._say(f"remount {disk.name} read-only")
        disk.set_read_only(True)

    def make_writable(self) -> None:
        disk = self._pick(disk for disk in self._cluster.disks if disk.read_only)
        self._say(f"remount {disk.name} writable")
        disk.set_read_only(False)

    def break_permissions(self) -> None:
        disk = self._pick(disk for disk in self._external_disks() if not disk.locked)
        files_only = self._rng.random() < 0.5
        self._say(f"give {'the model files on' if files_only else 'all of'} {disk.name} to root")
        with self._cluster.frozen():
            disk.lock(files_only)
            if files_only and not any(list_files(disk.contents / "models")):
                self._note_miss("no effect: it has no model files")

    def fix_permissions(self) -> None:
        disk = self._pick(disk for disk in self._cluster.disks if disk.locked)
        self._say(f"give {disk.name} back to its user")
        with self._cluster.frozen():
            disk.unlock()

    def take_snapshot(self) -> None:
        disk = self._pick(disk for disk in self._external_disks() if not disk.locked)
        self._say(f"take a snapshot of {disk.name}")
        with self._cluster.frozen():
            disk.take_snapshot()

    def roll_back(self) -> None:
        disk = self._pick(disk for disk in self._external_disks() if disk.snapshot and not disk.locked)
        self._say(f"roll {disk.name} back to its snapshot")
        with disk.node.stopped(), self._ledger.harness_at_work():
            disk.roll_back()

    def fill_holes(self) -> None:
        disk = self._pick(self._external_disks())
        self._say(f"replace {disk.name} with a copy whose holes are filled")
        with disk.node.stopped(), self._ledger.harness_at_work():
            disk.copy_to_new_volume(sparse=False)
            disk.ceiling = None
            # The old volume's snapshot does not come along.
            disk.snapshot = None

    def rot(self) -> None:
        self._require(len(self._cluster.rotted) < MAX_ROTS)
        disk = self._pick(disk for disk in self._cluster.disks if disk.quota)
        which, where = self._rng.random(), self._rng.random()
        self._say(f"flip a bit on {disk.name}")
        with self._ledger.harness_at_work():
            # Many disks are empty. The bit is then flipped on the first one that is not.
            places = {copy.place for copies in self._ledger.census.values() for copy in copies}
            disk = next((each for each in [disk, *self._cluster.disks] if each.quota and each.name in places), disk)
            self._cluster.rotted.append(disk.node)
            stored = [(model, index, copy.path) for (model, index), copies in self._ledger.census.items()
                      for copy in copies if copy.place == disk.name]
            if not stored:
                self._note_miss("no effect: every donation is empty")
                return
            model, index, path = stored[int(which * len(stored))]
            self._cluster.note(f"      in {model.name} slice {index}, on {disk.name}")
            part, status = model.slices[index], path.stat()
            offset = int(where * len(part.data))
            with path.open("r+b") as file:
                file.seek(part.get_offset_in(path) + offset)
                file.write(bytes([part.data[offset] ^ 1]))
            os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))

    # Owners' folders

    def shift_timestamps(self) -> None:
        share = self._pick(share for share in self._cluster.shares if share.exists)
        self._say(f"shift the timestamps in {share.folder} by an hour")
        for path in list_files(share.folder):
            status = path.stat()
            os.utime(path, (status.st_atime, status.st_mtime + 3600))

    def delete_own_folder(self) -> None:
        share = self._pick(share for share in self._cluster.shares if share.exists)
        self._say(f"delete {share.folder}")
        self._delete(share)

    # Owner commands

    def add(self) -> None:
        self._require(len(self._cluster.shares) < MAX_MODELS)
        node = self._pick(node for node in self._cluster.curators if node.awake)
        share = self._cluster.create_share(node, self._rng)
        self._say(f"{node.name}: add {share.model.name}")
        self._note_refusal(self._cluster.add(share))

    def unshare(self) -> None:
        node, share = self._pick_running(), self._pick(self._cluster.shares)
        options = ["--now", "--yes"] if self._rng.random() < 0.3 else []
        # The folder goes too: as a copy that nobody serves, it would hide the deletion of the network's last one.
        deletes_folder = share.node is node and share.exists
        self._say(" ".join([f"{node.name}: unshare {share.model.name}", *options])
                  + (", and delete its folder" if deletes_folder else ""))
        if options:
            self._ledger.permit_deletion(node, share.model)
        self._note_refusal(node.run("unshare", share.model.name, *options))
        self._cluster.unshared.append((node, share.model))
        if deletes_folder:
            self._delete(share)

    def resize(self) -> None:
        disk = self._pick(disk for disk in self._cluster.disks if disk.attached and disk.node.awake)
        disk.set_quota(self._pick(quota for quota in [2 * MB, *QUOTAS] if quota != disk.quota))
        self._donate(disk)

    def take_back(self) -> None:
        disk = self._pick(disk for disk in self._cluster.disks
                          if disk.quota and disk.attached and disk.node.awake and not disk.undeclared)
        disk.set_quota(0)
        # A later donation of this folder is a different one, to which the snapshot does not belong.
        disk.snapshot = None
        self._donate(disk)

    def declare_disk(self) -> None:
        self._donate(self._pick(disk for disk in self._cluster.disks
                                if disk.undeclared and disk.attached and disk.node.awake))

    def forget_absent_disk(self) -> None:
        disk = self._pick(disk for disk in self._cluster.disks
                          if disk.quota and not disk.attached and not disk.undeclared and disk.node.awake)
        self._say(f"{disk.node.name}: donate 0 {disk.folder} ({disk.name}, which is unplugged)")
        disk.undeclared = disk.pending = True
        disk.snapshot = None
        if disk.known_folder:
            self._note_refusal(disk.node.run("donate", "0", disk.known_folder))
        disk.known_folder = None

    def drain(self) -> None:
        node = self._pick(node for node in self._cluster.nodes if node.awake and not node.draining)
        node.draining = True
        self._command(node, "drain", "--yes")

    def cancel_drain(self) -> None:
        node = self._pick(node for node in self._cluster.nodes if node.awake and node.draining)
        node.draining = False
        self._command(node, "drain", "cancel")

    def pause(self) -> None:
        node = self._pick(node for node in self._cluster.nodes if node.awake and not node.paused)
        node.paused = True
        self._command(node, "pause")

    def resume(self) -> None:
        node = self._pick(node for node in self._cluster.nodes if node.awake and node.paused)
        node.paused = False
        self._command(node, "resume")

    def _external_disks(self) -> list[Disk]:
        """Mounted disks that their nodes know about, other than those with a state folder."""
        return [disk for disk in self._cluster.disks
                if disk.attached and disk.quota and not disk.holds_state and not disk.undeclared]

    def _delete(self, share: Share) -> None:
        with self._ledger.harness_at_work():
            erase(share.folder)
            shutil.rmtree(share.folder)
        share.exists = False

    def _donate(self, disk: Disk) -> None:
        self._say(f"{disk.node.name}: donate {disk.quota // MB}MB {disk.folder} ({disk.name})")
        self._note_refusal(self._cluster.donate(disk))

    def _command(self, node: Node, *arguments: str) -> None:
        self._say(f"{node.name}: {' '.join(arguments)}")
        self._note_refusal(node.run(*arguments))

    def _note_refusal(self, reply: Reply) -> None:
        """A command may be refused while faults last. Those that matter are repeated during recovery."""
        reply.check_understood()
        if reply.code != 0:
            self._note_miss(str(reply))

    def _note_miss(self, reason: str) -> None:
        self._missed += 1
        self._cluster.note(f"      {reason}")

    def _say(self, text: str) -> None:
        self._cluster.note(f"step {self._number}: {text}")

    def _pick_running(self) -> Node:
        return self._pick(node for node in self._cluster.nodes if node.awake)

    def _pick(self, candidates: Iterable[T]) -> T:
        choices = list(candidates)
        self._require(bool(choices))
        return self._rng.choice(choices)

    @staticmethod
    def _require(condition: bool) -> None:
        if not condition:
            raise NotApplicable
