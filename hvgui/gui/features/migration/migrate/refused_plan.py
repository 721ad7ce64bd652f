"""The refusal of a VM that can't migrate, and the remedy that Migrate offers for it."""

from hvgui.cluster.cluster import Cluster
from hvgui.gui.jobs.refusals.refusal import RefusedRequest, first_refused
from hvgui.gui.jobs.refusals.remedies import RemedyJob, cures_of
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.cure_trial import CureTrial
from hvgui.lab.drafts.draft import CheckedRequest, Draft
from hvgui.requests.conditions.checked import fix_for
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.placing.migration_bookings import Migration
from hvgui.requests.placing.migrations import MigrationChoices, PlannedMigration, request_for
lazy from hvgui.lab.findings.unmovable_vms import migration_fixes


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


def find_fix(cluster: Cluster, refused: RefusedRequest | None, draft: Draft) -> Fix | None:
    """Return the remedy for a refused migration. If there is one, the menu opens the dialog that offers it."""
    if refused is None or not isinstance(refused.request, Migration) or not refused.has_its_objects(cluster):
        return None
    fix_of_condition = fix_for(cluster, refused.request, refused.problem)
    if fix_of_condition and CureTrial(cluster, draft, refused.problem.code).best_of([fix_of_condition]):
        return fix_of_condition
    vm = cluster.vms[refused.request.vm]
    for fix in migration_fixes(cluster, vm, refused.request.to, (refused.problem,)):
        if any(isinstance(request, MoveStorage) for request in fix.requests):
            # It can take hours and fill a volume, so it needs a forecast of its own.
            return RemedyJob(tr("Move storage first..."), command="vm.move-storage", refs=(vm_ref(vm.id),))
        if fix.requests:
            return Fix(fix.label, fix.requests, question=fix.question)
    return next(cures_of(cluster, refused, draft), None)


def has_fix(cluster: Cluster, request: Migration, problems: tuple[Problem, ...]) -> bool:
    """Return whether the dialog would offer a remedy for a request with these problems."""
    draft = Draft(checks=(CheckedRequest(request, problems),))
    return find_fix(cluster, first_refused(draft), draft) is not None
