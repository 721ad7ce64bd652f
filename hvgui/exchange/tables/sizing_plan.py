"""The plan of a sizing: which listed VMs move, the nodes and the pool that they move to, and whether that is valid."""

from collections.abc import Iterator, Sequence

import msgspec

from hvgui.cluster.records.nodes import MIN_NODE_BYTES
from hvgui.cluster.records.storage_pool import USUAL_DRIVE_BYTES, USUAL_DRIVES, Drive, Resiliency, StoragePool
from hvgui.cluster.records.vms import is_computer_name
from hvgui.cluster.releases.processors import PROCESSOR_MODELS, Processor
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.capacity import FARTHEST_YEARS, growth_factor
from hvgui.cluster.rules.host_reserve import default_host_reserve_bytes
from hvgui.cluster.rules.storage import pool_capacity
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.exchange.building.hardware import assumed_features, processor_vendor
from hvgui.exchange.building.lab_plan import MAX_DRIVES
from hvgui.exchange.tables.table import ListedHost, ListedInventory, ListedVm

MAX_GROWTH_PERCENT = 1_000.0
POOL_RESILIENCIES = tuple(resiliency for resiliency in Resiliency if resiliency is not Resiliency.FOUR_COPIES)
"""The resiliencies that can be planned. A plan has no racks."""


class NewNodes(msgspec.Struct, frozen=True):
    """Identical servers to be bought."""

    count: int = 4
    processor: str = "xeon-gold-6430"
    """A key of `processors`."""
    sockets: int = 2
    memory_bytes: int = 512 * GIB


class NewPool(msgspec.Struct, frozen=True):
    """Storage Spaces Direct on identical flash drives in every node, without a cache."""

    drives: int = USUAL_DRIVES
    """Per node."""
    drive_bytes: int = USUAL_DRIVE_BYTES
    resiliency: Resiliency | None = None
    """None: a three-way mirror, or a two-way mirror on two nodes."""
    keeps_reserve: bool = True
    """Whether the recommended room for repairs stays free."""


class PlannedPool(msgspec.Struct, frozen=True):
    """What a new pool holds on a number of nodes."""

    record: StoragePool
    resiliency: Resiliency
    raw_bytes: int
    reserve_bytes: int
    """What stays free for repairs."""
    usable_bytes: int

    @property
    def description(self) -> str:
        """Return the pool's drives, reserve and usable capacity as a sentence."""
        drives = self.record.drives
        reserve = f"a reserve of {format_bytes(self.reserve_bytes)}" if self.reserve_bytes else "no reserve for repairs"
        return (
            f"{len(drives):,} drives sold as {drives[0].size_bytes / 1e12:g} TB have {format_bytes(self.raw_bytes)}. "
            f"With {reserve}, they hold about {format_bytes(self.usable_bytes)} as {self.resiliency.value}."
        )


def planned_pool(new: NewPool, nodes: int) -> PlannedPool:
    """Return the pool on this many nodes, which must be enough for its resiliency."""
    drives: list[Drive] = []
    for row in range(nodes):
        drives += pool_capacity.node_drives(NodeId(row), new.drives, new.drive_bytes)
    pool = StoragePool(drives=tuple(drives))
    resiliency = new.resiliency or pool_capacity.usual_resiliency(nodes)
    sizes = pool_capacity.capacity(pool)
    usable = pool_capacity.usable_bytes(pool, resiliency, with_reserve=not new.keeps_reserve)
    reserve_bytes = sizes.reserve_bytes if new.keeps_reserve else 0
    return PlannedPool(pool, resiliency, sizes.raw_bytes, reserve_bytes, usable)


class SizingPlan(msgspec.Struct, frozen=True):
    """Which VMs to move, and onto what hardware."""

    cluster: str = "CLUSTER1"
    profile: str = "2022"
    clusters: tuple[str, ...] | None = None
    """The existing clusters whose VMs move. None: all."""
    left_out: frozenset[int] = frozenset()
    """VMs that stay, by their index in the list."""
    with_off: bool = False
    """Whether VMs that are off move too, with capacity reserved to start them."""
    with_templates: bool = False
    new_nodes: NewNodes | None = None
    """None: the hosts of the list become the nodes."""
    storage_bytes: int = 0
    """Capacity of the shared storage. 0: the maximum total size of the disks."""
    vcpus_per_core: float = 4.0
    """Overcommitment: virtual processors per core. 0: no limit."""
    growth_percent: float = 0.0
    """Expected growth of the VMs' memory, processors and storage."""
    pool: NewPool | None = None
    """Storage Spaces Direct instead of shared storage. Its drives then determine the capacity."""
    host_reserve_bytes: int | None = None
    """The memory that each node keeps for itself. None: the published formula is assumed."""
    growth_years: int = 1
    """For how many years the growth is compounded."""

    @property
    def growth(self) -> float:
        """Return by how much the needs of the VMs are multiplied."""
        return growth_factor(self.growth_percent, self.growth_years)


