"""Host rating: rates every node with stars as the host for a start, a migration, an import or new VMs.

A node is blocked by whatever would make the request itself fail. Its stars depend on the capacity that would be left.
Several VMs are placed in turn, and the earlier ones count as running.

This is our own rating, since SCVMM's formula isn't published. It is based on what the node would have left with the VM,
and the scarcest of memory, processor time, virtual processors, network and disk decides. When spreading, a node with at
least half free gets five stars. When packing, the node that is fullest afterwards gets five stars, as long as a tenth
stays free.
"""

import enum
import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cached_property

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.gaps import FactGap, Question, Topic
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import ANTI_AFFINITY
from hvgui.cluster.results.verdict import StatedVerdict
from hvgui.cluster.rules.knowledge.assumed_figures import (
    CPU_USAGE,
    MEMORY_IN_USE,
    rests_on_stand_in,
)
from hvgui.cluster.rules.knowledge.gap_index import possible_gaps
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory, doubts, gap_clause, gap_remedy
from hvgui.cluster.rules.network.switches import NetworkOutages, macs_left, uncommon_switches
from hvgui.cluster.rules.numa import nodes_without_spanning
from hvgui.cluster.rules.peak_loads import may_overload_processors, processor_load
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes, format_percent, format_rate
from hvgui.requests.balancing.drawbacks import DrawbackCheck, Drawbacks
from hvgui.requests.balancing.failures_with_vm import FailuresWithVm, moved_to
from hvgui.requests.checks.memory.numa_checks import NUMA, numa_problems
from hvgui.requests.checks.memory.shared_memory import would_be_short
from hvgui.requests.checks.migration.host_rules import find_avoided
from hvgui.requests.checks.vms.new_vm_checks import no_mac, owner_problems, reach_problems
from hvgui.requests.checks.vms.start_checks import max_vcpus
from hvgui.requests.core.guesses import NotKnown
from hvgui.requests.core.problems import Problem, blockers, warning
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.failover_rules.order import hosts_anti_affined
from hvgui.requests.findings.request_warnings import findings_against_targets
from hvgui.requests.findings.unknowns import gaps_of_targets
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import start_request

_NO_VM = VmId(-1)
_NETWORK_DOWN = "network-down"
_CAPACITY_TOPICS = (Topic.NODE, Topic.NODE_MEMORY, Topic.NODE_PROCESSORS, Topic.VMS)
PlacementQuestion = Callable[[NodeId], Request]
"""The request that would take the VM to a node."""

HEADROOM = 0.1
"""When packing, a node that would have less than this left gets at most one star."""
APART_STARS = 2.0
"""Stars that a node loses if it hosts a VM that this VM should be kept apart from."""
SITE_STARS = 1.0
"""Stars that the target of a migration loses if it isn't in the VM's site, or if another of its routes went badly."""
BAD_RECORD_STARS = 1.0
"""The stars of a target if the last live migrations on the route to it were slow or failed."""
COVER_STARS = 1.0
"""Stars that a node loses if hosting the VM would cost some node its N-1 capacity."""
SHORT_STARS = 1.0
"""Maximum stars for a node whose guests would be short of memory at their peak."""
SHORT_AT_PEAK = "Its guests would be short of memory at the peak"
OVERLOADED_AT_PEAK = "Its processors would be overloaded at the peak"
HALF_READ_STARS = 1.0
"""Maximum stars for a node that lacks a fact on which the move depends. One with a known fault has fewer."""
MIN_STARS = 0.5
"""Minimum stars for a node that can host the VM."""


class Resource(enum.Enum):
    """A resource of a node that VMs use up."""

    MEMORY = "memory"
    PROCESSORS = "processors"
    VIRTUAL_PROCESSORS = "virtual processors"
    NETWORK = "network"
    DISK = "disk"


_INPUTS = {
    Resource.MEMORY: MEMORY_IN_USE,
    Resource.PROCESSORS: CPU_USAGE,
    Resource.VIRTUAL_PROCESSORS: (Input.VM_PROCESSORS, Input.NODE_PROCESSORS),
    # Loads that weren't measured are derived from that of the processors.
    Resource.NETWORK: (Input.CPU_LOAD, Input.VM_PROCESSORS),
    Resource.DISK: (Input.CPU_LOAD, Input.VM_PROCESSORS),
}
"""What the remaining amount of each resource is made of."""


