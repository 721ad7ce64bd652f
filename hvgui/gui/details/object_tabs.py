"""Lists the tabs of each kind of object in `PAGES`, with the functions that find the rows of its tables."""

from collections.abc import Callable, Iterable

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import VirtualSwitch
from hvgui.cluster.rules.fault_domains import nodes_in, sans_in
from hvgui.cluster.rules.network.switches import every_switch, vms_on_switch
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import (
    Kind,
    Ref,
    disk_ref,
    drive_ref,
    file_ref,
    link_ref,
    node_ref,
    place_at,
    record_of,
    storage_of_host,
    switch_ref,
    vm_ref,
)
from hvgui.gui.tables.host_drive_columns import HOST_DRIVE_TABLE
from hvgui.gui.tables.network_columns import CONNECTED_VM_TABLE, LINK_TABLE, NETWORK_TABLE, SWITCH_TABLE
from hvgui.gui.tables.node_columns import NODE_TABLE
from hvgui.gui.tables.storage_columns import (
    DISK_TABLE,
    DRIVE_TABLE,
    FILE_TABLE,
    LUN_TABLE,
    POOL_VOLUME_TABLE,
    VOLUME_TABLE,
)
from hvgui.gui.tables.stored_files import STORED_FILE_TABLE, stored_file_rows
from hvgui.gui.tables.table_model import Column, TableKind
from hvgui.gui.tables.vm_columns import START_ACTION_COLUMN, VM_TABLE

Rows = Callable[[Ref, ClusterView], Iterable[Ref]]


class ObjectTabs(msgspec.Struct, frozen=True):
    """The tabs that a kind of object has. `DetailsPane` decides on their order."""

    tables: tuple[tuple[TableKind, Rows], ...] = ()
    own_tables: tuple[tuple[TableKind, Rows], ...] = ()
    """Tables of objects that belong to this one. They follow the graphs."""
    overview: bool = False
    health: bool = False
    capacity: bool = False
    pool: bool = False
    """Whether the first tab is the overview of the pool."""
    volume: bool = False
    """Whether the first tab is the picture of a volume or LUN."""
    vm: bool = False
    """Whether the first tab is the Summary of a VM."""
    summary: bool = False
    properties: bool = False
    """Whether the summary is the last tab instead, named Properties."""
    graphs: bool = False
    memory: bool = False
    snapshots: bool = False
    map: bool = False
    """Whether there is a tab with the network map."""
    opens_on_map: bool = False
    """Whether that tab comes before the tables."""
    switch: bool = False
    """Whether a lab that names its physical switch has a tab on what that switch knows."""
    balancing: bool = False
    events: bool = False


