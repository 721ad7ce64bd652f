"""The pages of cluster networks, of their links, and of virtual switches."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.network import Link, Network, NetworkRole, VirtualSwitch
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_link_speed
from hvgui.gui.features.network.switch_dialogs import SwitchFields
from hvgui.gui.model.labels.network import KIND_TEXTS, ROLE_TEXTS, is_host_vlan_unread
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import options, quantity, text
from hvgui.gui.widgets.forms.quantity_field import LATENCY, LINK_SPEED
from hvgui.requests.core.request import Request
from hvgui.requests.network.cluster_networks import SetAddress, SetLinkLatency, SetLinkSpeed, SetNetworkRole
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch

_ROLES = (NetworkRole.CLUSTER_AND_CLIENT, NetworkRole.CLUSTER_ONLY, NetworkRole.NONE)


def _network_of(cluster: Cluster, record: Network | Link) -> Network:
    if isinstance(record, Link):
        return cluster.networks[record.network]
    return record


def _links_of(cluster: Cluster, record: Network | Link) -> list[Link]:
    if isinstance(record, Link):
        return [record]
    return [link for link in cluster.links.values() if link.network == record.id]


class NetworkRolePage(SettingsPage[Network]):
    """What the cluster uses a network for. A link leads to the role of its network."""

    object_name = "network settings"
    topics = (Topic.NETWORKS, Topic.NETWORK_STATES)

    @staticmethod
    def summary(cluster: Cluster, record: Network | Link) -> str:
        """Name the role."""
        return tr(ROLE_TEXTS[_network_of(cluster, record).role])

    def build(self) -> None:
        self.role = self.setting(
            options("network role", tr("Role"), NetworkRole.NONE, {role: tr(ROLE_TEXTS[role]) for role in _ROLES}),
            tr("role"),
            lambda network: network.role,
        )
        names = first_names([network.name for network in self.records])
        self.explain(tr("What the cluster uses {networks} for, on all nodes.", networks=names))
        self.card("", self.role)

    @property
    def records(self) -> list[Network]:
        networks = (_network_of(self.cluster, record) for record in self.subject.records)
        return list({network.id: network for network in networks}.values())

    def requests_for(self, network: Network) -> Iterator[SetNetworkRole]:
        if self.role.changes(network):
            yield SetNetworkRole(network.id, self.role.of(network))


class LinksPage(SettingsPage[Link]):
    """Single links, or all links of networks."""

    object_name = "link settings"
    facts = (Input.LINK_SPEED, "the latency")

    @staticmethod
    def summary(cluster: Cluster, record: Network | Link) -> str:
        """List the speeds."""
        links = _links_of(cluster, record)
        if _has_assumed_speed(cluster, links):
            return tr("Speed not read")
        speeds = dict.fromkeys(format_link_speed(link.bytes_per_second) for link in links)
        return ", ".join(speeds) or tr("None")

    def build(self) -> None:
        self.speed = self.setting(
            quantity("link speed", tr("&Speed"), None, LINK_SPEED),
            tr("speed"),
            lambda link: link.bytes_per_second,
            note=tr("The nominal speed per direction."),
            write=format_link_speed,
        )
        self.speed.is_unread = self._is_speed_unread
        self.latency = self.setting(
            quantity("link latency", tr("&Latency"), None, LATENCY),
            tr("latency"),
            lambda link: link.latency_seconds,
            is_collected=False,
        )
        self.address = self.setting(
            text("link address", tr("IPv4 &address"), "", example=tr("none")), tr("address"), lambda link: link.address
        )
        if len(self.records) == 1:
            self.card("", self.speed, self.latency, self.address)
        elif self.records:
            self.explain(tr("What you enter applies to all {count} links.", count=len(self.records)))
            self.card("", self.speed, self.latency)

    @property
    def records(self) -> list[Link]:
        links = (link for record in self.subject.records for link in _links_of(self.cluster, record))
        return list({(link.node, link.network): link for link in links}.values())

    def _is_speed_unread(self) -> bool:
        if self.is_unread():
            return True
        return self.subject.context.is_following and _has_assumed_speed(self.cluster, self.records)

    def why_locked(self) -> str:
        return "" if self.records else tr("No node is connected to this network.")

    def requests_for(self, link: Link) -> Iterator[Request]:
        if self.speed.changes(link):
            yield SetLinkSpeed(link.node, link.network, self.speed.of(link))
        if self.latency.changes(link):
            yield SetLinkLatency(link.node, link.network, self.latency.of(link))
        if self.address.changes(link):
            yield SetAddress(link.node, link.network, self.address.of(link))


def _has_assumed_speed(cluster: Cluster, links: Iterable[Link]) -> bool:
    return any(source_of(cluster, Input.LINK_SPEED, link).is_guess for link in links)


class SwitchPage(SettingsPage[VirtualSwitch]):
    """The name, type and nodes of a virtual switch. Nodes are added and removed first, and then all are changed."""

    object_name = "switch settings"
    topics = (Topic.SWITCHES,)

    @staticmethod
    def summary(_cluster: Cluster, switch: VirtualSwitch) -> str:
        """Name the type."""
        return without_mnemonic(tr(KIND_TEXTS[switch.kind]))

    def shape(self) -> object:
        return self.first, len(self.cluster.nodes)

    def unread_facts(self) -> list[str]:
        names = super().unread_facts()
        if self.records and is_host_vlan_unread(self.cluster, self.first):
            names.append("the host's VLAN")
        return names

    def _nodes_with(self, switch: VirtualSwitch) -> tuple[NodeId, ...]:
        return tuple(node for node in self.cluster.nodes if switch.is_on(node))

    def build(self) -> None:
        self.values = SwitchFields(self.cluster, self.first, self._nodes_with(self.first))
        self.card("", *self.values.rows)
        self.card(tr("Nodes with this switch"), self.values.nodes)

    def requests_for(self, switch: VirtualSwitch) -> Iterator[Request]:
        wanted = self.values.chosen_nodes
        present = self._nodes_with(switch)
        if added := tuple(node for node in wanted if node not in present):
            yield AddSwitch(
                switch.name, switch.kind, switch.network, added, switch.team, switch.host_shares, switch.host_vlan
            )
        if removed := tuple(node for node in present if node not in wanted):
            yield RemoveSwitch(switch.name, removed)
        change = self._change_of(switch)
        if change != SetSwitch(switch.name):
            yield change

    def _change_of(self, switch: VirtualSwitch) -> SetSwitch:
        values = self.values
        change = SetSwitch(
            switch.name,
            name=self.changed_value(values.name),
            kind=self.changed_value(values.kind),
            team=None if values.adapters == switch.team else values.adapters,
            host_vlan=self.changed_value(values.host_vlan),
        )
        if not values.is_external:
            return change
        # A switch that becomes external needs a network, even the one that the list began with.
        network = None if values.network.value == switch.network else values.network.value
        return replace(change, network=network, host_shares=self.changed_value(values.host_shares))
