"""Works out which nodes each VM can be migrated to, and how fast the networks between the nodes are.

That is slow for thousands of VMs. So VMs with the same requirements form a class, which is evaluated only once.
"""

from collections.abc import Callable

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Volume, VolumeState
from hvgui.cluster.records.vms import Failback, VirtualMachine
from hvgui.cluster.releases.profiles import runs_version
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.rules.fault_domains import storage_site
from hvgui.cluster.rules.live_migration import has_multichannel
from hvgui.cluster.rules.network.switches import NetworkOutages, lacking_switches, loses_networks, lost_networks
from hvgui.cluster.rules.numa import nodes_too_narrow_for, nodes_without_spanning
from hvgui.cluster.rules.storage.base_images import needed_files
from hvgui.cluster.rules.storage.storage_access import is_working, reaches_lun, volume_access
from hvgui.cluster.rules.versions import binding_features, release_of, version_of
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, VolumeId
from hvgui.engine.balancing.score import Mask
from hvgui.requests.checks.migration.host_needs import meets_needs, needs_key
from hvgui.requests.checks.migration.host_rules import affinity_conflict, has_gpus_for
from hvgui.requests.checks.migration.migration_checks import own_luns
from hvgui.requests.checks.migration.migration_networks import network_order
from hvgui.requests.checks.migration.processor_checks import processor_problems
from hvgui.requests.core.problems import blockers

_Home = tuple[str, int]
"""Where a file is stored: "local", "volume" or "lun", with the ID of that node, volume or LUN."""
_Requirements = tuple[object, ...]
"""Everything that decides which nodes can host a VM. It is only compared and hashed."""


