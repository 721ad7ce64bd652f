"""Encodes light readings: a whole one (the base) at least every half hour, and the others as differences from it.

So a row can be read with only its base, which is stored twice.

States, owners, jobs and free space come back exactly. Loads are rounded: those of nodes by up to 0.4 %, and of a VM the
memory by 0.2 %, the processor by 1.6 % and the disks by 3.2 %. A VM's loads are stored every 20 seconds, and the
readings between repeat them. They are stored at once when its state or owner changes or they become known or unknown,
and in every reading while a job works on it. Totals and averages are made before that, from every reading.
"""

import copy
from collections.abc import Sequence

import msgspec
import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.tasks import TaskState
from hvgui.exchange.recording.live_readings import (
    JobReading,
    LightReading,
    LoggedMigration,
    MeasuredLoads,
    NodeReading,
    VmReading,
    VolumeReading,
)
from hvgui.exchange.recording.load_encoding import Codes, pack_codes, places, unpack_codes
from hvgui.exchange.recording.rows import VERSION, Row, RowKind, encoded
from hvgui.exchange.recording.samples import (
    NODE_GUEST_MEMORY,
    NODE_PRECISION,
    TOTAL_PRECISION,
    VM_CPU,
    VM_PRECISION,
    Hosts,
    Sample,
    has_host_shares,
    sample_of,
    without_vm_cpu,
)
from hvgui.exchange.recording.source import ReadingOrigin

BASE_EVERY_MS = 1_800_000
VM_LOADS_EVERY_MS = 20_000
_MAX_EDITS_PER_BASE = 3
"""A new base is written once the differences add up to this many times its size, because each row repeats them."""
_UNKNOWN_CODES = VM_PRECISION.codes(np.full((VM_PRECISION.rows, 1), np.nan, np.float32))

Run = tuple[int, int]
"""A run of items that are copied from the old list: its start and its length."""


class ReadingDifference(msgspec.Struct, array_like=True, omit_defaults=True, gc=False):
    """What the row of a light reading holds. None: as in the base."""

    before_ms: int
    """How long ago the reading before it was, which shows whether one is missing. 0: this is a base."""
    cluster_answers: bool
    witness_is_online: bool | None
    node_loads: bytes
    totals: bytes
    free_bytes: list[int | None] | None
    vm_places: list[int] | None
    """The VMs whose loads follow. None: all of them."""
    vm_loads: bytes
    nodes: list[Run | NodeReading] | None
    vms: list[Run | VmReading] | None
    volumes: list[Run | VolumeReading] | None
    jobs: list[Run | JobReading] | None
    logged: tuple[LoggedMigration, ...]
    origin: ReadingOrigin | None
    """Each base repeats it, so that no damage makes a practice cluster look real."""
    version: int = 1


_DECODER = msgspec.msgpack.Decoder(ReadingDifference, strict=False)


def _edits[T: (NodeReading, VmReading, VolumeReading, JobReading)](
    old: tuple[T, ...], new: tuple[T, ...]
) -> list[Run | T] | None:
    """Return the new items as runs of old ones and added ones, or None if nothing has changed."""
    if old == new:
        return None
    old_indexes = {item: index for index, item in enumerate(old)}
    edits: list[Run | T] = []
    for item in new:
        place = old_indexes.get(item)
        last = edits[-1] if edits else None
        if place is None:
            edits.append(item)
        elif isinstance(last, tuple) and place == _end_of(last):
            start, length = last
            edits[-1] = (start, length + 1)
        else:
            edits.append((place, 1))
    return edits


def _end_of(run: Run) -> int:
    start, length = run
    return start + length


def _edited[T: (NodeReading, VmReading, VolumeReading, JobReading)](
    old: tuple[T, ...], edits: Sequence[Run | T] | None
) -> tuple[T, ...]:
    if edits is None:
        return old
    new: list[T] = []
    for edit in edits:
        if isinstance(edit, tuple):
            start, length = edit
            new += old[start : start + length]
        else:
            new.append(edit)
    return tuple(new)


class _CodecState:
    """The state after a base and the rows since. The writer and the reader update theirs in the same way."""

    def __init__(self) -> None:
        self.time_ms = 0
        self.nodes: tuple[NodeReading, ...] = ()
        self.vms: tuple[VmReading, ...] = ()
        self.volumes: tuple[VolumeReading, ...] = ()
        self.jobs: tuple[JobReading, ...] = ()
        self.free_bytes: list[int | None] = []
        self.vm_ids: tuple[str, ...] = ()
        self.owners: tuple[str, ...] = ()
        self.vm_codes: Codes = np.zeros((VM_PRECISION.rows, 0), np.int32)
        self.base_codes: Codes = self.vm_codes
        """The loads that the same VMs have in the base."""

    def set_vms(self, vms: tuple[VmReading, ...], base: _CodecState) -> None:
        """Replace the list of VMs. Each keeps its loads."""
        ids = tuple(vm.id for vm in vms)
        if ids != self.vm_ids:
            self.vm_codes = self._codes_of(ids)
            self.base_codes = base._codes_of(ids)
            self.vm_ids = ids
        self.vms = vms
        self.owners = tuple(vm.node for vm in vms)

    def fix_as_base(self) -> _CodecState:
        """Return a snapshot of this state as the new base. Later loads are stored relative to it."""
        base = copy.copy(self)
        self.base_codes = base.vm_codes = self.vm_codes.copy()
        return base

    def _codes_of(self, ids: tuple[str, ...]) -> Codes:
        with_new = np.hstack((self.vm_codes, np.zeros((VM_PRECISION.rows, 1), np.int32)))
        return with_new[:, places(ids, self.vm_ids)]


