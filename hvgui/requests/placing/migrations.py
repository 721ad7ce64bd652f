"""The choices of a migration, and the plan for one VM: its target, or why it has none."""

from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.checks.migration.migration_checks import VM_PROBLEM_CODES
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.placing.migration_bookings import Migration, MigrationBookings

KINDS: dict[TaskKind, type[Migration]] = {
    TaskKind.LIVE_MIGRATION: LiveMigrate,
    TaskKind.QUICK_MIGRATION: QuickMigrate,
    TaskKind.MOVE: MoveVm,
}

_Check = Callable[[Migration], tuple[Problem, ...]]


@dataclass(frozen=True)
class MigrationChoices:
    """The values in the dialog."""

    kind: TaskKind
    vms: tuple[VmId, ...]
    target: NodeId | None = None
    """The target node, or None for the best node for each VM."""
    network: NetworkId | None = None
    """The network, or None for the first one that connects both nodes. Only for live migration."""
    queue: bool = False
    ignores_rules: bool = False
    """Whether affinity rules can be broken."""
    has_rounds: bool = False
    """Whether a VM may wait for the memory that the others free. Real steps go out at once."""
    pinned: Mapping[VmId, NodeId] = field(default_factory=dict)
    """The targets that the user has given single VMs. The others are planned around them."""
    unticked: frozenset[VmId] = frozenset()
    """The VMs that stay, unless another one takes them along."""

    @property
    def ticked(self) -> list[VmId]:
        """The VMs that are to move."""
        return [vm for vm in self.vms if vm not in self.unticked]

    def target_of(self, vm: VmId) -> NodeId | None:
        """Return the node that the user has chosen for a VM. None: the best one."""
        return self.pinned.get(vm, self.target)

    def like(self, request: Migration) -> MigrationChoices:
        """Return the choices as a request has them. Several VMs without a common target keep their own."""
        kind = next(kind for kind, request_type in KINDS.items() if isinstance(request, request_type))
        choices = replace(self, kind=kind, ignores_rules=request.ignore_affinity_rules)
        if isinstance(request, LiveMigrate):
            choices = replace(choices, network=request.network, queue=request.queue)
        if request.vm in self.pinned:
            return replace(choices, pinned={**self.pinned, request.vm: request.to})
        if len(self.vms) == 1 or self.target is not None:
            choices = replace(choices, target=request.to)
        return choices


class PlannedMigration(msgspec.Struct, frozen=True):
    """The plan for one VM: the request (None if no node can host it) and its problems."""

    vm: VmId
    request: Migration | None
    problems: tuple[Problem, ...]
    leader: VmId | None = None
    """The VM whose migration takes this one along. Its own request isn't sent then."""
    obstacles: tuple[Problem, ...] = ()
    """If no node can host it, the refusals of the node that has the fewest."""
    waits: bool = False
    """Whether the VM's request is only sent when those that don't wait have ended."""
    crowded_by: tuple[VmId, ...] = ()
    """The other VMs of the job without which it would have room."""
    unselected_companions: tuple[VmId, ...] = ()
    """The VMs that it takes along although they aren't among the job's, so that they have no plan."""
    shortage: str = ""
    """The sentences on the memory that it lacks, with the free memory that the nodes have before the job."""
    closest: NodeId | None = None
    """The node that the `shortage` speaks of."""
    may_fit_anyway: bool = False
    """Whether that node only lacks the memory by a guess, so that the user may still choose it."""

    @property
    def refusals(self) -> tuple[Problem, ...]:
        """What refuses its target, or else the node that comes closest to being one."""
        return self.obstacles or blockers(self.problems)

    @property
    def lacks_memory(self) -> bool:
        """Whether memory is among the reasons why it stays."""
        return any(isinstance(refusal, LackOfMemory) for refusal in self.refusals)

    @property
    def reason(self) -> str:
        """Why the VM can't migrate, for its row. Empty: it can."""
        if not self.refusals:
            return ""
        return self.shortage or self.refusals[0].message

    @property
    def is_blocked(self) -> bool:
        """Whether the request would be refused."""
        return self.request is None or bool(blockers(self.problems))

    @property
    def is_there(self) -> bool:
        """Whether the VM is on the target already."""
        return any(problem.code == "same-node" for problem in self.problems)


