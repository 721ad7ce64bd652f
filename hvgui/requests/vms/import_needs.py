"""What the checks of an import or a copy rest on."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.requests.checks.incoming_vm import IncomingVm
from hvgui.requests.core.needs import FREE_MEMORY, Facts, JobBlindSpot, Needs

_OF_NODE: Facts = {
    Topic.NODE_STATES: ("node-down",),
    Topic.NODE_WINDOWS: ("vm-version",),
    Topic.NODE_PROCESSORS: ("too-few-processors",),
    Topic.SWITCHES: ("no-switch",),
}
_OF_ORIGINAL: Facts = {
    Topic.VM_MEMORY: ("node-too-small",),
    Topic.VM_PROCESSORS: ("too-few-processors",),
    Topic.VM_ADAPTERS: ("no-switch",),
    Topic.VIRTUAL_TPMS: ("no-tpm-certificates",),
}
_LEFTOVERS = "files and planned VMs that belong to no VM of the cluster"
_LEFTOVERS_OF_HOST = "files and planned VMs that belong to no VM of the host"
_SCRIPT_CHECKS = "The script checks this before it imports anything."


def arrival_needs(cluster: Cluster, incoming: IncomingVm) -> Iterator[Needs]:
    """Yield the facts that decide whether a node can take a VM that is imported or copied."""
    vm = incoming.vm
    yield Needs(_OF_NODE, (vm,))
    if incoming.then_start:
        yield Needs(FREE_MEMORY, nodes=(vm.owner,))
    if incoming.original is not None:
        yield Needs(_OF_ORIGINAL, (incoming.original,))
    if vm.tpm_guardians:
        yield Needs({Topic.TPM_CERTIFICATES: ("no-tpm-certificates",)}, nodes=members(cluster))


def arrival_blind_spots(cluster: Cluster, incoming: IncomingVm) -> Iterator[JobBlindSpot]:
    """Yield what can't be seen about a VM that is imported or copied."""
    if incoming.is_copy:
        why = (
            "The copy gets its own ID and MAC addresses. Its disks keep their IDs, its BIOS GUID may stay, and "
            "applying an imported checkpoint brings the original back."
        )
        yield JobBlindSpot(("copied-tpm",), "software that relies on the original's IDs", why)
    if not is_imported(cluster):
        return
    leftovers = _LEFTOVERS_OF_HOST if cluster.is_standalone else _LEFTOVERS
    yield JobBlindSpot(("folder-in-use",), leftovers, f"Files that belong to no VM aren't read. {_SCRIPT_CHECKS}")
    yield JobBlindSpot(("planned-vm",), leftovers, f"Planned VMs aren't read. {_SCRIPT_CHECKS}")
    if incoming.vm.tpm_guardians and any(node.tpm_certificates is None for node in cluster.nodes.values()):
        why = "The certificates of some nodes weren't read."
        yield JobBlindSpot(("no-tpm-certificates",), "the certificates for virtual TPMs", why, is_unread=True)
    if incoming.original is None:
        yield from _of_export(incoming)


def _of_export(incoming: IncomingVm) -> Iterator[JobBlindSpot]:
    subject = "what the node finds in the export"
    why = f"hvgui has read the export on this computer, not on the node. {_SCRIPT_CHECKS}"
    yield JobBlindSpot(("disks-elsewhere",), subject, why)
    if incoming.export.is_foreign:
        yield JobBlindSpot(("vm-version",), subject, "The files of another hypervisor have no configuration version.")
    if not incoming.vm.tpm_guardians:
        why = "hvgui can't tell from an export whether the VM has a virtual TPM."
        yield JobBlindSpot(("no-tpm-certificates",), subject, why)
