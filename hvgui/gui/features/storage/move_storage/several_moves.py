"""The draft of several moves, for Move storage and for Move VMs off. Each VM gets a row."""

from collections.abc import Mapping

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
from hvgui.gui.jobs.draft import ALREADY_SO_CODES, CheckedRequest, Draft
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.model.labels.jobs import select_a_vm, solve_first
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.migration.volume_evacuation import stored_bytes
from hvgui.requests.placing.storage_moves import StorageMovesPlanning

_MAX_PLACES = 2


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


class SeveralMoves(StorageMovesPlanning):
    """The plan with what the user has changed in its rows."""

    def __init__(self, parent: QObject) -> None:
        super().__init__()
        self.steering = Steering[VmId, StoragePlace](parent)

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
            is_best_for_each_better=self.is_best_for_each_better,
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
        planned = self.places.get(move.vm)
        if planned is None or planned.lack is None:
            return row._replace(reason=refusal.message)
        return row._replace(reason=planned.reason, full_place=planned.place, other_place=self.other_places[move.vm])
