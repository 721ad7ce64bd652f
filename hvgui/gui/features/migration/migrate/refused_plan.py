"""The refusal of a VM that can't migrate, and the remedy that Health has for it."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.gui.jobs.draft import CheckedRequest, Draft
from hvgui.gui.jobs.refusals.refusal import RefusedRequest, first_refused
from hvgui.gui.model.migration import Migration, MigrationChoices, PlannedMigration, request_for
from hvgui.lab.health.findings.unmovable_vms import migration_fixes
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import blockers


def refusal_of(cluster: Cluster, choices: MigrationChoices, plan: PlannedMigration) -> RefusedRequest | None:
    """Return the refusal of the target or, if there is none, that of the node with the fewest obstacles."""
    if plan.request is not None:
        return first_refused(Draft(checks=(CheckedRequest(plan.request, plan.problems),)))
    if plan.vm not in cluster.vms:
        return None
    requests = (request_for(choices, plan.vm, node) for node in cluster.nodes if node != cluster.vms[plan.vm].owner)
    checks = [CheckedRequest(request, blockers(request.check(cluster))) for request in requests]
    checks.sort(key=lambda check: len(check.problems))
    return first_refused(Draft(checks=tuple(checks[:1])))


def fix_of_tie(cluster: Cluster, refused: RefusedRequest | None) -> Fix | None:
    """Return what Health would do about whatever ties the VM to its node."""
    if refused is None or not isinstance(refused.request, Migration) or not refused.has_its_objects(cluster):
        return None
    vm = cluster.vms[refused.request.vm]
    for fix in migration_fixes(cluster, vm, refused.request.to, (refused.problem,)):
        if fix.requests:
            return Fix(fix.label, fix.requests, question=fix.question)
    return None
