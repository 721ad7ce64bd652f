"""Turns a simulated duration into a range, where a real cluster's speed is a guess.

In a made-up lab, its own hardware is the truth, so there is no range. Codes such as M2 are rows of
`resources/measurements/published_hyper_v.csv`.
"""

import enum
from collections.abc import Iterable, Sequence
from math import inf
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.network import GIGABIT, Link
from hvgui.cluster.records.snapshots import files
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.storage import (
    FileSystem,
    NodeDrive,
    NodeDriveKey,
    San,
    StorageJob,
    StoragePath,
    StorageRoute,
    TimedJob,
    VirtualDisk,
)
from hvgui.cluster.records.tasks import Guess, StorageWork, Task, TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.balance_plan import PlannedMove
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.unread_sizes import max_unread_bytes
from hvgui.cluster.rules.live_migration import transport_of
from hvgui.cluster.rules.measurements.copy_speeds import san_of, speeds_without_odx, storage_of
from hvgui.cluster.rules.measurements.timed_jobs import TimedPace, pace_in_company, telling_jobs, timed_jobs_of
from hvgui.cluster.rules.measurements.vm_migration_history import ForecastMove, with_own_records
from hvgui.cluster.rules.storage import offloading
from hvgui.cluster.rules.storage.node_drives import drive_of, drive_title
from hvgui.cluster.rules.storage.offloading import Offload
from hvgui.cluster.rules.storage.storage_access import path_bytes_per_second
from hvgui.cluster.values.units import format_link_speed, in_seconds

SLOWEST_COPY, FASTEST_COPY = 25e6, 600e6
"""The slowest and fastest published copy, in bytes per second (M2 and C1)."""
_SLOWEST_ODX_COPY = 200e6
"""The slowest published copy with ODX (M1)."""
_SLOWEST_ZEROS = 18e6
"""The slowest published creation of a fixed disk (F3). It was on a node's own drive, and counts for all work there."""
_FASTER_THAN_ASSUMED = 2.0
"""Nobody has published times of flash, so it may be this much faster than the assumed bandwidth. An estimate."""
_POOL_SLOWER = 6.0
"""A copy reads and writes, and a pool may be three times as slow as its drives suggest. An estimate."""
_FEW_COPIES = 3
_MARGIN_OF_FEW = 1.3
_MARGIN_OF_MANY = 1.15
"""By how much the next job may lie outside the earlier copies. An estimate."""
_ZEROS_FASTER = 2.0
"""A copy also has to read, so zeros can be written so much faster."""
MIGRATION_FACTOR = 1.5
"""The model is within this factor of all published live migrations."""
_UNMEASURED_MIGRATION_FACTOR = 2.0
"""The factor by which the model may be off above the published network speeds. An estimate."""
_MEASURED_OVER_TCP = 10 * GIGABIT
_MEASURED_OVER_SMB = 20 * GIGABIT
"""The fastest published migrations: P2 and L11."""
_UNREAD_LINK_FASTER = 10.0
"""A link that is assumed to have 1 Gbit/s often has 10."""
_SAME_SHARE, _SAME_SECONDS = 0.15, 2.0
"""A range that is narrower than this is shown as a single time. Our own choice."""
_COPY_DISKS = (TaskKind.STORAGE_MIGRATION, TaskKind.CLONE, TaskKind.EXPAND_DISK)
_COPY_MEMORY = (TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION, TaskKind.SAVE, TaskKind.SNAPSHOT)


class WorkKind(enum.Enum):
    """What a task does with storage."""

    COPY = enum.auto()
    ZEROS = enum.auto()
    MERGE = enum.auto()
    SAVED_STATE = enum.auto()
    GUEST_WRITE = enum.auto()


class Way(NamedTuple):
    """What the bytes of a job cross, apart from the storage of its file."""

    original: VirtualDisk | None = None
    """The file that is read. None: there is none, or it's outside the cluster."""
    connections: Sequence[Link | StoragePath] = ()
    max_known_bytes_per_second: float = inf
    """The speed above which a timed job says nothing about this way."""


_DIRECT = Way()


class _Speeds(NamedTuple):
    """The bytes per second of a job that sends every byte."""

    slow: float
    fast: float
    guess: Guess | None
    """None: the speed was entered, so the simulation has it."""


class _Part(NamedTuple):
    """The tasks whose time depends on the same kind of guess."""

    seconds: float
    """How long at least one of them ran."""
    low_seconds: float
    high_seconds: float
    guess: Guess


