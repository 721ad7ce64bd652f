"""Upgrades a saved simulation to today's format, and checks it before `saved_world.restore` builds a world from it.

A field with a default can be added without any of this, because older saved states simply get the default. Any other
change to a saved state's contents (a field's name, type or meaning, or a new field without a default) needs a step, or
existing labs would no longer open:

1. Raise `FORMAT` by one.
2. Write a function that converts the previous format to the new one. It gets the whole saved state as plain data:
   dictionaries keyed by field name, lists, numbers, text and bytes, just as `saved_world.py` and the records of
   `hvgui/cluster` were written then. It edits the data in place, and must not use current types, which will change.
3. Add it to `STEPS` under the format that it converts from. Leave the existing steps unchanged. What needs the rules
   goes into `COMPLETIONS` instead, which get the restored world. A fact that an import didn't store becomes a gap.
4. `tests/lab/compatibility/test_released_labs.py` opens labs in earlier formats. Add a lab in the outgoing format.

A saved state may come from an untrusted file. Data that passes these checks can be run. Anything else is refused with a
message before any object is built from it.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from collections.abc import Set as AbstractSet
from itertools import chain
from typing import Any, Protocol

import msgspec

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.rules.consistency import (
    is_valid_curve,
    is_valid_stream,
    node_drive_errors,
    out_of_range,
    pool_inconsistencies,
)
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.cluster_service.joining import NodeDue
from hvgui.engine.physics.clients import Player
from hvgui.engine.physics.precopy import Blackout, Precopy
from hvgui.engine.saving.format_1.completing import complete_world
from hvgui.engine.saving.format_1.records import convert_records
from hvgui.engine.state.agenda import AgendaEntry, Item
from hvgui.engine.state.procedure import Procedure, ProcedureDue
from hvgui.engine.state.streams import StreamDue
from hvgui.engine.state.world import PlainState, World

FORMAT = 2
"""The saved state format that this hvgui writes."""

Plain = dict[str, Any]
"""A saved state as plain data."""

STEPS: dict[int, Callable[[Plain], None]] = {1: convert_records}
"""The conversion from each older format to the next."""
COMPLETIONS: dict[int, Callable[[World], None]] = {1: complete_world}
"""What is left to do in a restored world that was saved in this format or an older one."""

_MAX_ROWS = 2**22
_MAX_NS = 2**62
_MAX_FIGURE = 2.0**50
"""Limits far above any real value. They keep damaged numbers from overflowing, or from making huge tables."""


class _Header(msgspec.Struct):
    """Only the format number of saved data."""

    format: int


_HEADER_DECODER = msgspec.msgpack.Decoder(_Header)


def in_our_format(data: bytes) -> bytes:
    """Convert data of any older format. Raises ValueError with a message for the user, or msgspec.DecodeError."""
    number = _HEADER_DECODER.decode(data).format
    if number == FORMAT:
        return data
    if number > FORMAT:
        raise ValueError(
            f"The saved state has format {number}, and this version of hvgui supports formats up to {FORMAT}. "
            "Update hvgui to open it."
        )
    if any(older not in STEPS for older in range(number, FORMAT)):
        raise ValueError(f"The saved state is damaged: format {number} doesn't exist.")
    plain: Plain = msgspec.msgpack.decode(data)
    for older in range(number, FORMAT):
        try:
            STEPS[older](plain)
        except (LookupError, TypeError, ValueError, AttributeError, ArithmeticError) as error:
            raise ValueError(f"The saved state is damaged: it doesn't match format {older} ({error!r}).") from error
        plain["format"] = older + 1
    return msgspec.msgpack.encode(plain)


def complete_migration(world: World, data: bytes) -> None:
    """Finish converting a world that was restored from this data."""
    saved_format = _HEADER_DECODER.decode(data).format
    for older, complete in COMPLETIONS.items():
        if saved_format <= older:
            complete(world)


class FlowRecord(Protocol):
    """A data transfer as it is saved."""

    @property
    def row(self) -> int:
        """Return the transfer's row."""

    @property
    def owner(self) -> int:
        """Return the ID of its task, or ~ID of the VM for a video stream."""