class Left(msgspec.Struct, frozen=True):
    """How much of a resource a node would have left with the VM, out of its total (`of`).

    The unit is bytes, processors or bytes per second. A negative amount means that there isn't enough.
    """

    resource: Resource
    left: float
    of: float
    is_assumed: bool = False
    """Whether the amount rests on a stand-in. Only the lefts of a `Target` say so."""

    @property
    def share(self) -> float:
        """Return the share of the resource that would be left, up to 1."""
        return self.left / self.of if self.of > 0.0 else 0.0

    @property
    def amounts(self) -> tuple[str, str]:
        """Return how much would be left of how much, with units."""
        return self._amount(max(0.0, self.left)), self._amount(self.of)

    def _amount(self, value: float) -> str:
        match self.resource:
            case Resource.MEMORY:
                return format_bytes(round(value))
            case Resource.NETWORK | Resource.DISK:
                return format_rate(value)
            case Resource.PROCESSORS:
                return f"{value:.1f}".removesuffix(".0")
            case Resource.VIRTUAL_PROCESSORS:
                return f"{value:.0f}"


class Target(msgspec.Struct, frozen=True):
    """The rating of a node as the host for a VM. `stars` goes from 0 (not suitable) to 5, in halves."""

    node: NodeId
    stars: float
    problems: tuple[Problem, ...]
    explanation: str
    """A sentence without its period: what would be left or, if the node isn't suitable, the refusal."""
    resource: str = ""
    """The name of the deciding resource or, if the node isn't suitable, the blocker's code."""
    left: float = 0.0
    """Share of the deciding resource that would be left, 0..1."""
    lefts: tuple[Left, ...] = ()
    """Every resource that counts, the one that decides first."""
    uncovered: tuple[NodeId, ...] = ()
    """Nodes that would lose their N-1 capacity with the VM on this node."""
    policy: Policy = Policy.SPREAD
    is_cover_known: bool = True
    """False: more nodes may belong to `uncovered`, which only What if can tell."""
    node_failure: StatedVerdict | None = None
    """Whether any one node can fail with the VM here. None: the node isn't suitable."""
    drawbacks: Drawbacks = Drawbacks()
    """Only the targets of a migration have any, apart from a lack at the peak."""

    @property
    def standing(self) -> tuple[int, bool, bool, tuple[bool, ...], float]:
        """Return the key that sorts the best node first. Nodes that differ only a little in room have the same."""
        is_cut_off = any(problem.code == _NETWORK_DOWN for problem in self.problems)
        # If no node can host the VM, the one with the fewest obstacles shows what has to be fixed.
        return len(blockers(self.problems)), is_cut_off, self.lacks_memory, self.drawbacks.rank, -self.stars

    @property
    def lacks_memory(self) -> bool:
        """Return whether the node could take the VM, but not start it. No drawback is as bad."""
        return any(problem.code == "will-not-start" for problem in self.problems)

    @property
    def is_suitable(self) -> bool:
        """Return whether nothing prevents the node from hosting the VM."""
        return not blockers(self.problems)