def has_time_ranges(cluster: Cluster) -> bool:
    """Return whether a speed of the cluster can be a guess: it's from an inventory, or has the SAN of a table."""
    return cluster.sources.has_storage_speeds


# Storage


def storage_work(
    cluster: Cluster,
    kind: WorkKind,
    file: VirtualDisk,
    size_bytes: int,
    offload: Offload,
    unread_bytes: int = 0,
    route: StorageRoute | None = None,
    way: Way = _DIRECT,
) -> StorageWork | None:
    """Return how long work on a file, or beside it, may take. None: the simulation's time rests on no guess.

    `unread_bytes`: how much larger the file can be, because its size wasn't read.
    """
    if not has_time_ranges(cluster) or not (size_bytes or unread_bytes):
        return None
    refs_seconds = _seconds_if_unread_refs(cluster, kind, file, size_bytes)
    if offload.is_metadata_only and refs_seconds is None:
        return None
    (slow, fast, guess), doubted = _speeds_of_route(cluster, kind, file, offload, route, way)
    in_company = pace_in_company(cluster, file, route, size_bytes)
    if in_company and (in_company := in_company.within(way.max_known_bytes_per_second)):
        slow = max(slow, in_company.slow)
        fast = max(fast, in_company.fast)
    low_seconds = size_bytes / fast
    odx_seconds = _seconds_if_unknown_odx(cluster, kind, file, way.original, size_bytes)
    if odx_seconds is not None:
        low_seconds = min(low_seconds, odx_seconds)
        guess = guess if guess is Guess.STORAGE_SPEED else Guess.ODX
    san = san_of(cluster, doubted)
    if refs_seconds is not None:
        low_seconds = min(low_seconds, refs_seconds)
        # The speed of a node's own drive is the larger unknown.
        if san is not None or guess is not Guess.STORAGE_SPEED:
            guess = Guess.FILE_SYSTEM
    if unread_bytes and guess is not Guess.STORAGE_SPEED:
        guess = Guess.FILE_SIZE
    if guess is None:
        return None
    return StorageWork(
        size_bytes,
        low_seconds,
        high_seconds=(size_bytes + unread_bytes) / slow,
        guess=guess,
        san=None if san is None else san.id,
        volume=doubted.volume,
        unread_bytes=unread_bytes,
        route=route,
        depends_on_odx=odx_seconds is not None,
        drive=_drive_key(cluster, doubted),
    )


def _speeds_of_route(
    cluster: Cluster, kind: WorkKind, file: VirtualDisk, offload: Offload, route: StorageRoute | None, way: Way
) -> tuple[_Speeds, VirtualDisk]:
    """Return the speeds that the slowest device allows, and a file on the storage that their guess is about."""
    storage = storage_of(cluster, file)
    is_within_one = way.original is not None and storage is not None and storage_of(cluster, way.original) is storage
    written = _speeds(cluster, storage, kind, offload, route, crossings=2 if is_within_one else 1)
    devices = [(_include_timed_jobs(written, timed_jobs_of(cluster, file), kind), file)]
    if way.original is not None and not is_within_one:
        devices.append((_speeds(cluster, storage_of(cluster, way.original), kind, offload, route), way.original))
    devices += [(_speeds_of_connection(cluster, connection), file) for connection in way.connections]
    slow = min(speeds.slow for speeds, _ in devices)
    fast = min(speeds.fast for speeds, _ in devices)
    # A guess doesn't matter if another device is surely slower. The destination is named first, and a guess before
    # earlier copies.
    doubts = [(speeds.guess, place) for speeds, place in devices if speeds.guess is not None and speeds.slow < fast]
    guess, doubted = min(doubts, key=lambda doubt: doubt[0] is Guess.EARLIER_COPIES, default=(None, file))
    return _Speeds(slow, fast, guess), doubted


def _speeds_of_connection(cluster: Cluster, connection: Link | StoragePath) -> _Speeds:
    if isinstance(connection, StoragePath):
        return _Speeds(connection.bytes_per_second, connection.bytes_per_second, None)
    speed = connection.goodput_bytes_per_second or inf  # A link that is down holds the job up, but only for a moment.
    if _is_unread(cluster, connection):
        return _Speeds(speed, speed * _UNREAD_LINK_FASTER, Guess.LINK_SPEED)
    return _Speeds(speed, speed, None)


def _drive_key(cluster: Cluster, file: VirtualDisk) -> NodeDriveKey | None:
    drive = drive_of(cluster, file)
    return None if drive is None else drive.key