class ContradictionError(ValueError):
    """Raised for inconsistent data. The message is a sentence."""

    def __init__(self, what: str) -> None:
        super().__init__(f"The saved state contradicts itself: {what}.")


# The checks. Each raises `ContradictionError`.
def check_ids(cluster: ClusterRecord) -> None:
    """Check that IDs aren't too large, because tables have a row for each."""
    ids = [*(vm.id for vm in cluster.vms), *(node.id for node in cluster.nodes)]
    last = (cluster.last_vm_id, cluster.last_node_id)
    are_ids_valid = all(0 <= object_id < _MAX_ROWS for object_id in ids)
    if not are_ids_valid or not all(-1 <= last_id < _MAX_ROWS for last_id in last):
        raise ContradictionError("an id is out of range")


def check_clock(now_ns: int, tick: int, agenda: Iterable[Item]) -> None:
    """Check the clock, and that nothing is scheduled in the past."""
    if not (0 <= now_ns < _MAX_NS and tick * NANOSECONDS <= now_ns <= (tick + 1) * NANOSECONDS):
        raise ContradictionError("its clock doesn't match its seconds")
    if any(not now_ns <= due_ns < _MAX_NS for due_ns, *_ in agenda):
        raise ContradictionError("its agenda contains past events")


def check_references(cluster: ClusterRecord) -> None:
    """Check that owners, disks, volumes, links and tasks exist."""
    nodes = {node.id for node in cluster.nodes}
    networks = {network.id for network in cluster.networks}
    luns = {lun.id for lun in cluster.luns}
    volumes = {volume.id for volume in cluster.volumes}
    sans = {san.id for san in cluster.sans}
    vms = {vm.id for vm in cluster.vms}
    _check_exist("a VM's owner", (vm.owner for vm in cluster.vms), nodes)
    _check_exist("a VM's home", (vm.fails_back_to for vm in cluster.vms if vm.fails_back_to is not None), nodes)
    _check_exist("a link's node", (link.node for link in cluster.links), nodes)
    _check_exist("a link's network", (link.network for link in cluster.links), networks)
    _check_exist("a LUN's SAN", (lun.san for lun in cluster.luns), sans)
    _check_exist("a volume's LUN", (volume.lun for volume in cluster.volumes), luns)
    disks = [disk for vm in cluster.vms for disk in vm.disks]
    _check_exist("a disk's volume", (disk.volume for disk in disks if disk.volume is not None), volumes)
    _check_exist("a disk's LUN", (disk.lun for disk in disks if disk.lun is not None), luns)
    folders = [folder for vm in cluster.vms for folder in vm.folders]
    _check_exist("a folder's volume", (folder.volume for folder in folders if folder.volume is not None), volumes)
    _check_exist("a folder's LUN", (folder.lun for folder in folders if folder.lun is not None), luns)
    _check_exist("a task's VM", (task.vm for task in cluster.tasks), vms)
    _check_exist("a task's node", (node for task in cluster.tasks for node in (task.source, task.target)), nodes)


def check_snapshots(cluster: ClusterRecord) -> None:
    """Check that the snapshots of every VM form a tree."""
    volumes = {volume.id for volume in cluster.volumes}
    luns = {lun.id for lun in cluster.luns}
    for vm in (vm for vm in cluster.vms if vm.snapshots or vm.current_snapshot):
        ids = {snapshot.id for snapshot in vm.snapshots}
        are_ordered = all(0 <= snapshot.parent < snapshot.id <= vm.last_snapshot for snapshot in vm.snapshots)
        if len(ids) != len(vm.snapshots) or not are_ordered:
            raise ContradictionError(f"the snapshots of {vm.name} don't form a tree")
        _check_exist(
            "the snapshot below another", (snapshot.parent for snapshot in vm.snapshots if snapshot.parent), ids
        )
        if vm.current_snapshot:
            _check_exist("the snapshot below Now", [vm.current_snapshot], ids)
        disks = [*vm.disks, *vm.checkpoint_disks]
        _check_exist("a frozen disk's volume", (disk.volume for disk in disks if disk.volume is not None), volumes)
        _check_exist("a frozen disk's LUN", (disk.lun for disk in disks if disk.lun is not None), luns)
        sizes = [size for disk in disks for size in (disk.size_bytes, disk.file_bytes, disk.rewritten_bytes)]
        sizes += [snapshot.memory_bytes for snapshot in vm.snapshots]
        startups = (snapshot.memory.settings.startup_bytes for snapshot in vm.snapshots)
        if not all(0 <= size < _MAX_FIGURE for size in sizes) or not all(0 < size < _MAX_FIGURE for size in startups):
            raise ContradictionError(f"a size in the snapshots of {vm.name} is out of range")


