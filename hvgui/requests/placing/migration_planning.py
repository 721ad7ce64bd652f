"""Plans the migrations of several VMs together.

They are first placed in turn, each on its best node. Only if that leaves some out does `placement_search.py` propose
other targets by their sizes. A proposal counts once the checks have accepted it.
"""

import enum
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property, partial

from msgspec import structs

from hvgui.cluster.cluster import SHADOW_BYTES_A_VM, Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.rules.vms.memory_surplus import room_bytes_on
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.checks.migration.host_rules import affinity_companions
from hvgui.requests.checks.migration.migration_checks import VM_PROBLEM_CODES, neighbours
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.core.placement_search import most_that_fit, place_together
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.placing.migration_bookings import (
    LackUntilOthersLeave,
    Migration,
    MigrationBookings,
    as_booted,
    refusals_of,
)
from hvgui.requests.placing.migrations import MigrationChoices, PlannedMigration, plan_one, request_for
from hvgui.requests.placing.shortage import TargetRoom, closest_miss, shortage_text

_MANY_VMS = 24
"""With more, it takes too long to check each VM on nodes that have no room for it."""
_Refused = Mapping[Request, tuple[Problem, ...]]


class _Measure(enum.Enum):
    """What a search counts as a node's room. Each is tried only if the one before leaves VMs out."""

    FREE = enum.auto()
    WITH_SURPLUS = enum.auto()
    """Balloons stop waiting."""
    WITH_WHAT_LEAVES = enum.auto()
    """VMs wait for a second round."""


def plan(choices: MigrationChoices, cluster: Cluster, shares: dict[NodeId, float]) -> tuple[PlannedMigration, ...]:
    """Return the plan for each VM. Each one takes the previous ones into account."""
    return tuple(move for move in planning(choices, cluster, shares) if move is not None)


def planning(
    choices: MigrationChoices,
    cluster: Cluster,
    shares: dict[NodeId, float],
    earlier: Iterable[PlannedMigration] = (),
    refused: Mapping[Request, tuple[Problem, ...]] | None = None,
) -> Iterator[PlannedMigration | None]:
    """Plan with one check per step.

    Yields None after a check, and the plans in the order of moving. The cluster of the first step is used throughout.
    A VM keeps its target of an `earlier` plan while that can host it and no more VMs could move otherwise, so that a
    varying load doesn't start the forecast again and again. `refused` has the requests that a forecast couldn't make,
    with their problems.
    """
    earlier_targets = {move.vm: move.request.to for move in earlier if move.request and not move.is_blocked}
    if len(choices.vms) == 1 and not choices.unticked:
        (vm,) = choices.vms
        yield from plan_one(choices, cluster, lambda move: move.check(cluster), vm, shares, earlier_targets.get(vm))
        return
    joint = _JointPlanning(choices, cluster.fork(), shares, refused or {})
    yield from joint.search(earlier_targets)
    yield from joint.plans()