def timed_work(
    cluster: Cluster, file: VirtualDisk, unread_bytes: int, route: StorageRoute, pace: TimedPace
) -> StorageWork:
    """Return how long writing a file may take, on a route on which earlier jobs were timed."""
    guess = Guess.TIMED_IMPORTS if route.job is StorageJob.IMPORT else Guess.TIMED_JOBS
    if unread_bytes:
        guess = Guess.FILE_SIZE
    san = san_of(cluster, file)
    san_id = None if san is None else san.id
    low_seconds = file.file_bytes / pace.fast
    high_seconds = (file.file_bytes + unread_bytes) / pace.slow
    drive = _drive_key(cluster, file)
    return StorageWork(
        file.file_bytes, low_seconds, high_seconds, guess, san_id, file.volume, unread_bytes, route, drive=drive
    )


def copy_range(cluster: Cluster, vms: Iterable[VirtualMachine]) -> TimeRange | None:
    """Return how long the real cluster may take to copy the files of VMs, such as for an export. None: no guess."""
    works = [work for vm in vms if (work := copy_work(cluster, vm)) is not None]
    if not works:
        return None
    low_seconds = sum(work.low_seconds for work in works)
    high_seconds = sum(work.high_seconds for work in works)
    return _about_storage(cluster, TimeRange(low_seconds, low_seconds, high_seconds, _widest(works).guess), works)


def copy_work(cluster: Cluster, vm: VirtualMachine) -> StorageWork | None:
    """Return the work of copying all files of a VM. None: its time rests on no guess."""
    if not vm.disks:
        return None
    unread_bytes = max_unread_bytes(cluster, vm)
    known_bytes = sum(disk.file_bytes for disk in files(vm.snapshots, vm.disks).values())
    return storage_work(cluster, WorkKind.COPY, vm.disks[0], known_bytes, offloading.NO_OFFLOAD, unread_bytes)


def _speeds(
    cluster: Cluster,
    storage: San | NodeDrive | None,
    kind: WorkKind,
    offload: Offload,
    route: StorageRoute | None,
    crossings: int = 1,
) -> _Speeds:
    """Earlier and published copies have both read and written, so `crossings` only divides a known bandwidth."""
    gain = offload.gain if offload.is_inside_array else 1.0
    if storage is not None and storage.copy_speeds:
        speeds = speeds_without_odx(storage)
        margin = _MARGIN_OF_FEW if len(speeds) < _FEW_COPIES else _MARGIN_OF_MANY
        fastest = max(speeds) * _ZEROS_FASTER if kind is WorkKind.ZEROS else max(speeds)
        slowest = min(speeds)
        if route is not None and route.job is StorageJob.CLONE:
            slowest /= 2  # The lab copies the files once, but the real cluster exports them and imports them.
        return _Speeds(gain * slowest / margin, gain * fastest * margin, Guess.EARLIER_COPIES)
    if not isinstance(storage, San):
        return _Speeds(_SLOWEST_ZEROS, FASTEST_COPY, Guess.STORAGE_SPEED)
    san = storage
    if source_of(cluster, Input.STORAGE_SPEED, san).is_known:
        speed = gain * san.bytes_per_second / crossings
        return _Speeds(speed, speed, None)
    if san.is_pool:
        rate = max(path_bytes_per_second(cluster, node, san.id) for node in cluster.nodes) or san.bytes_per_second
        return _Speeds(rate / _POOL_SLOWER, rate * _FASTER_THAN_ASSUMED, Guess.STORAGE_SPEED)
    slow = SLOWEST_COPY
    if offload.is_inside_array:
        slow = _SLOWEST_ODX_COPY
    elif kind is WorkKind.ZEROS:
        slow = _SLOWEST_ZEROS
    fast = max(FASTEST_COPY, gain * san.bytes_per_second * _FASTER_THAN_ASSUMED)
    return _Speeds(slow, fast, Guess.STORAGE_SPEED)


def _include_timed_jobs(speeds: _Speeds, timed: Sequence[TimedJob], kind: WorkKind) -> _Speeds:
    """Return speeds that include those of the jobs on other routes of the same storage. They never get narrower."""
    jobs = telling_jobs(timed)
    if not jobs:
        return speeds
    # All work has to write, so any slow job counts. But an array may skip zeros, or offload only copies.
    slow = min(speeds.slow, min(job.bytes_per_second for job in jobs) / _MARGIN_OF_FEW)
    alike = (job for job in jobs if _work_kind_of(job) is kind)
    fast = max(speeds.fast, max((job.bytes_per_second for job in alike), default=0.0) * _MARGIN_OF_FEW)
    return _Speeds(slow, fast, speeds.guess or Guess.EARLIER_COPIES)


