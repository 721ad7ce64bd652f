"""Plans the moves of several VMs together, for Move storage and for Move VMs off. Each VM gets a row."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from PySide6.QtCore import QObject

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.assumed_figures import made_up_bytes
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, places_of
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.storage.move_storage.draft import MoveRow, MoveStorageDraft
from hvgui.gui.features.storage.move_storage.job import moved_bytes
from hvgui.gui.jobs.draft import ALREADY_SO_CODES, CheckedRequest, Draft
from hvgui.gui.jobs.vm_table.places import place_to_spare
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.model.labels.jobs import select_a_vm, solve_first
from hvgui.gui.style.translate import tr
from hvgui.requests.core.lack_of_room import LackOfSpace
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.moved_parts import VmPart, chosen_part
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.migration.volume_evacuation import stored_bytes, stored_bytes_by_place
from hvgui.requests.placing.volumes import NewFiles, PlannedPlace, left_to_spare, plan_places, volumes_for_each

_NO_PLACE = "no-home"
_MAX_PLACES = 2


class _WantedMove(NamedTuple):
    for_each: dict[StoragePlace, int]
    """What it needs on each volume among which Best for each chooses."""
    files: NewFiles


def size_text(cluster: Cluster, vm: VirtualMachine, size_bytes: int) -> str:
    """Return the size of a VM's files for its row."""
    if not size_bytes and source_of(cluster, RecordFact.FILE_SIZES, vm).is_guess:
        return tr("Not read")
    return marked(format_bytes(size_bytes), made_up_bytes(cluster, vm) > 0)


def row_of_whole_vm(cluster: Cluster, vm: VirtualMachine) -> MoveRow:
    """Return the row of a VM that moves with all its files, as it is while it stays."""
    places = list_names([place.name_in_sentence(cluster) for place in places_of(cluster, vm.disks)], _MAX_PLACES)
    reason = tr("Stays on {places}", places=places) if places else tr("Stays where it is")
    return MoveRow(vm_label(cluster, vm), size_text(cluster, vm, stored_bytes(cluster, vm)), reason=reason)