class PlannedNode(msgspec.Struct, frozen=True):
    """A planned node, with its capacity for VMs."""

    name: str
    processor: Processor
    memory_bytes: int
    manufacturer: str = ""
    server: str = ""
    given_reserve_bytes: int | None = None

    @property
    def reserve_bytes(self) -> int:
        """Return the memory that the parent partition keeps: as it was given, or else by the published formula."""
        given = self.given_reserve_bytes
        if given is None:
            return default_host_reserve_bytes(self.memory_bytes)
        return given

    @property
    def memory_for_vms_bytes(self) -> int:
        """Return the node's memory without the parent partition's reserve."""
        return max(0, self.memory_bytes - self.reserve_bytes)

    @property
    def cores(self) -> int:
        """Physical cores."""
        return self.processor.sockets * self.processor.cores_per_socket


def chosen_vms(listed: ListedInventory, plan: SizingPlan) -> list[int]:
    """Return the indexes of the VMs that move."""
    return [place for place, vm in enumerate(listed.vms) if place not in plan.left_out and _is_included(vm, plan)]


def _is_included(vm: ListedVm, plan: SizingPlan) -> bool:
    if plan.clusters is not None and vm.cluster not in plan.clusters:
        return False
    if vm.is_template:
        return plan.with_templates
    return vm.is_on or plan.with_off


def plan_problem(listed: ListedInventory, plan: SizingPlan) -> str:
    """Return a sentence on why the plan is invalid, or an empty text if it is valid."""
    return next(_problems(listed, plan), "")


def _problems(listed: ListedInventory, plan: SizingPlan) -> Iterator[str]:
    profile = PROFILES.get(plan.profile)
    new = plan.new_nodes
    if profile is None:
        yield f"There is no release '{plan.profile[:40]}'. Select one of: {', '.join(PROFILES)}."
        return
    if not is_computer_name(plan.cluster):
        yield f"'{plan.cluster[:40]}' isn't a valid cluster name. Use up to 15 letters, digits and hyphens."
    yield from _growth_problems(plan)
    chosen = len(chosen_vms(listed, plan))
    if not chosen:
        yield "No VM is selected. Select a cluster, or include VMs that are off."
    if chosen > profile.limits.vms:
        fewer = "Select one cluster of the table" if len(listed.clusters) > 1 else "Split them into several clusters"
        most = f"{profile.limits.vms:,}"
        yield f"A cluster on Windows Server {profile.title} has up to {most} VMs, not {chosen:,}. {fewer}."
    if new is None:
        count = len(chosen_hosts(listed, plan))
        if not count:
            yield "The table contains no hosts for these VMs. Use new nodes."
    else:
        count = new.count
        if new.processor not in PROCESSOR_MODELS or not PROCESSOR_MODELS[new.processor].virtualises:
            yield (
                f"The processor '{new.processor[:40]}' isn't in the catalog or can't run VMs. Select another processor."
            )
        if not 1 <= new.sockets <= 8 or not MIN_NODE_BYTES <= new.memory_bytes <= profile.limits.host_memory_bytes:
            least = format_bytes(MIN_NODE_BYTES)
            most = format_bytes(profile.limits.host_memory_bytes)
            yield f"A node with Windows Server {profile.title} has 1 to 8 sockets and {least} to {most} of memory."
    if not 1 <= count <= profile.limits.nodes:
        yield f"A cluster on Windows Server {profile.title} has 1 to {profile.limits.nodes} nodes, not {count:,}."
    yield from _reserve_problems(listed, plan)
    if plan.pool is not None:
        yield from pool_problems(plan, plan.pool, count)


def _growth_problems(plan: SizingPlan) -> Iterator[str]:
    if not 0 <= plan.growth_percent <= MAX_GROWTH_PERCENT or not 0 <= plan.vcpus_per_core <= 1_000:
        yield f"Enter a growth of 0 to {MAX_GROWTH_PERCENT:,.0f} percent, and 0 to 1,000 virtual processors per core."
    elif not 1 <= plan.growth_years <= FARTHEST_YEARS or plan.growth > 1 + MAX_GROWTH_PERCENT / 100:
        yield f"Enter 1 to {FARTHEST_YEARS} years, with a growth of up to {MAX_GROWTH_PERCENT:,.0f} percent in all."