class HostRatings:
    """Rates the nodes of a cluster as hosts, and tracks their free capacity while several VMs are placed."""

    def __init__(
        self,
        cluster: Cluster,
        cpu_shares: Mapping[NodeId, float] | None = None,
        policy: Policy | None = None,
        failures: FailuresWithVm | None = None,
    ) -> None:
        """Measure the free capacity.

        `cpu_shares`: the present load of the nodes (0..1). Without it, processor time is ignored.
        `policy`: whether to spread or to pack VMs. The default is the cluster's setting.
        `failures`: those of the same state, if the caller keeps them for several ratings.
        """
        self._cluster = cluster
        self._failures = failures or FailuresWithVm(cluster)
        self.policy = cluster.load_watch.placement if policy is None else policy
        self._memory = cluster.free_bytes()
        self._cpu = {node: (cpu_shares or {}).get(node, 0.0) for node in cluster.nodes}
        self._knows_cpu = cpu_shares is not None
        self._outages = NetworkOutages(cluster)
        self._macs: dict[NodeId, int] | None = None
        self._traffic: dict[NodeId, _NodeTraffic] = {}
        self._taken: dict[NodeId, list[VirtualMachine]] = {}
        self._stopped_vm_bytes: Counter[NodeId] | None = None
        self._last_findings: tuple[VirtualMachine, dict[NodeId, HealthFinding]] | None = None
        self._last_gaps: tuple[VirtualMachine, dict[NodeId, FactGap]] | None = None

    def _findings_against(self, vm: VirtualMachine) -> dict[NodeId, HealthFinding]:
        """Return the Health findings that rule out targets for a VM, by node. The last VM's result is cached."""
        if self._last_findings is None or self._last_findings[0] is not vm:
            self._last_findings = (vm, findings_against_targets(self._cluster, vm))
        return self._last_findings[1]

    def _gaps_against(self, vm: VirtualMachine) -> dict[NodeId, FactGap]:
        """Return the unread facts that count against targets for a VM. The last VM's result is cached."""
        if self._last_gaps is None or self._last_gaps[0] is not vm:
            self._last_gaps = (vm, gaps_of_targets(self._cluster, vm))
        return self._last_gaps[1]

    @cached_property
    def _gap_by_node(self) -> dict[NodeId, FactGap]:
        """Return, for each node whose capacity is only assumed, the fact that wasn't read."""
        gaps = (gap for gap in doubts(self._cluster, Question.FAILOVER) if gap.topic in _CAPACITY_TOPICS)
        memory_gaps = {node: gap for node in self._cluster.nodes if (gap := doubt_on_free_memory(self._cluster, node))}
        return memory_gaps | {node: replace(gap, nodes=(node,)) for gap in gaps for node in gap.nodes}

    @property
    def macs(self) -> dict[NodeId, int]:
        """Return the number of free MAC addresses of each node."""
        if self._macs is None:
            self._macs = macs_left(self._cluster)
        return self._macs

    def preparing(self) -> Iterator[None]:
        """Do what the first rating would have to do, one node per step. With thousands of VMs, that takes a while."""
        yield from self._failures.preparing()

    def preparing_for_new(self) -> Iterator[None]:
        """Prepare step by step for `each_for_new`, which also needs the free MAC addresses."""
        yield from self.preparing()
        self._macs = self.macs
        yield

    # Rating

    def for_migration(self, vm: VirtualMachine, asked: PlacementQuestion) -> tuple[Target, ...]:
        """Return all nodes except the VM's owner as targets of a migration, best first."""
        return best_first(list(self.each_target(vm, asked)))

    def each_target(self, vm: VirtualMachine, asked: PlacementQuestion) -> Iterator[Target]:
        """Yield the targets of `for_migration` one by one, unsorted."""
        check = DrawbackCheck(self._cluster, vm)
        doubted = self._doubted_for(vm)
        for node in self._cluster.nodes:
            if node == vm.owner:
                continue
            request = asked(node)
            target = self._rate(vm, node, request.check(self._cluster), leaves=vm.state.holds_memory)
            if target.is_suitable:
                may_fail = node in doubted or any(problem.code == NUMA for problem in target.problems)
                is_live = isinstance(request, LiveMigrate)
                target = _with_drawbacks(target, check.of(node, target.left, may_fail=may_fail, is_live=is_live))
            yield self._with_peak(target, vm) if vm.state.holds_memory else target

    def _with_peak(self, target: Target, vm: VirtualMachine) -> Target:
        """Return a target that comes after the others, if it would lack memory or processors at its peak."""
        lack = self._lack_at_peak(vm, target.node) if target.is_suitable else ""
        if not lack:
            return target
        drawbacks = target.drawbacks._replace(starves_guests=True, text=lack)
        stars = min(target.stars, SHORT_STARS)
        return replace(target, drawbacks=drawbacks, stars=stars, explanation=f"{target.explanation}. {lack}")

    def _lack_at_peak(self, vm: VirtualMachine, node: NodeId) -> str:
        """Return what a node would lack with the VM, by the margins of Afterward, or an empty string."""
        arriving = [*self._taken.get(node, ()), vm]
        if would_be_short(self._cluster, node, arriving):
            return SHORT_AT_PEAK
        may_overload = may_overload_processors(self._cluster, node, arriving)
        if may_overload and processor_load(self._cluster, node, arriving).is_beyond:
            return OVERLOADED_AT_PEAK
        return ""

    def _doubted_for(self, vm: VirtualMachine) -> set[NodeId]:
        """Return the nodes that weren't read in full, or that may refuse the VM on the real cluster."""
        doubted = {*self._gap_by_node, *self._gaps_against(vm), *self._findings_against(vm)}
        if nodes_without_spanning(self._cluster):
            doubted.update(node for node in self._cluster.nodes if any(numa_problems(self._cluster, vm, node)))
        for gap in possible_gaps(self._cluster, Topic.SWITCHES):
            if gap.topic is Topic.SWITCHES:
                doubted.update(node for node in gap.nodes if any(uncommon_switches(self._cluster, vm, node)))
        return doubted

    def for_start(self, vm: VirtualMachine) -> tuple[Target, ...]:
        """Return all nodes on which a VM that isn't running could be started, its own included."""
        rated = (self._rate(vm, node, start_request(vm, node).check(self._cluster)) for node in self._cluster.nodes)
        return best_first([self._with_peak(target, vm) for target in rated])

    def for_new(self, machine: VirtualMachine) -> tuple[Target, ...]:
        """Return all nodes as the owner of a VM that doesn't exist yet, best first.

        The owner in its record is ignored. A new VM is off at first, so a lack of memory is only a warning.
        """
        return best_first(list(self.each_for_new(machine)))

    def each_for_new(self, machine: VirtualMachine) -> Iterator[Target]:
        """Yield the targets of `for_new` one by one, unsorted."""
        for node in self._cluster.nodes.values():
            problems = (*self._placement_problems(machine, node), *self._shortage_warnings(machine, node))
            target = self._rate(machine, node.id, problems)
            if target.is_suitable and _dynamic_mac_count(machine) and self.macs[node.id] < _FEW_MACS:
                text = f"{target.explanation}, {self.macs[node.id]} MAC addresses available"
                target = replace(target, explanation=text)
            yield self._with_peak(target, machine)

    def ranked(self, vm: VirtualMachine) -> list[NodeId]:
        """Return the targets of a migration, best first, without running checks. This is fast enough for many VMs."""
        check = DrawbackCheck(self._cluster, vm)
        doubted = self._doubted_for(vm)

        def rank(node: NodeId) -> tuple[bool, tuple[bool, ...], float, float, NodeId]:
            left_share = min(left.share for left in self._main_resources_left(vm, node))
            is_cut_off = bool(self._outages.network(vm, node))
            drawbacks = check.of(node, left_share, may_fail=node in doubted)
            return (
                is_cut_off,
                drawbacks.rank,
                -stars_of(left_share, self.policy),
                _tie_breaker(left_share, self.policy),
                node,
            )

        nodes = sorted((node for node in self._cluster.nodes if node != vm.owner), key=rank)
        if not vm.state.holds_memory:
            return nodes
        # Adding up the peak of every node would take too long, so it's only done until one has the room.
        for index, node in enumerate(nodes):
            if node in doubted or self._outages.network(vm, node):
                break
            if not self._lack_at_peak(vm, node):
                return [node, *nodes[:index], *nodes[index + 1 :]]
        return nodes

    def order_for(self, machine: VirtualMachine) -> list[NodeId]:
        """Return all nodes, best first, rated only by memory, processors and anti-affinity classes.

        No checks are run.
        """
        doubted = self._doubted_for(machine)

        def rank(node: NodeId) -> tuple[float, float, NodeId]:
            left = min(resource.share for resource in self._main_resources_left(machine, node))
            stars = stars_of(left, self.policy) - APART_STARS * hosts_anti_affined(self._cluster, machine, node)
            if self._outages.network(machine, node):
                stars = -math.inf
            elif node in doubted:
                stars = min(stars, MIN_STARS)
            return -stars, _tie_breaker(left, self.policy), node

        return sorted(self._cluster.nodes, key=rank)

    def _rate(
        self, machine: VirtualMachine, node: NodeId, problems: tuple[Problem, ...], *, leaves: bool = False
    ) -> Target:
        """Return a node's rating. `problems`: those of the request. `leaves`: the VM frees memory on its owner."""
        cluster = self._cluster
        lefts = tuple(sorted(self._all_resources_left(machine, node), key=lambda resource: resource.share))
        lefts = _with_marks(cluster, lefts, machine, node)
        scarcest = lefts[0]
        resource = scarcest.resource.value
        left = max(0.0, scarcest.share)
        if refusals := blockers(problems):
            return Target(node, 0.0, problems, str(refusals[0]), refusals[0].code, left, lefts, policy=self.policy)
        for problem in problems:
            if isinstance(problem, NotKnown):
                why = problem.message.removesuffix(".")
                return Target(
                    node, MIN_STARS, problems, why, resource, left, lefts, policy=self.policy, is_cover_known=False
                )

        # Drawbacks that cost stars, and add to the explanation.
        stars = stars_of(scarcest.share, self.policy)
        explanation = _headroom_text(lefts)
        if avoided := find_avoided(cluster, replace(machine, owner=node), node):
            stars -= APART_STARS
            problems = _with_apart_warning(problems, machine.name, node_name(cluster, node), avoided)
            explanation += ", but it hosts a virtual machine with the same anti-affinity class"
        node_failure, changed = self._failures.on_target(machine, node, leaves=leaves)
        uncovered = tuple(failing for failing, answer in changed.items() if answer == "no")
        if uncovered:
            stars -= COVER_STARS
            names = ", ".join(node_name(cluster, failing) for failing in uncovered[:3])
            explanation += f", but the other nodes could no longer host all virtual machines of {names} if it failed"

        # Reasons why the VM may not run well there at all. Each replaces the explanation, so the worst comes last.
        if gap := self._gaps_against(machine).get(node):
            stars = min(stars, HALF_READ_STARS)
            explanation = f"It isn't known whether it can host the VM, because {gap_clause(cluster, gap)}"
        if numa := next((problem for problem in problems if problem.code == NUMA), None):
            stars = MIN_STARS
            explanation = numa.message.removesuffix(".")
        if finding := self._findings_against(machine).get(node):
            stars, explanation = MIN_STARS, finding.title
        if gap := self._gap_by_node.get(node):
            stars = MIN_STARS
            explanation = f"It isn't known what would be left, because {gap_clause(cluster, gap)}"
            if not any(problem.code == "not-read" for problem in problems):
                problems = (
                    *problems,
                    warning("not-read", f"{explanation}.", gap_remedy(cluster, gap), subject=node_name(cluster, node)),
                )
        if cause := self._outages.cause(machine, node):
            stars = MIN_STARS
            explanation = f"{cause}, so the virtual machine would have no connection to it"
            if not any(problem.code == _NETWORK_DOWN for problem in problems):
                remedy = cluster.wording("Restore the network, or select another node.", on_host="Restore the network.")
                problems = (*problems, warning(_NETWORK_DOWN, f"{explanation}.", remedy, subject=machine.name))
        return Target(
            node,
            max(MIN_STARS, stars),
            problems,
            explanation,
            resource,
            left,
            lefts,
            uncovered,
            policy=self.policy,
            is_cover_known="unknown" not in changed.values(),
            node_failure=node_failure,
        )

    # Remaining capacity

    def _main_resources_left(self, machine: VirtualMachine, node: NodeId) -> list[Left]:
        record = self._cluster.nodes[node]
        resources = [
            Left(Resource.MEMORY, self._memory[node] - machine.memory_bytes, max(1, record.memory_for_vms_bytes))
        ]
        if self._knows_cpu:
            logical = self._cluster.logical_processors_of(node)
            idle = 1.0 - self._cpu[node] - _cpu_share(machine, record)
            resources.append(Left(Resource.PROCESSORS, idle * logical, logical))
        return resources

    def _all_resources_left(self, machine: VirtualMachine, node: NodeId) -> list[Left]:
        cluster = self._cluster
        resources = self._main_resources_left(machine, node)
        traffic = self._traffic.get(node)
        if traffic is None:
            traffic = self._traffic[node] = _measure_traffic(cluster, node)
        guests = [vm for vm in traffic.guests if vm.id != machine.id]
        vcpu_limit = max_vcpus(cluster, cluster.nodes[node], [*guests, machine])
        vcpus = vcpu_limit - sum([vm.vcpus for vm in guests]) - machine.vcpus
        resources.append(Left(Resource.VIRTUAL_PROCESSORS, vcpus, vcpu_limit))
        is_already_there = len(guests) < len(traffic.guests)
        network_rate, disk_rate = (0.0, 0.0) if is_already_there else _usual_traffic(machine)
        if traffic.network_capacity > 0.0:
            network_left = traffic.network_capacity - traffic.network_used - network_rate
            resources.append(Left(Resource.NETWORK, network_left, traffic.network_capacity))
        if traffic.disk_capacity > 0.0:
            disk_left = traffic.disk_capacity - traffic.disk_used - disk_rate
            resources.append(Left(Resource.DISK, disk_left, traffic.disk_capacity))
        return resources

    # New machines, one after the other

    def best(self, machine: VirtualMachine) -> NodeId | None:
        """Return the node with the most stars for a VM that doesn't exist yet. None: no node can host it."""
        return next((target.node for target in self.for_new(machine) if target.is_suitable), None)

    def spread(self, machine: VirtualMachine, count: int) -> tuple[NodeId | None, ...]:
        """Return the best node for each of several identical VMs, one after the other. None: no node can host it."""
        suitable = self._suitable_nodes(machine)
        with_room = list(suitable)
        placed: list[NodeId | None] = []
        for _ in range(count):
            best = self._best(machine, with_room)
            while best is not None and self._lack_at_peak(machine, best):
                with_room.remove(self._cluster.nodes[best])
                best = self._best(machine, with_room)
            if best is None or self._memory[best] < machine.memory_bytes:
                best = self._best(machine, suitable)
            placed.append(best)
            if best is not None:
                self.take(machine, best)
        return tuple(placed)

    def take(self, machine: VirtualMachine, node: NodeId) -> None:
        """Subtract the capacity that a VM uses on its node."""
        self._taken.setdefault(node, []).append(machine)
        self._memory[node] -= machine.memory_bytes
        self._cpu[node] += _cpu_share(machine, self._cluster.nodes[node])
        self.macs[node] -= _dynamic_mac_count(machine)

    def _suitable_nodes(self, machine: VirtualMachine) -> list[Node]:
        nodes = self._cluster.nodes.values()
        return [node for node in nodes if not blockers(tuple(self._placement_problems(machine, node)))]

    def _best(self, machine: VirtualMachine, suitable: Iterable[Node]) -> NodeId | None:
        needed_macs = _dynamic_mac_count(machine)
        fitting = [node.id for node in suitable if self.macs[node.id] >= needed_macs]
        fitting = [node for node in fitting if not self._outages.network(machine, node)] or fitting
        if self.policy is Policy.SPREAD:
            return self._least_used_node(machine, fitting)
        left = {node: min(resource.share for resource in self._main_resources_left(machine, node)) for node in fitting}
        return max(fitting, key=lambda node: (stars_of(left[node], Policy.PACK), -left[node], -node), default=None)

    def _least_used_node(self, machine: VirtualMachine, nodes: Iterable[NodeId]) -> NodeId | None:
        """Return the node that was given the fewest VMs, among those with at least half the free capacity of the best.

        VMs that use little would otherwise all be placed on one node.
        """
        left = {node: self._left_if_all_ran(machine, node) for node in nodes}
        most_left = max(left.values(), default=0.0)
        enough_left = most_left / 2 if most_left > 0.0 else most_left
        roomy_nodes = [node for node in left if left[node] >= enough_left]
        return min(roomy_nodes, key=lambda node: (len(self._taken.get(node, ())), -left[node], node), default=None)

    def _left_if_all_ran(self, machine: VirtualMachine, node: NodeId) -> float:
        """Return the share of the scarcest resource that would be left if the VMs that are off were running, too."""
        if self._stopped_vm_bytes is None:
            self._stopped_vm_bytes = Counter()
            for vm in self._cluster.vms.values():
                if not vm.state.holds_memory and vm.can_run:
                    self._stopped_vm_bytes[vm.owner] += vm.memory_bytes
        memory, *others = self._main_resources_left(machine, node)
        stopped_share = self._stopped_vm_bytes[node] / max(1, self._cluster.nodes[node].memory_for_vms_bytes)
        return min(memory.share - stopped_share, *(resource.share for resource in others), 1.0)

    def _shortage_warnings(self, machine: VirtualMachine, node: Node) -> list[Problem]:
        """Check that the node has enough free MAC addresses, and enough free memory to start the VM."""
        problems = []
        if self.macs[node.id] < _dynamic_mac_count(machine):
            problems.append(no_mac(self._cluster, replace(machine, owner=node.id), _dynamic_mac_count(machine)))
        if self._memory[node.id] < machine.memory_bytes:
            free = format_bytes(max(0, self._memory[node.id]))
            text = f"{node.name} has {free} of memory available, so the virtual machine can't start there now."
            problems.append(warning("will-not-start", text, "Free memory on this node first.", subject=machine.name))
        return problems

    def _placement_problems(self, machine: VirtualMachine, node: Node) -> list[Problem]:
        """Return the problems that don't depend on free capacity. Those that would refuse the request come first."""
        placed_vm = moved_to(machine, node.id)
        problems = list(owner_problems(self._cluster, placed_vm)) or list(reach_problems(self._cluster, placed_vm))
        if node.state is NodeState.PAUSED:
            problems.append(
                Problem(
                    "node-paused", f"{node.name} can't host virtual machines because it is paused.", "Resume the node."
                )
            )
        if machine.possible_owners is not None and node.id not in machine.possible_owners:
            text = f"{node.name} isn't a possible owner."
            problems.append(Problem("not-possible-owner", text, "Select another node."))
        if node.is_up and not node.hardware_virtualisation:
            text = f"{node.name} has no hardware virtualization, so the virtual machine can't start there."
            remedy = self._cluster.wording(
                "Select another node, or replace its processors.", on_host="Replace its processors."
            )
            problems.append(warning("no-virtualisation", text, remedy, subject=node.name))
        if avoided := find_avoided(self._cluster, replace(machine, id=_NO_VM), node.id):
            text = f"{node.name} hosts a virtual machine with the same anti-affinity class."
            problems.append(warning(ANTI_AFFINITY, text, "Select another node to keep them apart.", subject=avoided))
        return problems


