"""Where Migrate offers a cure for several VMs: in the row that it changes, or on the card if it changes the form."""

import dataclasses
from itertools import islice

from msgspec.structs import replace

from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.features.migration.migrate.refused_plan import find_fix, refusal_of
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.cure_trial import CureTrial
from hvgui.lab.drafts.draft import MAX_OTHER_NODES
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.conditions.checked import fix_for
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.placing.migration_bookings import Migration
from hvgui.requests.placing.migrations import MigrationChoices, PlannedMigration, request_for


class RowCures:
    """Finds the cures when they are first shown, and keeps them, because each is tried on the whole draft."""

    def __init__(self, job: MigrateJob) -> None:
        self._job = job
        self._basis: object = None
        self._found: dict[VmId | None, Fix | None] = {}
        """By the VM, and with None that of the card."""

    def _current_choices(self) -> MigrationChoices | None:
        """Return None unless cures can be offered. Those of another draft or cluster are forgotten."""
        job = self._job
        draft = job.draft
        if job.phase is not JobPhase.DRAFTING or job.why_frozen() or draft.is_checking:
            return None
        basis = (draft.choices, draft.requests, job.bridge.revision)
        if basis != self._basis:
            self._basis = basis
            self._found = {}
        return draft.choices

    def for_row(self, vm: VmId) -> Fix | None:
        """Return what ends a VM's trouble, and changes neither another VM nor the form."""
        choices = self._current_choices()
        plan = self._job.draft.plans.get(vm)
        if choices is None or plan is None or not plan.problems or plan.is_there:
            return None
        if plan.may_fit_anyway and plan.closest is not None:
            label = tr("Use {node} anyway", node=node_name(self._job.cluster, plan.closest))
            return Fix(label, instead=request_for(choices, plan.vm, plan.closest))
        if vm not in self._found:
            fix = self._for_refusal(choices, plan) if plan.is_blocked else self._for_warning(plan)
            changes_others = fix is not None and any(step.named_vm not in (vm, None) for step in fix.steps)
            self._found[vm] = None if changes_others else fix
        return self._found[vm]

    def _for_warning(self, plan: PlannedMigration) -> Fix | None:
        if plan.request is None:
            return None
        fixes = (fix_for(self._job.cluster, plan.request, problem) for problem in plan.problems)
        return next((fix for fix in fixes if fix is not None and fix.instead is None), None)

    def _for_refusal(self, choices: MigrationChoices, plan: PlannedMigration) -> Fix | None:
        cluster = self._job.cluster
        if plan.request is not None:  # Another target is then only this VM's.
            choices = dataclasses.replace(choices, pinned={**choices.pinned, plan.vm: plan.request.to})
        draft = dataclasses.replace(self._job.draft, choices=choices, cured_item=plan.vm)
        if plan.shortage and not draft.can_be_checked_again:
            return None  # Untried, it might take the room of another row.
        fix = find_fix(cluster, refusal_of(cluster, choices, plan), draft)
        if fix is not None and not isinstance(fix.instead, Migration):
            return fix
        if plan.request is None:
            return None
        instead = None if fix is None else fix.instead
        if fix is not None and isinstance(instead, Migration) and replace(plan.request, to=instead.to) == instead:
            return dataclasses.replace(fix, label=self._label_for(instead))
        # The type, the network and the rules are choices for all.
        if not draft.can_be_checked_again or plan.vm not in cluster.vms:
            return None
        others = (replace(plan.request, to=node) for node in HostRatings(cluster).ranked(cluster.vms[plan.vm]))
        possible = islice((request for request in others if not request.refusals(cluster)), MAX_OTHER_NODES)
        fixes = (Fix(self._label_for(request), instead=request) for request in possible)
        return CureTrial(cluster, draft, plan.refusals[0].code).best_of(fixes)

    def _label_for(self, request: Migration) -> str:
        return tr("Move it to {node}", node=node_name(self._job.cluster, request.to))

    def for_card(self, usual: Fix | None, code: str) -> Fix | None:
        """Return the cure that changes a choice on the left. `usual` is what the card would offer for one VM."""
        choices = self._current_choices()
        if choices is None:
            return None
        draft = self._job.draft
        troubled = (plan for plan in draft.troubled_plans if any(problem.code == code for problem in plan.problems))
        plan = next(troubled, None)
        if plan is None or (usual is not None and usual != self.for_row(plan.vm)):
            return usual
        if None not in self._found and plan.is_blocked and plan.vm not in choices.pinned:
            fix = find_fix(self._job.cluster, refusal_of(self._job.cluster, choices, plan), draft)
            self._found[None] = fix if fix is not None and fix.instead is not None else None
        return self._found.get(None)
