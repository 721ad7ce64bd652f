"""Where everything of a planned lab goes, and what stands in the way: worked out once for pages, checks and builder."""

from __future__ import annotations

import heapq
import ipaddress
import re
from collections import Counter
from collections.abc import Iterator
from functools import lru_cache

import msgspec

from hvgui.cluster.guest_identity import is_computer_name
from hvgui.cluster.networks import NetworkRole
from hvgui.cluster.nodes import LEAST_NODE_BYTES, Processor, usual_root_reserve_bytes
from hvgui.cluster.processor_models import PROCESSOR_MODELS
from hvgui.cluster.profiles import PROFILES, Profile
from hvgui.cluster.units import GIB, MIB, format_bytes
from hvgui.exchange.lab_plan import (
    MOST_NETWORKS,
    MOST_NODES,
    MOST_SITES,
    MOST_VMS,
    MOST_VOLUMES,
    LabPlan,
    Part,
    PlanProblem,
)
from hvgui.exchange.workloads import WORKLOADS, Workload

_WORKGROUPS_FROM = 12
"""Functional level from which a cluster needs no domain: 2025."""
CONTROLLER_KIND = "domain controller"
_LABEL = r"[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?"
_DOMAIN = re.compile(rf"(?=.{{3,64}}$){_LABEL}(?:\.{_LABEL})+")
SYSTEM_DISK_BYTES = 80 * GIB
DESKTOP_DISK_BYTES = 60 * GIB


class PlacedVm(msgspec.Struct, frozen=True):
    """A planned VM and the node that it will run on."""

    kind: Workload
    memory_bytes: int
    vcpus: int
    node: int
    is_controller: bool = False


class Layout(msgspec.Struct, frozen=True):
    """Placed VMs; those that no node has room for are only counted."""

    placed: tuple[PlacedVm, ...]
    homeless: int
    free_bytes: tuple[int, ...]
    """Memory left for VMs by node."""
    vcpus: tuple[int, ...]
    """Virtual processors by node."""
    vms: tuple[int, ...]
    """VMs by node."""


def processor_of(plan: LabPlan) -> Processor:
    """Return the processors of each node. Raises KeyError for a model that isn't in the catalog."""
    return PROCESSOR_MODELS[plan.processor].processor(plan.sockets)


def virtualises(plan: LabPlan) -> bool:
    """Return whether the nodes can run VMs: the processor supports virtualization and it is turned on."""
    return plan.hardware_virtualisation and PROCESSOR_MODELS[plan.processor].virtualises


def wanted_machines(plan: LabPlan, profile: Profile) -> list[tuple[Workload, int, int, bool]]:
    """Return each VM's kind, memory, virtual processors and whether it is the domain controller, which comes first."""
    limits = profile.limits
    found: list[tuple[Workload, int, int, bool]] = []
    kinds = [CONTROLLER_KIND] if plan.has_controller_vm else []
    kinds.extend(group.kind for group in plan.machines for _ in range(group.count))
    for number, name in enumerate(kinds):
        kind = WORKLOADS[name]
        memory = min(kind.memory_gib[0] * GIB, limits.memory_per_vm_bytes)
        is_controller = number == 0 and plan.has_controller_vm
        found.append((kind, GIB if is_controller else memory, min(kind.vcpus[0], limits.vcpus_per_vm), is_controller))
    return found


@lru_cache(maxsize=8)
def layout_of(plan: LabPlan) -> Layout:
    """Place each VM on the node with the most free memory, and the domain controller on the first node."""
    profile = PROFILES[plan.profile]
    memory = max(0, plan.memory_bytes - usual_root_reserve_bytes(plan.memory_bytes))
    shadow = 0 if PROCESSOR_MODELS[plan.processor].slat else MIB
    free = [memory] * plan.nodes
    heap = [(-memory, node) for node in range(plan.nodes)]
    placed: list[PlacedVm] = []
    homeless = 0
    for kind, size, vcpus, is_controller in wanted_machines(plan, profile):
        node = 0 if is_controller else heap[0][1]
        if free[node] < size + shadow:
            homeless += 1
            continue
        free[node] -= size + shadow
        placed.append(PlacedVm(kind, size, vcpus, node, is_controller))
        if is_controller:
            heap[0] = (-free[0], 0)
            heapq.heapify(heap)
        else:
            heapq.heapreplace(heap, (-free[node], node))
    vcpus_on, vms_on = Counter[int](), Counter[int]()
    for vm in placed:
        vcpus_on[vm.node] += vm.vcpus
        vms_on[vm.node] += 1
    rows = range(plan.nodes)
    return Layout(
        tuple(placed), homeless, tuple(free), tuple(vcpus_on[row] for row in rows), tuple(vms_on[row] for row in rows)
    )