# What VMs use of a node


class _NodeTraffic(msgspec.Struct, frozen=True):
    """The running VMs of a node, with the capacity and usual use of its network and storage in bytes per second."""

    guests: tuple[VirtualMachine, ...]
    network_capacity: float
    disk_capacity: float
    network_used: float
    disk_used: float


def _measure_traffic(cluster: Cluster, node: NodeId) -> _NodeTraffic:
    vms = cluster.vms_owned_by(node)
    guests = tuple([vm for vm in vms if vm.state.holds_memory])
    usual_rates = [_usual_traffic(vm) for vm in guests]
    links = (cluster.links.get((node, network)) for network in cluster.networks)
    return _NodeTraffic(
        guests,
        network_capacity=sum(link.goodput_bytes_per_second for link in links if link is not None),
        disk_capacity=sum(_san_rates(cluster, node)),
        network_used=sum([network_rate for network_rate, _ in usual_rates]),
        disk_used=sum([disk_rate for _, disk_rate in usual_rates]),
    )


def _san_rates(cluster: Cluster, node: NodeId) -> Iterator[float]:
    """Yield the bytes per second between a node and each SAN that it can reach."""
    for san in cluster.sans.values():
        if not san.up:
            continue
        path = cluster.paths.get((node, san.id))
        if path is None:
            yield san.bytes_per_second
        elif path.up:
            yield path.bytes_per_second