def _reserve_problems(listed: ListedInventory, plan: SizingPlan) -> Iterator[str]:
    if plan.new_nodes is None:
        sizes = [host.memory_bytes for host in chosen_hosts(listed, plan)]
    else:
        sizes = [plan.new_nodes.memory_bytes]
    if plan.host_reserve_bytes is not None and sizes and not 0 <= plan.host_reserve_bytes < min(sizes):
        yield f"Enter less memory for the host than a node has, which is {format_bytes(min(sizes))}."


def pool_problems(plan: SizingPlan, new: NewPool, nodes: int) -> Iterator[str]:
    """Return the sentences on why this many nodes can't have the pool."""
    profile = PROFILES[plan.profile]
    if why := pool_capacity.why_no_pool(profile, nodes):
        yield why
        return
    if plan.storage_bytes:
        yield "The drives of a pool determine its capacity. Leave out the size of the shared storage."
    if not 2 <= new.drives <= MAX_DRIVES:
        yield f"Enter 2 to {MAX_DRIVES} drives per node, not {new.drives:,}."
    if not 10**11 <= new.drive_bytes <= 2 * 10**14:
        yield "Enter a drive size between 100 GB and 200 TB."
    node_limit, pool_limit = pool_capacity.max_raw_bytes(profile)
    if new.drives * new.drive_bytes > min(node_limit, pool_limit // nodes):
        yield (
            f"On Windows Server {profile.title}, a node has up to {node_limit // 10**12} TB of drives and a pool up to "
            f"{pool_limit // 10**15} PB. Use fewer or smaller drives."
        )
    if new.resiliency is not None and (why := pool_capacity.why_not_on(profile, [("", "")] * nodes, new.resiliency)):
        yield why


def with_fewest_nodes(plan: SizingPlan) -> SizingPlan:
    """Return the plan with the fewest new nodes that its pool allows. Other plans are returned as they are."""
    if plan.pool is None or plan.new_nodes is None:
        return plan
    count = 2 if plan.pool.resiliency is None else plan.pool.resiliency.min_nodes
    return msgspec.structs.replace(plan, new_nodes=msgspec.structs.replace(plan.new_nodes, count=count))


def planned_nodes(listed: ListedInventory, plan: SizingPlan) -> tuple[PlannedNode, ...]:
    """Return the nodes of the plan: new ones, or the hosts of the chosen clusters."""
    new = plan.new_nodes
    if new is not None:
        digits = len(str(new.count))
        processor = PROCESSOR_MODELS[new.processor].processor(new.sockets)
        rows = range(1, new.count + 1)
        return tuple(
            PlannedNode(
                f"NODE{row:0{digits}d}", processor, new.memory_bytes, given_reserve_bytes=plan.host_reserve_bytes
            )
            for row in rows
        )
    hosts = chosen_hosts(listed, plan)
    names = _node_names(hosts)
    return tuple(
        PlannedNode(name, _processor(host), host.memory_bytes, host.manufacturer, host.server, plan.host_reserve_bytes)
        for name, host in zip(names, hosts, strict=True)
    )


def chosen_hosts(listed: ListedInventory, plan: SizingPlan) -> list[ListedHost]:
    """Return the listed hosts of the clusters whose VMs move."""
    if plan.clusters is None:
        return list(listed.hosts)
    # Some tables name the cluster only with the VMs.
    used = {vm.host for vm in listed.vms if vm.cluster in plan.clusters}
    return [host for host in listed.hosts if host.cluster in plan.clusters or (not host.cluster and host.name in used)]


def _node_names(hosts: Sequence[ListedHost]) -> list[str]:
    """Return host names without the domain. Hosts with an address for a name, or with duplicate names, get numbers."""
    short = [host.name.partition(".")[0] for host in hosts]
    usable = len({name.casefold() for name in short}) == len(short) and not any(name.isdigit() for name in short)
    if usable:
        return short
    return [f"HOST{number}" for number in range(1, len(hosts) + 1)]


def _processor(host: ListedHost) -> Processor:
    vendor = processor_vendor("", host.model)
    return Processor(
        host.model or f"{vendor} processor",
        vendor,
        host.sockets,
        host.cores_per_socket,
        host.threads_per_core,
        assumed_features(vendor, host.model),
        single_thread_cores=host.single_thread_cores,
    )
