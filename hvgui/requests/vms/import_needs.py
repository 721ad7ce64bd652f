"""What the checks of an import or a copy rest on."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.rules.quorum import members
from hvgui.requests.checks.vms.incoming_vm import IncomingVm
from hvgui.requests.core.needs import FREE_MEMORY, Facts, Needs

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
