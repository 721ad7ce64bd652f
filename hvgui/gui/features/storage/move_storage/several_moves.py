"""The draft of several moves, for Move storage and for Move VMs off. Each VM gets a row."""

from collections.abc import Mapping

from PySide6.QtCore import QObject

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.draft import ALREADY_SO_CODES, CheckedRequest, Draft, select_a_vm, solve_first
from hvgui.lab.drafts.storage_moves import MoveRow, MoveStorageDraft
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.placing.storage_moves import StorageMovesPlanning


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
        is_chosen = self.has_one_target or move.vm in self.steering.pinned
        row = row._replace(target=target if is_chosen else "", is_refused=True)
        planned = self.places.get(move.vm)
        if planned is None or planned.lack is None:
            return row._replace(reason=refusal.message)
        return row._replace(reason=planned.reason, full_place=planned.place, other_place=self.other_places[move.vm])
