"""Small random clusters for the laws of transfers, and what each job asks of their devices.

All expectations come from the scenario's own numbers. Nothing here asks the engine for a route or a speed.
"""

import tempfile
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

from msgspec import structs

from hvgui import Lab
from hvgui.cluster.records.storage import DetachedDisk, DiskKind
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.disks.disk_slots import slot_text
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm, cloned

NODES = ("A", "B", "C")
COORDINATOR = "C"
DISK_BYTES = 2 * GIB
MEMORY_BYTES = GIB
DRIVE_SPEED = 100e6
"""What the guide gives for a node's own drive."""
HOMES = ("first", "second", "share", "lun", "local")
VOLUMES = {"first": "Volume1", "second": "Volume2"}
_STORAGE_KEYS = {
    "first": 'storage = "shared volume"\nsan = "FIRST"',
    "second": 'storage = "shared volume"\nsan = "SECOND"',
    "share": 'storage = "share"\nsan = "SECOND"',
    "lun": 'storage = "lun"\nsan = "SECOND"',
    "local": 'storage = "local"\nclustered = false',
}

Device = tuple[str, ...]
Load = Counter[Device]
"""Bytes by device."""


class Guest(NamedTuple):
    name: str
    node: str
    home: str


@dataclass(frozen=True)
class Hardware:
    """A cluster of three nodes, one network and two storage systems. Speeds are in bytes per second."""

    release: str
    guests: tuple[Guest, ...]
    speeds: tuple[tuple[Device, float], ...]
    """Those of `("san", name)`, `("link", node)` and `("path", node, san)`."""
    has_pool: bool = False
    """A pool stands in for FIRST, and is faster than the links that lead to it."""
    has_iscsi: bool = False
    """SECOND is reached over the network."""
    redirected: str = ""
    """The home that A and B only reach through the coordinator."""
    guest_iops: int = 0

    def speed_of(self, device: Device) -> float:
        kind, *names = device
        speeds = dict(self.speeds)
        if kind == "drive":
            return DRIVE_SPEED
        if kind in ("sends", "receives"):
            return speeds["link", names[0]]
        if self.has_pool and names[-1] == "FIRST":
            return speeds["link", names[0]] if kind == "path" else float("inf")
        return speeds.get(device, float("inf"))

    def slowed(self, device: Device, share: float) -> Hardware:
        """Return the cluster with one of its `speeds` lowered."""
        speeds = tuple((other, speed * share if other == device else speed) for other, speed in self.speeds)
        return replace(self, speeds=speeds)

    def seconds_of(self, load: Load) -> float:
        """Return the time that the slowest device needs."""
        return max(size_bytes / self.speed_of(device) for device, size_bytes in load.items())

    def access(self, node: str, home: str, size_bytes: float, *, reads: bool = False) -> Load:
        """Return the load of a node that reads or writes a file."""
        if home == "local":
            return Load({("drive", node): size_bytes})
        load = Load()
        server = node
        if home == self.redirected:
            server = COORDINATOR
            load = crossing(server, node, size_bytes) if reads else crossing(node, server, size_bytes)
        san = "FIRST" if home == "first" else "SECOND"
        load["san", san] += size_bytes
        load["path", server, san] += size_bytes
        if self.has_iscsi and san == "SECOND":
            load["receives" if reads else "sends", server] += size_bytes
        return load


def crossing(sender: str, receiver: str, size_bytes: float) -> Load:
    if sender == receiver:
        return Load()
    return Load({("sends", sender): size_bytes, ("receives", receiver): size_bytes})


def random_hardware(seed: int) -> Hardware:
    random = Random(seed)
    release = ("2022", "2012 R2", "2016", "2008 R2 SP1", "2025")[seed % 5]
    homes = [home for home in HOMES if home != "share" or not release.startswith("2008")]
    random.shuffle(homes)
    guests = tuple(Guest(f"VM{number}", random.choice("AAB"), home) for number, home in enumerate(homes))
    has_pool = release >= "2016" and random.random() < 0.4
    speeds: dict[Device, float] = {("san", "SECOND"): random.uniform(60e6, 500e6)}
    if not has_pool:
        speeds["san", "FIRST"] = random.uniform(60e6, 500e6)
    for san in [device[1] for device in speeds]:
        for node in NODES:
            if random.random() < 0.3:
                speeds["path", node, san] = random.uniform(40e6, 55e6)
    for node in NODES:
        speeds["link", node] = random.choice((70e6, 118e6, 1180e6))
    redirected = random.choice(("", "", "second", "" if has_pool else "first"))
    return Hardware(release, guests, tuple(speeds.items()), has_pool, random.random() < 0.3, redirected)


