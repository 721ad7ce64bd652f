"""The names that the objects of a lab had at the time of an event, although they were renamed or deleted since."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event
from hvgui.cluster.values.ids import NodeId, VmId


class FormerNames:
    """The former names of VMs and nodes, from the events that rename or delete them."""

    def __init__(self) -> None:
        self._vm_names: dict[VmId, list[tuple[int, str]]] = {}
        """Each name with the serial of the event that ended it."""
        self._node_names: dict[NodeId, list[tuple[int, str]]] = {}

    def on_event(self, event: Event) -> None:
        """Note the name that an event ends, if any."""
        details = event.details
        if details is None or not details.former_name:
            return
        for vm in details.vms:
            self._vm_names.setdefault(vm, []).append((event.serial, details.former_name))
        for node in details.nodes:
            self._node_names.setdefault(node, []).append((event.serial, details.former_name))

    def vm(self, cluster: Cluster, vm: VmId, event: Event) -> str:
        """Return the name of a VM at an event."""
        for until_serial, name in self._vm_names.get(vm, ()):
            if event.serial <= until_serial:
                return name
        if vm in cluster.vms:
            return cluster.vms[vm].name
        return "A deleted VM"

    def node(self, cluster: Cluster, node: NodeId | None, event: Event) -> str:
        """Return the name of a node at an event. Empty: there is no node."""
        if node is None:
            return ""
        for until_serial, name in self._node_names.get(node, ()):
            if event.serial <= until_serial:
                return name
        if node in cluster.nodes:
            return cluster.nodes[node].name
        return "A removed server"