class ReadingWriter:
    """Makes the rows of light readings."""

    def __init__(self, origin: ReadingOrigin) -> None:
        self._origin = origin
        self._stored = _CodecState()
        self._base = _CodecState()
        self._vm_edits: list[Run | VmReading] | None = None
        self._edit_bytes_left = 0
        self._hosts: Hosts | None = None
        self._base_ms: int | None = None
        self._vm_loads_ms = 0

    def row(self, reading: LightReading) -> tuple[Row, Sample]:
        """Return the row of the next reading, and its loads as they were measured."""
        time_ms = reading.time_ms
        base_ms = self._base_ms
        # If this reading turns out to be malformed, the next one mustn't build on it.
        self._base_ms = None
        if base_ms is None or time_ms // BASE_EVERY_MS != base_ms // BASE_EVERY_MS or self._edit_bytes_left < 0:
            base_ms = time_ms
            self._forget_base()
        stored = self._stored
        base = self._base
        is_base = base_ms == time_ms
        volumes = tuple(replace(volume, free_bytes=None) for volume in reading.volumes)
        free_bytes = [volume.free_bytes for volume in reading.volumes]
        vm_changes = _edits(stored.vms, reading.vms)
        if vm_changes is not None:
            stored.set_vms(reading.vms, base)
            self._vm_edits = _edits(base.vms, reading.vms)
        if self._hosts is None or vm_changes is not None or stored.nodes != reading.nodes:
            self._hosts = Hosts(reading)
        sample = sample_of(reading, stored.vm_ids, stored.owners, self._hosts)
        vm_places = None
        if not is_base:
            vm_places = self._places_to_store(reading, sample, vm_changes or ())
        difference = ReadingDifference(
            before_ms=0 if is_base else time_ms - stored.time_ms,
            cluster_answers=reading.cluster_answers,
            witness_is_online=reading.witness_is_online,
            node_loads=NODE_PRECISION.pack(sample.node_loads),
            totals=TOTAL_PRECISION.pack(sample.totals),
            free_bytes=None if free_bytes == base.free_bytes else free_bytes,
            vm_places=vm_places,
            vm_loads=self._vm_loads(sample, vm_places),
            nodes=_edits(base.nodes, reading.nodes),
            vms=self._vm_edits,
            volumes=_edits(base.volumes, volumes),
            jobs=_edits(base.jobs, reading.jobs),
            logged=reading.logged,
            origin=self._origin if is_base else None,
            version=VERSION,
        )

        # Remember what a reader knows after this row.
        stored.time_ms = time_ms
        stored.nodes = reading.nodes
        stored.jobs = reading.jobs
        stored.volumes = volumes
        stored.free_bytes = free_bytes
        payload = encoded(difference)
        if is_base:
            self._keep_as_base(len(payload))
        else:
            edits = (difference.nodes, difference.vms, difference.volumes, difference.jobs)
            self._edit_bytes_left -= len(encoded(edits))
        row = Row.of(RowKind.READING, time_ms, payload, base_ms)
        self._base_ms = base_ms
        return row, sample

    def _forget_base(self) -> None:
        """Compare the next reading with nothing, so that its row has everything."""
        self._stored = _CodecState()
        self._base = _CodecState()
        self._hosts = None
        self._vm_edits = None

    def _keep_as_base(self, payload_bytes: int) -> None:
        """Compare the following readings with the one that has just been stored."""
        self._base = self._stored.fix_as_base()
        self._vm_edits = None
        self._edit_bytes_left = _MAX_EDITS_PER_BASE * payload_bytes

    def _places_to_store(
        self, reading: LightReading, sample: Sample, vm_edits: Sequence[Run | VmReading]
    ) -> list[int] | None:
        """Return the indexes of the VMs whose loads this row stores, or None for all."""
        if reading.time_ms // VM_LOADS_EVERY_MS != self._vm_loads_ms // VM_LOADS_EVERY_MS:
            return None
        was_unknown = np.isnan(VM_PRECISION.loads(self._stored.vm_codes))
        is_due = (was_unknown != np.isnan(sample.vm_loads)).any(axis=0)
        busy = {job.vm for job in reading.jobs if job.state is TaskState.RUNNING}
        busy.update(edit.id for edit in vm_edits if isinstance(edit, VmReading))
        if busy:
            is_due |= np.array([vm in busy for vm in sample.vms], np.bool_)
        due: list[int] = np.flatnonzero(is_due).tolist()
        return due

    def _vm_loads(self, sample: Sample, vm_places: list[int] | None) -> bytes:
        if vm_places is None:
            self._vm_loads_ms = sample.time_ms
        elif not vm_places:
            return b""
        columns = slice(None) if vm_places is None else vm_places
        codes = VM_PRECISION.codes(sample.vm_loads[:, columns])
        packed = pack_codes(codes - self._stored.base_codes[:, columns])
        self._stored.vm_codes[:, columns] = codes
        return packed