def _scenario(hardware: Hardware) -> str:
    speeds = dict(hardware.speeds)
    tables = ['storage = "direct"' if hardware.has_pool else ""]
    tables.append(f'[profile]\nbase = "{hardware.release}"\nunused_memory_share = 1\nstorage_migrations_per_node = 9')
    tables.append('[[network]]\nname = "LAN"')
    sans = ("SECOND",) if hardware.has_pool else ("FIRST", "SECOND")
    tables += (f'[[san]]\nname = "{san}"\nspeed = "{speeds["san", san]:.0f} B/s"' for san in sans)
    for node in NODES:
        tables.append(f'[[node]]\nname = "{node}"\nmemory = "64 GB"\nprocessor = "2 x xeon-e5540"')
        tables.append(f'[[link]]\nnode = "{node}"\npayload = "{speeds["link", node]:.0f} B/s"')
    # The first two bring the volumes.
    for guest in (Guest("ONE", "C", "first"), Guest("TWO", "C", "second"), *hardware.guests):
        sizes = f'memory = "{MEMORY_BYTES // GIB} GB"\ndisk = "{DISK_BYTES // GIB} GB"'
        load = f"load = {{ cpu = 0.01, disk_iops = {hardware.guest_iops}, disk_growth = 0 }}"
        checkpoints = '\ncheckpoints = "standard"' if hardware.release >= "2016" else ""
        vm = f'[[vm]]\nname = "{guest.name}"\nnode = "{guest.node}"\n{sizes}\n{load}{checkpoints}'
        keys = "" if guest.home == "first" and hardware.has_pool else _STORAGE_KEYS[guest.home]
        tables.append(f"{vm}\n{keys}")
    return "\n".join(tables)


@cache
def _lab_of(hardware: Hardware) -> Lab:
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "hardware.toml")
        file.write_text(_scenario(hardware), encoding="utf-8")
        lab = Lab.load(file)
    for (kind, *names), speed in hardware.speeds:
        if kind == "path":
            lab.ask("set-path-speed", node=names[0], san=names[1], speed=f"{speed:.0f} B/s")
    for guest in hardware.guests:
        if guest.home == "lun":
            lab.ask("extend-lun", lun=f"LUN-{guest.name}", size="20 GB")
    if hardware.has_iscsi:
        lab.ask("set-san-network", san="SECOND", network="LAN")
    for volume in VOLUMES.values():
        if lab.volumes[volume].coordinator != lab.nodes[COORDINATOR].id:
            lab.ask("move-coordinator", volume=volume, to=COORDINATOR)
        if hardware.release >= "2012":
            lab.ask("set-file-system", volume=volume, file_system="NTFS")
    lab.run(seconds=10)
    if hardware.redirected:
        lab.ask("turn-on-redirected-access", volume=VOLUMES[hardware.redirected])
    lab.run(seconds=2)
    return lab


def lab_of(hardware: Hardware) -> Lab:
    return _lab_of(hardware).fork()


# The jobs


def _nothing(lab: Lab) -> None:
    """Prepare nothing."""


@dataclass(frozen=True)
class Job:
    """A request that moves bytes."""

    vm: str
    begin: Callable[[Lab], Any]
    phases: tuple[Load, ...]
    """What it asks of the devices, one phase after the other."""
    places: tuple[tuple[str, str], ...]
    """The node and the home of what its first phase reads and writes."""
    prepare: Callable[[Lab], None] = field(default=_nothing)
    fixed_seconds: float = 0.1
    """At most what it needs besides its transfers."""

    @property
    def load(self) -> Load:
        return sum(self.phases, Load())


def _asking(request: str, **keys: object) -> Callable[[Lab], Any]:
    return lambda lab: lab.ask(request, **keys)


def _at(home: str, local: dict[str, str]) -> dict[str, str]:
    """Return the keys of a request that choose a home."""
    return local if home == "local" else {"volume": VOLUMES[home]}


def _other_home(guest: Guest, random: Random) -> str:
    """Only a VM outside the cluster may use a node's own drive."""
    return random.choice(("first", "second", "local") if guest.home == "local" else ("first", "second"))


