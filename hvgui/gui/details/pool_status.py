"""The status line for Storage Spaces Direct: a repair in progress, or what the pool lacks and how to fix it."""

from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import RETIRED_AFTER_SECONDS, Drive, DriveState, Health
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.pool_capacity import has_room_for_repair
from hvgui.cluster.rules.storage.pool_health import (
    drive_name,
    drive_warning,
    health,
    pool_volume_name,
    present_outage,
    rebalance_progress,
    repair_progress,
    why_offline,
    why_unhealthy,
)
from hvgui.cluster.values.ids import LunId, NodeId
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.details.outage_repairs import node_troubles
from hvgui.gui.details.status import Status, StatusAction, listed, notes, one_bar, sentence, skip_action, span
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.hardware_cache import cached
from hvgui.gui.model.labels.pool_states import copied_text, repair_share, repair_span
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.objects import drive_ref, node_ref
from hvgui.gui.style.translate import counted, tr

_MAX_BUTTONS = 3


def pool_status(view: ClusterView, lun: LunId | None = None) -> Status | None:
    """Return what is wrong with the pool, or with one of its volumes. None: nothing is, or there is no pool."""
    cluster = view.cluster
    healths = cached(view.cluster, health, partial(health, view.cluster))
    states = {lun_id: state for lun_id, state in healths.items() if lun in (None, lun_id)}
    offline = [lun_id for lun_id, state in states.items() if state is Health.OFFLINE]
    repairing = [lun_id for lun_id, state in states.items() if state is Health.REPAIRING]
    degraded = [lun_id for lun_id, state in states.items() if state is Health.DEGRADED]
    if offline:
        singular = "{name} is offline because {why}."
        plural = "{count} volumes are offline because {why}."
        title = _title_of_volumes(cluster, offline, singular, plural, why=why_offline(cluster, offline[0]))
        text = tr("Virtual machines can't access their disks there until enough nodes and drives are back.")
        return Status(title, text, Rating.BAD, actions=_repair_buttons(view))
    if repairing:
        return _repairing(view, repairing, lun)
    if degraded:
        return _degraded(view, degraded)
    if lun is not None:
        return None
    lost = _lost_drives(cluster)
    if not lost:
        return _rebalancing(view)
    singular = "{name} has failed."
    plural = "{count} drives have failed."
    title = sentence(counted(len(lost), singular, plural, name=drive_name(cluster, lost[0].key)))
    text = tr("All volumes are healthy, but the pool has less room and fewer votes.")
    return Status(title, text, Rating.WARNING, actions=_repair_buttons(view))


def weak_drives_status(cluster: Cluster) -> Status | None:
    """Report the drives that work but have a warning. None: there are none."""
    weak = cluster.pool.weak_drives
    if not weak:
        return None
    title = counted(len(weak), "{warning}.", "{count} drives are at risk.", warning=drive_warning(cluster, weak[0]))
    singular = "It still works. Replace it before it fails."
    plural = "They still work. Replace them one after the other."
    # Only the first one, because a volume may not survive the loss of several drives at once.
    label = counted(len(weak), "Replace drive", "Replace {name}", name=drive_name(cluster, weak[0].key))
    action = StatusAction(label, "drive.replace", (drive_ref(weak[0].key),), tip=tr("Puts in a new, empty drive."))
    return Status(sentence(title), counted(len(weak), singular, plural), Rating.WARNING, actions=(action,))


def in_storage_maintenance(cluster: Cluster, node: NodeId) -> Status | None:
    """Report that the pool doesn't use the drives of a running node. None: it does, or it's down or drained."""
    if node not in cluster.pool.in_maintenance or node in cluster.pool.drained or not cluster.nodes[node].is_up:
        return None
    title = tr("The drives of {name} are suspended", name=node_name(cluster, node))
    text = tr("The pool doesn't use its drives. All volumes are degraded until the mode ends and they are repaired.")
    action = StatusAction(tr("Resume drives"), "node.storage-maintenance-off", (node_ref(node),), is_main=True)
    return Status(title, text, Rating.WARNING, "lifebuoy", actions=(action,))