class _Attempt:
    """One way to place the VMs. Each is checked together with those that were booked before it."""

    def __init__(
        self, choices: MigrationChoices, cluster: Cluster, shares: dict[NodeId, float], refused: _Refused
    ) -> None:
        self._choices = choices
        self._shares = shares
        self._refused = refused
        self.bookings = MigrationBookings(cluster, has_rounds=choices.has_rounds)
        self.booked: dict[VmId, PlannedMigration] = {}
        """In the order of moving."""
        self.staying: dict[VmId, PlannedMigration] = {}
        self.takes_guesses = False
        """Whether the best node may be one that only has the memory if a guess is wrong. Each gets one such VM."""
        self.skips_full_nodes = len(choices.vms) > _MANY_VMS

    @property
    def targets(self) -> dict[VmId, NodeId]:
        """Where the booked VMs go."""
        return {vm: move.request.to for vm, move in self.booked.items() if move.request is not None}

    def moves(self, vm: VmId) -> bool:
        """Return whether a VM migrates, by itself or with another one."""
        return vm in self.booked or vm in self.bookings.leaders

    @property
    def score(self) -> tuple[int, int]:
        """More is better: the VMs that get the target which the user has given them, and then all that move."""
        vms = self.bookings.arrived.vms
        kept_pins = [vm for vm, node in self._choices.pinned.items() if self.moves(vm) and vms[vm].owner == node]
        return len(kept_pins), sum(map(self.moves, self._choices.ticked))

    def place(self, targets: Mapping[VmId, NodeId], vms: Sequence[VmId]) -> Iterator[None]:
        """Book the VMs that can go to these targets, and then each other one on its best node."""
        for vm, node in targets.items():
            yield from self._try(vm, node)
        for vm in vms:
            yield from self._try(vm, self._choices.target_of(vm))
        # A later VM may free the memory that an earlier one lacks. With one target for all, none leaves it.
        if self._choices.has_rounds and (self._choices.target is None or self._choices.pinned):
            for vm in [vm for vm, move in self.staying.items() if move.lacks_memory]:
                yield from self._try(vm, self._choices.target_of(vm))

    def _try(self, vm: VmId, node: NodeId | None) -> Iterator[None]:
        if self.moves(vm):
            return
        choices = replace(self._choices, target=node, pinned={})
        bookings = self.bookings
        among = self._nodes_with_room(vm) if node is None and self.skips_full_nodes else None
        for move in plan_one(choices, bookings.arrived, self._check, vm, self._shares, None, bookings.must_wait, among):
            if move is not None and move.request is not None and not move.is_blocked:
                self.staying.pop(vm, None)
                self.booked[vm] = move
                bookings.book(move.request)
            elif move is not None:
                self.staying[vm] = move
            yield None

    def _nodes_with_room(self, vm: VmId) -> set[NodeId] | None:
        """Return the nodes that may have room for a VM. If none has, the check of the roomiest says what is lacking."""
        cluster = self.bookings.arrived
        record = cluster.vms.get(vm)
        if record is None or not record.is_running:
            return None
        others = (node.id for node in cluster.nodes.values() if node.id != record.owner and node.takes_vms)
        room = {node: self.bookings.room_bytes_on(node) for node in others}
        least_bytes = min(record.needed_bytes, record.memory.settings.startup_bytes)
        roomy = {node for node in room if least_bytes <= room[node]}
        return roomy or ({max(room, key=room.__getitem__)} if room else None)

    def _check(self, request: Migration) -> tuple[Problem, ...]:
        problems = self._refused.get(request) or self.bookings.check(request)
        if blockers(problems) or self._choices.target_of(request.vm) is not None:
            return problems
        if self.takes_guesses and request.to not in self.targets.values():
            return problems
        lack = self.bookings.guessed_lack(request)
        return problems if lack is None else (lack,)