def _usual_traffic(machine: VirtualMachine) -> tuple[float, float]:
    """Return the usual network and storage traffic of a guest, in bytes per second."""
    load = machine.load
    return load.network_bytes_per_second.usual, load.disk_iops.usual * load.disk_bytes_per_io


def _dynamic_mac_count(machine: VirtualMachine) -> int:
    return sum(not adapter.mac for adapter in machine.adapters)


def _cpu_share(machine: VirtualMachine, node: Node) -> float:
    """Return the share of a node's processors that the VM usually uses."""
    return machine.load.cpu.usual * machine.vcpus / max(1, node.processor.logical)


# Explanations, stars and order


_MAIN_RESOURCE_TEXTS = {Resource.MEMORY: "{} of its memory available", Resource.PROCESSORS: "{} of its processors idle"}
_FEW_MACS = 20
"""A rating mentions the free MAC addresses of a node that has fewer than this."""
_OTHER_RESOURCE_TEXTS = {
    Resource.VIRTUAL_PROCESSORS: "{} of its virtual processors available",
    Resource.NETWORK: "{} of its network bandwidth available",
    Resource.DISK: "{} of its disk throughput available",
}


def _with_marks(cluster: Cluster, lefts: tuple[Left, ...], machine: VirtualMachine, node: NodeId) -> tuple[Left, ...]:
    if not is_imported(cluster):
        return lefts
    return tuple(replace(left, is_assumed=_is_assumed(cluster, left, machine, node)) for left in lefts)