def _turning_off(guest: Guest) -> Callable[[Lab], None]:
    return lambda lab: lab.ask("turn-off", vm=guest.name)


def _add_disk(hardware: Hardware, guest: Guest, random: Random) -> Job:
    home = _other_home(guest, random)
    disk = {"kind": "fixed", "name": "new", "size": DISK_BYTES, **_at(home, {"node": guest.node})}
    begin = _asking("add-disks", vm=guest.name, disks=[disk], format=True)
    load = hardware.access(guest.node, home, DISK_BYTES)
    return Job(guest.name, begin, (load,), ((guest.node, home),), fixed_seconds=9.0)


def _expand_disk(hardware: Hardware, guest: Guest, random: Random) -> Job:
    home = _other_home(guest, random)

    def add_small_disk(lab: Lab) -> None:
        lab.ask("turn-off", vm=guest.name)
        disk = {"kind": "fixed", "name": "small", "size": "8 MB", **_at(home, {"node": guest.node})}
        lab.ask("add-disks", vm=guest.name, disks=[disk], format=False)

    begin = _asking("expand-disk", vm=guest.name, slot="SCSI 0:0", size=DISK_BYTES + 8 * 2**20)
    load = hardware.access(guest.node, home, DISK_BYTES)
    return Job(guest.name, begin, (load,), ((guest.node, home),), add_small_disk)


def _write_in_guest(hardware: Hardware, guest: Guest, random: Random) -> Job:
    home = _other_home(guest, random)
    disk = {"kind": "dynamic", "name": "empty", "size": 2 * DISK_BYTES, **_at(home, {"node": guest.node})}
    prepare = _asking("add-disks", vm=guest.name, disks=[disk], format=True)

    def begin(lab: Lab) -> Any:
        slot = slot_text(lab.vms[guest.name].disks[-1].slot)
        return lab.ask("write-in-guest", vm=guest.name, slot=slot, size=DISK_BYTES)

    return Job(guest.name, begin, (hardware.access(guest.node, home, DISK_BYTES),), ((guest.node, home),), prepare)


def _new_vm(hardware: Hardware, guest: Guest, random: Random) -> Job:
    home = random.choice(("first", "second"))
    name = f"NEW-{guest.name}"
    begin = _asking("new-vm", name=name, node=guest.node, size=DISK_BYTES, fixed=True, volume=VOLUMES[home])
    return Job(name, begin, (hardware.access(guest.node, home, DISK_BYTES),), ((guest.node, home),))


def _clone(hardware: Hardware, guest: Guest, random: Random) -> Job:
    home = _other_home(guest, random)
    node = random.choice(NODES)
    reader = guest.node if guest.home in ("lun", "local") else node
    load = hardware.access(reader, guest.home, DISK_BYTES, reads=True)
    load += crossing(reader, node, DISK_BYTES) + hardware.access(node, home, DISK_BYTES)
    name = f"COPY-{guest.name}"
    begin = _asking("clone-vm", vm=guest.name, name=name, to=node, then_start=False, **_at(home, {}))
    return Job(name, begin, (load,), ((reader, guest.home), (node, home)), _turning_off(guest))


def _import(hardware: Hardware, guest: Guest, random: Random) -> Job:
    home = random.choice(("first", "second"))
    name = f"IMPORT-{guest.name}"

    def begin(lab: Lab) -> Any:
        guid = f"00000000-0000-4000-8000-00000000000{guest.name[-1]}"
        wish = CloneVm(lab.vms[guest.name].id, name, guid, volume=lab.volumes[VOLUMES[home]].id)
        return lab.ask(ImportVm(cloned(lab.world.cluster, wish)))

    return Job(name, begin, (hardware.access(guest.node, home, DISK_BYTES),), ((guest.node, home),))


def _move_storage(hardware: Hardware, guest: Guest, random: Random) -> Job:
    home = random.choice([home for home in VOLUMES if home != guest.home])
    load = hardware.access(guest.node, guest.home, DISK_BYTES, reads=True)
    load += hardware.access(guest.node, home, DISK_BYTES)
    begin = _asking("move-storage", vm=guest.name, volume=VOLUMES[home])
    return Job(guest.name, begin, (load,), ((guest.node, guest.home), (guest.node, home)))


