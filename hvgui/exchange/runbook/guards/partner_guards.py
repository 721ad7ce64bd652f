"""The PowerShell guards that make VMs take turns: before a stop, a partner is up, and earlier guests have booted."""

import math
from collections.abc import Callable, Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.sources import is_made_in_lab
from hvgui.cluster.rules.vms.partners import StandIns, Stop
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.runbook.core.guard import Lookup
from hvgui.exchange.runbook.core.guard_tables import VM_RESULTS, VM_STATE_NEEDS
from hvgui.exchange.runbook.core.plan import RunbookStep, with_roles_by_id
from hvgui.exchange.runbook.core.step_parts import role_ids
from hvgui.exchange.runbook.guards.vm_guards import vm_into_variable
from hvgui.requests.checks.vms.partner_checks import find_stand_ins_at
from hvgui.requests.core.powershell import has_id, is_2012, quoted
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.restart import RESTARTS

GUEST_MINUTES = 15
"""How long a script waits for a guest that it has started, beyond the time that the user has entered."""
_SAVE_GUEST = "Save-Guest $vm"
_MAX_ASKED_PARTNERS = 5
"""A class can have hundreds of VMs, and one that is up is enough."""


def _was_heard(vm: VirtualMachine) -> bool:
    return vm.reported.heartbeat in (GuestHeartbeat.OK, GuestHeartbeat.APPLICATION_CRITICAL)


def _boot_seconds(cluster: Cluster, guest_seconds: float = 0.0) -> int:
    return round(guest_seconds or cluster.profile.timings.boot_seconds)


def with_partners_of_lab(
    step: RunbookStep, cluster: Cluster, stops: Iterable[Stop], also_stopped: Iterable[VmId] = ()
) -> RunbookStep:
    """Return a step that checks the partners which the lab counts on. `also_stopped` are down by then."""
    down = frozenset(also_stopped)
    stand_ins = [found for stop in stops for found in find_stand_ins_at(cluster, stop, down)]
    return with_partner_guards(step, cluster, stand_ins)


def with_partner_guards(
    step: RunbookStep,
    cluster: Cluster,
    stand_ins: Iterable[StandIns],
    guest_seconds: float = 0.0,
    has_heartbeat: Callable[[VirtualMachine], bool] = _was_heard,
) -> RunbookStep:
    """Return a step that checks exactly these partners. That comes last, because other guards can wait for hours."""
    guards = []
    for vm, partners in stand_ins:
        rows = [_describe(cluster, partner, has_heartbeat(partner)) for partner in partners[:_MAX_ASKED_PARTNERS]]
        guards.append(
            f"Assert-PartnerUp {quoted(vm.name)} {_boot_seconds(cluster, guest_seconds)} @({', '.join(rows)})"
        )
    partner_guards = tuple(dict.fromkeys(guards))
    others = (line for line in step.before if line not in step.partner_guards)
    return replace(step, before=(*others, *partner_guards), partner_guards=partner_guards)


def _describe(cluster: Cluster, partner: VirtualMachine, has_heartbeat: bool) -> str:
    values = [f"Name = {quoted(partner.name)}", f"Node = {quoted(node_name(cluster, partner.owner))}"]
    is_real = bool(cluster.collected) and partner.cloned_from is None and not is_made_in_lab(cluster, partner)
    if is_real and has_id(cluster, partner):
        values.append(f"Id = {quoted(partner.guid)}")
    if has_heartbeat:
        values.append("HasHeartbeat = $true")
    return f"@{{ {'; '.join(values)} }}"


@VM_STATE_NEEDS.register(*RESTARTS)
def _save_guest(_request: Request, cluster: Cluster, _vm: VirtualMachine) -> Iterator[Lookup]:
    if is_2012(cluster):
        yield Lookup(_SAVE_GUEST)


@VM_RESULTS.register(*RESTARTS)
def _is_up_again(_request: Request, before: Cluster, _vm: VirtualMachine) -> Iterator[str]:
    if is_2012(before):
        yield _has_booted(before)


def _has_booted(cluster: Cluster, guest_seconds: float = 0.0) -> str:
    return f"Assert-Booted $vm {_boot_seconds(cluster, guest_seconds)}"


def with_boot_waits(
    planned: Sequence[tuple[Request, RunbookStep]], cluster: Cluster, guest_seconds: float = 0.0
) -> list[RunbookStep]:
    """Return steps in which a start waits for the boot, if it ends a restart or if a shutdown follows it."""
    requests = [request for request, _ in planned]
    steps = [step for _, step in planned]
    last_shutdowns: dict[VmId, int] = {}
    shutdown_rows = [row for row, request in enumerate(requests) if isinstance(request, ShutDownVm)]
    if not shutdown_rows or not is_2012(cluster):
        return steps
    for row, request in enumerate(requests):
        if isinstance(request, ShutDownVm):
            last_shutdowns[request.vm] = row
        if not isinstance(request, StartVm) or request.vm not in cluster.vms:
            continue
        ends_restart = request.vm in last_shutdowns
        if not ends_restart and (row > shutdown_rows[-1] or cluster.vms[request.vm].is_running):
            continue
        lookup = _lookup(cluster, cluster.vms[request.vm])
        # Only before its shutdown does a guest show whether it has a heartbeat.
        first = last_shutdowns.pop(request.vm, row)
        steps[first] = replace(steps[first], before=(*steps[first].before, lookup, _SAVE_GUEST))
        after = (*steps[row].after, lookup, _has_booted(cluster, guest_seconds))
        steps[row] = replace(steps[row], after=after, patience_minutes=GUEST_MINUTES + math.ceil(guest_seconds / 60))
    return steps


def _lookup(cluster: Cluster, vm: VirtualMachine) -> str:
    step = RunbookStep("", (vm_into_variable(cluster, vm),))
    return with_roles_by_id(step, role_ids(cluster, (vm.id,))).run[0]