def _is_assumed(cluster: Cluster, left: Left, machine: VirtualMachine, node: NodeId) -> bool:
    """Return whether what a VM leaves of a node rests on a stand-in of either."""
    if left.resource is Resource.NETWORK:
        links = (cluster.links.get((node, network)) for network in cluster.networks)
        if any(link is not None and rests_on_stand_in(cluster, link, Input.LINK_SPEED) for link in links):
            return True
    sans = cluster.sans.values()
    if left.resource is Resource.DISK and any(rests_on_stand_in(cluster, san, Input.STORAGE_SPEED) for san in sans):
        return True
    inputs = _INPUTS[left.resource]
    return any(rests_on_stand_in(cluster, record, *inputs) for record in (machine, cluster.nodes[node]))


def _headroom_text(lefts: tuple[Left, ...]) -> str:
    """Return the free capacity in words: always memory and processors, another resource only if it decides."""
    by_resource = {left.resource: format_percent(max(0.0, left.share)) for left in lefts}
    text = ", ".join(
        template.format(by_resource[resource])
        for resource, template in _MAIN_RESOURCE_TEXTS.items()
        if resource in by_resource
    )
    scarcest = lefts[0]
    if scarcest.resource in _MAIN_RESOURCE_TEXTS:
        return text
    other = _OTHER_RESOURCE_TEXTS[scarcest.resource].format(by_resource[scarcest.resource])
    return f"{text}, {marked(other, scarcest.is_assumed)}"


