"""The table of several storage migrations, above the graph of the selected one."""

from collections.abc import Iterator, Mapping
from functools import partial

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.move_storage.claims import list_claims
from hvgui.gui.features.storage.move_storage.job import MoveStorageJob
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.vm_table.places import cure_for_space, place_targets
from hvgui.gui.jobs.vm_table.rows import Cell, Column, TargetOption, VmRow
from hvgui.gui.jobs.vm_table.stage import RoomOfRows, TableStage
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.jobs.vm_table.table import VmTable
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.draft import Draft
from hvgui.lab.drafts.storage_moves import MoveRow, MoveStorageDraft, size_text
from hvgui.requests.checks.storage.volume_choice import volume_options
from hvgui.requests.migration.moved_bytes import moved_bytes
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.migration.volume_evacuation import stored_bytes


class MoveRows:
    """Fills the stage with the rows of a job's draft."""

    def __init__(self, context: CommandContext, job: MoveStorageJob, steering: Steering[VmId, StoragePlace]) -> None:
        self._context = context
        self._job = job
        self._steering = steering
        columns = [Column(tr("Needs"))]
        if job.source is not None:
            columns.append(Column(tr("Notes")))
        self.table = VmTable(job, columns, steering)
        self.table.list_targets = self._list_targets
        self.table.cancel_wanted.connect(self._cancel)
        self.stage = TableStage(job, self.table, tr("Volumes"))
        self._draft: Draft | None = None
        self._rows: Mapping[VmId, MoveRow] = {}
        self._vms: list[VmId] = []

    def draw(self) -> None:
        """Show the job as it is now."""
        job = self._job
        if job.draft is not self._draft:
            self._draft = job.draft
            self._rows = job.draft.rows if isinstance(job.draft, MoveStorageDraft) else self._rows_of_moves()
            self._vms = list(self._rows)
        is_measured = job.written is not None
        room = RoomOfRows(partial(list_claims, job, self._rows), map(StoragePlace, job.cluster.volumes))
        refused = (vm for vm, row in self._rows.items() if row.is_refused)
        self.stage.draw(
            self._vms,
            self._row_of,
            job.views(),
            job.words,
            room,
            self._copied_bytes,
            is_measured=is_measured,
            troubled=refused,
        )

    def _rows_of_moves(self) -> dict[VmId, MoveRow]:
        """Moves that were confirmed without the dialog have no rows in their draft."""
        cluster = self._job.cluster
        rows = {}
        for move in self._job.moves:
            if (vm := cluster.vms.get(move.vm)) is not None:
                size = size_text(cluster, vm, stored_bytes(cluster, vm, move.only))
                rows[vm.id] = MoveRow(vm.name, size, move.target_place(cluster).name_in(cluster))
        return rows

    def _row_of(self, number: int) -> VmRow:
        job = self._job
        vm = self._vms[number]
        row = self._rows[vm]
        cells = (Cell(row.size),) if job.source is None else (Cell(row.size), Cell(row.note))
        shown = VmRow(row.name, cells, row.target, reason=row.reason)
        if row.is_refused:
            shown = shown._replace(rating=Rating.WARNING)
        if job.phase is JobPhase.DRAFTING and row.full_place is not None:
            use = partial(self._steering.pin, vm)
            return shown._replace(cure=cure_for_space(self._context, row.full_place, row.other_place, use))
        part = next((part for part in job.parts if part.vm == vm), None)
        if part is None:
            return shown
        if job.was_not_sent(part):
            return shown._replace(reason=tr("Not sent"))
        if part.phase is JobPhase.SENT and not job.backend.is_simulated:
            return shown._replace(reason=tr("Waits for its turn"))  # In the forecast, the moves run side by side.
        if part.phase.is_active and job.backend.is_simulated:
            return shown._replace(why_not_cancel=job.why_not_cancel([part]))
        return shown

    def _move_of(self, vm: VmId) -> MoveStorage | None:
        return next((move for move in self._job.moves if move.vm == vm and vm in self._job.cluster.vms), None)

    def _copied_bytes(self, vm: VmId) -> float:
        move = self._move_of(vm)
        if move is None or self._job.phase is not JobPhase.DRAFTING:
            return 0.0  # The readings know it then.
        return moved_bytes(self._job.cluster, [move]).copied_bytes

    def _list_targets(self, vm_id: VmId) -> Iterator[TargetOption[StoragePlace]]:
        cluster = self._job.cluster
        if (vm := cluster.vms.get(vm_id)) is None:
            return
        only = self._rows[vm_id].only
        moves = (MoveStorage(vm_id, volume, only=only) for volume in cluster.volumes)
        others = (StoragePlace(move.volume) for move in moves if not move.is_in_place(cluster, vm))
        places = [place for place in others if place != self._job.source]
        yield from place_targets(volume_options(cluster, stored_bytes(cluster, vm, only), vm.owner, places=places))

    def _cancel(self, vm: VmId) -> None:
        self._job.cancel([part for part in self._job.parts if part.vm == vm])