def request_for(choices: MigrationChoices, vm: VmId, to: NodeId) -> Migration:
    """Return the request that migrates a VM to a node with these values."""
    if choices.kind is TaskKind.LIVE_MIGRATION:
        return LiveMigrate(vm, to, choices.network, choices.queue, ignore_affinity_rules=choices.ignores_rules)
    return KINDS[choices.kind](vm=vm, to=to, ignore_affinity_rules=choices.ignores_rules)


def plan_one(
    choices: MigrationChoices,
    world: Cluster,
    check: _Check,
    vm: VmId,
    shares: dict[NodeId, float],
    earlier_target: NodeId | None,
    must_wait: Callable[[Migration], bool] = lambda _: False,
    among: Collection[NodeId] | None = None,
) -> Iterator[PlannedMigration | None]:
    """Yield None after each check, and then the plan of one VM.

    `check` knows what other VMs have booked. `among`: the only nodes that are worth a check.
    """
    if vm not in world.vms:
        gone = Problem("no-such-vm", "This virtual machine is no longer in the cluster.", "Close the dialog.")
        yield PlannedMigration(vm, None, (gone,))
    elif (target := choices.target_of(vm)) is not None:
        request = request_for(choices, vm, target)
        problems = check(request)
        yield PlannedMigration(vm, request, problems, waits=not blockers(problems) and must_wait(request))
    else:
        ranked = list(among) if among is not None and len(among) == 1 else _ranked(world, vm, shares)
        if among is not None:
            ranked = [node for node in ranked if node in among]
        earlier_first = sorted(ranked, key=lambda node: node != earlier_target)
        yield from _planned_to_best(choices, world, check, vm, earlier_first, must_wait)


def _planned_to_best(
    choices: MigrationChoices,
    world: Cluster,
    check: _Check,
    vm: VmId,
    nodes: list[NodeId],
    must_wait: Callable[[Migration], bool],
) -> Iterator[PlannedMigration | None]:
    """Return the first of these nodes without errors. Others aren't checked, unless the VM would have to wait."""
    waiting = None
    obstacles: list[tuple[Problem, ...]] = []
    for node in nodes:
        request = request_for(choices, vm, node)
        problems = check(request)
        refusals = blockers(problems)
        if not refusals and must_wait(request):
            waiting = waiting or PlannedMigration(vm, request, problems, waits=True)
            yield None
            continue
        if not refusals:
            yield PlannedMigration(vm, request, problems)
            return
        if refusals[0].code in VM_PROBLEM_CODES:
            yield PlannedMigration(vm, None, refusals[:1])
            return
        obstacles.append(refusals)
        yield None
    if waiting is not None:
        yield waiting
        return
    if not obstacles:
        yield PlannedMigration(vm, None, (Problem("no-node", "There is no other node.", "Add a node."),))
        return
    # The node with the fewest obstacles says best what to do.
    fewest = min(obstacles, key=len)
    message = f"No node can host {world.vms[vm].name}: {fewest[0]}"
    yield PlannedMigration(vm, None, (Problem("no-node", message),), obstacles=fewest)


def _ranked(world: Cluster, vm: VmId, shares: dict[NodeId, float]) -> list[NodeId]:
    """Return the other nodes, sorted by the scarcer of memory and processor that would be left."""
    return HostRatings(world, shares).ranked(world.vms[vm])


def suits(choices: MigrationChoices, cluster: Cluster, node: NodeId) -> Iterator[bool]:
    """Return for each VM of another node whether it could migrate to the node, together with the earlier ones."""
    bookings = MigrationBookings(cluster)
    for vm in choices.vms:
        if vm not in cluster.vms or cluster.vms[vm].owner == node:
            continue
        request = request_for(choices, vm, node)
        if vm in bookings.leaders:
            yield True
        elif bookings.accepts(request):
            bookings.book(request)
            yield True
        else:
            yield False


def possible_kind(cluster: Cluster, vms: tuple[VmId, ...], wanted: TaskKind) -> TaskKind:
    """Return the requested kind, or Move if no VM is running: only running VMs can be live migrated."""
    runs = any(cluster.vms[vm].state is VmState.RUNNING for vm in vms if vm in cluster.vms)
    return wanted if runs or wanted is TaskKind.MOVE else TaskKind.MOVE
