"""Follows each VM that an incident has left without its network until it has that back."""

from hvgui.cluster.records.events import Event
from hvgui.cluster.results.incident import SpanState, VmRecovery
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.lab.incidents.courses import VmCourse
from hvgui.lab.incidents.tracked_incidents import Incident


class DisconnectedVms:
    """The VMs without a network. One that is restarted or moved, and still has none, belongs to several incidents."""

    def __init__(self) -> None:
        self._incidents_of: dict[VmId, list[Incident]] = {}

    def __contains__(self, vm: VmId) -> bool:
        return bool(self._incidents_of.get(vm))

    def disconnect(self, incident: Incident, vm: VmId, event: Event, node: NodeId) -> None:
        """Note that a VM runs on a node without its network."""
        incidents = self._incidents_of.setdefault(vm, [])
        if incident not in incidents:
            incidents.append(incident)
        course = incident.without_network.setdefault(vm, VmCourse(event, ran_on=node))
        course.update(VmRecovery.WAITING, SpanState.NO_NETWORK, event.time_ns)
        incident.note(event)

    def reconnect(self, vm: VmId, event: Event, node: NodeId) -> None:
        """Note that a VM has its network back."""
        for incident in self._incidents_of.pop(vm, ()):
            incident.without_network[vm].run_again(node, event.time_ns)
            incident.note(event)

    def stop(self, incident: Incident | None, vm: VmId, time_ns: int) -> None:
        """Note that an incident has stopped a VM, and from now on lists it as down."""
        if incident is not None and incident in self._incidents_of.get(vm, ()):
            self._incidents_of[vm].remove(incident)
            incident.without_network[vm].update(VmRecovery.LEFT_OFF, None, time_ns)
            incident.cached_account = None

    def delete(self, vm: VmId, time_ns: int) -> None:
        """Note that a VM no longer exists."""
        for incident in list(self._incidents_of.get(vm, ())):
            self.stop(incident, vm, time_ns)
