"""What the return to a checkpoint changes, for the dialog of Revert and Apply and for their forecast."""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import by_id
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.vms.carried_fields import as_of_checkpoint, restored_adapters
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.requests.difference.changes import ComparedVm, VmChange, find_changes_of_return, in_order
from hvgui.requests.difference.vm_values import ChangeSubject

_TOLD_BY_CHECKS = (ChangeSubject.DATA, ChangeSubject.STATE, ChangeSubject.DISK)


def foresee_return(cluster: Cluster, vm: VmId, checkpoint_id: int, *, keeps_present: bool) -> tuple[VmChange, ...]:
    """Return the rows of What changes. `keeps_present`: a new checkpoint is taken first."""
    old = cluster.vms[vm]
    checkpoint = by_id(old.snapshots)[checkpoint_id]
    new = replace(as_of_checkpoint(old, checkpoint), current_snapshot=checkpoint.id)
    if checkpoint.held is not None:
        new = replace(new, adapters=restored_adapters(cluster, old, checkpoint.held.adapters))
    compared = ComparedVm(cluster, old, cluster, new)
    return in_order(find_changes_of_return(compared, checkpoint, keeps_present=keeps_present))


def restored_settings_text(changes: Iterable[VmChange]) -> str:
    """Return the sentence that names each setting which goes back, or an empty text."""
    known = (change for change in changes if change.rating is not Rating.UNKNOWN)
    settings = [_describe(change) for change in known if change.subject not in _TOLD_BY_CHECKS]
    if not settings:
        return ""
    return f"These settings go back: {list_names(settings, len(settings))}."


def _describe(change: VmChange) -> str:
    title = change.title
    is_name = title.startswith(("Dynamic Memory", "DVD", "SCSI"))
    if not is_name:
        title = title[0].lower() + title[1:]
    return f"{title} from {change.now} to {change.afterward}"