def check_figures(cluster: ClusterRecord) -> None:
    """Check that durations and periods are valid numbers."""
    profile = cluster.profile
    parts = (profile.timings, profile.pass_rule)
    figures = [value for part in parts for value in msgspec.structs.astuple(part) if isinstance(value, int | float)]
    figures += [profile.tcp_timeout_seconds, profile.guest_cluster_timeout_seconds]
    # A comparison with NaN is false too.
    if not all(0 <= figure < _MAX_FIGURE for figure in figures):
        raise ContradictionError("a value of its profile is out of range")
    for vm in cluster.vms:
        fields = out_of_range(vm)
        if fields:
            verb = "are" if " or " in fields else "is"
            raise ContradictionError(f"{fields} {verb} out of range")


def check_seed(seed: int) -> None:
    """Check the seed of random values."""
    if not 0 <= seed < 2**64:
        raise ContradictionError("its seed is out of range")


def check_players(players: Iterable[Player], now_ns: int) -> None:
    """Check the state of video streams."""
    for player in players:
        figures = (player.buffer_seconds, player.delivered_bytes_per_second, player.ended_stall_seconds)
        moments = (player.since_ns, player.stalled_since_ns)
        if not (
            all(0 <= figure < _MAX_FIGURE for figure in figures)
            and is_valid_stream(player.video)
            and all(0 <= moment <= now_ns for moment in moments)
        ):
            raise ContradictionError("the values of a stream are out of range")


def check_under_way(
    cluster: ClusterRecord,
    procedures: Sequence[Procedure],
    plain: PlainState,
    flows: Sequence[FlowRecord],
    redirected: AbstractSet[tuple[int, int]],
) -> None:
    """Check that every task has a procedure, and every data transfer an owner."""
    tasks = {task.id for task in cluster.tasks}
    vms = {vm.id for vm in cluster.vms}
    by_task = {procedure.task: procedure for procedure in procedures}
    if len(by_task) != len(procedures) or set(by_task) != tasks:
        raise ContradictionError("its tasks don't match its procedures")
    _check_exist("the task of a VM", (vm.task for vm in cluster.vms if vm.task is not None), tasks)
    _check_exist("a stream's VM", plain.streams, vms)
    _check_exist("a procedure's VM", (procedure.vm for procedure in procedures), vms)
    _check_exist("a recovery's VM", (recovery.task.vm for recovery in plain.recoveries.values()), vms)
    nodes = {node.id for node in cluster.nodes}
    ends = (node for procedure in procedures for node in (procedure.source, procedure.target))
    _check_exist("a procedure's node", ends, nodes)
    _check_migrations(cluster, procedures)
    rows = {(_flow_of(procedure), int(task)) for task, procedure in by_task.items()}
    rows |= {(stream.flow, ~int(vm)) for vm, stream in plain.streams.items()} | redirected
    owned = {(row, owner) for row, owner in rows if row is not None}
    if owned != {(flow.row, flow.owner) for flow in flows}:
        raise ContradictionError("its flows don't match their owners")


def _check_migrations(cluster: ClusterRecord, procedures: Sequence[Procedure]) -> None:
    """Check the blackouts, sizes and networks of those procedures that have any."""
    networks = []
    for procedure in procedures:
        blackout = getattr(procedure, "blackout", None)
        if isinstance(blackout, Blackout):
            times = (blackout.storage_handover_seconds, blackout.resume_seconds, blackout.arp_seconds)
            if not all(0 <= seconds < _MAX_FIGURE for seconds in times):
                raise ContradictionError("the blackout of a migration is out of range")
        copy = getattr(procedure, "copy", None)
        if isinstance(copy, Precopy):
            sizes = (copy.planned_bytes, copy.sent_before_bytes, copy.course.zero_pages)
            if not all(abs(size) < 2.0**80 for size in sizes):
                raise ContradictionError("the data that a migration has sent is out of range")
        network = getattr(procedure, "network", None)
        if network is not None:
            networks.append(network)
    _check_exist("the network of a migration", networks, (network.id for network in cluster.networks))


