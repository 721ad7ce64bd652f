"""What the Migrate form asks for: a checked request for each VM, kept in step with the cluster."""

import dataclasses
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.rules.knowledge.gaps import open_gaps
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.availability import FEW
from hvgui.gui.jobs.draft import MAX_OTHER_NODES, Alternative, CheckedRequest, Draft, Ladder, ProblemsByItem
from hvgui.gui.model.labels.jobs import select_a_vm, solve_first
from hvgui.gui.model.migration import cpu_shares
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.answers.left_out import RefusedPart
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.placing.migration_bookings import Migration
from hvgui.requests.placing.migration_planning import planning
from hvgui.requests.placing.migrations import MigrationChoices, PlannedMigration

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_CHECKS_PER_SLICE = 50
_DELAY_MS = 10
_MAX_CHECKED_AGAIN = 20
"""Trying remedies on more VMs would hold up the window."""


@dataclass(frozen=True, kw_only=True)
class MigrateDraft(Draft):
    """What the Migrate form asks for: a request for each VM that can migrate. The others stay where they are."""

    requests: tuple[Migration, ...] = ()
    kind: TaskKind = TaskKind.LIVE_MIGRATION
    plans: Mapping[VmId, PlannedMigration] = field(default_factory=dict)
    choices: MigrationChoices | None = None

    @cached_property
    def already_there_count(self) -> int:
        """The number of VMs that are on the target already."""
        return sum(plan.is_there for plan in self.plans.values())

    @cached_property
    def unticked(self) -> frozenset[VmId]:
        """The VMs that stay because the user has left them out."""
        return frozenset() if self.choices is None else self.choices.unticked.difference(self.leaders)

    @cached_property
    def leaders(self) -> dict[VmId, VmId]:
        """For each VM that moves without a request of its own, the VM that takes it along."""
        return {plan.vm: plan.leader for plan in self.plans.values() if plan.leader is not None}

    @cached_property
    def taken_along(self) -> tuple[VmId, ...]:
        """All VMs that move without a request, also those that weren't selected."""
        return (*self.leaders, *(vm for plan in self.plans.values() for vm in plan.unselected_companions))

    @cached_property
    def second_round(self) -> tuple[Migration, ...]:
        """The last requests, which need the memory that the others free."""
        return tuple(request for request in self.requests if request.vm in self.plans and self.plans[request.vm].waits)

    @property
    def first_round(self) -> tuple[Migration, ...]:
        """The requests that are sent at once."""
        return self.requests[: len(self.requests) - len(self.second_round)]

    @cached_property
    def troubled_plans(self) -> list[PlannedMigration]:
        """The plans that have problems, the refused ones first."""
        troubled = [plan for plan in self.plans.values() if plan.problems]
        return sorted(troubled, key=lambda plan: not plan.is_blocked)

    @cached_property
    def partial_refusals(self) -> list[RefusedPart]:
        """A VM that no node can host has no request, and so no check."""
        staying = (plan for plan in self.troubled_plans if plan.is_blocked and not plan.is_there)
        return [(plan.request or plan.vm, refusal) for plan in staying for refusal in blockers(plan.problems)[:1]]

    def is_blocked(self, vm: VmId) -> bool:
        """Return whether a VM was checked and can't migrate."""
        return vm in self.plans and self.plans[vm].is_blocked

    def request_for(self, vm: VmId) -> Migration | None:
        """Return the request that migrates a VM."""
        if vm not in self.plans or self.is_blocked(vm):
            return None
        return self.plans[vm].request

    @property
    def can_be_checked_again(self) -> bool:
        """Whether the draft has several VMs, and so few that a remedy can be tried on all of them at once."""
        return self.choices is not None and 1 < len(self.choices.vms) <= _MAX_CHECKED_AGAIN

    def check_again(self, cluster: Cluster, fix: Fix | None) -> ProblemsByItem | None:
        choices = self.choices
        if choices is None or not self.can_be_checked_again:
            return None
        if fix is not None and isinstance(fix.instead, Migration):
            choices = choices.like(fix.instead)
        plans = (move for move in planning(choices, cluster, {}, self.plans.values()) if move is not None)
        return {move.vm: move.obstacles or move.problems for move in plans if not move.is_there}

    def cures(self, cluster: Cluster, question: StandingQuestion) -> Iterator[Ladder | None]:
        """Yield the best other nodes. VMs that each go to their own best node have no better one."""
        del question
        targets = {request.to for request in self.requests}
        moving_count = len(self.requests) + len(self.leaders)
        has_all_vms = moving_count == len(self.plans) and all(vm in cluster.vms for vm in self.plans)
        if len(targets) != 1 or not has_all_vms or (self.choices is not None and self.choices.pinned):
            return
        count = 0
        for node in HostRatings(cluster).ranked(cluster.vms[self.requests[0].vm]):
            requests = tuple(replace(request, to=node) for request in self.requests)
            if node in targets or any(request.refusals(cluster) for request in requests[:FEW]):
                yield None
                continue
            yield [Alternative(Fix(tr("Use {node}", node=cluster.nodes[node].name), instead=requests[0]), requests)]
            count += 1
            if count == MAX_OTHER_NODES:
                return


