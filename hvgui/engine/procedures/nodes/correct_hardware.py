"""Corrects the memory and the processors of a node while its VMs keep running."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.assumed_figures import with_mark
from hvgui.cluster.rules.knowledge.corrected_records import with_node_memory
from hvgui.cluster.rules.knowledge.gaps import mark_entered
from hvgui.cluster.rules.knowledge.sources import note_correction
from hvgui.cluster.rules.versions import compatible_features
from hvgui.cluster.values.units import format_bytes
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.requests.nodes.correct_hardware import CorrectNodeMemory, CorrectNodeProcessors

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(CorrectNodeMemory)
def _correct_memory(world: World, request: CorrectNodeMemory) -> None:
    node = with_node_memory(world.cluster.nodes[request.node], request.memory_bytes, request.reserve_bytes)
    world.cluster.put(node)
    if request.memory_bytes:
        note_correction(world.cluster, Input.NODE_MEMORY, node)
        mark_entered(world.cluster, Topic.NODE_MEMORY, node.id)
    if request.reserve_bytes:
        mark_entered(world.cluster, Topic.HOST_RESERVE, node.id)
    world.pending.capacity_freed(node.id)
    world.pending.placement_changed()
    memory = with_mark(format_bytes(node.memory_bytes), world.cluster, node, Input.NODE_MEMORY)
    sizes = f"{memory}, of which the host keeps {format_bytes(node.root_reserve_bytes)}"
    world.log_event("input-corrected", f"The memory of {node.name} was corrected to {sizes}", node=node.id)


@handles(CorrectNodeProcessors)
def _correct_processors(world: World, request: CorrectNodeProcessors) -> None:
    cluster = world.cluster
    processor = request.processor(cluster.nodes[request.node])
    node = replace(cluster.nodes[request.node], processor=processor)
    cluster.put(node)
    note_correction(cluster, Input.NODE_PROCESSORS, node)
    mark_entered(cluster, Topic.NODE_PROCESSORS, node.id)
    mark_entered(cluster, Topic.PROCESSOR_MODELS, node.id)
    world.guests.update_nodes(cluster)
    for vm in [cluster.vms[vm] for vm in cluster.vms_on(node.id) if cluster.vms[vm].booted_vendor]:
        seen = compatible_features(cluster, vm, node.id) if vm.processor_compatibility else processor.features
        record_updates.keep_vm(world, replace(vm, seen_features=seen, booted_vendor=processor.vendor))
    world.pending.capacity_freed(node.id)
    world.pending.placement_changed()
    text = f"The processors of {node.name} were corrected to {processor.sockets} × {processor.model}"
    world.log_event("input-corrected", text, node=node.id)