def stars_of(left: float, policy: Policy) -> float:
    """Return the stars for a node that would have this share of its scarcest resource left."""
    if policy is Policy.SPREAD:
        return min(5.0, max(MIN_STARS, round(left * 20) / 2))
    if left < HEADROOM:
        return 1.0 if left >= HEADROOM / 2 else MIN_STARS
    return min(5.0, max(MIN_STARS, round((1.0 - left + HEADROOM) * 10) / 2))


def _with_apart_warning(problems: tuple[Problem, ...], vm: str, node: str, avoided: str) -> tuple[Problem, ...]:
    """Return a request's problems with a warning on the `avoided` class or rule, unless its check has one."""
    if any((problem.code, problem.subject) == (ANTI_AFFINITY, avoided) for problem in problems):
        return problems
    text = f"{vm} should be on a different node than a virtual machine on {node}."
    remedy = "Select a node without a common anti-affinity class."
    return (*problems, warning(ANTI_AFFINITY, text, remedy, subject=avoided))


def _with_drawbacks(target: Target, drawbacks: Drawbacks) -> Target:
    """Return the target with its drawbacks. One that the rating hasn't counted yet costs stars, and is explained."""
    if drawbacks.has_bad_record and target.stars > MIN_STARS:
        return replace(target, drawbacks=drawbacks, stars=BAD_RECORD_STARS, explanation=drawbacks.text)
    is_counted = any(problem.code == ANTI_AFFINITY for problem in target.problems)
    if is_counted or not drawbacks.text:
        return replace(target, drawbacks=drawbacks)
    lost_stars = SITE_STARS
    if drawbacks.has_partner:
        lost_stars = APART_STARS
    stars = max(MIN_STARS, target.stars - lost_stars)
    return replace(target, drawbacks=drawbacks, stars=stars, explanation=f"{target.explanation}. {drawbacks.text}")


def best_first(rated: list[Target]) -> tuple[Target, ...]:
    """Sort targets, best first. Stars are capped, so that no node shows more than one that ranks above it."""
    ordered: list[Target] = []
    for target in sorted(
        rated, key=lambda target: (target.standing, _tie_breaker(target.left, target.policy), target.node)
    ):
        if ordered and target.stars > ordered[-1].stars:
            ordered.append(replace(target, stars=ordered[-1].stars))
        else:
            ordered.append(target)
    return tuple(ordered)


def _tie_breaker(left_share: float, policy: Policy) -> float:
    """Return the sort key for nodes with equal stars: the emptier one first when spreading, the fuller when packing."""
    if policy is Policy.SPREAD:
        return -left_share
    return left_share
