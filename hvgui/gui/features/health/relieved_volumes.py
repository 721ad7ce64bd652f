"""Withholds the fix for a full volume while files leave it. Health's report can be older than the move."""

from msgspec.structs import replace

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VolumeId
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import tr
from hvgui.requests.health.report import HealthFinding, HealthFix


def without_second_fix(bridge: Bridge, finding: HealthFinding) -> HealthFinding:
    """Return a finding with the advice to wait, if it's on a volume that is being relieved."""
    if is_simulated() or not finding.key.startswith("volume-full:") or not finding.fix.requests:
        return finding
    volume = next(subject for subject in finding.objects if subject.kind == "volume")
    if not _is_being_relieved(bridge, StoragePlace(VolumeId(volume.id))):
        return finding
    advice = tr("Wait until the files on {volume} have been moved.", volume=volume.name)
    return replace(finding, fix=HealthFix(advice))


def _is_being_relieved(bridge: Bridge, place: StoragePlace) -> bool:
    cluster = bridge.cluster
    if not place.exists_in(cluster):
        return False
    # Between two moves of a series, Hyper-V has no job.
    open_steps = (step for step in bridge.steps if step.end is None or step.is_sequence_going_on)
    if any(freed.place == place.name_in_sentence(cluster) for step in open_steps for freed in step.sent.frees):
        return True
    moving = (cluster.vms.get(task.vm) for task in cluster.tasks.values() if task.kind is TaskKind.STORAGE_MIGRATION)
    return any(vm is not None and place.holds_any(cluster, vm.disks) for vm in moving)