def _repair_end_ns(view: ClusterView, lun: LunId | None) -> int | None:
    """Return when the repairs are expected to end. None: a part of them waits."""
    progress = repair_progress(view.cluster.pool, view.time_ns, lun)
    if not progress.bytes_per_second or not repair_span(progress):
        return None
    # Guests keep writing, so the end is a little later than the present speed says.
    return view.time_ns + nanoseconds(1.02 * progress.seconds_left + 1.0)


def _title_of_volumes(cluster: Cluster, luns: list[LunId], singular: str, plural: str, **values: str) -> str:
    return counted(len(luns), singular, plural, name=pool_volume_name(cluster, luns[0]), **values)


def _repairing(view: ClusterView, luns: list[LunId], only: LunId | None) -> Status:
    cluster = view.cluster
    pool = cluster.pool
    progress = repair_progress(pool, view.time_ns, only)
    pool_progress = repair_progress(pool, view.time_ns)
    singular = "Repairing {name} after {cause}."
    plural = "Repairing {count} volumes after {cause}."
    title = _title_of_volumes(cluster, luns, singular, plural, cause=_cause(cluster, luns))
    drain = ""
    aside = ""
    is_last = bool(repair_span(pool_progress)) and not present_outage(cluster)
    if is_last and only is None:
        drain = tr("The next node can be drained in about {span}.", span=repair_span(pool_progress))
    elif repair_span(progress):
        aside = tr("About {span} left", span=repair_span(progress))
    actions: tuple[StatusAction, ...] = (skip_action(),)
    if not is_last:
        drain = tr("No node can be drained while {why}.", why=why_unhealthy(cluster, luns[0]))
        actions = (*actions, *_repair_buttons(view))[:_MAX_BUTTONS]
    steps = one_bar(repair_share(progress))
    remarks = notes(drain, f"{copied_text(progress)}.")
    return Status(
        title, "", Rating.IN_PROGRESS, "refresh", aside, steps, actions, _repair_end_ns(view, only), remarks=remarks
    )


def _rebalancing(view: ClusterView) -> Status | None:
    progress = rebalance_progress(view.cluster.pool, view.time_ns)
    planned = view.cluster.pool.rebalance
    if progress is None or planned is None:
        return None
    text = tr("The volumes stay healthy meanwhile.")
    if not progress.bytes_per_second:
        title = tr("Data starts to move onto the new drives in {span}.", span=span(planned.begins_ns - view.time_ns))
        return Status(title, text, Rating.IN_PROGRESS, "refresh", actions=(skip_action(),), next_ns=planned.begins_ns)
    title = tr("Moving data onto the new drives.")
    aside = tr("About {span} left", span=repair_span(progress))
    end_ns = view.time_ns + nanoseconds(progress.seconds_left + 1.0)
    steps = one_bar(repair_share(progress))
    remarks = notes(f"{copied_text(progress)}.", text)
    return Status(title, "", Rating.IN_PROGRESS, "refresh", aside, steps, (skip_action(),), end_ns, remarks=remarks)