def clustered_disk_bytes(plan: LabPlan, layout: Layout) -> list[int]:
    """Bytes that virtual disks may grow to, by volume."""
    placed = [0] * max(1, plan.volumes)
    for number, vm in enumerate(layout.placed):
        placed[plan.volume_of(number, vm.node)] += 0 if vm.is_controller else disk_bytes(vm.kind)
    return placed


def disk_bytes(kind: Workload) -> int:
    """Return the maximum size of the system and data disks of a kind of VM."""
    data = sum(kind.data_gib[:1]) * GIB
    return (DESKTOP_DISK_BYTES if kind.desktop else SYSTEM_DISK_BYTES) + data


# Problems


def plan_problems(plan: LabPlan) -> tuple[PlanProblem, ...]:
    """Why the plan can't be carried out, in the order of the wizard's pages; empty: it can."""
    found = [
        *(PlanProblem(Part.CLUSTER, text) for text in _cluster(plan)),
        *(PlanProblem(Part.DOMAIN, text) for text in _domain(plan)),
        *(PlanProblem(Part.NODES, text) for text in _nodes(plan)),
        *(PlanProblem(Part.NETWORKS, text) for text in _networks(plan)),
        *(PlanProblem(Part.STORAGE, text) for text in _storage(plan)),
    ]
    if not found:
        found.extend(PlanProblem(Part.MACHINES, text) for text in _machines(plan))
    if not found:
        found.extend(PlanProblem(Part.STORAGE, text) for text in _room(plan))
    return tuple(found)


def _cluster(plan: LabPlan) -> Iterator[str]:
    if not is_computer_name(plan.cluster):
        yield f"'{plan.cluster[:40]}' isn't a valid cluster name. Use up to 15 letters, digits and hyphens."
    if plan.profile not in PROFILES:
        yield f"There is no platform '{plan.profile[:40]}'. Available: {', '.join(PROFILES)}."


def _domain(plan: LabPlan) -> Iterator[str]:
    profile = PROFILES.get(plan.profile)
    if not plan.domain:
        if profile is not None and profile.functional_level >= _WORKGROUPS_FROM and not plan.domain_controller:
            return
        yield "Failover clusters require a domain. Enter the domain of the nodes."
    elif _DOMAIN.fullmatch(plan.domain) is None:
        yield f"'{plan.domain[:40]}' isn't a valid domain name. Enter a name such as lab.example."


def _nodes(plan: LabPlan) -> Iterator[str]:
    profile = PROFILES.get(plan.profile)
    most = profile.limits.nodes if profile is not None else MOST_NODES
    model = PROCESSOR_MODELS.get(plan.processor)
    if not 1 <= plan.nodes <= most:
        yield f"A cluster on Windows Server {plan.platform} has 1 to {most} nodes, not {plan.nodes:,}."
    if not is_computer_name(plan.node_prefix + "01"):
        yield f"'{plan.node_prefix[:40]}' isn't a valid node prefix. Use up to 13 letters, digits and hyphens."
    if not 1 <= plan.sites <= min(MOST_SITES, max(1, plan.nodes)):
        many = f"{plan.nodes:,} nodes can be in 1 to {min(MOST_SITES, plan.nodes)} sites, not {plan.sites:,}."
        yield many if plan.nodes > 1 else f"One node can't be in {plan.sites:,} sites. Enter 1 site."
    elif plan.sites > 1 and profile is not None and not profile.failures.preferred_site:
        yield f"Windows Server {plan.platform} doesn't support sites. Enter 1 site, or use version 2016 or later."
    if model is None:
        yield f"The processor '{plan.processor[:40]}' isn't in the catalog."
        return
    if not 1 <= plan.sockets <= 8:
        yield f"A node has 1 to 8 sockets, not {plan.sockets:,}."
        return
    if profile is None:
        return
    logical, limits = model.processor(plan.sockets).logical, profile.limits
    if logical > limits.most_logical_processors:
        most_logical = limits.most_logical_processors
        yield (
            f"{plan.sockets} × {model.name} have {logical:,} logical processors, but Windows Server "
            f"{plan.platform} supports only {most_logical:,}. Select fewer sockets or a smaller model."
        )
    if not LEAST_NODE_BYTES <= plan.memory_bytes <= limits.host_memory_bytes:
        least, largest = format_bytes(LEAST_NODE_BYTES), format_bytes(limits.host_memory_bytes)
        yield (
            f"A node with Windows Server {plan.platform} has {least} to {largest} of memory, not "
            f"{format_bytes(plan.memory_bytes)}."
        )