class SeveralMoves:
    """Gives each selected row its target. Those that have none, or are refused, stay while the others go ahead."""

    def __init__(self, parent: QObject) -> None:
        self.steering = Steering[VmId, StoragePlace](parent)
        self.earlier: dict[VmId, StoragePlace] = {}
        """The targets of the last plan, which stay while they can."""
        self.requests: list[MoveStorage] = []
        self._refused: dict[VmId, tuple[Problem, ...]] = {}
        self._planned: dict[VmId, PlannedPlace] = {}
        self._cures: dict[VmId, StoragePlace | None] = {}
        self._is_best_for_each_better = False

    def plan(
        self,
        cluster: Cluster,
        parts: Mapping[VmId, tuple[VmPart, ...]],
        target: StoragePlace | None,
        source: StoragePlace | None = None,
    ) -> Iterator[None]:
        """Plan one VM per step. Without a `target`, each gets the best volume other than the `source`."""
        volumes = volumes_for_each(cluster, (cluster.vms[vm].owner for vm in parts))
        moves: dict[VmId, MoveStorage] = {}
        wanted: dict[VmId, _WantedMove] = {}
        refused: dict[VmId, tuple[Problem, ...]] = {}
        for vm_id, only in parts.items():
            vm = cluster.vms.get(vm_id)
            if vm is None or vm.owner not in volumes:
                continue  # It has changed between two steps, and another plan follows.
            for_each = _needed_bytes(cluster, vm, only, [place for place in volumes[vm.owner] if place != source])
            chosen = self.steering.pinned.get(vm_id, target)
            place = chosen or next(iter(for_each), StoragePlace())
            moves[vm_id] = MoveStorage(vm_id, place.volume, place.lun, only=only)
            # A VM that is refused anyway must not take the room of another one.
            if refusals := _refusals_besides_space(cluster, moves[vm_id]):
                refused[vm_id] = refusals
            else:
                needed = for_each if chosen is None else _needed_bytes(cluster, vm, only, [chosen])
                files = NewFiles(vm.name, needed, is_pinned=vm_id in self.steering.pinned)
                wanted[vm_id] = _WantedMove(for_each, files)
            yield
        self._refused = refused
        self._place(cluster, wanted, has_one_target=target is not None)
        for vm_id, (place, *_) in self._planned.items():
            moves[vm_id] = MoveStorage(vm_id, place.volume, place.lun, only=parts[vm_id])
        self.requests = list(moves.values())

    def _place(self, cluster: Cluster, wanted: Mapping[VmId, _WantedMove], *, has_one_target: bool) -> None:
        files = {vm: move.files for vm, move in wanted.items()}
        self._planned = plan_places(cluster, files, self.earlier)
        self.earlier = {vm: one.place for vm, one in self._planned.items() if one.lack is None}
        lacking = [vm for vm in self._planned if vm not in self.earlier]
        spare = left_to_spare(cluster, files, self._planned) if lacking else {}
        self._cures = {vm: place_to_spare(wanted[vm].for_each, spare) for vm in lacking}
        self._is_best_for_each_better = False
        if lacking and has_one_target:
            spread = {vm: NewFiles(move.files.name, move.for_each) for vm, move in wanted.items()}
            placed = {vm for vm, one in plan_places(cluster, spread).items() if one.lack is None}
            self._is_best_for_each_better = len(placed) > len(self.earlier)

    def problems_of(self, cluster: Cluster, move: Request) -> tuple[Problem, ...]:
        """Return a move's problems. Each is checked alone, and they need their room together."""
        if not isinstance(move, MoveStorage):
            return move.check(cluster)
        planned = self._planned.get(move.vm)
        if planned is not None and planned.lack is not None:
            return (planned.lack,)
        return self._refused.get(move.vm) or move.check(cluster)

    def completed(self, cluster: Cluster, draft: Draft, rows: Mapping[VmId, MoveRow]) -> MoveStorageDraft:
        """Return the draft of the moves that can go ahead. `rows` has all VMs, as they are while they stay."""
        rows = dict(rows)
        for check in draft.checks:
            if isinstance(check.request, MoveStorage) and check.request.vm in rows:
                rows[check.request.vm] = self._with_check(cluster, rows[check.request.vm], check.request, check)
        requests = tuple(request for request, problems in draft.checks if not blockers(problems))
        obstacle = ""
        if not requests:
            obstacle = solve_first() if draft.checks or draft.input_error else select_a_vm()
        return MoveStorageDraft(
            requests=requests,
            checks=draft.checks,
            obstacle=obstacle,
            input_error=draft.input_error,
            rows=rows,
            is_best_for_each_better=self._is_best_for_each_better,
        )

    def _with_check(self, cluster: Cluster, row: MoveRow, move: MoveStorage, check: CheckedRequest) -> MoveRow:
        target = move.target_place(cluster).name_in(cluster) if move.is_shared else ""
        refusal = next(iter(blockers(check.problems)), None)
        if refusal is None:
            return row._replace(target=target, reason="")
        if refusal.code in ALREADY_SO_CODES:
            return row._replace(target=target, reason=tr("Already there"))
        # The user needs the target's menu to take back a choice.
        row = row._replace(target=target if move.vm in self.steering.pinned else "", is_refused=True)
        planned = self._planned.get(move.vm)
        if planned is None or planned.lack is None:
            return row._replace(reason=refusal.message)
        return row._replace(reason=planned.reason, full_place=planned.place, other_place=self._cures[move.vm])


def _refusals_besides_space(cluster: Cluster, move: MoveStorage) -> tuple[Problem, ...]:
    refusals = [refusal for refusal in move.refusals(cluster) if not isinstance(refusal, LackOfSpace)]
    if move.is_shared:
        return tuple(refusals)
    no_place = Problem(_NO_PLACE, tr("No other volume is known to have space."), tr("Add storage."))
    return (*(refusal for refusal in refusals if refusal.code != _NO_PLACE), no_place)


def _needed_bytes(
    cluster: Cluster, vm: VirtualMachine, only: tuple[VmPart, ...], places: list[StoragePlace]
) -> dict[StoragePlace, int]:
    """Return the room that a move takes in each of the places where it has something to do."""
    needed = dict.fromkeys(places, stored_bytes(cluster, vm, only))
    for place in needed.keys() & stored_bytes_by_place(cluster, chosen_part(vm, only)).keys():
        move = MoveStorage(vm.id, place.volume, place.lun, only=only)
        if move.is_in_place(cluster, vm):
            del needed[place]
        else:
            needed[place] = moved_bytes(cluster, [move]).arriving[place]
    return needed