def _move_one_disk(hardware: Hardware, guest: Guest, random: Random) -> Job:
    """The VM's image has half of its data, and stays."""
    home = random.choice([home for home in VOLUMES if home != guest.home])
    load = hardware.access(guest.node, guest.home, DISK_BYTES / 2, reads=True)
    load += hardware.access(guest.node, home, DISK_BYTES / 2)

    def begin(lab: Lab) -> Any:
        return lab.ask("move-storage", vm=guest.name, volume=VOLUMES[home], only=[lab.vms[guest.name].disks[0].name])

    places = ((guest.node, guest.home), (guest.node, home))
    return Job(guest.name, begin, (load,), places, _putting_on_image(guest, home))


def _save_apart(hardware: Hardware, guest: Guest, random: Random) -> Job:
    home = random.choice([home for home in VOLUMES if home != guest.home])
    prepare = _asking("move-storage", vm=guest.name, volume=VOLUMES[home], only=["configuration"])
    load = hardware.access(guest.node, home, MEMORY_BYTES)
    return Job(guest.name, _asking("save", vm=guest.name), (load,), ((guest.node, home),), prepare, 2.0)


def _move_to_other_node(hardware: Hardware, guest: Guest, random: Random) -> Job:
    home = _other_home(guest, random)
    node = random.choice([node for node in NODES if node != guest.node])
    load = hardware.access(guest.node, guest.home, DISK_BYTES, reads=True)
    load += crossing(guest.node, node, DISK_BYTES) + hardware.access(node, home, DISK_BYTES)
    begin = _asking("move-storage", vm=guest.name, to=node, **_at(home, {}))
    return Job(guest.name, begin, (load,), ((guest.node, guest.home), (node, home)), _turning_off(guest))


