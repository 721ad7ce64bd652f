"""Checks that the processors of a node can continue a guest which is running or saved."""

from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.versions import binding_features
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.checks.assumptions import (
    is_model_unread,
)
from hvgui.requests.core.problems import (
    Problem,
    blockers,
    warning,
)


def processor_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    """Check that the node's processor has all features that the guest uses, and is from the same manufacturer.

    If one of the two processors isn't known, this only warns.
    """
    refusals = _processor_refusals(cluster, vm, to)
    if vm.state is VmState.SAVED:
        refusals = tuple(_as_refusal_to_resume(cluster, vm, to, refusal) for refusal in refusals)
    source = cluster.nodes[vm.owner]
    target = cluster.nodes[to]
    is_same_model = source.processor.model == target.processor.model
    if to != vm.owner and (is_model_unread(cluster, vm.owner) or is_model_unread(cluster, to)):
        is_same_model = False
    if not refusals and (is_same_model or vm.processor_compatibility):
        return ()
    unknown = [node.name for node in (source, target) if source_of(cluster, Topic.PROCESSOR_MODELS, node).is_stand_in]
    is_vendor_read = not any(source_of(cluster, Input.NODE_PROCESSORS, node).is_guess for node in (source, target))
    if not unknown or (is_vendor_read and source.processor.vendor != target.processor.vendor):
        return refusals
    text = f"hvgui doesn't know the processor of {unknown[0]}, so {target.name} may lack features that {vm.name} uses."
    return (
        warning(
            "processor-unknown",
            text,
            "Try it with Compare-VM first, or turn on processor compatibility.",
            subject=vm.name,
        ),
    )


def saved_memory_problems(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> tuple[Problem, ...]:
    """Check that a saved VM can resume on a node. Its memory is that of a guest which uses the old processor."""
    return processor_problems(cluster, vm, node) if vm.state is VmState.SAVED else ()


def is_bound_by_processors(cluster: Cluster, vm: VirtualMachine, nodes: Iterable[NodeId]) -> bool:
    """Return whether the processors of all these nodes, other than its own, keep a running VM from migrating there."""
    return all(blockers(processor_problems(cluster, vm, node)) for node in nodes if node != vm.owner)


def _as_refusal_to_resume(cluster: Cluster, vm: VirtualMachine, to: NodeId, refusal: Problem) -> Problem:
    """Move doesn't restart a saved VM, so it's no way out."""
    node = cluster.nodes[to]
    text = f"{vm.name} can't resume on {node.name}, because it was saved on processors with other features."
    return Problem(refusal.code, text, "Select a node with such processors, or delete its saved state.")


def _processor_refusals(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    target = cluster.nodes[to]
    vendor = vm.booted_vendor or cluster.nodes[vm.owner].processor.vendor
    if target.processor.vendor != vendor:
        return (
            Problem(
                "processor-vendor",
                f"Can't migrate between {vendor} and {target.processor.vendor}: {vm.name} was started on {vendor} "
                f"processors, and {target.name} has {target.processor.vendor} processors. Processor compatibility "
                "doesn't help with that.",
                "Use Move, which restarts the virtual machine.",
            ),
        )
    needed = binding_features(cluster, vm)
    offered = target.processor.features
    if needed == offered:
        return ()
    lacking = [feature for feature in needed if feature not in offered]
    if lacking:
        text = f"The processor of {target.name} lacks features that {vm.name} uses: {', '.join(lacking)}."
        remedy = "Use Move, which restarts it, or shut it down and select 'Migrate to a physical computer with a"
        remedy = f"{remedy} different processor version'."
        if vm.processor_compatibility:
            remedy = "Restart it. It then uses only features that all nodes have."
        return (Problem("processor-features", text, remedy),)
    return ()