def _networks(plan: LabPlan) -> Iterator[str]:
    if not 1 <= len(plan.networks) <= MOST_NETWORKS:
        yield f"A lab has 1 to {MOST_NETWORKS} networks, not {len(plan.networks)}."
    names = Counter(network.name.strip().casefold() for network in plan.networks)
    for network in plan.networks:
        name = network.name.strip()
        if not name or len(name) > 40:
            yield "Each network needs a name of up to 40 characters."
        elif names[name.casefold()] > 1:
            yield f"Two networks are named {name}."
        if not 125_000.0 <= network.bytes_per_second <= 1e12:
            yield f"{name}: enter a speed between 1 Mbit/s and 8,000 Gbit/s."
    if plan.networks and all(network.role is NetworkRole.NONE for network in plan.networks):
        yield "No network allows cluster communication. Set one to 'cluster only' or 'cluster and client'."


def _storage(plan: LabPlan) -> Iterator[str]:
    if not plan.san.strip() or len(plan.san) > 40:
        yield "The storage system needs a name of up to 40 characters."
    if not 1e6 <= plan.san_bytes_per_second <= 1e12:
        yield "Enter a speed between 1 MB/s and 1 TB/s for the storage system."
    if not 1.0 <= plan.san_iops <= 1e9:
        yield "Enter 1 to 1,000,000,000 IOPS for the storage system."
    if not 0.0 <= plan.san_latency_seconds <= 10.0:
        yield "Enter a latency between 0 and 10 seconds for the storage system."
    if plan.shared_volumes and not 1 <= plan.volumes <= MOST_VOLUMES:
        yield f"Enter 1 to {MOST_VOLUMES} volumes, not {plan.volumes:,}."
    elif plan.shared_volumes and plan.volumes < plan.storage_systems:
        yield f"Enter at least {plan.storage_systems} volumes, one for the storage system of each site."
    if plan.volume_bytes and not GIB <= plan.volume_bytes <= 1024**5:
        yield "Enter a volume size between 1 GB and 1 PB."


def _machines(plan: LabPlan) -> Iterator[str]:
    unknown = [group.kind for group in plan.machines if group.kind not in WORKLOADS]
    if unknown:
        yield f"There is no type of virtual machine '{unknown[0][:40]}'. Available: {', '.join(WORKLOADS)}."
        return
    wanted = sum(max(0, group.count) for group in plan.machines) + plan.has_controller_vm
    most = min(MOST_VMS, PROFILES[plan.profile].limits.vms)
    if wanted > most:
        yield f"A cluster on Windows Server {plan.platform} supports up to {most:,} virtual machines, not {wanted:,}."
        return
    if wanted and not virtualises(plan):
        yield (
            "Hyper-V can't start virtual machines because the nodes have no hardware virtualization. Turn it on "
            "(page Nodes), or leave out the virtual machines and the domain controller."
        )
        return
    yield from _places(plan, layout_of(plan))


def _places(plan: LabPlan, layout: Layout) -> Iterator[str]:
    if layout.homeless:
        wanted = len(layout.placed) + layout.homeless
        verb = "doesn't" if layout.homeless == 1 else "don't"
        yield (
            f"{layout.homeless:,} of {wanted:,} virtual machines {verb} fit, because each node has only "
            f"{format_bytes(plan.memory_bytes)}. Use fewer virtual machines, more nodes or more memory."
        )
    limits = PROFILES[plan.profile].limits
    logical = limits.used_logical_processors(processor_of(plan).logical)
    ratio = limits.vcpus_per_logical_processor
    most = min(limits.vcpus_per_node, ratio * logical) if ratio else limits.vcpus_per_node
    if max(layout.vcpus) > most:
        yield (
            f"A node would have {max(layout.vcpus):,} virtual processors on {logical:,} logical processors. On "
            f"Windows Server {plan.platform}, the maximum is {most:,}. Use fewer virtual machines, more nodes or "
            "larger processors."
        )
    if max(layout.vms) > limits.running_vms_per_node:
        yield (
            f"A node would run {max(layout.vms):,} virtual machines. On Windows Server {plan.platform}, the maximum is "
            f"{limits.running_vms_per_node:,}."
        )


def _room(plan: LabPlan) -> Iterator[str]:
    """Check that the volumes are large enough for their disks at maximum size."""
    if not plan.shared_volumes or not plan.volume_bytes:
        return
    needed = max(clustered_disk_bytes(plan, layout_of(plan)))
    if needed > plan.volume_bytes:
        yield (
            f"The disks on a volume can grow to {format_bytes(needed)}, but the volume has only "
            f"{format_bytes(plan.volume_bytes)}. Use larger or more volumes."
        )


def subnet_of(number: int) -> ipaddress.IPv4Network:
    """The subnet of the network of that number: 10.0.0.0/16, 10.1.0.0/16, ..."""
    return ipaddress.IPv4Network((f"10.{number}.0.0", 16))
