"""Keeps the draft of Migrate in step with the form and the cluster, without holding up the window."""

import dataclasses
from collections.abc import Iterator
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.rules.knowledge.gaps import open_gaps
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.availability import FEW
from hvgui.gui.model.migration import cpu_shares
from hvgui.gui.model.scheduling.precedence import RankedWork
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.lab.drafts.draft import (
    CheckedRequest,
    select_a_vm,
    solve_first,
)
from hvgui.lab.drafts.migrations import MigrateDraft
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request
from hvgui.requests.placing.migration_bookings import Migration
from hvgui.requests.placing.migration_planning import planning
from hvgui.requests.placing.migrations import MigrationChoices, PlannedMigration

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_CHECKS_PER_SLICE = 50
_DELAY_MS = 10


class MigrationPlanner(RankedWork):
    """Turns the form's choices into a draft, a few checks at a time."""

    changed = Signal()

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self.draft = MigrateDraft(is_checking=True)
        self._refused: dict[Request, tuple[Problem, ...]] = {}
        self._planning = Slices("plan migrations", self, steps=_CHECKS_PER_SLICE, delay_ms=_DELAY_MS)

    @property
    def is_awaited(self) -> bool:
        """Whether the dialog has no draft until the planning ends."""
        return self.draft.is_checking and self._planning.is_busy

    def plan_anew(self, choices: MigrationChoices, *, lacks_target: bool = False) -> None:
        """Discard the draft, because the choices have changed. Nothing can be sent until there is a new one."""
        self._planning.stop()
        self.forget_refusals()
        self._publish(MigrateDraft(kind=choices.kind, choices=choices, is_checking=True))
        if not lacks_target:  # The form is about to propose one.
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