class Reach:
    """Groups VMs with the same requirements into classes. `emptied`: nodes that are to be emptied."""

    def __init__(self, cluster: Cluster, nodes: list[Node], emptied: frozenset[NodeId] = frozenset()) -> None:
        self._cluster = cluster
        self._nodes = nodes
        self._emptied = emptied
        self._classes: dict[_Requirements, int] = {}
        self._allowed: list[Mask] = []
        self._goes: list[Mask] = []
        self._networks: dict[tuple[NetworkId, ...], int] = {}
        self._rates: list[Column] = []
        self._homes: dict[_Home, Mask] = {}
        self._processors: dict[tuple[object, ...], Mask] = {}
        self._is_mixed = len({release_of(cluster, node.id).name for node in nodes}) > 1
        self._has_sites = cluster.profile.failures.preferred_site and any(san.site for san in cluster.sans.values())
        self._switches_differ = any(switch.nodes is not None for switch in cluster.switches.values())
        self._logical = np.array([cluster.logical_processors_of(node.id) for node in nodes], dtype=np.int64)
        self._has_narrow_nodes = bool(nodes_without_spanning(cluster))
        self._fewest_processors = min(self._logical.tolist(), default=0)
        self._outages = NetworkOutages(cluster)
        self._no_network: list[Mask] = []
        self._nowhere: Mask = np.zeros(len(nodes), dtype=np.bool_)

    def class_of(self, vm: VirtualMachine) -> int:
        """Return the index of the VM's class. A class is evaluated when its first VM is seen."""
        # A requirement that makes no difference in this cluster gets a neutral value, so that there are few classes.
        homes = _homes(self._cluster, vm)
        features = binding_features(self._cluster, vm)
        vendor = vm.booted_vendor or self._cluster.nodes[vm.owner].processor.vendor
        wanted = self._balancing_targets(vm) if vm.preferred_owners or self._has_sites else None
        switches = self._switches(vm)
        version = version_of(self._cluster, vm) if self._is_mixed else 0.0
        ruled = self._nodes_within_rules(vm) if self._cluster.affinity.rules else None
        vcpus = vm.vcpus if vm.vcpus > self._fewest_processors else 0
        refusing: tuple[NodeId, ...] = ()
        avoided: tuple[NodeId, ...] = ()
        offline: tuple[NodeId, ...] = ()
        if self._outages.nodes:
            refusing, avoided, offline = self._nodes_without_network(vm)
        if self._has_narrow_nodes:
            refusing = (*refusing, *nodes_too_narrow_for(self._cluster, vm))
        needs = needs_key(vm)
        excluded = (refusing, avoided, offline)
        key = (vm.possible_owners, wanted, vendor, features, homes, switches, version, ruled, needs, vcpus, excluded)
        if key in self._classes:
            return self._classes[key]

        can_start = self._logical >= vcpus
        for home in homes:
            can_start &= self._home_row(home)
        if vm.possible_owners is not None:
            can_start &= self._among(vm.possible_owners)
        if ruled is not None:
            can_start &= self._among(ruled)
        if switches:
            can_start &= self._where(lambda node: not lacking_switches(self._cluster, vm, node.id))
        if needs is not None:
            can_start &= self._where(lambda node: meets_needs(self._cluster, vm, node.id))
        if vm.devices:
            can_start &= self._where(lambda node: has_gpus_for(self._cluster, vm, node))
        if version:
            can_start &= self._where(lambda node: runs_version(release_of(self._cluster, node.id), version))
        can_migrate = can_start & self._processor_row(vm, (vendor, features)) & ~self._among(refusing)

        self._classes[key] = len(self._allowed)
        self._no_network.append(self._among(offline))
        self._allowed.append(can_migrate)
        self._goes.append(can_migrate if wanted is None else can_migrate & self._among(wanted))
        return self._classes[key]

    def _where(self, is_suitable: Callable[[Node], bool]) -> Mask:
        return np.array([is_suitable(node) for node in self._nodes], dtype=np.bool_)

    def add_class_without_targets(self) -> int:
        """Return the index of a new class whose VMs go nowhere."""
        for table in (self._allowed, self._goes, self._no_network):
            table.append(self._nowhere)
        return len(self._allowed) - 1

    def _nodes_without_network(self, vm: VirtualMachine) -> tuple[tuple[NodeId, ...], ...]:
        """Return three groups of the nodes on which the VM lacks a network.

        These are the ones that refuse its live migration, the ones that a failover avoids, and all of them.
        """
        offline = tuple(node for node in self._outages.nodes if self._outages.network(vm, node))
        avoided = tuple(node for node in offline if lost_networks(self._cluster, vm, node))
        return tuple(node for node in avoided if loses_networks(self._cluster, vm, node)), avoided, offline

    def _nodes_within_rules(self, vm: VirtualMachine) -> tuple[NodeId, ...] | None:
        """Return the nodes on which the VM breaks no rule about fault domains or volumes.

        None: there is no such rule for it.
        """
        if not any(rule.kind.is_by_domain or rule.volumes for rule in self._cluster.affinity.naming(vm.id)):
            return None
        nodes = (node.id for node in self._nodes)
        return tuple(node for node in nodes if affinity_conflict(self._cluster, vm, node, alone=True) is None)

    def _switches(self, vm: VirtualMachine) -> tuple[tuple[str, NetworkId | None], ...]:
        """Return the virtual switches that the VM uses, if not all nodes have them."""
        switches: tuple[tuple[str, NetworkId | None], ...] = ()
        for adapter in vm.adapters:
            connection = (adapter.switch or "", adapter.network)
            if (self._switches_differ or adapter.switch) and connection not in switches:
                switches += (connection,)
        return switches

    def _balancing_targets(self, vm: VirtualMachine) -> tuple[NodeId, ...] | None:
        """Return the nodes to which load balancing may move the VM.

        None: any. A VM with failback only moves to a preferred owner, and one in the site of its storage stays there.
        """
        if vm.owner in self._emptied or not self._cluster.nodes[vm.owner].takes_vms:
            return None
        order = vm.preferred_owners
        if vm.failover.failback is not Failback.PREVENT and vm.owner in order:
            return order[: order.index(vm.owner) + 1]
        site = storage_site(self._cluster, vm) if self._has_sites else ""
        if not site or self._cluster.nodes[vm.owner].site != site:
            return None
        return tuple(node.id for node in self._nodes if node.site == site)

    def _among(self, owners: tuple[NodeId, ...]) -> Mask:
        if not owners:
            return self._nowhere
        return np.array([node.id in owners for node in self._nodes], dtype=np.bool_)

    def network_of(self, vm: VirtualMachine) -> int:
        """Return the index of the VM's migration network order."""
        order = vm.migration_networks
        number = self._networks.get(order)
        if number is None:
            number = self._networks[order] = len(self._rates)
            self._rates.append(self._rates_between_nodes(vm))
        return number

    def owns_lun(self, vm: VirtualMachine) -> bool:
        """Return whether a LUN has to move with the VM."""
        return bool(own_luns(self._cluster, vm))

    def allowed(self) -> Mask:
        """Return a table of which VM classes can run on which nodes."""
        return np.array(self._allowed, dtype=np.bool_).reshape(len(self._allowed), len(self._nodes))

    def goes(self) -> Mask:
        """Return a table of the nodes to which load balancing may move each VM class."""
        return np.array(self._goes, dtype=np.bool_).reshape(len(self._goes), len(self._nodes))

    def no_network(self) -> Mask | None:
        """Return a table of which VM classes lack a network on which nodes, or None if no class does."""
        table = np.array(self._no_network, dtype=np.bool_).reshape(len(self._no_network), len(self._nodes))
        return table if table.any() else None

    def rates(self) -> Column:
        """Return the speed between nodes for each order of networks, in bytes per second. 0: not connected."""
        size = len(self._nodes)
        return np.array(self._rates, dtype=np.float64).reshape(len(self._rates), size, size)

    def _processor_row(self, vm: VirtualMachine, key: tuple[object, ...]) -> Mask:
        row = self._processors.get(key)
        if row is None:
            answers = [not blockers(processor_problems(self._cluster, vm, node.id)) for node in self._nodes]
            row = self._processors[key] = np.array(answers, dtype=np.bool_)
        return row

    def _home_row(self, home: _Home) -> Mask:
        row = self._homes.get(home)
        if row is None:
            row = self._homes[home] = self._nodes_reaching(home)
        return row

    def _nodes_reaching(self, home: _Home) -> Mask:
        kind, number = home
        if kind == "local":
            return np.array([node.id == number for node in self._nodes], dtype=np.bool_)
        if kind == "volume":
            return self._nodes_reaching_volume(self._cluster.volumes[VolumeId(number)])
        lun = self._cluster.luns[LunId(number)]
        return np.array([reaches_lun(self._cluster, node.id, lun) for node in self._nodes], dtype=np.bool_)

    def _nodes_reaching_volume(self, volume: Volume) -> Mask:
        if volume.going is not None or volume.state in (VolumeState.OFFLINE, VolumeState.MAINTENANCE):
            return np.zeros(len(self._nodes), dtype=np.bool_)
        cluster = self._cluster
        lun = self._cluster.luns[volume.lun]
        san = cluster.sans[lun.san]
        is_sound = lun.paths is None and lun.up and san.up and volume.moving_to is None
        broken = not is_sound or any(not path.up and key[1] == lun.san for key, path in cluster.paths.items())
        if not broken and is_working(cluster, volume.coordinator):
            # Nothing of it has failed, so every working node can access it.
            return np.ones(len(self._nodes), dtype=np.bool_)
        return np.array([volume_access(cluster, node.id, volume).is_there for node in self._nodes], dtype=np.bool_)

    def _rates_between_nodes(self, vm: VirtualMachine) -> Column:
        """Return the speed of the first network that connects two nodes, with those that SMB Multichannel adds."""
        window = self._cluster.profile.timings.in_flight_bytes
        rate = np.zeros((len(self._nodes), len(self._nodes)))
        added = np.zeros_like(rate)
        first_has_gateway = np.zeros(rate.shape, dtype=np.bool_)
        for network in network_order(self._cluster, vm):
            links = [self._cluster.links.get((node.id, network.id)) for node in self._nodes]
            speeds = np.array([0.0 if link is None else link.goodput_bytes_per_second for link in links])
            latencies = np.array([0.0 if link is None else link.latency_seconds for link in links])
            pair = np.minimum(speeds[:, np.newaxis], speeds)
            if network.partition:
                side = np.array([network.group_of(node.id) for node in self._nodes])
                pair = np.where(side[:, np.newaxis] == side, pair, 0.0)
            if window > 0:
                round_trips = 2.0 * (latencies[:, np.newaxis] + latencies)
                unlimited = np.full_like(round_trips, np.inf)
                window_rates = np.divide(window, round_trips, out=unlimited, where=round_trips > 0.0)
                pair = np.minimum(pair, window_rates)
            added += np.where((pair == rate) & (first_has_gateway == network.has_gateway), pair, 0.0)
            first_has_gateway = np.where(rate > 0.0, first_has_gateway, network.has_gateway)
            rate = np.where(rate > 0.0, rate, pair)
        if has_multichannel(self._cluster, vm):
            rate += added
        np.fill_diagonal(rate, 0.0)
        return rate


def _homes(cluster: Cluster, vm: VirtualMachine) -> tuple[_Home, ...]:
    """Return where a VM's files and disc are: on nodes' own disks, on volumes, or on LUNs."""
    homes: dict[_Home, None] = {}
    if vm.dvd is not None and vm.dvd.node is not None:
        homes[("local", vm.dvd.node)] = None
    for disk in needed_files(cluster, vm):
        if disk.local_node is not None:
            homes[("local", disk.local_node)] = None
        if disk.volume is not None:
            homes[("volume", disk.volume)] = None
        elif disk.lun is not None:
            homes[("lun", disk.lun)] = None
    return tuple(sorted(homes) if len(homes) > 1 else homes)