def _work_kind_of(job: TimedJob) -> WorkKind:
    return WorkKind.ZEROS if job.route.job is StorageJob.ZEROS else WorkKind.COPY


def may_be_offloaded(cluster: Cluster, kind: WorkKind, file: VirtualDisk, original: VirtualDisk | None) -> bool:
    """Return whether ReFS or ODX may do some work without sending its bytes, although the lab doesn't know of that."""
    on_refs = _seconds_if_unread_refs(cluster, kind, file, file.file_bytes)
    with_odx = _seconds_if_unknown_odx(cluster, kind, file, original, file.file_bytes)
    return on_refs is not None or with_odx is not None


def _seconds_if_unread_refs(cluster: Cluster, kind: WorkKind, file: VirtualDisk, size_bytes: int) -> float | None:
    """Return the time on ReFS, if the file system wasn't read and would matter."""
    if not offloading.has_fast_refs(cluster.profile) or not offloading.may_be_on_unread_refs(cluster, file):
        return None
    if kind is WorkKind.ZEROS:
        return offloading.metadata_seconds(size_bytes, offloading.REFS_ALLOCATED_BYTES_PER_SECOND)
    if kind is WorkKind.MERGE:
        return offloading.metadata_seconds(size_bytes, offloading.REFS_REMAPPED_BYTES_PER_SECOND)
    return None


def _seconds_if_unknown_odx(
    cluster: Cluster, kind: WorkKind, file: VirtualDisk, original: VirtualDisk | None, size_bytes: int
) -> float | None:
    """Return the time with ODX, if that isn't known and would matter."""
    san = san_of(cluster, file)
    comes_from_memory = kind in (WorkKind.SAVED_STATE, WorkKind.GUEST_WRITE)
    if san is None or source_of(cluster, RecordFact.ODX, san).is_known or comes_from_memory:
        return None
    if original is not None and san_of(cluster, original) is not san:
        return None  # An array only copies within itself.
    if file.volume is not None and cluster.volumes[file.volume].file_system is FileSystem.REFS:
        return None
    if kind is WorkKind.ZEROS:
        return offloading.metadata_seconds(size_bytes, offloading.ODX_ZEROED_BYTES_PER_SECOND)
    if san.copy_speeds:
        return None  # The earlier copies already used ODX, if the array has it.
    return size_bytes / (san.bytes_per_second * offloading.ODX_COPY_GAIN)


# Live migration


def is_migration_speed_known(cluster: Cluster, transport: Transport) -> bool:
    """Return whether the times of live migrations were entered, or calibrated with this transport."""
    source = source_of(cluster, Input.MIGRATION_SPEED)
    if source is Source.ENTERED:
        return True
    return source is not Source.ASSUMED and cluster.past_migrations.transport in (None, transport)


def unmeasured_speed_text(cluster: Cluster, tasks: Iterable[Task]) -> str:
    """Return the sentence that live migrations are faster than any published one. Empty: they aren't."""
    transport = transport_of(cluster)
    if cluster.sources.is_recorded and is_migration_speed_known(cluster, transport):
        return ""
    if not any(_is_beyond_published(cluster, task) for task in tasks):
        return ""
    return f"The speed above {format_link_speed(_fastest_published(transport))} is an estimate."


def _fastest_published(transport: Transport) -> float:
    if transport is Transport.SMB:
        return _MEASURED_OVER_SMB
    return _MEASURED_OVER_TCP


def _is_beyond_published(cluster: Cluster, task: Task) -> bool:
    if task.kind is not TaskKind.LIVE_MIGRATION or task.result is None:
        return False
    published = _fastest_published(transport_of(cluster))
    passes = task.result.memory_passes[:1]
    return any(first.sent_bytes > published * in_seconds(first.ended_ns - first.started_ns) for first in passes)


def _links_of(cluster: Cluster, task: Task) -> list[Link]:
    if task.network is None:
        return []
    keys = ((task.source, task.network), (task.target, task.network))
    return [cluster.links[key] for key in keys if key in cluster.links]


