"""What a user usually does after a job has succeeded. It's the main button of the job's dialog then."""

from collections.abc import Iterable
from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.vms.lifecycle import ResumeVm


@dataclass(frozen=True)
class NextStep:
    """A command of the window with its objects. So it's checked, undone and confirmed as it is from a menu."""

    text: str
    command: str
    """Empty: closing the dialog is all."""
    refs: tuple[Ref, ...]


def place_out_of_space(cluster: Cluster, harm: Harm | None) -> StoragePlace | None:
    """Return the volume whose lack of space is the worst that happens to VMs."""
    if harm is None or not harm.has_lasting_vms or harm.vms[0].full_volume not in cluster.volumes:
        return None
    return StoragePlace(harm.vms[0].full_volume)


def extending(cluster: Cluster, place: StoragePlace) -> NextStep:
    """Return the step that extends a volume or a dedicated LUN."""
    ref = Ref(Kind.LUN, place.lun or 0) if place.volume is None else Ref(Kind.VOLUME, place.volume)
    return NextStep(tr("&Extend {name}...", name=escape_mnemonic(place.name_in(cluster))), "volume.extend", (ref,))


def resuming_vms(cluster: Cluster, unavailable: Iterable[VmId]) -> NextStep | None:
    """Return the step that resumes the VMs that were paused for lack of space, and have some now."""
    paused = (cluster.vms[vm] for vm in sorted(unavailable) if vm in cluster.vms)
    # Once there is room again, a reading of a real cluster no longer tells why a VM is paused.
    vms = [vm for vm in paused if vm.waits_to_be_resumed and not ResumeVm(vm.id).refusals(cluster)]
    if not vms:
        return None
    text = counted(len(vms), "&Resume {name}", "&Resume {count} VMs", name=escape_mnemonic(vms[0].name))
    return NextStep(text, "vm.resume", tuple(vm_ref(vm.id) for vm in vms))