class MigrationPlanner(QObject):
    """Turns the form's choices into a draft, a few checks at a time."""

    changed = Signal()

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self.draft = MigrateDraft(is_checking=True)
        self._refused: dict[Request, tuple[Problem, ...]] = {}
        self._planning = Slices("plan migrations", self, steps=_CHECKS_PER_SLICE, delay_ms=_DELAY_MS)

    def plan_anew(self, choices: MigrationChoices) -> None:
        """Discard the draft, because the choices have changed. Nothing can be sent until there is a new one."""
        self._planning.stop()
        self.forget_refusals()
        self._publish(MigrateDraft(kind=choices.kind, choices=choices, is_checking=True))
        self.refresh(choices)

    def refresh(self, choices: MigrationChoices) -> None:
        """Check the same choices again. The draft stays in use meanwhile."""
        if not self._planning.is_busy:  # In a cluster that keeps changing, starting over would never finish.
            self._planning.begin(self._plan_each_vm(choices), at_once=len(choices.vms) <= FEW)

    def leave_out(self, request: Request, problems: tuple[Problem, ...], choices: MigrationChoices) -> None:
        """Plan without a request that the checks have accepted, but the forecast has refused."""
        if request not in self._refused:
            self._refused[request] = problems
            self._planning.stop()
            # The refusal of the whole draft isn't its answer.
            self._publish(dataclasses.replace(self.draft, is_checking=True))
            self.refresh(choices)

    def forget_refusals(self) -> None:
        """Give the requests that were left out another chance, because the cluster has changed."""
        self._refused = {}

    def stop(self) -> None:
        """Keep the draft as it is."""
        self._planning.stop()

    def _plan_each_vm(self, choices: MigrationChoices) -> Iterator[None]:
        cluster = self._bridge.cluster
        choices = dataclasses.replace(choices, has_rounds=self._bridge.following is None)
        plans: dict[VmId, PlannedMigration] = {}
        checks: list[CheckedRequest] = []
        requests: list[Migration] = []
        if len(choices.vms) > FEW:
            open_gaps(cluster)  # The dialog needs them for the draft, and most of the work is cached.
        shares = cpu_shares(self._bridge.latest)
        for plan in planning(choices, cluster, shares, self.draft.plans.values(), self._refused):
            yield
            if plan is None:
                continue
            plans[plan.vm] = plan
            if plan.request is None or plan.is_there or plan.leader is not None:
                continue
            checks.append(CheckedRequest(plan.request, plan.problems))
            if not plan.is_blocked:
                requests.append(plan.request)
        requests.sort(key=lambda request: plans[request.vm].waits)
        obstacle = solve_first() if plans else select_a_vm()
        draft = MigrateDraft(
            kind=choices.kind,
            plans=plans,
            choices=choices,
            checks=tuple(checks),
            requests=tuple(requests),
            obstacle="" if requests else obstacle,
        )
        self._publish(draft)

    def _publish(self, draft: MigrateDraft) -> None:
        if draft != self.draft:
            self.draft = draft
            self.changed.emit()
