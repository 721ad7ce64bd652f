"""Why the files of a VM can't be moved, for the command and for its dialog."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.objects import Kind, Ref
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.moved_parts import NEEDS_WHOLE_VM, parts_of
from hvgui.requests.migration.storage_migration import MoveStorage

_OF_ONE_DISK = ("pass-through", "shared-disk")
"""The codes of refusals with which the other files of the VM can still move."""


def objections_to_moving(cluster: Cluster, ref: Ref) -> Iterator[str]:
    """Yield why a disk, or any file of a VM, can't be moved. The new location is selected in the dialog."""
    if ref.kind is Kind.DISK:
        vm, slot = ref.disk
        # The dialog offers the whole VM instead.
        yield _first_refusal(cluster, MoveStorage(vm, only=(slot,)), besides=(NEEDS_WHOLE_VM,))
        return
    has_other_parts = ref.vm in cluster.vms and len(parts_of(cluster.vms[ref.vm])) > 1
    yield _first_refusal(cluster, MoveStorage(ref.vm), besides=_OF_ONE_DISK if has_other_parts else ())


def can_move_as_a_whole(cluster: Cluster, vm: VmId) -> bool:
    """Return whether all files of a VM can move together."""
    return not _first_refusal(cluster, MoveStorage(vm))


def _first_refusal(cluster: Cluster, request: MoveStorage, besides: tuple[str, ...] = ()) -> str:
    problems = blockers(request.check(cluster))
    return next((str(problem) for problem in problems if problem.code not in ("no-home", *besides)), "")
