"""Describes processors and drivers on the pages of VMs and nodes."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.rules.knowledge.assumed_figures import (
    with_mark,
)
from hvgui.cluster.rules.versions import compatible_features
from hvgui.cluster.rules.vms.guests import (
    MAX_EMULATED_IOPS,
    MAX_EMULATED_NETWORK_BYTES_PER_SECOND,
    TAKEN_AWAY,
    emulation_processors,
    system_of,
)
from hvgui.cluster.values.units import format_rate
from hvgui.gui.model.labels.processors import is_layout_known
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.vms.start_checks import max_vcpus

_SOURCES = {
    "built in": "Emulated, because the guest's built-in integration services aren't running",
    "to install": "Emulated, because the integration services aren't installed",
    "none": "Emulated, because there are no integration services for this guest",
}


def slat_text(processor: Processor) -> str:
    """Describe whether the processor has SLAT, using the vendor's name for it, and the effect."""
    if not processor.slat:
        return tr("Not supported: shadow page tables use about 10 % of processor time and 1 MB per VM")
    name = tr("Nested Page Tables") if processor.vendor == "AMD" else tr("Extended Page Tables")
    return tr("{name}: uses about 2 % of processor time", name=name)


def logical_text(cluster: Cluster, node: Node) -> str:
    """Describe what a node's logical processors consist of, and how many of them Hyper-V uses."""
    processor, limits = node.processor, cluster.profile.limits
    shape = f"{processor.logical} ({processor.shape})"
    if not is_layout_known(cluster, node):
        shape = str(processor.logical)
    if not limits.windows_logical_processors:
        most = limits.logical_processors
        return tr(
            "{shape}. {product} supports up to {most}",
            shape=shape,
            product=cluster.profile.product,
            most=most,
        )
    return tr(
        "{shape}. Hyper-V uses up to {most} of the {windows} that Windows supports (version 1.0: 16 of 128)",
        shape=shape,
        most=limits.logical_processors,
        windows=limits.windows_logical_processors,
    )


def _guests_in_memory(cluster: Cluster, node: Node) -> list[VirtualMachine]:
    return [cluster.vms[vm] for vm in cluster.vms_on(node.id) if cluster.vms[vm].state.holds_memory]


def vcpu_text(cluster: Cluster, node: Node) -> str:
    """Describe how many virtual processors run on the logical ones, with the maximum."""
    guests = _guests_in_memory(cluster, node)
    vcpus = sum(vm.vcpus for vm in guests)
    if node.unanswered_since_ns is not None:
        return tr("{vcpus} (last known)", vcpus=vcpus)
    text = tr(
        "{vcpus} running, {ratio} per logical processor, maximum {most}",
        vcpus=vcpus,
        ratio=f"{vcpus / max(1, node.processor.logical):.1f}",
        most=f"{max_vcpus(cluster, node, guests):,}",
    )
    return with_mark(text, cluster, node, Input.VM_PROCESSORS, Input.NODE_PROCESSORS)


def integration_rows(vm: VirtualMachine) -> tuple[tuple[str, str], ...]:
    """Describe how the guest accesses its devices, with the cost and the limits."""
    guest = vm.guest
    if guest.integration_components:
        return ((tr("Devices"), tr("VMBus, through the integration services")),)
    rows = [
        (tr("Devices"), tr(_SOURCES[system_of(guest).components])),
        (
            tr("Performance"),
            tr(
                "Emulation uses {share} of a logical processor at normal load. Maximum {iops} IOPS and {rate}.",
                share=f"{100 * emulation_processors(guest, vm.load):.1f} %",
                iops=f"{MAX_EMULATED_IOPS:,.0f}",
                rate=format_rate(MAX_EMULATED_NETWORK_BYTES_PER_SECOND),
            ),
        ),
        (tr("Unavailable features"), ", ".join(map(tr, TAKEN_AWAY))),
    ]
    if guest.components_at_restart:
        rows.append((tr("After the next restart"), tr("VMBus, because the integration services are installed")))
    return tuple(rows)


def hidden_features(cluster: Cluster, vm: VirtualMachine, *, is_hiding: bool) -> str:
    """Describe which features of the processor are hidden from the guest."""
    if not is_hiding:
        return tr("The guest can use all features of the processor on which it starts.")
    node = cluster.nodes[vm.owner]
    seen = compatible_features(cluster, vm, vm.owner)
    names = ", ".join(feature for feature in node.processor.features if feature not in seen) or tr("none")
    return tr("Features of {node}'s processor that are hidden from the guest: {names}.", node=node.name, names=names)


def processor_ratio(cluster: Cluster, vm: VirtualMachine, vcpus: int) -> str:
    """Describe how many virtual processors the VM's node runs, including this VM."""
    node = cluster.nodes[vm.owner]
    guests = _guests_in_memory(cluster, node)
    total = sum(guest.vcpus for guest in guests if guest.id != vm.id) + vcpus
    text = tr(
        "With this VM, {node} runs {vcpus} virtual processors on {logical} logical processors: {ratio} per "
        "logical processor, maximum {most}.",
        node=node.name,
        vcpus=total,
        logical=node.processor.logical,
        ratio=f"{total / max(1, node.processor.logical):.1f}",
        most=max_vcpus(cluster, node, [*guests, vm]),
    )
    return with_mark(text, cluster, node, Input.VM_PROCESSORS, Input.NODE_PROCESSORS)
