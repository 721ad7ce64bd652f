"""The table of several new VMs, above the graph or the identities of the selected one."""

from collections.abc import Iterator, Sequence
from functools import partial

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.imports.copy_plan import CopyPlan, CopyRow, CopyTarget, PlannedCopy
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.vms.import_vm.claims import list_claims
from hvgui.gui.features.vms.import_vm.job import ImportedVm, ImportJob, place_of
from hvgui.gui.jobs.graphs.course import JobWords
from hvgui.gui.jobs.graphs.views import GraphView
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.vm_table.places import cure_for_space, place_targets
from hvgui.gui.jobs.vm_table.rows import Cell, Column, TargetOption, VmRow
from hvgui.gui.jobs.vm_table.stage import RoomOfRows, TableStage
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.jobs.vm_table.table import VmTable
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.storage.volume_choice import volume_options
from hvgui.requests.checks.vms.new_vm_checks import files_bytes
from hvgui.requests.core.problems import blockers


class CopyRows:
    """Fills the stage with the rows of an import. A row's key is the number of its copy."""

    def __init__(self, context: CommandContext, job: ImportJob, steering: Steering[int, CopyTarget]) -> None:
        self._context = context
        self._job = job
        self._steering = steering
        self.table = VmTable(job, (Column(tr("Needs")),), steering)
        self.table.list_targets = self._list_targets
        self.table.cancel_wanted.connect(self._cancel)
        self.stage = TableStage(job, self.table, tr("Room"), "{count} copies")
        self._plan: CopyPlan | None = None
        self._by_name: list[CopyRow] = []

    def draw(self, views: Sequence[GraphView], words: JobWords) -> None:
        """Show the job as it is now."""
        plan = self._job.draft.plan
        if plan is not self._plan:
            self._plan = plan
            self._by_name = sorted(plan.rows, key=lambda row: name_key(row.name))
        rows = self._by_name
        numbers = [row.number for row in rows]
        is_measured = self._job.written is not None
        cluster = self._job.cluster
        room = RoomOfRows(partial(list_claims, self._job), (*map(StoragePlace, cluster.volumes), *cluster.nodes))
        refused = (row.number for row in rows if row.copy is not None and blockers(row.copy.problems))
        self.stage.draw(
            numbers,
            lambda at: self._row_of(rows[at]),
            views,
            words,
            room,
            self._size_of,
            is_measured=is_measured,
            troubled=refused,
        )

    @property
    def selected_copy(self) -> int | None:
        """The place of the selected row's VM among those that are made. None: it isn't made."""
        number = self.table.current_key
        return None if number is None else self._job.draft.plan.positions.get(number)

    def _row(self, number: int) -> CopyRow | None:
        return next((row for row in self._job.draft.plan.rows if row.number == number), None)

    def _size_of(self, number: int) -> float:
        row = self._row(number)
        return 0.0 if row is None or row.copy is None else files_bytes(row.copy.vm)

    def _new_vm(self, number: int) -> ImportedVm | None:
        position = self._job.draft.plan.positions.get(number)
        return self._job.new_vms[position] if position is not None and self._job.parts else None

    def _row_of(self, row: CopyRow) -> VmRow:
        shown = VmRow(row.name, (Cell(format_bytes(row.size_bytes)),))
        copy = row.copy
        if copy is None:
            return shown._replace(reason=tr("Not imported"))
        if blockers(copy.problems):
            return self._refused(shown, copy)
        shown = shown._replace(target=self._target_text(copy))
        new = self._new_vm(row.number)
        if new is None:
            return shown._replace(tip=" ".join(map(str, copy.problems)))
        if new.failure:
            return shown._replace(reason=new.failure, rating=new.phase.rating)
        if new.part.phase.is_active and self._job.backend.is_simulated:
            return shown._replace(why_not_cancel=self._job.why_not_cancel([new.part]))
        return shown

    def _refused(self, shown: VmRow, copy: PlannedCopy) -> VmRow:
        shown = shown._replace(reason=copy.reason, rating=Rating.WARNING)
        if copy.number in self._steering.pinned or not self._job.draft.plan.choices.is_best_for_each:
            shown = shown._replace(target=self._target_text(copy))
        if copy.lacking is None or self._job.phase is not JobPhase.DRAFTING:
            return shown
        use = partial(self._use_place, copy.number)
        return shown._replace(cure=cure_for_space(self._context, copy.lacking.place, copy.other_place, use))

    def _target_text(self, copy: PlannedCopy) -> str:
        cluster = self._job.cluster
        names = [] if cluster.is_standalone else [node_name(cluster, copy.vm.owner)]
        place = place_of(cluster, copy.vm)
        if place is not None and place.exists_in(cluster) and (not place.is_local or not names):
            names.append(place.name_in(cluster))
        return ", ".join(names)

    def _pinned(self, number: int) -> CopyTarget:
        return self._steering.pinned.get(number, CopyTarget())

    def _use_place(self, number: int, place: StoragePlace) -> None:
        self._steering.pin(number, self._pinned(number)._replace(place=place))

    def _list_targets(self, number: int) -> Iterator[TargetOption[CopyTarget]]:
        """Yield the nodes, and then the volumes. Choosing one of either keeps the user's choice of the other."""
        cluster = self._job.cluster
        plan = self._job.draft.plan
        row = self._row(number)
        if row is None or row.copy is None:
            return
        pinned = self._pinned(number)
        targets = [target for target in row.copy.targets if target.node in cluster.nodes and not cluster.is_standalone]
        for target in sorted(targets, key=lambda target: target.node):
            free = format_bytes(max(0, cluster.free_bytes_on(target.node)))
            text = tr("{place}, {size} free", place=node_name(cluster, target.node), size=free)
            why_not = "" if target.is_suitable else target.explanation
            yield TargetOption(pinned._replace(node=target.node), text, why_not, target.node)
        if not plan.choices.in_place:
            for place, text, why_not, _ in place_targets(volume_options(cluster, row.size_bytes, row.copy.vm.owner)):
                yield TargetOption(pinned._replace(place=place), text, why_not, place)

    def _cancel(self, number: int) -> None:
        if (new := self._new_vm(number)) is not None:
            self._job.cancel([new.part])
