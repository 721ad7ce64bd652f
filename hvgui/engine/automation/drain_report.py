"""What a `drain` reports: which VMs went where and over which networks, and why others had to stay."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.engine.state import operations
from hvgui.engine.state.in_progress import Drain
from hvgui.requests.checks.migration.host_rules import kept_apart
from hvgui.requests.core.problems import vm_names
lazy from hvgui.requests.checks.nodes.drain_checks import not_clustered, stay_texts

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

MAX_LISTED_TARGETS = 4
"""Maximum target nodes that are listed with the VMs that moved there."""


def warn_of_anti_affinity(world: World, vm: VirtualMachine, target: NodeId) -> None:
    """Warn if a VM is going to share a node with others of its anti-affinity class."""
    others = kept_apart(world.cluster, vm, target)
    if others:
        text = (
            f"{vm.name} is being moved to {world.cluster.nodes[target].name}, which hosts "
            f"{vm_names(world.cluster, others)}. They should be on different nodes, but no other node can host it."
        )
        world.log_event("anti-affinity-ignored", text, Level.WARNING, vm=vm.id, node=target)


def log_saves(world: World, node: NodeId, vms: list[VmId]) -> None:
    """Report that VMs are saved because they can't leave a node whose Cluster service stops."""
    text = (
        f"{_subject(world.cluster, vms, 'is', 'are')} saved because the Cluster service on "
        f"{world.cluster.nodes[node].name} stops and no other node can host {plural(len(vms), 'it', 'them')}"
    )
    world.log_event("saved-on-stop", text, node=node)


def report_pause(world: World, node: NodeId, drain: Drain, stuck: list[VirtualMachine]) -> None:
    """Report the end of a drain after which the node stays paused."""
    cluster = world.cluster
    name = world.cluster.nodes[node].name
    unclustered = _unclustered_text(cluster, node)
    if stuck:
        why = stay_texts(cluster, stuck, world.silent_nodes)
        text = f"{name} is paused, but not all of its virtual machines could be moved. {why}"
        world.log_event("drain-failed", text, Level.ERROR, node=node)
    else:
        text = f"{name} is paused, and all of its clustered virtual machines were moved."
        world.log_event("drain-completed", _join(text, unclustered), node=node)
    message = _join(text, _targets_text(cluster, node, drain), _networks_text(world, node, drain), unclustered)
    state = TaskState.FAILED if stuck else TaskState.SUCCEEDED
    operations.end_on_node(world, "drain-node", node, state, message)


def summarize_before_stop(world: World, node: NodeId, drain: Drain, stuck: list[VirtualMachine]) -> str:
    """Warn of the VMs that are about to stop with the Cluster service, and return the summary for `report_stop`."""
    cluster = world.cluster
    if stuck:
        text = f"{_subject(cluster, [vm.id for vm in stuck], 'stops', 'stop')} together with the Cluster service."
        why = stay_texts(cluster, stuck[:1], world.silent_nodes)
        world.log_event("drain-failed", f"{text} {why}", Level.WARNING, node=node)
    return _join(
        stay_texts(cluster, stuck, world.silent_nodes),
        _targets_text(cluster, node, drain),
        _networks_text(world, node, drain),
        _saved_text(cluster, node, drain),
    )


def report_stop(world: World, node: NodeId, summary: str, *, is_complete: bool) -> None:
    """Report that the Cluster service has stopped after a drain. A shutdown of the node repeats the summary."""
    if shutdown := world.shutdowns.get(node):
        world.shutdowns[node] = replace(shutdown, note=f"{summary} {shutdown.note}".strip())
    with_vms = "" if is_complete else ", together with virtual machines"
    text = f"The Cluster service on {world.cluster.nodes[node].name} has stopped{with_vms}. {summary}".rstrip()
    operations.end_on_node(world, "stop-cluster-service", node, TaskState.SUCCEEDED, text)


# The sentences. Each is empty if there is nothing to say.


def _targets_text(cluster: Cluster, drained: NodeId, drain: Drain) -> str:
    moved_to: dict[NodeId, list[VmId]] = {}
    for vm in _tried_vms(cluster, drain):
        if vm.owner != drained:
            moved_to.setdefault(vm.owner, []).append(vm.id)
    if len(moved_to) > MAX_LISTED_TARGETS:
        return f"{sum(map(len, moved_to.values()))} virtual machines were moved to {len(moved_to)} other nodes."
    return _join(*(_target_text(cluster, target, vms) for target, vms in sorted(moved_to.items())))


def _target_text(cluster: Cluster, target: NodeId, vms: list[VmId]) -> str:
    text = f"{_subject(cluster, vms, 'was', 'were')} moved to {cluster.nodes[target].name}."
    misplaced = [vm for vm in vms if kept_apart(cluster, cluster.vms[vm], target)]
    if not misplaced:
        return text
    others = kept_apart(cluster, cluster.vms[misplaced[0]], target)
    return f"{text} {vm_names(cluster, misplaced)} should be on a different node than {vm_names(cluster, others)}."


def _networks_text(world: World, drained: NodeId, drain: Drain) -> str:
    """Return the networks of the live migrations. Of each VM, only the last task on the drained node counts."""
    unseen = {vm for vm, _tries in drain.tries}
    names = set[str]()
    for task in _ended_tasks_latest_first(world):
        if not unseen:
            break
        if task.vm in unseen and task.source == drained:
            unseen.discard(task.vm)
            if task.kind is TaskKind.LIVE_MIGRATION and task.network in world.cluster.networks:
                names.add(world.cluster.networks[task.network].name)
    if names:
        return f"{plural(len(names), 'Network', 'Networks')}: {', '.join(sorted(names))}."
    return ""


def _ended_tasks_latest_first(world: World) -> Iterator[Task]:
    yield from (item for item in reversed(world.undelivered_events) if isinstance(item, Task))
    yield from (ended.task for ended in reversed(world.ended_tasks.values()))


def _saved_text(cluster: Cluster, drained: NodeId, drain: Drain) -> str:
    saved = [vm.id for vm in _tried_vms(cluster, drain) if vm.owner == drained and vm.state is VmState.SAVED]
    return f"{_subject(cluster, saved, 'was', 'were')} saved." if saved else ""


def _unclustered_text(cluster: Cluster, drained: NodeId) -> str:
    vms = not_clustered(cluster, drained)
    if not vms:
        return ""
    consequence = plural(len(vms), "isn't clustered, so it stays", "aren't clustered, so they stay")
    return f"{vm_names(cluster, vms)} {consequence} on {cluster.nodes[drained].name}."


def _tried_vms(cluster: Cluster, drain: Drain) -> list[VirtualMachine]:
    return [cluster.vms[vm] for vm, _tries in drain.tries if vm in cluster.vms]


def _subject(cluster: Cluster, vms: list[VmId], verb_for_one: str, verb_for_many: str) -> str:
    """Return `A was` or `A and B were`."""
    return f"{vm_names(cluster, vms)} {plural(len(vms), verb_for_one, verb_for_many)}"


def _join(*sentences: str) -> str:
    return " ".join(sentence for sentence in sentences if sentence)
