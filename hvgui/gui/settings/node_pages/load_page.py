"""The page that overloads a node, to see how load balancing responds."""

from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import MEAN_SECONDS, WatchedResource, WatchMode
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.balancers import balances_itself
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_rate
from hvgui.gui.features.balancing.overload import RAISED, guests_of, max_share, raised
from hvgui.gui.model.labels.balancing import RESOURCES, share_text, span_text
from hvgui.gui.settings.page import SettingsPage, why_unchecked
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import check_box, choice, number
from hvgui.requests.vms.memory_and_processors import SetLoad

_USUAL_PERCENT = 97
_PERCENT = (5, 150)


class NodeLoadPage(SettingsPage[Node]):
    """Sets a resource, and the share of the node's capacity that its guests demand together."""

    object_name = "overload"

    @staticmethod
    def summary(cluster: Cluster, node: Node) -> str:
        """Count the VMs that make the load."""
        return counted(len(guests_of(cluster, node.id)), "{count} running VM", "{count} running VMs")

    def build(self) -> None:
        cluster = self.cluster
        # Default to the first resource whose demand can exceed the load balancing limit.
        max_shares = {resource: max_share(cluster, self.first.id, resource) for resource in RAISED}
        exceeding = (resource for resource in RAISED if max_shares[resource] > cluster.load_watch.limit(resource))
        first = next(exceeding, RAISED[0])
        usual_percent = int(100.0 * min(max_shares[first], _USUAL_PERCENT / 100.0))
        self.raises = check_box("raise load", tr("&Increase the load of all VMs on the node"), False)
        titles = {resource: tr(RESOURCES[resource]) for resource in RAISED}
        why_unused = partial(why_unchecked, self.raises)
        self.resource = choice("what", tr("&Resource"), first, titles, disabled_reason=why_unused)
        self.percent = number(
            "wanted", tr("&Utilization"), usual_percent, _PERCENT, step=5, unit="%", disabled_reason=why_unused
        )
        meaning = Explanation(self._meaning, name="meaning", role="")
        self.explain(tr("Overloads the node, to test balancing. To undo this later, press Ctrl+Z."))
        self.card("", self.raises, self.resource, self.percent, meaning, Explanation(self._unseen, name="unseen"))

    def why_locked(self) -> str:
        if guests_of(self.cluster, self.first.id):
            return ""
        return tr("No VMs are running on {node}.", node=self.first.name)

    def _meaning(self) -> str:
        loads = self.requests_for(self.first)
        if not loads:
            return ""
        return f"{_load_per_vm(self.cluster, self.resource.value, loads)} {_watch_text(self.cluster)}"

    def _unseen(self) -> tuple[str, Rating | None]:
        """Return a warning if the load is too low to trigger load balancing."""
        limit = self.cluster.load_watch.limit(self.resource.value)
        if not self.raises.value or self.percent.value > 100.0 * limit:
            return "", None
        template = (
            "This load doesn't exceed the limit of automatic balancing ({limit}). Lower the limit in the cluster's "
            "Settings, or move VMs to this node."
        )
        return tr(template, limit=share_text(limit)), Rating.WARNING

    def requests_for(self, node: Node) -> tuple[SetLoad, ...]:
        if not self.raises.value:
            return ()
        return _loads(self.cluster, node.id, self.resource.value, self.percent.value / 100.0)


def _loads(cluster: Cluster, node: NodeId, resource: WatchedResource, share: float) -> tuple[SetLoad, ...]:
    """Return the load requests. Raises ValueError if the guests can't demand that much."""
    most = max_share(cluster, node, resource)
    if share <= most:
        return raised(cluster, node, resource, share)
    record = cluster.nodes[node]
    guests = guests_of(cluster, node)
    if resource is not WatchedResource.PROCESSORS:
        template = "the VMs on {node} can't use more than {most} of its {what}"
        raise ValueError(tr(template, node=record.name, most=share_text(most), what=tr(RESOURCES[resource]).lower()))
    reason = tr(
        "the VMs on {node} have {vcpus} for {logical} logical processors, so they can't use more than {most} "
        "of them. Add virtual processors, or move VMs to this node",
        node=record.name,
        vcpus=counted(sum(vm.vcpus for vm in guests), "{count} virtual processor", "{count} virtual processors"),
        logical=record.processor.logical,
        most=share_text(most),
    )
    raise ValueError(reason)


def _load_per_vm(cluster: Cluster, resource: WatchedResource, loads: tuple[SetLoad, ...]) -> str:
    """Describe the load that each guest gets."""
    vms = counted(len(loads), "{count} VM", "{count} VMs")
    if resource is WatchedResource.PROCESSORS:
        number = sum(cluster.vms[request.vm].vcpus for request in loads)
        vcpus = counted(number, "{count} virtual processor", "{count} virtual processors")
        busy = share_text(max((request.load.cpu.level for request in loads), default=0.0))
        return tr("{vms} with {vcpus}, each used at {level}.", vms=vms, vcpus=vcpus, level=busy)
    if resource is WatchedResource.NETWORK:
        rate = format_rate(max((request.load.network_bytes_per_second.level for request in loads), default=0.0))
        return tr("{vms}, each sending up to {rate}.", vms=vms, rate=rate)
    iops = max((request.load.disk_iops.level for request in loads), default=0.0)
    return tr("{vms}, each with up to {iops} IOPS.", vms=vms, iops=f"{iops:,.0f}")


def _watch_text(cluster: Cluster) -> str:
    """Describe how soon load balancing will detect the overload."""
    watch = cluster.load_watch
    if balances_itself(cluster):
        return tr("The cluster's balancer judges the average CPU load over {span}.", span=span_text(MEAN_SECONDS))
    if watch.mode is WatchMode.OFF:
        return tr("To get recommendations, turn on Automatic balancing in the cluster's Settings.")
    return tr("Automatic balancing uses averages over {span}.", span=span_text(watch.window_seconds))
