"""The guards on the role of a VM: which VMs it holds, and what can be checked while it's stopped."""

import re
from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.vms.roles import role_mates
from hvgui.exchange.runbook.core.guard import Declared, Guard, as_guard
from hvgui.exchange.runbook.core.guard_tables import NEEDS
from hvgui.exchange.runbook.core.plan import ONE, code_of
from hvgui.requests.checks.vms.role_checks import starts_through_role
from hvgui.requests.core.powershell import get_role, has_id, quoted_list
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import StartVm

_ASKS_HYPER_V = re.compile(r"\$vm\b|\bGet-VM(?![\w-])")


def possible_guards(request: Request, cluster: Cluster, guards: Iterable[Declared]) -> tuple[Declared, ...]:
    """Return the guards that can run. None may look for a VM whose role is stopped, because no node lists it."""
    vm = request.vm_in(cluster)
    if vm is None or not vm.is_unlisted:
        return tuple(guards)
    return tuple(guard for guard in guards if not _ASKS_HYPER_V.search(code_of(as_guard(guard).line)))


@NEEDS.register(StartVm)
def _starts_no_other_vm(request: StartVm, cluster: Cluster) -> Iterator[Guard]:
    vm = request.vm_in(cluster)
    if vm is None or not vm.highly_available or not cluster.collected or not starts_through_role(cluster, vm):
        return
    vms = (vm, *role_mates(cluster, vm))
    if all(has_id(cluster, held) for held in vms):
        yield Guard(f"Assert-RoleHolds ({get_role(cluster, vm.id)}{ONE}) {quoted_list(held.guid for held in vms)}")
