"""The way of a quick migration or a move: from a node through the storage to the other node."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.rules.knowledge.assumed_figures import (
    with_mark,
)
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.graphs.migration_scene import MigrationScene
from hvgui.gui.graphs.painted.route_picture import Leg, Station
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.step_list import ListedStep

Route = tuple[tuple[Station, ...], tuple[Leg, ...]]


def route_of(cluster: Cluster, scene: MigrationScene, steps: tuple[ListedStep, ...]) -> Route:
    """Return the stations and legs of a quick migration or a move, from its three steps, or of a refused live one."""
    source = node_name(cluster, scene.source)
    target = "–"
    if scene.target is not None:
        target = node_name(cluster, scene.target)
    if scene.kind is TaskKind.LIVE_MIGRATION:
        staying = Station(Kind.NODE.icon, source, tr("{vm} stays here", vm=scene.vm.name), 1.0)
        refusing = Station(Kind.NODE.icon, target, tr("Receives nothing"), 0.0)
        return (staying, refusing), (Leg(tr("Copy memory"), tr("not started"), 0.0),)
    if scene.kind is TaskKind.QUICK_MIGRATION:
        memory = with_mark(format_bytes(scene.vm.memory_bytes), cluster, scene.vm, Input.VM_MEMORY)
        return _route_of_saved_state(source, target, memory, steps)
    return _route_of_move(source, target, steps)


def _route_of_saved_state(source: str, target: str, memory: str, steps: tuple[ListedStep, ...]) -> Route:
    saving, reading, starting = steps
    stations = (
        Station(Kind.NODE.icon, source, tr("Saves {size}", size=memory), 1.0 - saving.done_share),
        Station(Kind.STORAGE.icon, tr("Storage"), tr("Stores the state"), saving.done_share - starting.done_share),
        Station(Kind.NODE.icon, target, tr("Restores the VM"), reading.done_share),
    )
    return stations, (_leg("Write", saving), _leg("Read", reading))


def _route_of_move(source: str, target: str, steps: tuple[ListedStep, ...]) -> Route:
    stopping, moving, starting = steps
    at_source = "Shuts the VM down"
    at_target = "Starts the VM"
    if moving.seconds and not starting.seconds:  # The VM is off and stays off.
        at_source = "Releases the VM"
        at_target = "Takes ownership"
    stations = (
        Station(Kind.NODE.icon, source, tr(at_source), 1.0 - stopping.done_share),
        Station(Kind.STORAGE.icon, tr("Storage"), tr("Disks don't move"), 1.0),
        Station(Kind.NODE.icon, target, tr(at_target), starting.done_share),
    )
    return stations, (_leg("Release", stopping), _leg("Take over", moving))


def _leg(action: str, step: ListedStep) -> Leg:
    """A range is too long for an arrow."""
    duration = "" if step.range_text else step.duration
    return Leg(tr(action), duration, step.done_share)