def _cause(cluster: Cluster, luns: list[LunId]) -> str:
    """Return what made the running repairs necessary, as a clause to follow "after"."""
    repairs = (repair for volume in cluster.pool.volumes if volume.lun in luns for repair in volume.repairs)
    keys = sorted({(repair.node, repair.drive) for repair in repairs if repair.bytes_per_second})
    nodes = [node_name(cluster, node) for node, drive in keys if not drive and node in cluster.nodes]
    # A drive that works is being filled. It may be new, in place of one that never failed.
    working = {drive.key for drive in cluster.pool.drives if drive.state is DriveState.OK}
    all_repairs = (repair for volume in cluster.pool.volumes for repair in volume.repairs)
    replaced = working & {(repair.node, repair.drive) for repair in all_repairs if repair.is_rebuild}
    new = [drive_name(cluster, key) for key in keys if key in replaced]
    intact = {drive.key for drive in cluster.pool.drives if drive.is_intact}
    retired = [drive_name(cluster, key) for key in keys if key in intact]
    failed = [drive_name(cluster, key) for key in keys if key[1] and key not in replaced | intact]
    clauses = []
    if nodes:
        clauses.append(counted(len(nodes), "{names} was away", "{names} were away", names=listed(nodes)))
    if failed:
        clauses.append(counted(len(failed), "{name} failed", "{count} drives failed", name=failed[0]))
    if retired:
        clauses.append(counted(len(retired), "{name} was retired", "{count} drives were retired", name=retired[0]))
    if new:
        clauses.append(counted(len(new), "{name} was replaced", "{count} drives were replaced", name=new[0]))
    if any(node not in cluster.nodes for node, _ in keys):
        clauses.append(tr("a server was removed"))
    return listed(clauses)


def _degraded(view: ClusterView, luns: list[LunId]) -> Status:
    cluster = view.cluster
    singular = "{name} is degraded because {why}."
    plural = "{count} volumes are degraded because {why}."
    title = _title_of_volumes(cluster, luns, singular, plural, why=why_unhealthy(cluster, luns[0]))
    failures = (drive.failed_ns for drive in _lost_drives(cluster) if drive.state is DriveState.FAILED)
    failed_ns = min((time_ns for time_ns in failures if time_ns is not None), default=None)
    next_ns = None
    can_skip = any(cluster.nodes[node].is_starting for node in cluster.pool.nodes)
    if not all(cluster.nodes[node].is_member for node in cluster.pool.nodes):
        text = tr("Add the node again, or remove its server so that its data is rebuilt on the others.")
    elif present_outage(cluster).nodes:
        text = tr("What is written meanwhile is copied when the drives are back.")
    elif not has_room_for_repair(cluster.pool):
        text = tr("The pool has no room for the repair until the drive is replaced.")
    elif failed_ns is not None:
        next_ns = failed_ns + nanoseconds(RETIRED_AFTER_SECONDS)
        can_skip = True
        left = span(next_ns - view.time_ns)
        text = tr("The pool retires the drive in {span}, and then starts to rebuild its data.", span=left)
    else:
        text = ""
    remarks = notes(text, tr("No node can be drained until all volumes are healthy."))
    actions = _repair_buttons(view)
    if can_skip:
        actions = (skip_action(), *actions)[:_MAX_BUTTONS]
    return Status(title, "", Rating.WARNING, actions=actions, next_ns=next_ns, remarks=remarks)


def _lost_drives(cluster: Cluster) -> list[Drive]:
    return [drive for drive in cluster.pool.drives if drive.state is not DriveState.OK]


def _repair_buttons(view: ClusterView) -> tuple[StatusAction, ...]:
    """Return the commands that bring missing nodes and drives back."""
    cluster = view.cluster
    actions = list(node_troubles(cluster, sorted(present_outage(cluster).nodes)).actions)
    if paused := tuple(node_ref(node) for node in cluster.pool.drained if cluster.nodes[node].is_up):
        actions.append(StatusAction(tr("Resume"), "node.resume", paused, tip=tr("The pool uses its drives again.")))
    if nodes := tuple(node_ref(node) for node in cluster.pool.in_maintenance if node not in cluster.pool.drained):
        actions.append(StatusAction(tr("Resume drives"), "node.storage-maintenance-off", nodes))
    if drives := tuple(drive_ref(drive.key) for drive in _lost_drives(cluster)):
        replace = counted(len(drives), "Replace drive", "Replace {count} drives")
        restore = counted(len(drives), "Restore drive", "Restore {count} drives")
        actions.append(StatusAction(replace, "drive.replace", drives, tip=tr("Puts in a new, empty drive.")))
        actions.append(
            StatusAction(restore, "failure.restore", drives, tip=tr("The same drive is back with its data."))
        )
    return tuple(actions[:_MAX_BUTTONS])
