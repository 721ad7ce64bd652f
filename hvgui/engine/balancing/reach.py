"""Finds out which node can host which VM, for all VMs and nodes at once. Similar VMs share one answer.

VMs with the same requirements (owners, processor, disks) form a class, which is evaluated only once.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.fault_domains import storage_site
from hvgui.cluster.ids import LunId, NetworkId, NodeId, VolumeId
from hvgui.cluster.machines import Failback, VirtualMachine
from hvgui.cluster.metrics import Column
from hvgui.cluster.nodes import Node
from hvgui.cluster.releases import binding_features, release_of, runs_version, version_of
from hvgui.cluster.storage import Volume, VolumeState
from hvgui.cluster.storage_access import is_working, reaches_lun, volume_access
from hvgui.cluster.switch_lookup import lacking_switches, loses_networks
from hvgui.requests.affinity_checks import affinity_conflict
from hvgui.requests.gpu_checks import has_gpus_for
from hvgui.requests.lun_groups import own_luns
from hvgui.requests.migration_checks import network_order, processor_problems

Mask = NDArray[np.bool_]
_Home = tuple[str, int]
_Claims = tuple[object, ...]


class Reach:
    """Groups VMs with the same requirements into classes. `emptied`: nodes that are to be emptied."""

    def __init__(self, cluster: Cluster, nodes: list[Node], emptied: frozenset[NodeId] = frozenset()) -> None:
        self._cluster, self._nodes, self._emptied = cluster, nodes, emptied
        self._classes: dict[_Claims, int] = {}
        self._rows: list[Mask] = []
        self._goes: list[Mask] = []
        self._starts: list[Mask] = []
        self._networks: dict[tuple[NetworkId, ...], int] = {}
        self._rates: list[Column] = []
        self._homes: dict[_Home, Mask] = {}
        self._processors: dict[tuple[object, ...], Mask] = {}
        self._own: dict[tuple[LunId, ...], bool] = {}
        self._is_mixed = len({release_of(cluster, node.id).name for node in nodes}) > 1
        self._has_sites = cluster.profile.failures.preferred_site and any(san.site for san in cluster.sans.values())
        self._switches_differ = any(switch.nodes is not None for switch in cluster.switches.values())
        self._logical = np.array([cluster.logical_processors_of(node.id) for node in nodes], dtype=np.int64)
        self._fewest_processors = min(self._logical.tolist(), default=0)
        self._unplugged = sorted({link.node for link in cluster.links.values() if not link.up})

    def class_of(self, vm: VirtualMachine) -> int:
        """Return the number of the VM's class."""
        homes = _homes(vm)
        seen = binding_features(self._cluster, vm)
        vendor = vm.booted_vendor or self._cluster.nodes[vm.owner].processor.vendor
        wanted = self._wanted(vm)
        switches = self._switches(vm)
        version = version_of(self._cluster, vm) if self._is_mixed else 0.0
        ruled = self._in_domains(vm)
        vcpus = vm.vcpus if vm.vcpus > self._fewest_processors else 0
        cut = self._cut_off(vm)
        claims = (vm.possible_owners, wanted, vendor, seen, homes, switches, version, ruled, vm.devices, vcpus, cut)
        number = self._classes.get(claims)
        if number is None:
            number = self._classes[claims] = len(self._rows)
            row = self._logical >= vcpus
            for home in homes:
                row &= self._home_row(home)
            if vm.possible_owners is not None:
                row &= self._among(vm.possible_owners)
            if ruled is not None:
                row &= self._among(ruled)
            if switches:
                answers = [not lacking_switches(self._cluster, vm, node.id) for node in self._nodes]
                row &= np.array(answers, dtype=np.bool_)
            if vm.devices:
                row &= np.array([has_gpus_for(self._cluster, vm, node) for node in self._nodes], dtype=np.bool_)
            if version:
                runs = [runs_version(release_of(self._cluster, node.id), version) for node in self._nodes]
                row &= np.array(runs, dtype=np.bool_)
            self._starts.append(row)
            row = row & self._processor_row(vm, (vendor, seen))
            row = row & ~self._among(cut) if cut else row
            self._rows.append(row)
            self._goes.append(row if wanted is None else row & self._among(wanted))
        return number

    def _cut_off(self, vm: VirtualMachine) -> tuple[NodeId, ...]:
        """Return the other nodes on which a protected network of the VM is down."""
        return tuple(node for node in self._unplugged if loses_networks(self._cluster, vm, node))

    def _in_domains(self, vm: VirtualMachine) -> tuple[NodeId, ...] | None:
        """Return the nodes on which the VM breaks no rule about fault domains or volumes. None: there is no such rule
        for it."""
        if not any(rule.kind.is_by_domain or rule.volumes for rule in self._cluster.affinity.naming(vm.id)):
            return None
        nodes = (node.id for node in self._nodes)
        return tuple(node for node in nodes if affinity_conflict(self._cluster, vm, node, alone=True) is None)

    def _switches(self, vm: VirtualMachine) -> tuple[tuple[str, NetworkId | None], ...]:
        """Return the virtual switches that the VM uses, if not all nodes have them."""
        found = ((one.switch or "", one.network) for one in vm.adapters if self._switches_differ or one.switch)
        return tuple(dict.fromkeys(found))

    def _wanted(self, vm: VirtualMachine) -> tuple[NodeId, ...] | None:
        """Return the nodes to which load balancing may move the VM. None: any. A VM with failback only moves to a
        preferred owner, and one in the site of its storage stays there."""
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
        return np.array([node.id in owners for node in self._nodes], dtype=np.bool_)

    def network_of(self, vm: VirtualMachine) -> int:
        """Return the number of the VM's order of migration networks."""
        order = vm.migration_networks
        number = self._networks.get(order)
        if number is None:
            number = self._networks[order] = len(self._rates)
            self._rates.append(self._rate(vm))
        return number

    def owns_lun(self, vm: VirtualMachine) -> bool:
        """Return whether a LUN has to move with the VM."""
        return any(disk.lun is not None and disk.volume is None for disk in vm.disks) and bool(
            own_luns(self._cluster, vm)
        )

    def allowed(self) -> Mask:
        """Return which class of VMs can run on which node."""
        return np.array(self._rows, dtype=np.bool_).reshape(len(self._rows), len(self._nodes))

    def goes(self) -> Mask:
        """Return which class of VMs load balancing may move to which node."""
        return np.array(self._goes, dtype=np.bool_).reshape(len(self._goes), len(self._nodes))

    def may_start(self) -> Mask:
        """Return which class of VMs can start on which node. The processor that a VM used before doesn't count."""
        return np.array(self._starts, dtype=np.bool_).reshape(len(self._starts), len(self._nodes))

    def rates(self) -> Column:
        """Return the speed between nodes for each order of networks, in bytes per second. 0: not connected."""
        size = len(self._nodes)
        return np.array(self._rates, dtype=np.float64).reshape(len(self._rates), size, size)

    def _processor_row(self, vm: VirtualMachine, key: tuple[object, ...]) -> Mask:
        row = self._processors.get(key)
        if row is None:
            answers = [not processor_problems(self._cluster, vm, node.id) for node in self._nodes]
            row = self._processors[key] = np.array(answers, dtype=np.bool_)
        return row

    def _home_row(self, home: _Home) -> Mask:
        row = self._homes.get(home)
        if row is None:
            row = self._homes[home] = self._reaches(home)
        return row

    def _reaches(self, home: _Home) -> Mask:
        kind, number = home
        if kind == "local":
            return np.array([node.id == number for node in self._nodes], dtype=np.bool_)
        if kind == "volume":
            return self._reaches_volume(self._cluster.volumes[VolumeId(number)])
        lun = self._cluster.luns[LunId(number)]
        return np.array([reaches_lun(self._cluster, node.id, lun) for node in self._nodes], dtype=np.bool_)

    def _reaches_volume(self, volume: Volume) -> Mask:
        if volume.going is not None or volume.state in (VolumeState.OFFLINE, VolumeState.MAINTENANCE):
            return np.zeros(len(self._nodes), dtype=np.bool_)
        cluster, lun = self._cluster, self._cluster.luns[volume.lun]
        san = cluster.sans[lun.san]
        whole = lun.paths is None and lun.up and san.up and volume.moving_to is None
        broken = any(not path.up and key[1] == lun.san for key, path in cluster.paths.items()) if whole else True
        if not broken and is_working(cluster, volume.coordinator):
            # It has no faults, so every working node can access it.
            return np.ones(len(self._nodes), dtype=np.bool_)
        return np.array([volume_access(cluster, node.id, volume).is_there for node in self._nodes], dtype=np.bool_)

    def _rate(self, vm: VirtualMachine) -> Column:
        """Return the speed of the first network that connects two nodes."""
        window = self._cluster.profile.timings.in_flight_bytes
        rate = np.zeros((len(self._nodes), len(self._nodes)))
        for network in network_order(self._cluster, vm):
            links = [self._cluster.links.get((node.id, network.id)) for node in self._nodes]
            carries = np.array([0.0 if link is None else link.goodput_bytes_per_second for link in links])
            away = np.array([0.0 if link is None else link.latency_seconds for link in links])
            pair = np.minimum(carries[:, np.newaxis], carries)
            if window > 0:
                trip = 2.0 * (away[:, np.newaxis] + away)
                pair = np.minimum(pair, np.divide(window, trip, out=np.full_like(trip, np.inf), where=trip > 0.0))
            rate = np.where(rate > 0.0, rate, pair)
        np.fill_diagonal(rate, 0.0)
        return rate


def _homes(vm: VirtualMachine) -> tuple[_Home, ...]:
    found: dict[_Home, None] = {}
    if vm.dvd is not None and vm.dvd.node is not None:
        found[("local", vm.dvd.node)] = None
    for disk in vm.disks:
        if disk.local_node is not None:
            found[("local", disk.local_node)] = None
        if disk.volume is not None:
            found[("volume", disk.volume)] = None
        elif disk.lun is not None:
            found[("lun", disk.lun)] = None
    return tuple(sorted(found))