def _putting_on_image(guest: Guest, home: str) -> Callable[[Lab], None]:
    """The VM's own file and its image then have half of its data each."""

    def prepare(lab: Lab) -> None:
        lab.ask("turn-off", vm=guest.name)
        cluster = lab.world.cluster
        vm = cluster.vms[lab.vms[guest.name].id]
        volume = cluster.volumes[lab.volumes[VOLUMES[home]].id]
        half = structs.replace(vm.disks[0], kind=DiskKind.DYNAMIC, file_bytes=DISK_BYTES // 2)
        path = f"{volume.path}\\base-{guest.name}.vhd"
        image = structs.replace(half, name="base.vhd", path=path, volume=volume.id, lun=None, local_node=None)
        cluster.put(DetachedDisk(image))
        cluster.put(structs.replace(vm, disks=(structs.replace(half, kind=DiskKind.DIFFERENCING, parent=path),)))

    return prepare


def _clone_on_image(hardware: Hardware, guest: Guest, random: Random) -> Job:
    image_home = random.choice([home for home in VOLUMES if home != guest.home])
    home = random.choice(list(VOLUMES))
    node = random.choice(NODES)
    reader = guest.node if guest.home in ("lun", "local") else node
    written = hardware.access(node, home, DISK_BYTES / 2)
    of_disk = hardware.access(reader, guest.home, DISK_BYTES / 2, reads=True) + crossing(reader, node, DISK_BYTES / 2)
    of_image = hardware.access(node, image_home, DISK_BYTES / 2, reads=True)
    name = f"COPY-{guest.name}"
    begin = _asking("clone-vm", vm=guest.name, name=name, to=node, then_start=False, volume=VOLUMES[home])
    places = ((reader, guest.home), (node, home))
    return Job(name, begin, (of_disk + written, of_image + written), places, _putting_on_image(guest, image_home))


def _move_on_image(hardware: Hardware, guest: Guest, random: Random) -> Job:
    image_home = random.choice(list(VOLUMES))
    home = random.choice([home for home in VOLUMES if home != guest.home])
    written = hardware.access(guest.node, home, DISK_BYTES / 2)
    sources = (guest.home, image_home)
    phases = tuple(hardware.access(guest.node, source, DISK_BYTES / 2, reads=True) + written for source in sources)
    begin = _asking("move-storage", vm=guest.name, volume=VOLUMES[home])
    places = tuple((guest.node, place) for place in (*sources, home))
    return Job(guest.name, begin, phases, places, _putting_on_image(guest, image_home))


def _writing_memory(request: str) -> Callable[[Hardware, Guest, Random], Job]:
    def job(hardware: Hardware, guest: Guest, random: Random) -> Job:
        load = hardware.access(guest.node, guest.home, MEMORY_BYTES)
        begin = _asking(request, vm=guest.name)
        return Job(guest.name, begin, (load,), ((guest.node, guest.home),), fixed_seconds=2.0)

    return job


def _restore(hardware: Hardware, guest: Guest, random: Random) -> Job:
    load = hardware.access(guest.node, guest.home, MEMORY_BYTES, reads=True)
    begin = _asking("start", vm=guest.name)
    return Job(guest.name, begin, (load,), ((guest.node, guest.home),), _asking("save", vm=guest.name), 2.0)


def _quick_migrate(hardware: Hardware, guest: Guest, random: Random) -> Job:
    node = random.choice([node for node in NODES if node != guest.node])
    written = hardware.access(guest.node, guest.home, MEMORY_BYTES)
    read = hardware.access(node, guest.home, MEMORY_BYTES, reads=True)
    begin = _asking("quick-migrate", vm=guest.name, to=node)
    return Job(guest.name, begin, (written, read), ((guest.node, guest.home),), fixed_seconds=12.0)


def _merge(hardware: Hardware, guest: Guest, random: Random) -> Job:
    def write_above_checkpoint(lab: Lab) -> None:
        lab.ask("turn-off", vm=guest.name)
        lab.ask("take-snapshot", vm=guest.name, name="before")
        fill_newest_files(lab, guest.name, GIB)

    begin = _asking("delete-snapshot", vm=guest.name, snapshot="before")
    load = hardware.access(guest.node, guest.home, GIB)
    return Job(guest.name, begin, (load,), ((guest.node, guest.home),), write_above_checkpoint)


def fill_newest_files(lab: Lab, name: str, file_bytes: int) -> None:
    """Give the files above a VM's checkpoint a size, as if its guest had written that much."""
    vm = lab.world.cluster.vms[lab.vms[name].id]
    disks = tuple(structs.replace(disk, file_bytes=file_bytes) for disk in vm.disks)
    lab.world.cluster.put(structs.replace(vm, disks=disks))


JOBS: dict[str, Callable[[Hardware, Guest, Random], Job]] = {
    "add-disk": _add_disk,
    "expand-disk": _expand_disk,
    "new-vm": _new_vm,
    "clone": _clone,
    "import": _import,
    "move-storage": _move_storage,
    "move-to-other-node": _move_to_other_node,
    "save": _writing_memory("save"),
    "checkpoint": _writing_memory("take-snapshot"),
    "restore": _restore,
    "quick-migrate": _quick_migrate,
    "merge": _merge,
    "clone-on-image": _clone_on_image,
    "move-on-image": _move_on_image,
    "move-one-disk": _move_one_disk,
    "save-apart": _save_apart,
    "write-in-guest": _write_in_guest,
}


def is_possible(kind: str, hardware: Hardware, guest: Guest) -> bool:
    if kind == "quick-migrate":
        return guest.home != "local"
    if kind == "move-to-other-node":
        return guest.home == "local" and hardware.release >= "2012"
    return kind not in ("move-storage", "move-on-image", "move-one-disk", "save-apart") or hardware.release >= "2012"


def random_jobs(hardware: Hardware, kinds: list[str], random: Random) -> list[Job]:
    """Return a job of each kind that is possible, each for another VM."""
    free = list(hardware.guests)
    jobs = []
    for kind in kinds:
        if able := [guest for guest in free if is_possible(kind, hardware, guest)]:
            guest = random.choice(able)
            free.remove(guest)
            jobs.append(JOBS[kind](hardware, guest, random))
    return jobs


def begun(hardware: Hardware, jobs: list[Job]) -> Lab:
    """Return a lab in which the jobs have just been asked for together."""
    lab = lab_of(hardware)
    for job in jobs:
        job.prepare(lab)
    lab.run_until_idle()
    for job in jobs:
        job.begin(lab)
    return lab


def task_of(lab: Lab, job: Job) -> int:
    return lab.world.cluster.vms[lab.vms[job.vm].id].task


def seconds_of(hardware: Hardware, jobs: list[Job]) -> list[float]:
    """Return how long each of the jobs takes if they begin together."""
    lab = begun(hardware, jobs)
    task_ids = [task_of(lab, job) for job in jobs]
    began_ns = lab.world.now_ns
    lab.run_until_idle()
    tasks = [lab.task_record(task) for task in task_ids]
    assert {task.state.value for task in tasks} == {"succeeded"}, [task.message for task in tasks]
    return [(task.ended_ns - began_ns) / 1e9 for task in tasks]
