"""Counts the core licenses that a cluster needs for Windows Server 2016 to 2025.

The source is Microsoft's "Windows Server virtualization licensing guidance", but the Product Terms decide. Prices,
access licenses and replica hosts are left out.
"""

import math

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.results.capacity import CoreLicenses

_LEAST_PER_PROCESSOR = 8
_LEAST_PER_SERVER = 16
_LEAST_PER_VM = 8
_PACK = 2
_VMS_PER_STANDARD = 2


def licensed_cores(processor: Processor) -> int:
    """Return the licenses that cover the cores of one server once."""
    cores = max(_LEAST_PER_SERVER, processor.sockets * max(_LEAST_PER_PROCESSOR, processor.cores_per_socket))
    return _PACK * math.ceil(cores / _PACK)


def core_licenses(cluster: Cluster) -> CoreLicenses:
    """Return the licenses of a cluster. With Standard, each node is licensed for its own VMs and those of any other."""
    nodes = cluster.member_nodes
    guests = [vm for vm in cluster.vms.values() if vm.can_run and vm.guest.system.startswith("Windows Server")]
    counts = dict.fromkeys(cluster.nodes, 0)
    for vm in guests:
        counts[vm.owner] += 1
    standard = 0
    for node in nodes:
        vm_count = counts[node.id] + max((counts[other.id] for other in nodes if other is not node), default=0)
        standard += licensed_cores(node.processor) * max(1, math.ceil(vm_count / _VMS_PER_STANDARD))
    by_vm = 0
    if guests:
        by_vm = max(_LEAST_PER_SERVER, sum(max(_LEAST_PER_VM, vm.vcpus) for vm in guests))
    datacenter = sum(licensed_cores(node.processor) for node in nodes)
    return CoreLicenses(datacenter, None if cluster.has_pool else standard, by_vm)
