"""The structure of the tree: which object is below which, sorted by name and filtered."""

from bisect import bisect_left
from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import San
from hvgui.cluster.rules.fault_domains import FaultDomain, places
from hvgui.cluster.rules.network.switches import every_switch
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import NameKey, name_key
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.folders import SearchFilter
from hvgui.gui.model.labels.vms import BRANCHES, node_name, ref_name
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import (
    ROWS_OF_CLUSTER,
    Kind,
    Ref,
    key_in_search,
    link_ref,
    node_ref,
    place_ref,
    ref_of,
    san_ref,
    storage_of_host,
    switch_ref,
    tree_key,
    vm_keys,
    vm_ref,
)


def _places_around(node: Node | San) -> Iterator[FaultDomain]:
    """Yield the site, rack and chassis of a node or SAN, where defined."""
    if node.site:
        yield FaultDomain(node.site)
    if node.rack:
        yield FaultDomain(node.site, node.rack)
    if isinstance(node, Node) and node.chassis:
        yield FaultDomain(node.site, node.rack, node.chassis)


class Branches:
    """Children by parent. Rows are computed when they are first needed."""

    def __init__(self, children: dict[int, list[int]]) -> None:
        self._children = children
        self._parents = {child: parent for parent, siblings in children.items() for child in siblings}
        self._rows: dict[int, dict[int, int]] = {}
        self._root = tree_key(Ref(Kind.CLUSTER))

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Branches) and self._children == other._children

    __hash__ = None  # type: ignore[assignment]  # changes, so it can't be a key

    def children(self, key: int) -> list[int]:
        """Return the children of a tree key."""
        return self._children.get(key, [])

    def parents(self) -> tuple[int, ...]:
        """Return all keys that may have children."""
        return tuple(self._children)

    def parent_of(self, key: int) -> int | None:
        """Return the parent of a key, or None for the cluster and hidden objects."""
        return self._parents.get(key)

    def row_of(self, key: int) -> int | None:
        """Return the row of a key under its parent, or None for hidden objects."""
        if key == self._root:
            return 0
        parent = self._parents.get(key)
        if parent is None:
            return None
        rows = self._rows.get(parent)
        if rows is None:
            rows = self._rows[parent] = {child: row for row, child in enumerate(self._children[parent])}
        return rows[key]

    def move(self, key: int, source: int, target: int, place: int) -> None:
        """Move a child to another parent."""
        self._children[source].remove(key)
        self._children.setdefault(target, []).insert(place, key)
        self._parents[key] = target
        self._rows.pop(source, None)
        self._rows.pop(target, None)


