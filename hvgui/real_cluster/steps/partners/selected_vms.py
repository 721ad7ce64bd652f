"""What a restart owes to selected VMs and partners that aren't up: they come first, are waited for, or are named."""

from collections.abc import Collection, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.partners import LastPartners
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.recording.step_records import INTERRUPTING_KINDS, RealStepKind
from hvgui.real_cluster.steps.confirmation.allowed import MAX_STEPS_AT_ONCE, is_sequence, objections, restarted_vms
from hvgui.real_cluster.steps.kinds.catalogue import changes_nothing, kind_for
from hvgui.real_cluster.steps.outcome.absent_vms import AbsentVm, Prospect, VmPresence
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.real_cluster.steps.partners.live_partners import LivePartners
from hvgui.requests.core.request import Request
from hvgui.requests.findings.damage import does_damage
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm


def why_not_start(vm: VirtualMachine, cluster: Cluster) -> str:
    """Return the refusal of a start, or the finding that advises against it, or an empty text."""
    start = StartVm(vm.id)
    problems = (*objections(start, cluster), *filter(does_damage, start.check(cluster)))
    return next(map(str, problems), "")


class SelectedVms:
    """The VMs that a confirmation is about, and the others that matter to it, as of one reading."""

    def __init__(self, vms: Collection[VmId | None], cluster: Cluster, presence: VmPresence) -> None:
        self.by_guid = {vm.guid.lower(): vm for vm in cluster.vms.values() if vm.id in vms}
        self._cluster = cluster
        self._presence = presence
        self.partners = LivePartners(cluster, presence)
        interrupted = ((self.by_guid.get(guid), step) for guid, step in presence.interrupted.items())
        self.left_off = {vm.id: step for vm, step in interrupted if vm is not None and not vm.state.holds_memory}
        """Those that an interrupted sequence has left off, each with its last step."""

    def put_first(self, requests: Sequence[Request], chosen: Collection[VmId]) -> tuple[Request, ...]:
        """Return steps that start the VMs that were left off, before any other one is shut down."""
        starts = [StartVm(vm) for vm, step in self.left_off.items() if self._is_resumed(vm, step, requests, chosen)]
        steps = _without_what_is_done((*requests, *(start for start in starts if start not in requests)), self._cluster)
        if not starts and not restarted_vms(steps):
            return steps
        first_vms = [vm for vm in self.left_off if StartVm(vm) in steps]
        first_vms += (vm.id for guid, vm in self.by_guid.items() if guid in self._presence.stopping_ids)
        ranks: dict[VmId | None, int] = {vm: first_vms.index(vm) for vm in first_vms}
        return tuple(sorted(steps, key=lambda step: ranks.get(step.named_vm, len(first_vms))))

    def _is_resumed(self, vm: VmId, last: ExecutedStep, requests: Sequence[Request], chosen: Collection[VmId]) -> bool:
        """Return whether the requests take up the interrupted work. A checkpoint of the VM doesn't, for example."""
        changes = {RealStepKind.MEMORY, RealStepKind.PROCESSORS, *(goal.kind for goal in last.missed_goals)}
        changes -= {RealStepKind.START, *INTERRUPTING_KINDS}
        is_retry = vm in chosen and any(kind_for(request).recorded_as in changes for request in requests)
        is_wanted = last.has_open_failure and (is_retry or bool(restarted_vms(requests)))
        is_busy = self._presence.is_busy(last.sent.goal.vm)
        return is_wanted and not is_busy and not why_not_start(self._cluster.vms[vm], self._cluster)

    def find_overlaps(self, requests: Sequence[Request]) -> Iterator[tuple[AbsentVm, list[VirtualMachine]]]:
        """Yield each VM that isn't up, with those that the steps would shut down without it."""
        restarted = restarted_vms(requests)
        if not restarted:
            return
        of_any_restart = {*self.by_guid, *self._presence.list_vms_of_steps()}
        awaited_ids = {vm: of_any_restart | self.partners.ids_for(vm) for vm in restarted}
        for absent in self._presence.find_absent(set[str]().union(*awaited_ids.values())):
            vm = self.by_guid[absent.id].id if absent.id in self.by_guid else VmId(-1)
            # Once the steps have started it, they wait for it.
            earlier = requests[: requests.index(StartVm(vm))] if StartVm(vm) in requests else requests
            stopped = [step.vm for step in earlier if isinstance(step, ShutDownVm) and step.vm in restarted]
            if others := [other for other in stopped if other != vm and absent.id in awaited_ids[other]]:
                yield absent, [self._cluster.vms[other] for other in others]

    def find_awaited(self, requests: Sequence[Request]) -> AbsentVm | None:
        """Return a selected VM or a partner that is coming up. A booting guest also refuses its own shutdown."""
        awaited_ids = set(self.by_guid).union(*map(self.partners.ids_for, restarted_vms(requests)))
        absent_vms = [absent for absent, _ in self.find_overlaps(requests) if absent.id in awaited_ids]
        for vm in restarted_vms(requests)[:1]:
            absent_vms += filter(None, [self._presence.as_read(self._cluster.vms[vm].guid.lower())])
        return next((absent for absent in absent_vms if absent.prospect is Prospect.COMING_UP), None)

    def warn(self, requests: Sequence[Request], last_partners: Sequence[LastPartners]) -> Iterator[str]:
        """Yield a warning for each VM that may be unavailable while these steps shut another one down.

        Those that the warnings on `last_partners` name aren't named twice.
        """
        named: set[tuple[str, VmId]] = set()
        for last in last_partners:
            named.update((absent.guid.lower(), vm.id) for absent, _ in last.absent for vm in last.stopping)
        for absent, others in self.find_overlaps(requests):
            if unnamed := [vm.name for vm in others if (absent.id, vm.id) not in named]:
                names = list_names(unnamed, MAX_STEPS_AT_ONCE)
                yield f"{absent.name} is {absent.condition}, so it may be unavailable at the same time as {names}."
        if silent := self.list_without_heartbeat(requests):
            names = list_names([vm.name for vm in silent], MAX_STEPS_AT_ONCE)
            yield f"There is no heartbeat of {names}, so the next VM only waits {self._describe_boot()} for the boot."

    def list_without_heartbeat(self, requests: Sequence[Request]) -> list[VirtualMachine]:
        """Return the VMs that the steps start before they stop another, and whose heartbeat can't be waited for."""
        restarted = restarted_vms(requests)
        started = [self._cluster.vms[request.vm] for request in requests if isinstance(request, StartVm)]
        followed = (vm for vm in started if restarted and vm.id != restarted[-1])
        return [vm for vm in followed if not self._presence.expects_heartbeat(vm.guid.lower())]

    def _describe_boot(self) -> str:
        if entered_seconds := self._presence.guest_time.seconds:
            return format_seconds(entered_seconds)
        return marked(format_seconds(self._cluster.profile.timings.boot_seconds))


def _without_what_is_done(requests: Sequence[Request], cluster: Cluster) -> tuple[Request, ...]:
    """A dialog asks the same of all selected VMs, also of those that the first try has changed."""
    if not is_sequence(requests):
        return tuple(requests)
    needed: list[Request] = []
    changed_vms: set[VmId | None] = set()
    done_vms: set[VmId | None] = set()
    for request in requests:
        vm = request.named_vm
        if isinstance(request, ShutDownVm | StartVm):
            needed.append(request)
        # After another change of its VM, only the rehearsal can tell.
        elif vm not in changed_vms and vm in cluster.vms and changes_nothing(request, cluster):
            done_vms.add(vm)
        else:
            needed.append(request)
            changed_vms.add(vm)
    restarted_in_vain = (done_vms - changed_vms).intersection(restarted_vms(requests))
    needed = [request for request in needed if request.named_vm not in restarted_in_vain]
    return tuple(needed or requests)
