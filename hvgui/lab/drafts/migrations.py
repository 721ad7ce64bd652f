"""What the Migrate form asks for: a checked request for each VM."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.lab.drafts.draft import MAX_OTHER_NODES, Alternative, Draft, Ladder, ProblemsByItem
from hvgui.lab.forecasts.answers.left_out import RefusedPart
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import blockers
from hvgui.requests.placing.migration_bookings import Migration
from hvgui.requests.placing.migration_planning import planning
from hvgui.requests.placing.migrations import MigrationChoices, PlannedMigration, request_for

_MAX_CHECKED_FOR_CURE = 64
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

    @property
    def lacks_room(self) -> bool:
        return any(plan.is_blocked and plan.lacks_memory for plan in self.troubled_plans)

    def fix_for_target(self, place: NodeId | StoragePlace) -> Fix | None:
        if isinstance(place, StoragePlace) or self.choices is None or len(self.choices.vms) > 1:
            return None
        return Fix("", instead=request_for(self.choices, self.choices.vms[0], place))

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
            if node in targets or any(request.refusals(cluster) for request in requests[:_MAX_CHECKED_FOR_CURE]):
                yield None
                continue
            yield [Alternative(Fix(f"Use {cluster.nodes[node].name}", instead=requests[0]), requests)]
            count += 1
            if count == MAX_OTHER_NODES:
                return