def _all_vms(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return map(vm_ref, cluster_view.cluster.vms)


def _vms_in(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return map(vm_ref, sorted(vm for vm in cluster_view.vms_in(ref) if vm in cluster_view.cluster.vms))


def _vms_on(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return map(vm_ref, cluster_view.cluster.vms_on(ref.node))


def _disks(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    vm = cluster_view.cluster.vms.get(ref.vm)
    if vm is None:
        return ()
    return (disk_ref(vm.id, disk.slot) for disk in vm.disks)


def _files(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return map(file_ref, cluster_view.cluster.detached_disks)


def _all_nodes(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return map(node_ref, cluster_view.cluster.nodes)


def _luns(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    luns = cluster_view.cluster.luns.values()
    return (Ref(Kind.LUN, lun.id) for lun in luns if ref.kind is not Kind.SAN or lun.san == ref.number)


def _volumes(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return (Ref(Kind.VOLUME, volume) for volume in cluster_view.cluster.volumes)


def _drives(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return (drive_ref(drive.key) for drive in cluster_view.cluster.pool.drives)


def _pool_volumes(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    cluster = cluster_view.cluster
    volumes = cluster.volumes.values()
    return (Ref(Kind.VOLUME, volume.id) for volume in volumes if cluster.luns[volume.lun].san == ref.number)


def _networks(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return (Ref(Kind.NETWORK, network) for network in cluster_view.cluster.networks)


def _links(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return (link_ref(node, network) for node, network in cluster_view.cluster.links if network == ref.network)


def _switches(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return (switch_ref(switch.name) for switch in every_switch(cluster_view.cluster))


def _vms_on_switch(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    switch = record_of(cluster_view.cluster, ref)
    if not isinstance(switch, VirtualSwitch):
        return ()
    return map(vm_ref, vms_on_switch(cluster_view.cluster, switch.name))


def _nodes_with_switch(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    switch = record_of(cluster_view.cluster, ref)
    nodes = cluster_view.cluster.nodes
    return (node_ref(node) for node in nodes if isinstance(switch, VirtualSwitch) and switch.is_on(node))


def _nodes_in(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    place = place_at(cluster_view.cluster, ref)
    if place is None:
        return ()
    return map(node_ref, nodes_in(cluster_view.cluster, place))


def _vms_in_place(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return (vm_ref(vm) for node in _nodes_in(ref, cluster_view) for vm in cluster_view.cluster.vms_on(node.node))


def _luns_in(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    cluster = cluster_view.cluster
    place = place_at(cluster_view.cluster, ref)
    sans = () if place is None else sans_in(cluster, place)
    return (Ref(Kind.LUN, lun.id) for lun in cluster.luns.values() if lun.san in sans)


def _drives_of_host(ref: Ref, cluster_view: ClusterView) -> Iterable[Ref]:
    return storage_of_host(cluster_view.cluster)


def _without(table: TableKind, column_id: str, *added: Column) -> TableKind:
    """Return a table for a standalone host, without a column on nodes. It has its own settings."""
    columns = tuple(column for column in table.columns if column.id != column_id)
    return msgspec.structs.replace(table, id=f"{table.id} of host", columns=(*columns, *added))


_STORAGE_TABS = ObjectTabs(((STORED_FILE_TABLE, stored_file_rows),), volume=True, graphs=True, properties=True)
PAGES: dict[Kind, ObjectTabs] = {
    Kind.CLUSTER: ObjectTabs(
        overview=True,
        health=True,
        capacity=True,
        properties=True,
    ),
    Kind.SERVICES: ObjectTabs(((VM_TABLE, _all_vms),)),
    Kind.FOLDER: ObjectTabs(((VM_TABLE, _vms_in),)),
    Kind.SEARCH: ObjectTabs(((VM_TABLE, _vms_in),)),
    Kind.NODES: ObjectTabs(((NODE_TABLE, _all_nodes),), balancing=True),
    Kind.PLACE: ObjectTabs(((NODE_TABLE, _nodes_in), (VM_TABLE, _vms_in_place), (LUN_TABLE, _luns_in))),
    Kind.STORAGE: ObjectTabs(((LUN_TABLE, _luns), (FILE_TABLE, _files))),
    Kind.SAN: ObjectTabs(((LUN_TABLE, _luns),), summary=True, graphs=True),
    Kind.POOL: ObjectTabs(((DRIVE_TABLE, _drives), (POOL_VOLUME_TABLE, _pool_volumes)), pool=True, graphs=True),
    Kind.LUN: _STORAGE_TABS,
    Kind.VOLUMES: ObjectTabs(((VOLUME_TABLE, _volumes),)),
    Kind.VOLUME: _STORAGE_TABS,
    Kind.NETWORKS: ObjectTabs(((NETWORK_TABLE, _networks),), map=True, opens_on_map=True, switch=True),
    Kind.NETWORK: ObjectTabs(((LINK_TABLE, _links),), map=True),
    Kind.SWITCHES: ObjectTabs(((SWITCH_TABLE, _switches),)),
    Kind.SWITCH: ObjectTabs(((CONNECTED_VM_TABLE, _vms_on_switch), (NODE_TABLE, _nodes_with_switch)), summary=True),
    Kind.LINK: ObjectTabs(summary=True),
    Kind.EVENTS: ObjectTabs(events=True),
    Kind.NODE: ObjectTabs(((VM_TABLE, _vms_on),), overview=True, properties=True, graphs=True, memory=True),
    Kind.VM: ObjectTabs(own_tables=((DISK_TABLE, _disks),), vm=True, graphs=True, snapshots=True, properties=True),
}
"""The tabs of every kind of object in the tree."""
_HOST_VM_TABLE = _without(VM_TABLE, "owner", START_ACTION_COLUMN)
PAGES_OF_HOST = {
    Kind.CLUSTER: ObjectTabs(overview=True, health=True, capacity=True, graphs=True, memory=True, properties=True),
    Kind.SERVICES: ObjectTabs(((_HOST_VM_TABLE, _all_vms),)),
    Kind.FOLDER: ObjectTabs(((_HOST_VM_TABLE, _vms_in),)),
    Kind.SEARCH: ObjectTabs(((_HOST_VM_TABLE, _vms_in),)),
    Kind.STORAGE: ObjectTabs(((HOST_DRIVE_TABLE, _drives_of_host), (FILE_TABLE, _files))),
    Kind.LOCAL_DRIVE: ObjectTabs(((_without(STORED_FILE_TABLE, "owner"), stored_file_rows),)),
    Kind.SWITCHES: ObjectTabs(((_without(SWITCH_TABLE, "nodes"), _switches),)),
    Kind.SWITCH: ObjectTabs(((_without(CONNECTED_VM_TABLE, "owner"), _vms_on_switch),), summary=True),
}
"""The pages that differ on a standalone host."""


def tabs_of(cluster: Cluster, kind: Kind) -> ObjectTabs:
    """Return the tabs of a kind of object in this cluster, or on this standalone host."""
    if cluster.is_standalone and kind in PAGES_OF_HOST:
        return PAGES_OF_HOST[kind]
    return PAGES[kind]
