"""What is known of a server's processors, and in which cases a machine has a slow way and a fast one."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import GapCause, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.rules.knowledge.facts import gap_of, source_of
from hvgui.cluster.rules.versions import needs_slat
from hvgui.cluster.rules.vms.guests import system_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.gui.style.translate import tr

_MAX_THREADS_PER_CORE = 2
"""An import has more if the number of cores is missing."""
_SLAT_NAMES = {"Intel": "Intel EPT", "AMD": "AMD NPT"}


def is_count_known(cluster: Cluster, node: Node) -> bool:
    """Return whether the number of a node's logical processors was read or entered."""
    return not source_of(cluster, Input.NODE_PROCESSORS, node).is_guess


def is_layout_known(cluster: Cluster, node: Node) -> bool:
    """Return whether a node's sockets, cores and threads are known, and with them whether it has SLAT."""
    if not is_imported(cluster):
        return True
    if not is_count_known(cluster, node) or node.processor.threads_per_core > _MAX_THREADS_PER_CORE:
        return False
    if not source_of(cluster, Topic.PROCESSOR_MODELS, node).is_stand_in:
        return True
    # The processors were read, and only their name says nothing to hvgui.
    gap = gap_of(cluster, Topic.PROCESSOR_MODELS, node)
    return gap is not None and gap.cause is GapCause.UNCLEAR


def slat_name(processor: Processor) -> str:
    """Return the vendor's name for SLAT, or an empty string."""
    return _SLAT_NAMES.get(processor.vendor, "")


def why_always_slat(cluster: Cluster) -> str:
    """Return why the cluster's nodes can't do without SLAT, or an empty string."""
    if needs_slat(cluster.profile):
        return tr("From Windows Server 2016 on, Hyper-V requires SLAT. Try it in the sample Two-node test lab.")
    return ""


def why_one_kind_of_devices(vm: VirtualMachine) -> str:
    """Return why a VM can't use both emulated devices and the VMBus, or an empty string."""
    if vm.generation > 1:
        return tr("{vm} is a generation 2 VM, which has no emulated devices.", vm=vm.name)
    if not vm.guest.integration_components and system_of(vm.guest).components == "none":
        return tr("There are no integration services for the guest of {vm}.", vm=vm.name)
    return ""
