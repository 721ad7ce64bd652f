"""What the earlier migrations of a job take from the later ones. They are sent at once, or in two rounds."""

from itertools import count

from msgspec.structs import asdict, replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.vms.memory_surplus import room_bytes_on
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.requests.checks.migration.host_rules import affinity_companions
from hvgui.requests.checks.migration.migration_checks import neighbours
from hvgui.requests.core.guesses import GuessedRefusal
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.core.problems import Problem, blockers, vm_names
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate

Migration = LiveMigrate | QuickMigrate | MoveVm


class LackUntilOthersLeave(LackOfMemory, frozen=True, kw_only=True):
    """A node has the memory once the job's other VMs have left it. The remedy says so."""


class MigrationBookings:
    """Copies of a cluster at the moments of a job. A further migration has to be possible in each."""

    def __init__(self, cluster: Cluster, *, has_rounds: bool = False) -> None:
        """`has_rounds`: a migration that needs the memory of the booked ones may wait until they have ended."""
        self._has_rounds = has_rounds
        self.arrived = cluster.fork()
        """Each booked VM is on its target."""
        self._under_way = cluster.fork()
        """Each booked VM still has its memory on its old node, and has reserved it on its target."""
        self._second_round = cluster.fork()
        """The first round has arrived, and the VMs that have waited for it are under way."""
        self._refusals_under_way: dict[Migration, tuple[Problem, ...]] = {}
        """Planning asks about one migration several times before it books the next."""
        self._task_ids = count(max(cluster.tasks, default=0) + 1)
        self.leaders: dict[VmId, Migration] = {}
        """For each VM that the cluster moves unasked, the migration that takes it along."""

    def check(self, request: Migration) -> tuple[Problem, ...]:
        """Return the problems of a migration that is sent together with the booked ones."""
        problems = request.check(self.arrived)
        if blockers(problems):
            return problems
        if self.must_wait(request):
            return problems
        return (*map(self._with_advice_to_wait, self._refusals_in_first_round(request)), *problems)

    def must_wait(self, request: Migration) -> bool:
        """Return whether a migration only fits in the second round."""
        if not self._has_rounds:
            return False
        refusals = self._refuse_under_way(request)
        if not refusals or not all(isinstance(refusal, LackOfMemory) for refusal in refusals):
            return False
        vm = self.arrived.vms[request.vm]
        takes_others = neighbours(self.arrived, vm) or affinity_companions(self.arrived, vm, request.to)
        return not takes_others and not refusals_of(request, self._second_round)

    def _refuse_under_way(self, request: Migration) -> tuple[Problem, ...]:
        if request not in self._refusals_under_way:
            self._refusals_under_way[request] = refusals_of(request, self._under_way)
        return self._refusals_under_way[request]

    def _refusals_in_first_round(self, request: Migration) -> tuple[Problem, ...]:
        """A migration must also leave the second round its memory."""
        refusals = self._refuse_under_way(request)
        if refusals or not self._has_rounds:
            return refusals
        return tuple(found for found in refusals_of(request, self._second_round) if isinstance(found, LackOfMemory))

    def guessed_lack(self, request: Migration) -> LackOfMemory | None:
        """Return the lack of memory that only refuses nothing because it rests on a guess. The lab still has it."""
        if not self.arrived.sources.is_recorded:
            return None
        its_round = self._second_round if self.must_wait(request) else self._under_way
        for cluster in (self.arrived, its_round):
            for obstacle in request.obstacles(cluster):
                if isinstance(obstacle, GuessedRefusal) and obstacle.code == "memory":
                    return LackOfMemory(
                        obstacle.code,
                        obstacle.message,
                        obstacle.remedy,
                        node=request.to,
                        needed_bytes=cluster.vms[request.vm].memory_bytes,
                        free_bytes=cluster.free_bytes_on(request.to),
                    )
        return None

    def room_bytes_on(self, node: NodeId) -> int:
        """Return the most memory that one more migration can have on a node."""
        first_bytes = room_bytes_on(self._under_way, node)
        second_bytes = room_bytes_on(self._second_round, node) if self._has_rounds else first_bytes
        return min(room_bytes_on(self.arrived, node), max(first_bytes, second_bytes))

    def accepts(self, request: Migration) -> bool:
        """Return whether `check` has no blockers, without the time that its warnings take."""
        return not refusals_of(request, self.arrived) and not refusals_of(request, self._under_way)

    def _with_advice_to_wait(self, refusal: Problem) -> Problem:
        if not isinstance(refusal, LackOfMemory):
            return refusal
        tasks = self._under_way.tasks_on(refusal.node)
        leaving = [task.vm for task in tasks if task.source == refusal.node != task.target]
        if not leaving:
            return refusal
        remedy = f"It fits after the migration of {vm_names(self._under_way, leaving)}, so migrate it then."
        return replace(LackUntilOthersLeave(**asdict(refusal)), remedy=remedy)

    def book(self, request: Migration) -> None:
        """Count a migration that will be sent, and the VMs that it takes along."""
        vm = self.arrived.vms[request.vm]
        on_same_lun = neighbours(self.arrived, vm)
        by_rule = [] if request.ignore_affinity_rules else affinity_companions(self.arrived, vm, request.to)
        is_later = self.must_wait(request)
        if isinstance(request, MoveVm):
            self._book(as_booted(vm), request.to, TaskKind.MOVE, is_later=is_later)
        elif isinstance(request, LiveMigrate):
            self._book(vm, request.to, TaskKind.LIVE_MIGRATION, may_wait=request.queue, is_later=is_later)
        else:
            self._book(vm, request.to, TaskKind.QUICK_MIGRATION, is_later=is_later)
        for other in on_same_lun:
            self._book(other, request.to, TaskKind.QUICK_MIGRATION)
            self.leaders[other.id] = request
        for companion in by_rule:
            if companion not in self.leaders:
                self._book_companion(companion, request)

    def _book_companion(self, vm: VmId, leader: Migration) -> None:
        """A VM that can't follow stays where it is, whatever its rule says."""
        live = LiveMigrate(vm, leader.to, queue=True)
        if live.obstacles(self._under_way) and QuickMigrate(vm, leader.to).obstacles(self._under_way):
            return
        self._book(self.arrived.vms[vm], leader.to, TaskKind.LIVE_MIGRATION)
        self.leaders[vm] = leader

    def _book(
        self, vm: VirtualMachine, to: NodeId, kind: TaskKind, *, may_wait: bool = False, is_later: bool = False
    ) -> None:
        """A migration in the queue reserves its memory too, because it fails if that is gone when its turn comes."""
        state = TaskState.QUEUED if may_wait else TaskState.RUNNING
        task_id = TaskId(next(self._task_ids))
        task = Task(task_id, kind, vm.id, vm.owner, to, state, Phase.SETUP, 0, reserved_bytes=vm.assigned_bytes)
        its_round = self._second_round if is_later else self._under_way
        self._refusals_under_way.clear()
        its_round.put(task)
        its_round.put(replace(its_round.vms[vm.id], task=task_id))
        self.arrived.put(replace(vm, owner=to))
        if self._has_rounds and not is_later:
            self._second_round.put(replace(vm, owner=to))


def as_booted(vm: VirtualMachine) -> VirtualMachine:
    """Return a VM as it boots on its target after a move, however far its balloon has shrunk it."""
    if vm.state in (VmState.RUNNING, VmState.CRITICAL):
        return replace(vm, assigned_bytes=vm.memory.settings.startup_bytes, surplus=None)
    return vm


def refusals_of(request: Migration, cluster: Cluster) -> tuple[Problem, ...]:
    """Return what refuses a migration. Obstacles that rest on a guess refuse nothing."""
    return request.refusals(cluster)
