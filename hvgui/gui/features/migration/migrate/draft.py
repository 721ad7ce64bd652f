"""What the Migrate form asks for: a checked request for each VM, kept in step with the cluster."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.rules.knowledge.gaps import open_gaps
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.availability import FEW
from hvgui.gui.jobs.draft import CheckedRequest, Draft
from hvgui.gui.model.labels.jobs import solve_first
from hvgui.gui.model.migration import Migration, MigrationChoices, PlannedMigration, cpu_shares, planning
from hvgui.gui.model.scheduling.slices import Slices

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_CHECKS_PER_SLICE = 50
_DELAY_MS = 10


@dataclass(frozen=True, kw_only=True)
class MigrateDraft(Draft):
    """What the Migrate form asks for: a request for each VM that can migrate. The others stay where they are."""

    requests: tuple[Migration, ...] = ()
    kind: TaskKind = TaskKind.LIVE_MIGRATION
    plans: Mapping[VmId, PlannedMigration] = field(default_factory=dict)

    @cached_property
    def already_there_count(self) -> int:
        """The number of VMs that are on the target already."""
        return sum(plan.is_there for plan in self.plans.values())

    @cached_property
    def troubled_plans(self) -> list[PlannedMigration]:
        """The plans that have problems, the refused ones first."""
        troubled = [plan for plan in self.plans.values() if plan.problems]
        return sorted(troubled, key=lambda plan: not plan.is_blocked)

    def is_blocked(self, vm: VmId) -> bool:
        """Return whether a VM was checked and can't migrate."""
        return vm in self.plans and self.plans[vm].is_blocked

    def request_for(self, vm: VmId) -> Migration | None:
        """Return the request that is sent for a VM."""
        if vm not in self.plans or self.is_blocked(vm):
            return None
        return self.plans[vm].request


class MigrationPlanner(QObject):
    """Turns the form's choices into a draft, a few checks at a time."""

    changed = Signal()

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self.draft = MigrateDraft(is_checking=True)
        self._planning = Slices("plan migrations", self, steps=_CHECKS_PER_SLICE, delay_ms=_DELAY_MS)

    def plan_anew(self, choices: MigrationChoices) -> None:
        """Discard the draft, because the choices have changed. Nothing can be sent until there is a new one."""
        self._planning.stop()
        self._publish(MigrateDraft(kind=choices.kind, is_checking=True))
        self.refresh(choices)

    def refresh(self, choices: MigrationChoices) -> None:
        """Check the same choices again. The draft stays in use meanwhile."""
        if not self._planning.is_busy:  # In a cluster that keeps changing, starting over would never finish.
            self._planning.begin(self._plan_each_vm(choices), at_once=len(choices.vms) <= FEW)

    def stop(self) -> None:
        """Keep the draft as it is."""
        self._planning.stop()

    def _plan_each_vm(self, choices: MigrationChoices) -> Iterator[None]:
        cluster = self._bridge.cluster
        plans: dict[VmId, PlannedMigration] = {}
        checks: list[CheckedRequest] = []
        requests: list[Migration] = []
        if len(choices.vms) > FEW:
            open_gaps(cluster)  # The dialog needs them for the draft, and most of the work is cached.
        for plan in planning(choices, cluster, cpu_shares(self._bridge.latest), self.draft.plans.values()):
            yield
            if plan is None:
                continue
            plans[plan.vm] = plan
            if plan.request is None or plan.is_there:
                continue
            checks.append(CheckedRequest(plan.request, plan.problems))
            if not plan.is_blocked:
                requests.append(plan.request)
        draft = MigrateDraft(
            kind=choices.kind,
            plans=plans,
            checks=tuple(checks),
            requests=tuple(requests),
            obstacle="" if requests else solve_first(),
        )
        self._publish(draft)

    def _publish(self, draft: MigrateDraft) -> None:
        if draft != self.draft:
            self.draft = draft
            self.changed.emit()
