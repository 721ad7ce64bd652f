"""Makes a simulation or a lab of one moment of a followed cluster. Work in progress isn't continued in either."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import Operations
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.lab.health.check import with_health
from hvgui.real_cluster.following.clock import with_first_day


def world_of_moment(record: ClusterRecord, at_second: int) -> World:
    """Return the simulation on which forecasts and Health run. It has the window's clock."""
    return new_world(_at_rest(record), 1, at_second=at_second)


def record_for_lab(record: ClusterRecord, time_ns: int) -> ClusterRecord:
    """Return the cluster as if it had been imported at that moment. What wasn't known stays a gap."""
    moment = record.calendar.moment(time_ns)
    record = _at_rest(record if moment is None else with_first_day(record, moment.date()))
    return with_health(replace(record, nodes=tuple(replace(node, unanswered_since_ns=None) for node in record.nodes)))


def _at_rest(record: ClusterRecord) -> ClusterRecord:
    nodes = (
        replace(node, drain=DrainState.NONE) if node.drain is DrainState.IN_PROGRESS else node for node in record.nodes
    )
    vms = (vm if vm.task is None else replace(vm, task=None) for vm in record.vms)
    return replace(record, nodes=tuple(nodes), vms=tuple(vms), tasks=(), operations=Operations())