class Inventory:
    """Builds the tree's structure from the cluster, sorted and filtered."""

    def __init__(self, cluster_view: ClusterView) -> None:
        self._cluster_view = cluster_view
        self.filter_text = ""
        self._wanted = SearchFilter()
        self._order: list[VmId] | None = None
        self._name_keys: dict[VmId, NameKey] = {}
        self._names: dict[VmId, str] = {}
        self._owners: dict[VmId, NodeId] = {}
        self._passing: dict[VmId, bool] = {}
        self._things: tuple[object, ...] = ()
        self.vms_shown = 0
        """Number of VMs that match the filter."""
        self._found_by: dict[Ref, frozenset[VmId]] = {}
        """The VMs found by each saved search."""

    def set_filter(self, text: str) -> bool:
        """Set the filter. Return whether it has changed."""
        before = self._wanted
        self.filter_text = text.strip()
        self._wanted = SearchFilter.read(text)
        return self._wanted != before

    def moved(self, refresh: Refresh) -> list[VmId] | None:
        """Return VMs whose owner has changed, or None if VMs were added or renamed."""
        vms = self._cluster_view.cluster.vms
        for vm in refresh.vms:
            if self._names.get(vm) != vms[vm].name:
                return None
        return [vm for vm in refresh.vms if self._owners[vm] != vms[vm].owner]

    def note_owner(self, vm: VmId) -> None:
        """Remember that a VM is shown below its present owner."""
        self._owners[vm] = self._cluster_view.cluster.vms[vm].owner

    def forget_order(self) -> None:
        """Forget the order after VMs were added, removed or renamed."""
        self._order = None

    @property
    def names_hold(self) -> bool:
        """Return whether the VMs and their names are unchanged since they were sorted."""
        vms = self._cluster_view.cluster.vms
        names = self._names
        return len(vms) == len(names) and all(names.get(vm) == record.name for vm, record in vms.items())

    def place_on(self, siblings: list[int], vm: VmId) -> int:
        """Return the row that keeps a node's VMs in order."""

        def order(sibling: VmId) -> tuple[NameKey, VmId]:
            return self._name_keys[sibling], sibling

        return bisect_left(siblings, order(vm), key=lambda key: order(ref_of(key).vm))

    def filter_differs(self, refresh: Refresh) -> bool:
        """Return whether a changed state, owner or measurement affects which VMs match the filter."""
        changed = refresh.vms
        if refresh.metrics and self._wanted.is_live:
            changed = set(self._cluster_view.cluster.vms)
        return bool(refresh.nodes) or any(self._passes(vm) != self._passing.get(vm) for vm in changed)

    def searches_differ(self) -> bool:
        """Return whether the results of a saved search differ from those shown."""
        for ref, shown in self._found_by.items():
            current = self._cluster_view.vms_in(ref)
            if current is not shown and current != shown:
                return True
        return False

    def things_differ(self) -> bool:
        """Return whether LUNs, volumes, servers or links were added, removed or renamed since the tree was built."""
        return self._named_things(self._switch_names()) != self._things

    def _switch_names(self) -> list[str]:
        return [switch.name for switch in every_switch(self._cluster_view.cluster)]

    def _named_things(self, switches: list[str]) -> tuple[object, ...]:
        cluster = self._cluster_view.cluster
        luns = tuple((lun.id, lun.name) for lun in cluster.luns.values())
        sans = tuple((san.id, san.place) for san in cluster.sans.values())
        volumes = tuple((volume.id, volume.name) for volume in cluster.volumes.values())
        nodes = tuple((node.id, node.name, node.place, node.is_member) for node in cluster.nodes.values())
        folders = self._cluster_view.folders
        arranged = (tuple(folders.folders.values()), tuple(folders.searches.values()))
        storage = (cluster.has_shared_volumes, sans, luns, volumes, tuple(cluster.node_drives))
        return (storage, nodes, tuple(cluster.links), switches, arranged)

    def branches(self) -> Branches:
        """Return the current structure of the tree."""
        switches = self._switch_names()
        self._things = self._named_things(switches)
        groups = [tree_key(Ref(kind)) for kind in BRANCHES if self._has_group(kind)]
        children = {tree_key(Ref(Kind.CLUSTER)): groups}
        self._add_vms(children)
        self._add_storage(children)
        if self._has_group(Kind.NETWORKS):
            self._add_networks(children)
        self._add_switches(children, switches)
        return Branches(children)

    def _has_group(self, kind: Kind) -> bool:
        return is_group_shown(self._cluster_view.cluster, kind)

    def _ordered(self) -> list[VmId]:
        if self._order is None:
            vms = self._cluster_view.cluster.vms
            self._names = {vm.id: vm.name for vm in vms.values()}
            self._name_keys = {vm.id: name_key(vm.name) for vm in vms.values()}
            self._order = sorted(vms, key=lambda vm: (self._name_keys[vm], vm))
        return self._order

    def _add_vms(self, children: dict[int, list[int]]) -> None:
        cluster = self._cluster_view.cluster
        order = self._ordered()
        self._owners = {vm.id: vm.owner for vm in cluster.vms.values()}
        self._passing = {}
        shown = order
        if self._wanted:
            self._passing = dict(zip(order, self._match_each(order), strict=True))
            shown = [vm for vm in order if self._passing[vm]]
        below: dict[NodeId, list[int]] = {node: [] for node in cluster.nodes}
        for vm in shown:
            below[self._owners[vm]].append(vm)
        nodes = sorted(cluster.nodes.values(), key=lambda node: (name_key(node.name), node.id))
        if self._wanted:
            nodes = [node for node in nodes if below[node.id] or self._node_passes(node.id)]
        self.vms_shown = len(shown)
        self._add_vm_group(children, shown)
        if not self._has_group(Kind.NODES):
            return
        for node in nodes:
            children[tree_key(node_ref(node.id))] = vm_keys(below[node.id], on_node=True)
        self._add_nodes(children, nodes)

    def _add_nodes(self, children: dict[int, list[int]], nodes: list[Node]) -> None:
        """Add the sites with their racks, chassis and nodes, then the nodes that have none."""
        top = tree_key(Ref(Kind.NODES))
        groups: dict[int, dict[int, str]] = {top: {}}
        inside: dict[int, list[int]] = {top: []}
        # A site that contains only an evicted server isn't part of the cluster.
        known = set(places(self._cluster_view.cluster))
        # Storage may be in a site or rack without nodes.
        sans = () if self._wanted else self._cluster_view.cluster.sans.values()
        for record in (*nodes, *sans):
            parent = top
            for place in filter(known.__contains__, _places_around(record)):
                key = tree_key(place_ref(place))
                groups[parent][key] = place.name
                groups.setdefault(key, {})
                inside.setdefault(key, [])
                parent = key
            if isinstance(record, Node):
                inside[parent].append(tree_key(node_ref(record.id)))
        for key, below in groups.items():
            children[key] = [*sorted(below, key=lambda child: name_key(below[child])), *inside[key]]

    def _add_vm_group(self, children: dict[int, list[int]], shown: list[VmId]) -> None:
        """Add folders, then saved searches, then VMs that are in no folder."""
        services = tree_key(Ref(Kind.SERVICES))
        folders = self._cluster_view.folders
        self._found_by = {}
        if not folders:
            children[services] = vm_keys(shown)
            return
        vms = self._cluster_view.cluster.vms
        inside: dict[int, list[int]] = {0: [], **{number: [] for number in folders.folders}}
        for vm in shown:
            inside[folders.folder_of(vms[vm])].append(tree_key(vm_ref(vm)))
        self._add_folders(children, inside, 0)
        first = len(children[services]) - len(inside[0])
        for search in sorted(folders.searches.values(), key=lambda search: name_key(search.name)):
            if self._name_matches(search.name):
                ref = Ref(Kind.SEARCH, search.number)
                key = tree_key(ref)
                matching = self._cluster_view.vms_in(ref)
                self._found_by[ref] = matching
                children[key] = [key_in_search(vm, search.number) for vm in self._ordered() if vm in matching]
                children[services].insert(first, key)
                first += 1

    def _add_folders(self, children: dict[int, list[int]], inside: dict[int, list[int]], above: int) -> bool:
        """Add the contents of a folder. With a filter, only folders that match or have matching contents are shown."""
        folders = sorted(self._cluster_view.folders.below(above), key=lambda folder: name_key(folder.name))
        shown = [
            tree_key(Ref(Kind.FOLDER, folder.number))
            for folder in folders
            if self._add_folders(children, inside, folder.number) or self._name_matches(folder.name)
        ]
        place = Ref(Kind.FOLDER, above) if above else Ref(Kind.SERVICES)
        children[tree_key(place)] = shown + inside[above]
        return bool(children[tree_key(place)])

    def _match_each(self, vms: list[VmId]) -> list[bool]:
        if self._cluster_view.folders.folders:
            return [self._passes(vm) for vm in vms]
        return self._wanted.fits_each(self._cluster_view, vms)

    def _passes(self, vm: VmId) -> bool:
        """Return whether a VM or the name of an enclosing folder matches the filter."""
        if self._wanted.fits_vm(self._cluster_view, vm):
            return True
        folders = self._cluster_view.folders
        if not folders.folders:
            return False
        number = folders.folder_of(self._cluster_view.cluster.vms[vm])
        return bool(number) and any(self._name_matches(name) for name in folders.names_around(number))

    def _node_passes(self, node: NodeId) -> bool:
        record = self._cluster_view.cluster.nodes[node]
        state = look_of(self._cluster_view.cluster, node_ref(node)).state
        return self._wanted.fits_node(record.name, state, record.place)

    def _add_storage(self, children: dict[int, list[int]]) -> None:
        cluster = self._cluster_view.cluster
        if cluster.is_standalone:
            shown = (ref for ref in storage_of_host(cluster) if self._name_matches(ref_name(cluster, ref)))
            children[tree_key(Ref(Kind.STORAGE))] = list(map(tree_key, shown))
            return
        sans: list[int] = []
        for san in sorted(cluster.sans.values(), key=lambda san: name_key(san.name)):
            luns = [lun for lun in cluster.luns.values() if lun.san == san.id]
            luns.sort(key=lambda lun: name_key(lun.name))
            keys = [tree_key(Ref(Kind.LUN, lun.id)) for lun in luns if self._name_matches(lun.name)]
            if keys or self._name_matches(san.name):
                sans.append(tree_key(san_ref(cluster, san.id)))
                children[sans[-1]] = keys
        volumes = sorted(cluster.volumes.values(), key=lambda volume: name_key(volume.name))
        children[tree_key(Ref(Kind.STORAGE))] = sans
        if cluster.has_shared_volumes:
            children[tree_key(Ref(Kind.VOLUMES))] = [
                tree_key(Ref(Kind.VOLUME, volume.id)) for volume in volumes if self._name_matches(volume.name)
            ]

    def _add_networks(self, children: dict[int, list[int]]) -> None:
        cluster = self._cluster_view.cluster
        networks: list[int] = []
        by_network: dict[int, list[tuple[NameKey, Ref]]] = {}
        for link in cluster.links.values():
            name = node_name(cluster, link.node)
            if self._name_matches(name) or self._name_matches(cluster.networks[link.network].name):
                by_network.setdefault(link.network, []).append((name_key(name), link_ref(link.node, link.network)))
        for network in sorted(cluster.networks.values(), key=lambda network: name_key(network.name)):
            links = sorted(by_network.get(network.id, ()))
            if links or self._name_matches(network.name):
                networks.append(tree_key(Ref(Kind.NETWORK, network.id)))
                children[networks[-1]] = [tree_key(ref) for _, ref in links]
        children[tree_key(Ref(Kind.NETWORKS))] = networks

    def _add_switches(self, children: dict[int, list[int]], names: list[str]) -> None:
        children[tree_key(Ref(Kind.SWITCHES))] = [
            tree_key(switch_ref(name)) for name in sorted(names, key=name_key) if self._name_matches(name)
        ]

    def _name_matches(self, name: str) -> bool:
        return self._wanted.fits_name(name)


def is_group_shown(cluster: Cluster, kind: Kind) -> bool:
    """Return whether the tree of a cluster or host has this group."""
    if cluster.is_standalone:
        return kind not in ROWS_OF_CLUSTER
    # As in Failover Cluster Manager, the group exists only after the feature was enabled.
    return kind is not Kind.VOLUMES or cluster.has_shared_volumes