def range_of_moves(cluster: Cluster, moves: Sequence[PlannedMove], seconds: float) -> TimeRange | None:
    """Return the range of some moves of a plan, which take `seconds` together."""
    tasks = [move.task for move in moves if move.task is not None]
    if len(tasks) < len(moves):
        estimates = (
            ForecastMove(move.vm, move.seconds, move.blackout_seconds, move.source, move.target) for move in moves
        )
        return with_own_records(cluster, estimates, seconds, planned_range(cluster, seconds))
    return time_range_of(cluster, tasks, seconds)


def planned_range(cluster: Cluster, seconds: float) -> TimeRange | None:
    """Return the range of live migrations that weren't simulated, so that their network isn't known."""
    if not seconds or is_migration_speed_known(cluster, transport_of(cluster)):
        return None
    high_seconds = seconds * MIGRATION_FACTOR
    unread_networks = {network for (_, network), link in cluster.links.items() if _is_unread(cluster, link)}
    if unread_networks >= cluster.networks.keys():
        return TimeRange(seconds, seconds / _UNREAD_LINK_FASTER, high_seconds, Guess.LINK_SPEED)
    return TimeRange(seconds, seconds / MIGRATION_FACTOR, high_seconds, Guess.MIGRATION_SPEED)


def _unread_links(cluster: Cluster, tasks: Iterable[Task]) -> list[Link]:
    links = {link.key: link for task in tasks for link in _links_of(cluster, task)}
    return [link for link in links.values() if _is_unread(cluster, link)]


def _is_like_peers(cluster: Cluster, unread: Link) -> bool:
    """Return whether another node is known to have the speed that is assumed for a link."""
    peers = (link for link in cluster.links.values() if link.network == unread.network)
    return any(link.bytes_per_second == unread.bytes_per_second and not _is_unread(cluster, link) for link in peers)


def _is_unread(cluster: Cluster, link: Link) -> bool:
    return source_of(cluster, Input.LINK_SPEED, link).is_guess


# Whole jobs


def time_range_of(cluster: Cluster, tasks: Iterable[Task], seconds: float) -> TimeRange | None:
    """Return the range of a job that took `seconds` in the simulation, with these tasks. None: one time will do."""
    if not has_time_ranges(cluster):
        return None
    ended = [task for task in tasks if task.ended_ns is not None]
    moves = (
        ForecastMove(task.vm, busy_seconds((task,)), task.result.blackout_seconds, task.source, task.target)
        for task in ended
        if task.kind is TaskKind.LIVE_MIGRATION and task.result is not None
    )
    return with_own_records(cluster, moves, seconds, _range_of_guesses(cluster, ended, seconds))


def _range_of_guesses(cluster: Cluster, ended: Sequence[Task], seconds: float) -> TimeRange | None:
    works = [work for task in ended for work in task.storage_work]
    parts = [part for part in (_storage_part(ended, works), _migration_part(cluster, ended)) if part is not None]
    if not parts:
        return None
    high_seconds = seconds + sum(part.high_seconds - part.seconds for part in parts)
    # The parts may have run side by side, so their savings don't always add up.
    saved_seconds = sum(part.seconds - part.low_seconds for part in parts)
    low_seconds = min(seconds, max(seconds - saved_seconds, *(part.low_seconds for part in parts)))
    is_assumed = any(copies_stand_in(cluster, task) or _compresses_on_stand_in(cluster, task) for task in ended)
    if not is_assumed and high_seconds - low_seconds <= max(_SAME_SHARE * seconds, _SAME_SECONDS):
        return None
    guess = max(parts, key=lambda part: part.high_seconds - part.low_seconds).guess
    size_bytes = sum(work.size_bytes for work in works)
    time_range = TimeRange(seconds, low_seconds, high_seconds, guess, size_bytes=size_bytes, is_assumed=is_assumed)
    if guess in (Guess.MIGRATION_SPEED, Guess.LINK_SPEED):
        return time_range
    return _about_storage(cluster, time_range, works)


def _about_storage(cluster: Cluster, time_range: TimeRange, works: Sequence[StorageWork]) -> TimeRange:
    """Return a range with the storage that its guess is about."""
    widest = _widest(works)
    return replace(
        time_range,
        san=widest.san,
        storage=_storage_name(cluster, widest),
        size_bytes=sum(work.size_bytes for work in works),
        volume=widest.volume,
        unread_bytes=sum(work.unread_bytes for work in works),
        depends_on_odx=widest.depends_on_odx,
        drive=widest.drive,
    )


