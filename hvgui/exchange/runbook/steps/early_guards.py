"""Brings the guards of a step forward, so that a runbook stops before it shuts a VM down for a step that would fail."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.runbook.core.guard import as_guard
from hvgui.exchange.runbook.core.plan import RunbookStep, with_roles_by_id
from hvgui.exchange.runbook.core.step_parts import role_ids
from hvgui.exchange.runbook.guards.vm_guards import vm_into_variable
from hvgui.exchange.runbook.steps.folder_parameters import with_folder_parameters
from hvgui.exchange.runbook.steps.request_steps import guards_before
from hvgui.exchange.runbook.steps.switch_parameters import with_switch_parameters
from hvgui.requests.core.powershell import is_2012
from hvgui.requests.core.request import Request


def early_guards(request: Request, before: Cluster, earlier: Cluster) -> tuple[str, ...]:
    """Return the guards of a step on a VM that can already run at an `earlier` state of the cluster.

    `before` is the cluster right before the step. A guard is left out if the steps in between are what makes it pass:
    then its line differs at the earlier state, or the request is still refused there.
    """
    vm = request.vm_in(earlier)
    if vm is None or not is_2012(earlier) or not earlier.nodes[vm.owner].is_up:
        return ()
    vm_at_step = before.vms[vm.id]
    vm = replace(vm, guid=vm_at_step.guid, state=vm_at_step.state, assigned_bytes=vm_at_step.assigned_bytes, task=None)
    hypothetical = earlier.fork()
    hypothetical.put(vm)
    if request.refusals(hypothetical):
        return ()
    at_step = _early_lines(request, before)
    lines = [line for line in _early_lines(request, hypothetical) if line in at_step]
    if not lines:
        return ()
    step = RunbookStep("", (), (vm_into_variable(hypothetical, vm), *lines))
    step = with_switch_parameters(with_folder_parameters(step, before), before)
    return with_roles_by_id(step, role_ids(hypothetical, [vm.id])).before


def _early_lines(request: Request, cluster: Cluster) -> list[str]:
    guards = map(as_guard, guards_before(request, cluster, is_placed=False))
    return list(dict.fromkeys(guard.line for guard in guards if guard.is_early))
