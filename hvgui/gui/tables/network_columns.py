"""The columns of the tables of networks, links and virtual switches."""

from collections.abc import Callable
from functools import partial
from typing import Any

from hvgui.cluster.cluster import LinkKey
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.network import Link, Network, VirtualSwitch
from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.knowledge.assumed_figures import (
    rests_on_stand_in,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.network.switches import vms_on_switch
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_link_speed
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.hardware_cache import cached
from hvgui.gui.model.labels.network import (
    KIND_TEXTS,
    LinkCounts,
    connections_of,
    count_links,
    is_network_state_assumed,
    lacking_nodes,
    role_of,
)
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.link_traffic import is_link_load_assumed, load_text, traffic_of
from hvgui.gui.model.objects import Kind, Ref, link_ref, switch_ref
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.look_columns import RowLooks
from hvgui.gui.tables.table_model import Column, LiveNumber, Number, TableKind, quiet, share_gauge
from hvgui.gui.tables.vm_columns import VM_TABLE

CONNECTED_VM_TABLE = TableKind(
    id="connected-vms",
    rows="Connected VMs",
    can_drag=True,
    columns=(
        VM_TABLE.column("name"),
        VM_TABLE.column("state"),
        VM_TABLE.column("owner"),
        Column("connections", "Virtual switch and VLAN", lambda view, vm: connections_of(view.cluster, vm), 30),
    ),
    empty="No virtual machines are connected to this switch.",
)

_NETWORK_LOOKS = RowLooks(lambda network: Ref(Kind.NETWORK, network.id))
_LINK_LOOKS = RowLooks(lambda link: link_ref(*link.key))
_SWITCH_LOOKS = RowLooks(lambda switch: switch_ref(switch.name))


def _link_loads(view: ClusterView) -> dict[LinkKey, float]:
    """Return the share of its speed that each link uses, as far as that is known."""
    return cached(view.cluster, _link_loads, partial(_find_link_loads, view), view.sample)


def _find_link_loads(view: ClusterView) -> dict[LinkKey, float]:
    cluster = view.cluster
    return {
        key: traffic.share_of(cluster.links[key])
        for key, traffic in traffic_of(view).items()
        if traffic.sent_bytes_per_second >= 0 and cluster.links[key].up
    }


def _load_column(title: str, links_of: Callable[[ClusterView, Any], list[Link]]) -> Column:
    """Return the column with the load of the busiest of a row's links."""

    def load(view: ClusterView, record: object) -> float | None:
        links = [link for link in links_of(view, record) if link.up and view.cluster.nodes[link.node].has_power]
        if not links:
            return None
        loads = _link_loads(view)
        if any(link.key not in loads for link in links):
            return -1.0
        return max(loads[link.key] for link in links)

    def is_assumed(view: ClusterView, record: object) -> bool:
        return any(is_link_load_assumed(view.cluster, link) for link in links_of(view, record))

    explanation = "The busier direction, as a share of the link's speed."
    return LiveNumber(
        "load", title, load, 6, load_text, explanation=explanation, is_assumed=is_assumed, gauge=share_gauge
    )


def _links_of_network(view: ClusterView, network: Network) -> list[Link]:
    return [link for link in view.cluster.links.values() if link.network == network.id]


def _links_of_switch(view: ClusterView, switch: VirtualSwitch) -> list[Link]:
    links = view.cluster.links.values()
    return [link for link in links if link.network == switch.network and switch.is_on(link.node)]


def _links(view: ClusterView, network: Network) -> LinkCounts:
    return count_links(view.cluster, _links_of_network(view, network))


def _links_tint(view: ClusterView, network: Network) -> Tone:
    return Rating.WARNING if _links(view, network).down else Ink.MUTED


def _are_link_states_assumed(view: ClusterView, _network: Network) -> bool:
    return is_network_state_assumed(view.cluster)


NETWORK_TABLE = TableKind(
    id="networks",
    rows="Networks",
    columns=(
        Column(
            "name",
            "Name",
            lambda _, network: network.name,
            18,
            order=name_key,
            icon=_NETWORK_LOOKS.icon,
        ),
        _NETWORK_LOOKS.state_column(20),
        Column("role", "Role", lambda view, network: role_of(view.cluster, network), 20),
        Column("address", "Address", lambda _, network: network.address, 14, tint=quiet),
        _load_column("Busiest link", _links_of_network),
        Number("links", "Links", _links, 16, LinkCounts.text, tint=_links_tint, is_assumed=_are_link_states_assumed),
        Column("gateway", "Gateway", lambda _, network: tr("Yes") if network.has_gateway else tr("No"), 9, shown=False),
        Number("metric", "Metric", lambda _, network: network.metric, 8, "{:,}".format, shown=False),
    ),
    empty="This cluster has no networks.",
)


def latency_text(latency_seconds: float) -> str:
    """Format a latency in milliseconds, however short: `0.1 ms`."""
    return tr("{milliseconds} ms", milliseconds=f"{latency_seconds * 1000:g}")


LINK_TABLE = TableKind(
    id="links",
    rows="Links",
    columns=(
        Column(
            "node",
            "Node",
            lambda view, link: node_name(view.cluster, link.node),
            16,
            order=name_key,
            icon=_LINK_LOOKS.icon,
        ),
        Column("network", "Network", lambda view, link: view.cluster.networks[link.network].name, 16),
        _LINK_LOOKS.state_column(18),
        _load_column("Load", lambda _, link: [link]),
        Number(
            "speed",
            "Speed",
            lambda _, link: link.bytes_per_second,
            11,
            format_link_speed,
            is_assumed=lambda view, link: rests_on_stand_in(view.cluster, link, Input.LINK_SPEED),
        ),
        Number(
            "latency",
            "Latency",
            lambda _, link: link.latency_seconds,
            9,
            latency_text,
            is_assumed=lambda view, _: is_imported(view.cluster),
        ),
        Column("address", "Address", lambda _, link: link.address, 14, tint=quiet),
        Column("adapter", "Adapter", lambda _, link: link.adapter, 14, tint=quiet),
    ),
    empty="No links.",
)


def _network(view: ClusterView, switch: VirtualSwitch) -> str:
    if switch.network is None:
        return ""
    return view.cluster.networks[switch.network].name


def _nodes(view: ClusterView, switch: VirtualSwitch) -> str:
    lacking = lacking_nodes(view.cluster, switch)
    if lacking:
        return tr("Missing on {nodes}", nodes=", ".join(lacking))
    return marked(tr("All"), _SWITCH_LOOKS.of(view, switch).rating is Rating.UNKNOWN)


def _connected_vm_count(view: ClusterView, switch: VirtualSwitch) -> int:
    def count() -> int:
        return len(vms_on_switch(view.cluster, switch.name))

    return cached(view.cluster, (_connected_vm_count, switch.name), count, view.vm_devices_version)


def _is_vm_count_assumed(view: ClusterView, _switch: VirtualSwitch) -> bool:
    def find() -> bool:
        return any(source_of(view.cluster, topic).is_stand_in for topic in (Topic.VMS, Topic.VM_ADAPTERS))

    return cached(view.cluster, _is_vm_count_assumed, find, view.vm_devices_version)


SWITCH_TABLE = TableKind(
    id="switches",
    rows="Virtual switches",
    columns=(
        Column(
            "name",
            "Name",
            lambda _, switch: switch.name,
            22,
            order=name_key,
            icon=_SWITCH_LOOKS.icon,
        ),
        Column("kind", "Type", lambda _, switch: tr(KIND_TEXTS[switch.kind]), 10),
        Column("network", "Network", _network, 18),
        Column(
            "nodes",
            "Nodes",
            _nodes,
            26,
            tint=_SWITCH_LOOKS.tint,
        ),
        _load_column("Busiest link", _links_of_switch),
        Number("vms", "Connected VMs", _connected_vm_count, 14, "{:,}".format, is_assumed=_is_vm_count_assumed),
    ),
    empty="This cluster has no virtual switches.",
)
