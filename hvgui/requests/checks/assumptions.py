"""What a check says if its answer would rest on a value that the import had to assume.

Such a value neither refuses nor passes: the request is accepted with a warning. Some things can't be simulated, such as
a VM in memory that the lab doesn't have. The refusal then says that it is only the lab's, and what to correct.
"""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import GapCause, Topic
from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.gaps import doubt_on_free_memory, gap_clause, gap_remedy, is_only_assumed, open_gaps_of
from hvgui.cluster.rules.guests import may_lack_components
from hvgui.cluster.rules.sources import Subject, origin_of
from hvgui.cluster.rules.switches import uncommon_switches
from hvgui.cluster.rules.volume_facts import is_size_known
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.core.problems import Problem, Severity, warning

RESTS_ON_ASSUMPTION = "assumption"
"""The cause of a refusal that a real cluster may not share."""


class AssumedSpaceWarning(Problem, frozen=True, kw_only=True):
    """Files don't fit the size that was assumed for a volume. The engine then assumes a larger one."""

    volume: VolumeId
    needed_bytes: int


def is_guess(cluster: Cluster, what: Input, subject: Subject) -> bool:
    """Return whether an input was neither read nor entered."""
    origin = origin_of(cluster, what, subject)
    return origin is not None and origin.source.is_guess


def unless_space_is_assumed(cluster: Cluster, volume: VolumeId | None, needed_bytes: int, refusal: Problem) -> Problem:
    """Return the refusal that a place has no room, or a warning if it is a volume whose size wasn't read."""
    if volume is None or is_size_known(cluster, cluster.volumes[volume]):
        return refusal
    name = cluster.volumes[volume].name
    text = f"The size of {name} wasn't read, so it isn't known whether {format_bytes(needed_bytes)} fit there."
    remedy = "Look that up first, or select another location."
    return AssumedSpaceWarning("not-read", text, remedy, Severity.WARNING, volume=volume, needed_bytes=needed_bytes)


def with_assumed_memory(cluster: Cluster, vm: VirtualMachine, node: NodeId, refusal: Problem) -> Problem:
    """Return the refusal that a node lacks memory for a VM, reworded if one of its figures is assumed."""
    gap = doubt_on_free_memory(cluster, node)
    if gap is None and vm.unread_memory is not None:
        gap = next(open_gaps_of(cluster, (Topic.VM_MEMORY,), (), vm.id), None)
    if gap is None:
        return refusal
    name = cluster.nodes[node].name
    text = (
        f"It isn't known whether {name} has the memory for {vm.name}, because {gap_clause(cluster, gap)}. "
        "The lab can't simulate it with the assumed values."
    )
    return replace(refusal, message=text, remedy=gap_remedy(cluster, gap), cause=RESTS_ON_ASSUMPTION)


def is_model_unknown(cluster: Cluster, node: NodeId) -> bool:
    """Return whether a node's processor wasn't read or recognized, so that its features are made up."""
    if not cluster.gaps.gaps:
        return False
    record = cluster.nodes[node]
    if is_only_assumed(cluster, Topic.PROCESSOR_MODELS, record):
        return True
    return is_only_assumed(cluster, Topic.NODE, record) and is_guess(cluster, Input.PROCESSOR_FEATURES, record)


def is_model_unread(cluster: Cluster, node: NodeId) -> bool:
    """Return whether even the name of a node's processor is made up, so that an equal name proves nothing."""
    for gap in cluster.gaps.gaps:
        if gap.topic is Topic.PROCESSOR_MODELS and gap.cause in (GapCause.MISSING, GapCause.FAILED):
            return is_only_assumed(cluster, Topic.PROCESSOR_MODELS, cluster.nodes[node])
    return False


def assumed_switch_warnings(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Warn if a node is only assumed to have a switch of the VM that other nodes lack."""
    for gap in cluster.gaps.gaps:
        if gap.topic is not Topic.SWITCHES or to not in gap.nodes or to == vm.owner:
            continue
        if switch := next(uncommon_switches(cluster, vm, to), ""):
            name = cluster.nodes[to].name
            text = f"It isn't known whether {name} has the virtual switch {switch}, which {vm.name} uses."
            yield warning(
                "switch-not-read", text, "Not every node has it. Look that up first, or read the cluster again."
            )


def heartbeat_warnings(vm: VirtualMachine, consequence: str) -> Iterator[Problem]:
    """Warn if a guest gives no sign of its integration services. `consequence`: a clause on what they're needed for."""
    if may_lack_components(vm):
        text = f"{vm.name} sends no heartbeat. If its guest lacks integration services, {consequence}."
        yield warning("no-heartbeat", text, "Check that in the guest first.")
    elif vm.is_running and vm.reported.heartbeat is GuestHeartbeat.LOST:
        text = f"The guest of {vm.name} has stopped answering. If it hangs, {consequence}."
        yield warning("no-heartbeat", text, "Look at its console first.")
