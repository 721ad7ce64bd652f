"""Applies the rule on partners to a followed cluster. Its polls and steps know more of who is up than a rehearsal."""

from collections.abc import Collection, Iterator, Sequence
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.partners import (
    Absence,
    AbsenceOf,
    LastPartners,
    StandIns,
    find_last_partners,
    find_stand_ins,
    partners_of,
)
from hvgui.cluster.values.ids import VmId
from hvgui.real_cluster.steps.confirmation.allowed import restarted_vms
from hvgui.real_cluster.steps.confirmation.own_copies import with_own_copies_marked
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.kinds.catalogue import has_row
from hvgui.real_cluster.steps.outcome.absent_vms import VmPresence
from hvgui.requests.checks.vms.partner_checks import find_absence
from hvgui.requests.vms.lifecycle import StartVm

_STOPPING_MOVES = (TaskKind.QUICK_MIGRATION, TaskKind.MOVE)


class LivePartners:
    """The partners of a followed cluster's VMs, as of one reading."""

    def __init__(self, cluster: Cluster, presence: VmPresence) -> None:
        self._cluster = with_own_copies_marked(cluster, presence.steps)
        self._presence = presence

    def ids_for(self, vm: VmId | None) -> set[str]:
        """Return Hyper-V's IDs of a VM's partners."""
        vms = self._cluster.vms
        if vm is None or vm not in vms:
            return set()
        return {vms[partner].guid.lower() for partner in partners_of(self._cluster, vms[vm])}

    def find_last(self, steps: Sequence[StepProposal]) -> tuple[LastPartners, ...]:
        """Return the groups that have no VM up at some time during these steps."""
        stops = self._list_stops(steps)
        return tuple(last for vms, absence_of in stops for last in find_last_partners(self._cluster, vms, absence_of))

    def find_stand_ins(self, steps: Sequence[StepProposal]) -> dict[str, list[StandIns]]:
        """Return the partners that each of these steps counts on, by its ID."""
        stops = self._list_stops(steps)
        found = [one for vms, absence_of in stops for one in find_stand_ins(self._cluster, vms, absence_of)]
        stopped_by_id = {step.id: set(self._list_stopped(step)) for step in steps}
        return {step_id: [one for one in found if one.vm.id in vms] for step_id, vms in stopped_by_id.items()}

    def _list_stops(self, steps: Sequence[StepProposal]) -> Iterator[tuple[Collection[VmId], AbsenceOf]]:
        """Yield the VMs that are down together, each time with what tells who else is down then."""
        restarted = restarted_vms([step.request for step in steps])
        staying_down = {vm for step in steps for vm in self._list_stopped(step)}.difference(restarted)
        yield staying_down, partial(self._find_absence, (), ())
        started: frozenset[VmId] = frozenset()
        for step in steps:
            if isinstance(step.request, StartVm):
                started |= {step.request.vm}
            elif turn := [vm for vm in self._list_stopped(step) if vm in restarted]:
                yield turn, partial(self._find_absence, started, staying_down)

    def _list_stopped(self, step: StepProposal) -> Iterator[VmId]:
        for stop in step.request.planned_stops(self._cluster):
            yield from stop.vms
        yield from step.saved_vms
        if step.forecast is not None and not has_row(step.request):
            yield from (task.vm for task in step.forecast.tasks if task.kind in _STOPPING_MOVES)

    def _find_absence(self, started: Collection[VmId], stopped: Collection[VmId], vm: VirtualMachine) -> Absence | None:
        """A VM that the same steps have `started` before is waited for."""
        if vm.id in started:
            return None
        if vm.id in stopped:
            return Absence("stopped by the same steps")
        absent = self._presence.judge(vm.guid.lower())
        if absent is None:
            return find_absence(self._cluster, vm)
        return Absence(absent.condition, absent.is_certain)


def find_unnamed(now: Sequence[LastPartners], confirmed: Sequence[LastPartners]) -> LastPartners | None:
    """Return a group whose last VM would stop, although the confirmation hasn't said so."""
    named = {(frozenset(last.group.vms), vm.id) for last in confirmed for vm in last.stopping}
    for last in now:
        members = frozenset(last.group.vms)
        if any((members, vm.id) not in named for vm in last.stopping):
            return last
    return None