def check_storage(cluster: ClusterRecord, plain: PlainState, redirected: Iterable[tuple[NodeId, VolumeId]]) -> None:
    """Check that storage refers to objects that exist, and that its counters and speeds are valid."""
    if inconsistency := next(chain(pool_inconsistencies(cluster), node_drive_errors(cluster)), ""):
        raise ContradictionError(inconsistency[0].lower() + inconsistency[1:].removesuffix("."))
    nodes = {node.id for node in cluster.nodes}
    sans = {san.id for san in cluster.sans}
    luns = {lun.id for lun in cluster.luns}
    volumes = {volume.id for volume in cluster.volumes}
    vms = {vm.id for vm in cluster.vms}

    # Owners, paths and detached disks
    owners = [*(volume.coordinator for volume in cluster.volumes), *(volume.moving_to for volume in cluster.volumes)]
    owners += [*(lun.owner for lun in cluster.luns), *(lun.moving_to for lun in cluster.luns)]
    _check_exist("a volume's or LUN's node", (owner for owner in owners if owner is not None), nodes)
    _check_exist("a path's node", (path.node for path in cluster.paths), nodes)
    _check_exist("a path's SAN", (path.san for path in cluster.paths), sans)
    detached_disks = [detached.disk for detached in cluster.detached_disks]
    _check_exist(
        "a detached disk's volume", (disk.volume for disk in detached_disks if disk.volume is not None), volumes
    )
    _check_exist("a detached disk's LUN", (disk.lun for disk in detached_disks if disk.lun is not None), luns)

    # VMs that wait or boot
    _check_exist("a VM that waits for its disk", [*plain.waiting_for_disk, *plain.pending.changed_vms], vms)
    _check_exist("a VM that makes room", plain.preempted, vms)
    _check_exist("a task that boots a VM", plain.boots, {task.id for task in cluster.tasks})
    on_nodes = Counter(node for node, _ in plain.boots.values())
    from_sans = Counter(san for _, san in plain.boots.values())
    # A Counter treats missing keys as 0, and either side may omit them.
    if on_nodes != Counter(plain.boots_on) or from_sans != Counter(plain.boots_from):
        raise ContradictionError("the VMs that boot are counted wrongly")

    # The pool
    _check_exist("a node that brings drives", plain.bringing_drives, nodes)
    _check_exist(
        "a volume of the pool that is written", plain.pool_writes, {volume.lun for volume in cluster.pool.volumes}
    )
    if not all(0 <= figure < _MAX_FIGURE for written in plain.pool_writes.values() for figure in written):
        raise ContradictionError("what is written to its pool is out of range")

    # Moves and redirected access
    _check_exist("a volume that moves", plain.volume_moves, volumes)
    _check_exist("a LUN that moves", [*plain.lun_moves, *plain.pending.changed_luns], luns)
    ways = list(redirected)
    _check_exist("a redirected node", (node for node, _ in ways), nodes)
    _check_exist("a redirected volume", (volume for _, volume in ways), volumes)

    # Loads and speeds
    if not set(plain.background) <= sans or not all(0 <= figure < _MAX_FIGURE for figure in plain.background.values()):
        raise ContradictionError("the disk load of other guests is out of range")
    figures = [*(path.bytes_per_second for path in cluster.paths)]
    figures += [figure for san in cluster.sans for figure in (san.bytes_per_second, san.iops, san.latency_seconds)]
    if not all(0 <= figure < _MAX_FIGURE for figure in figures):
        raise ContradictionError("a value of its storage is out of range")


def check_silence(cluster: ClusterRecord, missing: dict[NodeId, int], now_ns: int) -> None:
    """Check the times at which nodes started missing heartbeats."""
    since = {node.id: node.silent_since_ns for node in cluster.nodes if node.silent_since_ns is not None}
    contradicts = any(missing.get(node) != moment for node, moment in since.items())
    if contradicts or not all(0 <= moment <= now_ns for moment in missing.values()):
        raise ContradictionError("the first missed heartbeat has an invalid time")