class _JointPlanning:
    """Tries ways to place several VMs, and keeps the first of the best. The checks judge each of them."""

    def __init__(
        self, choices: MigrationChoices, cluster: Cluster, shares: dict[NodeId, float], refused: _Refused
    ) -> None:
        self._choices = choices
        self._cluster = cluster
        self._refused = refused
        self._new_attempt = partial(_Attempt, choices, cluster, shares, refused)
        self._vms = choices.ticked
        self._pinned = {vm: choices.pinned[vm] for vm in self._vms if vm in choices.pinned}
        self._best = self._new_attempt()
        if cluster.sources.is_recorded:
            self._best.skips_full_nodes = False  # A node may only be full by a guess, which refuses nothing.
        self._refusals_alone: dict[tuple[VmId, NodeId], tuple[Problem, ...]] = {}

    def search(self, earlier: Mapping[VmId, NodeId]) -> Iterator[None]:
        """Place the VMs in turn. If that leaves some out, look for a better way."""
        ticked = set(self._vms)
        kept = {vm: node for vm, node in earlier.items() if vm in ticked and node in self._nodes_for(vm)}
        yield from self._best.place(kept | self._pinned, self._vms)
        first = self._best
        if kept and not all(map(self._best.moves, self._pinned)):
            yield from self._consider(self._pinned)
        for measure in _Measure:
            if self._has_left_out():
                yield from self._consider_search(measure)
        if self._has_left_out() and self._have_rules():
            largest_first = sorted(self._vms, key=lambda vm: -self._size_of(vm, _Measure.FREE))
            yield from self._consider(self._pinned, largest_first)
        if not self._best.booked and self._cluster.sources.is_recorded:
            # Otherwise a guess would refuse the whole job.
            self._best = self._new_attempt()
            self._best.takes_guesses = True
            self._best.skips_full_nodes = False
            yield from self._best.place(self._pinned, self._vms)
        elif self._best is not first or self._best.targets != kept:
            yield from self._sort_by_rows()

    def _consider(self, targets: Mapping[VmId, NodeId], vms: Sequence[VmId] = ()) -> Iterator[None]:
        attempt = self._new_attempt()
        yield from attempt.place(targets, vms or self._vms)
        if attempt.score > self._best.score:
            self._best = attempt

    def _sort_by_rows(self) -> Iterator[None]:
        """Let the VMs move in the order of their rows, unless one has to make way for another."""
        targets = self._best.targets
        by_row = {vm: targets[vm] for vm in self._vms if vm in targets}
        if list(by_row) == list(targets):
            return
        attempt = self._new_attempt()
        yield from attempt.place(by_row, self._vms)
        if attempt.targets == targets and attempt.score == self._best.score:
            self._best = attempt

    def _has_left_out(self) -> bool:
        staying = (move for vm, move in self._best.staying.items() if not self._best.moves(vm))
        return any(map(_may_depend_on_others, staying))

    def _have_rules(self) -> bool:
        """Return whether anything but memory makes the target of one VM depend on that of another."""
        cluster = self._cluster
        if cluster.affinity.rules or cluster.affinity.enforces_classes:
            return True
        if self._best.bookings.leaders:
            return True
        is_allowed_alone = {vm for (vm, _), refusals in self._refusals_alone.items() if not refusals}
        return any(not move.lacks_memory and vm in is_allowed_alone for vm, move in self._best.staying.items())

    # The search by sizes

    def _consider_search(self, measure: _Measure) -> Iterator[None]:
        if self._is_like_the_one_before(measure):
            return
        cluster = self._cluster
        groups = self._groups()
        sizes = {vm: sum(self._size_of(member, measure) for member in members) for vm, members in groups.items()}
        room = {node: self._room_on(node, measure) for node in cluster.nodes if cluster.nodes[node].takes_vms}
        pinned = {vm: node for vm, node in self._best.targets.items() if vm in self._pinned and vm in groups}
        for vm, node in pinned.items():
            room[node] = room.get(node, 0) - sizes[vm] - _shadow_bytes(cluster, node)
        open_vms = [vm for vm in groups if vm not in pinned]
        usable = {node for vm in open_vms for node in self._nodes_for(vm)}
        room = {node: room_bytes for node, room_bytes in room.items() if node in usable}
        most = most_that_fit((sizes[vm] for vm in open_vms), room.values())
        is_each_alone = all(len(members) == 1 for members in groups.values())
        if is_each_alone and most <= sum(map(self._best.moves, open_vms)):
            return

        needs: dict[VmId, dict[NodeId, int]] = {}
        for vm in open_vms:
            needs[vm] = {}
            roomy = [node for node in self._nodes_for(vm) if node in room and sizes[vm] <= max(0, room[node])]
            for node in sorted(roomy, key=lambda node: -room[node]):
                if self._only_memory_decides(vm, node):
                    needs[vm][node] = sizes[vm] and sizes[vm] + _shadow_bytes(cluster, node)
                yield
                if len(needs[vm]) == len(open_vms):
                    break  # The others can't fill all of these.
        ticked = set(self._vms)
        worth = {vm: len(ticked.intersection(groups[vm])) for vm in open_vms}
        room = {node: room_bytes + _shadow_bytes(cluster, node) for node, room_bytes in room.items()}
        found = place_together(needs, room, self._best.targets, worth)
        yield
        if sum(worth[vm] for vm in found) > sum(worth[vm] for vm in open_vms if self._best.moves(vm)):
            # VMs that go to free memory come first, because the others wait for what they leave.
            waits = {vm: sizes[vm] > cluster.free_bytes_on(node) for vm, node in found.items()}
            yield from self._consider(pinned | {vm: found[vm] for vm in sorted(found, key=waits.__getitem__)})

    def _groups(self) -> dict[VmId, list[VmId]]:
        """Return the VMs that get a target of their own, each with all VMs that go there with it."""
        cluster = self._cluster
        groups: dict[VmId, list[VmId]] = {}
        grouped: set[VmId] = set()
        for vm in (*self._pinned, *self._vms):
            if vm in grouped or vm not in cluster.vms:
                continue
            record = cluster.vms[vm]
            members = [vm, *(other.id for other in neighbours(cluster, record))]
            if not self._choices.ignores_rules:
                members += affinity_companions(cluster, record, record.owner)
            groups[vm] = list(dict.fromkeys(members))
            grouped.update(members)
        return groups

    def _nodes_for(self, vm: VmId) -> list[NodeId]:
        if vm not in self._cluster.vms:
            return []
        target = self._choices.target_of(vm)
        nodes = self._cluster.nodes if target is None else (target,)
        return [node for node in nodes if node != self._cluster.vms[vm].owner and node in self._cluster.nodes]

    def _size_of(self, vm: VmId, measure: _Measure) -> int:
        if vm not in self._cluster.vms:
            return 0
        record = self._cluster.vms[vm]
        if self._choices.kind is TaskKind.MOVE:
            return as_booted(record).assigned_bytes
        return record.assigned_bytes - (0 if measure is _Measure.FREE else record.surplus_bytes)

    def _room_on(self, node: NodeId, measure: _Measure) -> int:
        cluster = self._cluster
        if measure is _Measure.FREE:
            return cluster.free_bytes_on(node)
        room_bytes = room_bytes_on(cluster, node)
        if measure is _Measure.WITH_WHAT_LEAVES:
            leaving = (cluster.vms[vm] for vm in self._best.booked)
            room_bytes += sum(vm.needed_bytes for vm in leaving if vm.owner == node and vm.state.holds_memory)
        return room_bytes

    def _is_like_the_one_before(self, measure: _Measure) -> bool:
        if measure is _Measure.FREE:
            return False
        if measure is _Measure.WITH_SURPLUS:
            return not self._cluster.has_memory_surplus
        sources = {self._cluster.vms[vm].owner for vm in self._best.booked}
        is_source_a_target = any(not sources.isdisjoint(self._nodes_for(vm)) for vm in self._vms)
        return not self._choices.has_rounds or not is_source_a_target

    def _refusals_of(self, vm: VmId, node: NodeId) -> tuple[Problem, ...]:
        """Return what refuses a migration even without the others. Each pair is checked once."""
        if (vm, node) not in self._refusals_alone:
            request = request_for(self._choices, vm, node)
            refusals = blockers(self._refused.get(request, ())) or refusals_of(request, self._cluster)
            self._refusals_alone[vm, node] = refusals
        return self._refusals_alone[vm, node]

    def _only_memory_decides(self, vm: VmId, node: NodeId) -> bool:
        return all(isinstance(refusal, LackOfMemory) for refusal in self._refusals_of(vm, node))

    # The result

    def plans(self) -> Iterator[PlannedMigration | None]:
        """Yield each VM's plan, and None after a check."""
        best = self._best
        selected = set(self._choices.vms)
        unselected = {vm: leader.vm for vm, leader in best.bookings.leaders.items() if vm not in selected}
        for vm, move in best.booked.items():
            companions = tuple(other for other, leader in unselected.items() if leader == vm)
            yield structs.replace(move, unselected_companions=companions)
        for vm in self._choices.vms:
            leader = best.bookings.leaders.get(vm)
            if vm in best.booked:
                continue
            if leader is not None:  # Even a VM that can't migrate by itself may be taken along.
                yield PlannedMigration(vm, request_for(self._choices, vm, leader.to), (), leader.vm)
            elif vm in best.staying:
                yield from self._explained(best.staying[vm])

    def _explained(self, move: PlannedMigration) -> Iterator[PlannedMigration | None]:
        """Yield a plan whose refusal has the free memory of the nodes now, and not that after the other VMs."""
        if not _may_depend_on_others(move):
            yield move
            return
        lack = next((refusal for refusal in move.refusals if isinstance(refusal, LackOfMemory)), None)
        needed_bytes = self._size_of(move.vm, _Measure.FREE) if lack is None else lack.needed_bytes
        nodes = self._nodes_for(move.vm)
        rooms = {node: self._room_for(needed_bytes, node) for node in nodes}
        is_another_roomier = False
        while rooms:
            node = closest_miss(rooms)
            room = rooms[node]
            if self._only_memory_decides(move.vm, node):
                break
            is_another_roomier = True
            del rooms[node]
            yield None
        if not rooms or needed_bytes <= room.free_bytes - room.taken_bytes:
            yield move  # Something else than memory is in its way.
            return

        among = "node that can host it" if is_another_roomier else "node"
        describe = partial(shortage_text, room, among=among if len(nodes) > 1 else "")
        advice = f" {lack.remedy}" if isinstance(lack, LackUntilOthersLeave) else ""
        shortage = describe("It") + advice
        message = describe(self._cluster.vms[move.vm].name)
        problems = move.problems
        if move.request is None:
            problems = (Problem("no-node", message + advice),)
        elif lack is not None:
            with_figures = structs.replace(lack, message=message)
            problems = tuple(with_figures if problem is lack else problem for problem in move.problems)
        crowded_by = tuple(self._arrivals.get(node, ())) if room.is_crowded else ()
        move = structs.replace(move, problems=problems, shortage=shortage, crowded_by=crowded_by, closest=node)
        if move.request is None and self._cluster.sources.is_recorded:
            refusals = blockers(self._best.bookings.check(request_for(self._choices, move.vm, node)))
            move = structs.replace(move, may_fit_anyway=not refusals)
        yield move

    @cached_property
    def _arrivals(self) -> dict[NodeId, list[VmId]]:
        """The VMs that take memory on each node by the best plan."""
        arrivals: dict[NodeId, list[VmId]] = {}
        for vm in (*self._best.booked, *self._best.bookings.leaders):
            arrived = self._best.bookings.arrived.vms[vm]
            if arrived.assigned_bytes:
                arrivals.setdefault(arrived.owner, []).append(vm)
        return arrivals

    def _room_for(self, needed_bytes: int, node: NodeId) -> TargetRoom:
        takers = [self._best.bookings.arrived.vms[vm] for vm in self._arrivals.get(node, ())]
        taken_bytes = sum(vm.assigned_bytes for vm in takers)
        names = sorted(vm.name for vm in takers)
        name = self._cluster.nodes[node].name
        return TargetRoom(name, needed_bytes, self._cluster.free_bytes_on(node), taken_bytes, names)


def _may_depend_on_others(move: PlannedMigration) -> bool:
    """Return whether a VM stays for a reason that may have to do with the job's other VMs."""
    return not move.is_there and move.refusals[0].code not in VM_PROBLEM_CODES


def _shadow_bytes(cluster: Cluster, node: NodeId) -> int:
    """Return what a node without SLAT spends on each VM that has arrived."""
    return 0 if cluster.nodes[node].processor.slat else SHADOW_BYTES_A_VM
