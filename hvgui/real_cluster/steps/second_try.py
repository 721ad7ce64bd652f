"""What a new Shut down and change owes to earlier ones: their VMs come first, or its confirmation names them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.step_records import RealStepKind, RealStepState
from hvgui.real_cluster.steps.allowed import MAX_STEPS_AT_ONCE, is_sequence, objections, restarted_vms, vm_id_of
from hvgui.real_cluster.steps.boot_watch import MAX_DOWNTIME_MS, BootWatch
from hvgui.real_cluster.steps.kinds.catalogue import changes_nothing
from hvgui.real_cluster.steps.step_list import ExecutedStep, unended_steps
from hvgui.real_cluster.steps.unfinished_shutdown import may_still_shut_down
from hvgui.requests.core.request import Request
from hvgui.requests.findings.damage import does_damage
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm


def why_not_start(vm: VirtualMachine, cluster: Cluster) -> str:
    """Return the refusal of a start, or the finding that advises against it, or an empty text."""
    start = StartVm(vm.id)
    problems = (*objections(start, cluster), *filter(does_damage, start.check(cluster)))
    return next(map(str, problems), "")


class EarlierRestarts:
    """What earlier steps of Shut down and change mean for new requests, as of one reading."""

    def __init__(
        self, steps: Sequence[ExecutedStep], cluster: Cluster, reading: LightReading, boots: BootWatch
    ) -> None:
        self._unended = unended_steps(steps)
        self._cluster = cluster
        self._reading = reading
        self._boots = boots
        self._interrupted: dict[str, ExecutedStep] = {}
        """The last step on each VM that wasn't started again as planned."""
        for step in steps:
            goal = step.sent.goal
            if step.sent.place is not None and step.sent.place.restarts_vm and step.offers_start:
                self._interrupted[goal.vm] = step
            elif goal.kind is RealStepKind.START and step.state is RealStepState.DONE:
                self._interrupted.pop(goal.vm, None)

    def put_first(self, requests: Sequence[Request], selected: Collection[VmId | None]) -> tuple[Request, ...]:
        """Return steps with which each selected VM that was left off is back before another one is shut down."""
        needed = _without_what_is_done(requests, self._cluster)
        if not restarted_vms(needed):
            return needed
        left_off = [vm for vm in self._list_left_off() if vm.id in selected]
        starts = [StartVm(vm.id) for vm in left_off if self._is_to_be_started(vm)]
        steps = (*needed, *(start for start in starts if start not in needed))
        first_vms = [vm.id for vm in left_off if StartVm(vm.id) in steps]
        first_vms += (vm.id for vm in self._list_stopping())
        ranks: dict[VmId | None, int] = {vm: rank for rank, vm in enumerate(first_vms)}
        return tuple(sorted(steps, key=lambda step: ranks.get(vm_id_of(step), len(ranks))))

    def describe_wait(self, requests: Sequence[Request]) -> str:
        """Return a sentence on a booting VM for which the confirmation of these steps waits, or an empty text."""
        if not restarted_vms(requests):
            return ""
        for vm in self._list_booting():
            guid = vm.guid.lower()
            since_ms = self._boots.booting_since_ms.get(guid, self._reading.time_ms)
            if self._reading.time_ms - since_ms <= MAX_DOWNTIME_MS:
                return self._boots.describe_wait(guid, vm.name)
        return ""

    def warn(self, requests: Sequence[Request], selected: Collection[VmId | None]) -> Iterator[str]:
        """Yield a warning for each VM that may be unavailable while these steps shut another one down."""
        restarted = restarted_vms(requests)
        if not restarted:
            return
        overlap = f"at the same time as {_names(self._cluster.vms[vm] for vm in restarted)}"
        booting = self._list_booting()
        for vm in booting:
            yield f"{vm.name} isn't known to be back since its start, so it may be unavailable {overlap}."
        for vm in self._list_left_off():
            is_meant_to_run = vm.id in selected or self._interrupted[vm.guid.lower()].has_open_failure
            if is_meant_to_run and StartVm(vm.id) not in requests and vm not in booting:
                stays_off = f"{vm.name} was left off by earlier steps, and stays off {overlap}."
                yield f"{stays_off} {why_not_start(vm, self._cluster)}".rstrip()
        for vm in self._list_stopping():
            if vm.id != vm_id_of(requests[0]):
                yield f"{vm.name} was asked to shut down earlier, so it may be off {overlap}."
        if others := self._list_in_other_sequences():
            yield f"Other steps are shutting down and changing {_names(others)}, maybe {overlap}."
        yield from self._warn_of_assumed_boots(requests, restarted[-1])

    def _warn_of_assumed_boots(self, requests: Sequence[Request], last_vm: VmId) -> Iterator[str]:
        started = [self._cluster.vms[request.vm] for request in requests if isinstance(request, StartVm)]
        expected = {vm.id for vm in self._reading.vms if self._boots.expects_heartbeat(vm)}
        if silent := [vm for vm in started if vm.id != last_vm and vm.guid.lower() not in expected]:
            boot = marked(format_seconds(self._cluster.profile.timings.boot_seconds))
            yield f"There is no heartbeat of {_names(silent)}, so the next VM only waits {boot} for the boot."

    def _is_to_be_started(self, vm: VirtualMachine) -> bool:
        guid = vm.guid.lower()
        is_busy = any(step.sent.goal.vm == guid for step in self._unended)
        return self._interrupted[guid].has_open_failure and not is_busy and not why_not_start(vm, self._cluster)

    def _list_vms(self, guids: Collection[str]) -> list[VirtualMachine]:
        if not guids:
            return []
        return [vm for vm in self._cluster.vms.values() if vm.guid.lower() in guids]

    def _list_left_off(self) -> list[VirtualMachine]:
        return [vm for vm in self._list_vms(self._interrupted) if not vm.state.holds_memory]

    def _list_stopping(self) -> list[VirtualMachine]:
        """Return the VMs whose guests may yet finish a shutdown, after which nothing starts them."""
        guids = {vm for vm, step in self._interrupted.items() if may_still_shut_down(step, self._reading)}
        return [vm for vm in self._list_vms(guids) if vm.state.holds_memory]

    def _list_booting(self) -> list[VirtualMachine]:
        # A VM is still off for a moment after its start has been sent.
        starts = (step for step in self._unended if step.is_open and step.sent.goal.kind is RealStepKind.START)
        starting = {step.sent.goal.vm for step in starts if self._boots.is_watched(step.sent.goal.vm)}
        return self._list_vms(starting | self._boots.booting_since_ms.keys())

    def _list_in_other_sequences(self) -> list[VirtualMachine]:
        guids: set[str] = set()
        for step in self._unended:
            if (place := step.sent.place) is None:
                continue
            stopped = {goal.vm for goal in place.later_goals if goal.kind is RealStepKind.SHUT_DOWN}
            if place.restarts_vm:
                stopped.add(step.sent.goal.vm)
            guids |= stopped & {goal.vm for goal in place.later_goals if goal.kind is RealStepKind.START}
        return self._list_vms(guids)


def _without_what_is_done(requests: Sequence[Request], cluster: Cluster) -> tuple[Request, ...]:
    """A dialog asks the same of all selected VMs, also of those that the first try has changed."""
    if not is_sequence(requests):
        return tuple(requests)
    needed: list[Request] = []
    changed_vms: set[VmId | None] = set()
    done_vms: set[VmId | None] = set()
    for request in requests:
        vm = vm_id_of(request)
        if isinstance(request, ShutDownVm | StartVm):
            needed.append(request)
        # After another change of its VM, only the rehearsal can tell.
        elif vm not in changed_vms and vm in cluster.vms and changes_nothing(request, cluster):
            done_vms.add(vm)
        else:
            needed.append(request)
            changed_vms.add(vm)
    restarted_in_vain = (done_vms - changed_vms).intersection(restarted_vms(requests))
    needed = [request for request in needed if vm_id_of(request) not in restarted_in_vain]
    return tuple(needed or requests)


def _names(vms: Iterable[VirtualMachine]) -> str:
    return list_names([vm.name for vm in vms], MAX_STEPS_AT_ONCE)