def check_membership(cluster: ClusterRecord, watched: Iterable[NodeId]) -> None:
    """Check the settings of heartbeats, maintenance, random failures and failover."""
    _check_exist("a node that is watched", watched, {node.id for node in cluster.nodes})
    heartbeat = cluster.heartbeat
    delays = (heartbeat.same_subnet_delay_ms, heartbeat.cross_subnet_delay_ms, heartbeat.cross_site_delay_ms)
    thresholds = (heartbeat.same_subnet_threshold, heartbeat.cross_subnet_threshold, heartbeat.cross_site_threshold)
    if not all(0 < delay < _MAX_ROWS for delay in delays) or not all(0 < threshold <= 1000 for threshold in thresholds):
        raise ContradictionError("its heartbeat settings are out of range")
    losses = [
        *(link.heartbeat_loss for link in cluster.links),
        *(network.heartbeat_loss for network in cluster.networks),
    ]
    if not all(0 <= loss <= 1 for loss in losses):
        raise ContradictionError("a share of lost heartbeats is out of range")
    _check_plan(cluster)
    chaos = cluster.chaos
    are_rates_valid = 0 <= chaos.faults_per_hour <= _MAX_ROWS and 0 <= chaos.mended_after_seconds < _MAX_ROWS
    if not (are_rates_valid and 0 <= chaos.seed < 2**64 and 0 <= chaos.last_fault < _MAX_NS):
        raise ContradictionError("its random failures are out of range")
    figures = [figure for vm in cluster.vms for figure in (vm.start_delay_seconds, vm.failover.period_hours)]
    if not all(0 <= figure < _MAX_ROWS for figure in figures):
        raise ContradictionError("a failover policy is out of range")


def _check_plan(cluster: ClusterRecord) -> None:
    plan = cluster.maintenance
    named = (*plan.nodes, *plan.done, *(turn.node for turn in plan.turns))
    _check_exist("a node of the plan", named, {node.id for node in cluster.nodes})
    times = (plan.offline_seconds, plan.install_seconds, plan.restart_seconds or 0, plan.restart_limit_seconds or 0)
    is_in_range = all(0 <= seconds < _MAX_ROWS for seconds in times) and 0 <= plan.spread < 1 <= plan.at_once
    if not is_in_range or not 0 <= plan.began_ns < _MAX_NS:
        raise ContradictionError("its maintenance plan is out of range")


def check_earlier_loads(cluster: ClusterRecord, plain: PlainState, tick: int) -> None:
    """Check the changes of guests that load balancing remembers. Their VMs and nodes may have been removed since."""
    last_vm = max([cluster.last_vm_id, *(vm.id for vm in cluster.vms)])
    for vm, earlier in plain.earlier_loads.items():
        are_valid = all(
            entry.last_second <= tick
            and 0 <= entry.running_vcpus < _MAX_ROWS
            and (entry.curve is None or is_valid_curve(entry.curve))
            for entry in earlier
        )
        if not (earlier and are_valid and 0 <= vm <= last_vm):
            raise ContradictionError("the earlier load of a VM is out of range")


def check_entries(entries: Iterable[AgendaEntry], cluster: ClusterRecord, plain: PlainState) -> None:
    """Check that scheduled events refer to existing VMs and nodes."""
    vms = {vm.id for vm in cluster.vms}
    nodes = {node.id for node in cluster.nodes}
    _check_exist("a halted VM", (*plain.halted, *plain.unreachable), vms)
    _check_exist("a node that boots", plain.booting_nodes, nodes)
    for entry in entries:
        lacks_node = isinstance(entry, NodeDue) and entry.node not in nodes
        has_bad_stamp = isinstance(entry, StreamDue | ProcedureDue) and entry.stamp < 0
        if lacks_node or has_bad_stamp:
            raise ContradictionError("its agenda refers to something that is missing")


def _flow_of(procedure: Procedure) -> int | None:
    flow: int | None = getattr(procedure, "flow", None)
    return flow


def _check_exist(subject: str, wanted: Iterable[int], existing: Iterable[int]) -> None:
    missing = set(wanted).difference(existing)
    if missing:
        raise ContradictionError(f"{subject} (number {min(missing)}) is missing")