class ReadingDecoder:
    """Decodes a base and the rows after it, one by one.

    Every method raises ValueError, IndexError, zlib.error or msgspec.DecodeError if a row can't be read.
    """

    def __init__(self, base: Row, *, with_vms: bool = True) -> None:
        self.base_ms = base.key
        self._with_vms = with_vms
        self.has_missed_rows = False
        self._stored = _CodecState()
        self._base = _CodecState()
        self._stored.time_ms = base.key
        self._vm_edits: list[Run | VmReading] | None = None
        self._last = self._decode_and_apply(base)
        self._base = self._stored.fix_as_base()
        self._vm_edits = None
        self.origin = self._last.origin
        is_practice = self.origin is not None and self.origin.is_practice
        self.has_host_shares = has_host_shares(self._last.version, is_practice=is_practice)

    @property
    def time_ms(self) -> int:
        """Return the moment of the last row."""
        return self._stored.time_ms

    def apply(self, row: Row) -> None:
        """Go on to the next row."""
        self._last = self._decode_and_apply(row)

    def _decode_and_apply(self, row: Row) -> ReadingDifference:
        difference = _DECODER.decode(row.payload)
        stored = self._stored
        if row.key - difference.before_ms != stored.time_ms:
            if difference.version == 1:
                raise ValueError("the poll before it is missing")
            # The next rows may repeat loads that only the missing one had.
            stored.vm_codes[:] = _UNKNOWN_CODES
            self.has_missed_rows = True
        if difference.version == 1:
            self._base = stored.fix_as_base()
            self._vm_edits = None
        base = self._base
        stored.time_ms = row.key
        stored.nodes = _edited(base.nodes, difference.nodes)
        stored.volumes = _edited(base.volumes, difference.volumes)
        stored.jobs = _edited(base.jobs, difference.jobs)
        stored.free_bytes = base.free_bytes
        if difference.free_bytes is not None:
            stored.free_bytes = difference.free_bytes
        if self._with_vms:
            self._apply_to_vms(difference)
        if len(stored.free_bytes) != len(stored.volumes):
            raise ValueError("it has other volumes")
        return difference

    def _apply_to_vms(self, difference: ReadingDifference) -> None:
        stored = self._stored
        if difference.vms != self._vm_edits:
            self._vm_edits = difference.vms
            ids_before = stored.vm_ids
            stored.set_vms(_edited(self._base.vms, difference.vms), self._base)
            if self.has_missed_rows:
                is_new = places(stored.vm_ids, ids_before) < 0
                stored.vm_codes[:, is_new] = _UNKNOWN_CODES
        if difference.vm_loads:
            columns = slice(None) if difference.vm_places is None else difference.vm_places
            base_codes = stored.base_codes[:, columns]
            changes = unpack_codes(difference.vm_loads, VM_PRECISION.rows, base_codes.shape[1])
            stored.vm_codes[:, columns] = base_codes + changes

    def reading(self) -> LightReading:
        """Return the reading of the last row."""
        stored = self._stored
        last = self._last
        node_loads = NODE_PRECISION.unpack(last.node_loads, len(stored.nodes))
        volumes = zip(stored.volumes, stored.free_bytes, strict=True)
        vm_loads = VM_PRECISION.loads(stored.vm_codes)
        if self.has_host_shares:
            vm_loads[VM_CPU] = np.nan
        return LightReading(
            stored.time_ms,
            stored.nodes,
            stored.vms,
            MeasuredLoads(*node_loads[:NODE_GUEST_MEMORY], *vm_loads),
            last.cluster_answers,
            tuple(replace(volume, free_bytes=free_bytes) for volume, free_bytes in volumes),
            last.witness_is_online,
            stored.jobs,
            last.logged,
        )

    def sample(self) -> Sample:
        """Return the loads of the last row."""
        stored = self._stored
        last = self._last
        sample = Sample(
            stored.time_ms,
            0,
            tuple(node.name for node in stored.nodes),
            NODE_PRECISION.unpack(last.node_loads, len(stored.nodes)),
            tuple(volume.name for volume in stored.volumes),
            np.array([stored.free_bytes], np.float32),
            TOTAL_PRECISION.unpack(last.totals, 1),
            stored.vm_ids,
            VM_PRECISION.loads(stored.vm_codes),
            stored.owners,
        )
        if self.has_host_shares:
            return without_vm_cpu(sample)
        return sample