def copies_stand_in(cluster: Cluster, task: Task) -> bool:
    """Return whether the lab has made up how much a task copies or writes."""
    # A clone may not exist yet.
    original = None if task.origin is None else task.origin.vm
    vm = cluster.vms.get(task.vm if original is None else original)
    if vm is None:
        return False
    if task.kind in _COPY_DISKS:
        has_unread_file = source_of(cluster, RecordFact.FILE_SIZES, vm).is_guess
        return has_unread_file and source_of(cluster, Input.DISK_SIZES, vm).is_stand_in
    return task.kind in _COPY_MEMORY and source_of(cluster, Input.VM_MEMORY, vm).is_stand_in


def _compresses_on_stand_in(cluster: Cluster, task: Task) -> bool:
    """Return whether the lab has made up the processors that limit a live migration on a fast link."""
    if task.kind is not TaskKind.LIVE_MIGRATION or transport_of(cluster) is not Transport.COMPRESSION:
        return False
    source = cluster.nodes.get(task.source)
    return source is not None and source_of(cluster, Input.NODE_PROCESSORS, source).is_stand_in


def range_of_task(cluster: Cluster, task: Task) -> TimeRange | None:
    """Return the range of one simulated task, without the wait for its turn."""
    return time_range_of(cluster, (task,), busy_seconds((task,)))


def _storage_name(cluster: Cluster, work: StorageWork) -> str:
    if work.drive in cluster.node_drives:
        return drive_title(cluster, cluster.node_drives[work.drive])
    if work.san is None:
        return "the host's drive" if cluster.is_standalone else "the node's own disk"
    san = cluster.sans[work.san]
    is_of_volume = work.guess in (Guess.FILE_SYSTEM, Guess.TIMED_JOBS, Guess.TIMED_IMPORTS)
    # Once a job was timed, only the speed on other routes is unknown.
    is_of_volume |= work.guess is Guess.STORAGE_SPEED and bool(san.timed_jobs)
    if is_of_volume and work.volume in cluster.volumes:
        return cluster.volumes[work.volume].name
    return san.name


def _widest(works: Sequence[StorageWork]) -> StorageWork:
    return max(works, key=lambda work: work.high_seconds - work.low_seconds)


def _storage_part(tasks: Sequence[Task], works: Sequence[StorageWork]) -> _Part | None:
    """Return the part of a job that works on storage. Tasks that run at once share it, so their times add up."""
    if not works:
        return None
    seconds = busy_seconds([task for task in tasks if task.storage_work])
    low_seconds = min(seconds, sum(work.low_seconds for work in works))
    high_seconds = max(seconds, sum(work.high_seconds for work in works))
    return _Part(seconds, low_seconds, high_seconds, _widest(works).guess)


def _migration_part(cluster: Cluster, tasks: Sequence[Task]) -> _Part | None:
    migrations = [task for task in tasks if task.kind is TaskKind.LIVE_MIGRATION]
    if not migrations:
        return None
    unread = _unread_links(cluster, migrations)
    are_like_peers = bool(unread) and all(_is_like_peers(cluster, link) for link in unread)
    # Where no link was read, the measured times already stand for all of them.
    if is_migration_speed_known(cluster, transport_of(cluster)) and not are_like_peers:
        return None
    seconds = busy_seconds(migrations)
    factor = MIGRATION_FACTOR
    if any(_is_beyond_published(cluster, task) for task in migrations):
        factor = _UNMEASURED_MIGRATION_FACTOR
    if are_like_peers:
        return _Part(seconds, seconds / MIGRATION_FACTOR, seconds * factor, Guess.LINK_SPEED)
    if unread:
        # A faster link doesn't shorten the setup.
        low_seconds = max(seconds / _UNREAD_LINK_FASTER, max(map(_setup_seconds, migrations)) / factor)
        return _Part(seconds, low_seconds, seconds * factor, Guess.LINK_SPEED)
    return _Part(seconds, seconds / MIGRATION_FACTOR, seconds * factor, Guess.MIGRATION_SPEED)


def _setup_seconds(task: Task) -> float:
    if task.result is None or not task.result.memory_passes:
        return 0.0
    return in_seconds(task.result.memory_passes[0].started_ns - (task.started_ns or task.asked_ns))


def busy_seconds(tasks: Sequence[Task]) -> float:
    """Return how long at least one of the tasks ran."""
    spans = sorted((task.started_ns or task.asked_ns, task.ended_ns or task.asked_ns) for task in tasks)
    busy_ns = until_ns = 0
    for start_ns, end_ns in spans:
        busy_ns += max(0, end_ns - max(start_ns, until_ns))
        until_ns = max(until_ns, end_ns)
    return in_seconds(busy_ns)
