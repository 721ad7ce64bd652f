"""The status line for Storage Spaces Direct: a repair in progress, or what the pool lacks and how to fix it."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import RETIRED_AFTER_SECONDS, Drive, DriveState, Health
from hvgui.cluster.rules.pool_capacity import has_room_for_repair
from hvgui.cluster.rules.pool_health import (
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
from hvgui.gui.details.status import ALERT, Status, StatusAction, listed, notes, one_bar, sentence, skip_way, span
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.pool_states import copied_text, repair_share, repair_span
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.objects import drive_ref, node_ref
from hvgui.gui.style.translate import counted, tr

_MAX_WAYS = 3


def pool_status(view: ClusterView, lun: LunId | None = None) -> Status | None:
    """Return what is wrong with the pool, or with one of its volumes. None: nothing is, or there is no pool."""
    cluster = view.cluster
    states = {one: state for one, state in view.of_hardware(health).items() if lun in (None, one)}
    offline, repairing, degraded = (
        [one for one, state in states.items() if state is wanted]
        for wanted in (Health.OFFLINE, Health.REPAIRING, Health.DEGRADED)
    )
    if offline:
        one, many = "{name} is offline because {why}.", "{count} volumes are offline because {why}."
        title = _about(cluster, offline, one, many, why=why_offline(cluster, offline[0]))
        text = tr("Virtual machines can't access their disks there until enough nodes and drives are back.")
        return Status(title, text, "bad", "circle-x", ways=_ways(view))
    if repairing:
        return _repairing(view, repairing, lun)
    if degraded:
        return _degraded(view, degraded)
    lost = _lost_drives(cluster)
    if not lost or lun is not None:
        return None if lun is not None else _rebalancing(view)
    one, many = "{name} has failed.", "{count} drives have failed."
    title = sentence(counted(len(lost), one, many, name=drive_name(cluster, lost[0].key)))
    text = tr("All volumes are healthy, but the pool has less room and fewer votes.")
    return Status(title, text, "warning", ALERT, ways=_ways(view))


def weak_drives_status(cluster: Cluster) -> Status | None:
    """Report the drives that work but have a warning. None: there are none."""
    weak = cluster.pool.weak_drives
    if not weak:
        return None
    title = counted(len(weak), "{warning}.", "{count} drives are at risk.", warning=drive_warning(cluster, weak[0]))
    one, many = "It still works. Replace it before it fails.", "They still work. Replace them one after the other."
    # Only the first one, because a volume may not survive the loss of several drives at once.
    words = counted(len(weak), "Replace drive", "Replace {name}", name=drive_name(cluster, weak[0].key))
    way = StatusAction(words, "drive.replace", (drive_ref(weak[0].key),), tip=tr("Puts in a new, empty drive."))
    return Status(sentence(title), counted(len(weak), one, many), "warning", ALERT, ways=(way,))


def in_storage_maintenance(cluster: Cluster, node: NodeId) -> Status | None:
    """Report that the pool doesn't use the drives of a running node. None: it does, or it's down or drained."""
    if node not in cluster.pool.in_maintenance or node in cluster.pool.drained or not cluster.nodes[node].is_up:
        return None
    title = tr("The drives of {name} are suspended", name=node_name(cluster, node))
    text = tr("The pool doesn't use its drives. All volumes are degraded until the mode ends and they are repaired.")
    way = StatusAction(tr("Resume drives"), "node.storage-maintenance-off", (node_ref(node),), is_main=True)
    return Status(title, text, "warning", "lifebuoy", ways=(way,))


def _repair_end_ns(view: ClusterView, lun: LunId | None) -> int | None:
    """Return when the repairs are expected to end. None: a part of them waits."""
    progress = repair_progress(view.cluster.pool, view.time_ns, lun)
    if not progress.bytes_per_second or not repair_span(progress):
        return None
    # Guests keep writing, so the end is a little later than the present speed says.
    return view.time_ns + nanoseconds(1.02 * progress.seconds_left + 1.0)


def _about(cluster: Cluster, luns: list[LunId], one: str, many: str, **values: str) -> str:
    return counted(len(luns), one, many, name=pool_volume_name(cluster, luns[0]), **values)


def _repairing(view: ClusterView, luns: list[LunId], only: LunId | None) -> Status:
    cluster, pool = view.cluster, view.cluster.pool
    progress, whole = repair_progress(pool, view.time_ns, only), repair_progress(pool, view.time_ns)
    one, many = "Repairing {name} after {cause}.", "Repairing {count} volumes after {cause}."
    title = _about(cluster, luns, one, many, cause=_cause(cluster, luns))
    drain, aside, is_last = "", "", bool(repair_span(whole)) and not present_outage(cluster)
    if is_last and only is None:
        drain = tr("The next node can be drained in about {span}.", span=repair_span(whole))
    elif repair_span(progress):
        aside = tr("About {span} left", span=repair_span(progress))
    if not is_last:
        drain = tr("No node can be drained while {why}.", why=why_unhealthy(cluster, luns[0]))
    ways = (skip_way(), *(() if is_last else _ways(view)))[:_MAX_WAYS]
    steps = one_bar(repair_share(progress))
    findings = notes(drain, f"{copied_text(progress)}.")
    return Status(title, "", "accent", "refresh", aside, steps, ways, _repair_end_ns(view, only), findings=findings)


def _rebalancing(view: ClusterView) -> Status | None:
    progress, planned = rebalance_progress(view.cluster.pool, view.time_ns), view.cluster.pool.rebalance
    if progress is None or planned is None:
        return None
    text = tr("The volumes stay healthy meanwhile.")
    if not progress.bytes_per_second:
        title = tr("Data starts to move onto the new drives in {span}.", span=span(planned.begins_ns - view.time_ns))
        return Status(title, text, "accent", "refresh", ways=(skip_way(),), next_ns=planned.begins_ns)
    title, aside = tr("Moving data onto the new drives."), tr("About {span} left", span=repair_span(progress))
    end_ns, steps = view.time_ns + nanoseconds(progress.seconds_left + 1.0), one_bar(repair_share(progress))
    findings = notes(f"{copied_text(progress)}.", text)
    return Status(title, "", "accent", "refresh", aside, steps, (skip_way(),), end_ns, findings=findings)


def _cause(cluster: Cluster, luns: list[LunId]) -> str:
    """Return what made the running repairs necessary, as a clause to follow "after"."""
    repairs = (one for volume in cluster.pool.volumes if volume.lun in luns for one in volume.repairs)
    keys = sorted({(one.node, one.drive) for one in repairs if one.bytes_per_second})
    nodes = [node_name(cluster, node) for node, drive in keys if not drive and node in cluster.nodes]
    # A drive that works is being filled. It may be new, in place of one that never failed.
    working = {drive.key for drive in cluster.pool.drives if drive.state is DriveState.OK}
    rebuilt = {(one.node, one.drive) for volume in cluster.pool.volumes for one in volume.repairs if one.is_rebuild}
    new = [drive_name(cluster, key) for key in keys if key in working and key in rebuilt]
    drives = [drive_name(cluster, key) for key in keys if key[1] and not (key in working and key in rebuilt)]
    replaced = counted(len(new), "{name} was replaced", "{count} drives were replaced", name=new[0]) if new else ""
    away = counted(len(nodes), "{names} was away", "{names} were away", names=listed(nodes)) if nodes else ""
    failed = counted(len(drives), "{name} failed", "{count} drives failed", name=drives[0]) if drives else ""
    removed = tr("a server was removed") if any(node not in cluster.nodes for node, _ in keys) else ""
    return listed([clause for clause in (away, failed, replaced, removed) if clause])


def _degraded(view: ClusterView, luns: list[LunId]) -> Status:
    cluster = view.cluster
    one, many = "{name} is degraded because {why}.", "{count} volumes are degraded because {why}."
    title = _about(cluster, luns, one, many, why=why_unhealthy(cluster, luns[0]))
    failures = (drive.failed_ns for drive in _lost_drives(cluster) if drive.state is DriveState.FAILED)
    failed_ns = min((one for one in failures if one is not None), default=None)
    next_ns, waits = None, any(cluster.nodes[node].is_starting for node in cluster.pool.nodes)
    if not all(cluster.nodes[node].is_member for node in cluster.pool.nodes):
        text = tr("Add the node again, or remove its server so that its data is rebuilt on the others.")
    elif present_outage(cluster).nodes:
        text = tr("What is written meanwhile is copied when the drives are back.")
    elif not has_room_for_repair(cluster.pool):
        text = tr("The pool has no room for the repair until the drive is replaced.")
    elif failed_ns is not None:
        next_ns, waits = failed_ns + nanoseconds(RETIRED_AFTER_SECONDS), True
        left = span(next_ns - view.time_ns)
        text = tr("The pool retires the drive in {span}, and then starts to rebuild its data.", span=left)
    else:
        text = ""
    findings = notes(text, tr("No node can be drained until all volumes are healthy."))
    ways = (*([skip_way()] if waits else []), *_ways(view))[:_MAX_WAYS]
    return Status(title, "", "warning", ALERT, ways=ways, next_ns=next_ns, findings=findings)


def _lost_drives(cluster: Cluster) -> list[Drive]:
    return [drive for drive in cluster.pool.drives if drive.state is not DriveState.OK]


def _ways(view: ClusterView) -> tuple[StatusAction, ...]:
    """Return the commands that bring missing nodes and drives back."""
    cluster = view.cluster
    ways = list(node_troubles(cluster, sorted(present_outage(cluster).nodes)).ways)
    if paused := tuple(node_ref(node) for node in cluster.pool.drained if cluster.nodes[node].is_up):
        ways.append(StatusAction(tr("Resume"), "node.resume", paused, tip=tr("The pool uses its drives again.")))
    if nodes := tuple(node_ref(node) for node in cluster.pool.in_maintenance if node not in cluster.pool.drained):
        ways.append(StatusAction(tr("Resume drives"), "node.storage-maintenance-off", nodes))
    if drives := tuple(drive_ref(drive.key) for drive in _lost_drives(cluster)):
        replace = counted(len(drives), "Replace drive", "Replace {count} drives")
        restore = counted(len(drives), "Restore drive", "Restore {count} drives")
        ways.append(StatusAction(replace, "drive.replace", drives, tip=tr("Puts in a new, empty drive.")))
        ways.append(StatusAction(restore, "failure.restore", drives, tip=tr("The same drive is back with its data.")))
    return tuple(ways[:_MAX_WAYS])
