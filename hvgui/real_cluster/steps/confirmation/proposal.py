"""Prepares a step for its confirmation: the forecast, the cluster afterward, the way back, and the runbook's step."""

import uuid
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.verdict import StatedVerdict
from hvgui.cluster.rules.vms.partners import LastPartners
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.exchange.recording.step_records import FreedSpace, StepGoal
from hvgui.exchange.runbook.clipboard_script import copied_steps
from hvgui.exchange.runbook.core.guard import Obstacle
from hvgui.exchange.runbook.core.plan import RunbookStep
from hvgui.exchange.runbook.guards.partner_guards import with_boot_waits
from hvgui.exchange.runbook.script import assignments, single_step_script
from hvgui.exchange.runbook.steps.request_steps import step_of, with_result_guards
from hvgui.lab.batch.runbook import replay_as_runbook
from hvgui.lab.file.reading import LoggedRequest
from hvgui.lab.forecasts.answers.job_caveats import loses_stored_data
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.forecasts.reduced_world import Asked
from hvgui.lab.forecasts.trial.job_trial import JobTrial
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import Forecast
from hvgui.lab.workers.process_pool import ProgressCallback
from hvgui.real_cluster.steps.confirmation.allowed import is_sequence, objections, objections_to_step
from hvgui.real_cluster.steps.confirmation.cautions import other_migrations_warning
from hvgui.real_cluster.steps.confirmation.difference.changes import RehearsedStep, find_differences
from hvgui.real_cluster.steps.confirmation.difference.duration import StepDuration, duration_in
from hvgui.real_cluster.steps.confirmation.without_failback import after_failed_rehearsal, failback_in
from hvgui.real_cluster.steps.kinds.catalogue import changes_nothing, has_row, kind_for, kind_of
from hvgui.real_cluster.steps.kinds.kind import StepTrial
from hvgui.real_cluster.steps.kinds.vm_rows import LOST_FOR_GOOD
from hvgui.real_cluster.steps.readings.boot_watch import ASSUMED_GUEST_TIME, GuestTime
from hvgui.requests.core.cmdlet_modules import qualified
from hvgui.requests.core.powershell import address_of, is_2016
from hvgui.requests.core.request import Request
from hvgui.requests.difference.changes import VmChange, VmDifference
from hvgui.requests.verdicts.assessment import assess

_SETTLING_SECONDS = 60.0
_MAX_MARGIN_SECONDS = 600.0
_LONGEST_MERGE_SECONDS = 7 * 86_400.0

MAX_NAMED_STEPS = 5


class StepProposal(msgspec.Struct, frozen=True, eq=False):
    """A step that waits for the user's confirmation. It can be sent once."""

    request: Request
    goal: StepGoal
    step: RunbookStep
    script: str
    checked: str
    """A sentence on what the fresh reading has shown."""
    way_back: str
    forecast: Forecast | None = None
    afterward: StatedVerdict | None = None
    """The verdict on whether a node can fail after the step. A cancellation has neither this nor a forecast."""
    left_out: str = ""
    """A warning that the forecast doesn't include migrations which are in progress on the nodes involved."""
    change: str = ""
    """Sentences on what a step without `differences` does, if the title lacks that."""
    answers: tuple[str, ...] = ()
    """The lines that give the step's parameters their values."""
    id: str = msgspec.field(default_factory=lambda: uuid.uuid4().hex)
    """The ID that the step has once it's sent."""
    outlook: Remark | None = None
    """The sentence that takes the place of the forecast's own."""
    saved_vms: frozenset[VmId] = frozenset()
    pasted: str = ""
    """The step's guards and commands as a block for a console."""
    all_pasted: str = ""
    """One such block for this step, its `companions` and its `followers`."""
    companions: tuple[StepProposal, ...] = ()
    """Further steps of the same confirmation. The forecast and the sentences of the first are then about all."""
    adds_load: bool = False
    """Whether a node has more to carry afterward, or fewer nodes can host VMs. Only then does the peak load matter."""
    followers: tuple[StepProposal, ...] = ()
    """Further steps of the same confirmation, each of which is only sent when the one before is done."""
    loss: str = ""
    """Sentences on what it loses."""
    rehearsed_vm: VirtualMachine | None = None
    """The VM that the step creates, or else the one that it changes, as the rehearsal has left it."""
    differences: tuple[VmDifference, ...] = ()
    """What the step changes of its VM, together with its `followers`. Moves, drains and new VMs have none."""
    duration: StepDuration = StepDuration()
    """How long the step takes, without its `followers`."""
    changes: tuple[VmChange, ...] = ()
    """The rows that `differences` would have without its `followers`."""
    earlier_failures: tuple[Remark, ...] = ()
    """The remarks on those of its steps whose last attempt has failed."""
    news: tuple[Remark, ...] = ()
    """The remarks on what its preparation has found or added, and on settings that weren't read again for it."""
    selected_vms: frozenset[str] = frozenset()
    """Hyper-V's IDs of the VMs that it's about, even if they need no change."""
    named_absent_vms: frozenset[str] = frozenset()
    """The IDs of the VMs of which it says that they may be unavailable meanwhile. Its steps wait for all others."""
    last_partners: tuple[LastPartners, ...] = ()
    """The groups of which it says that no VM stays up. No other group's last VM is stopped."""
    vms_without_heartbeat: frozenset[str] = frozenset()
    """The IDs of the VMs of which it says that their heartbeat isn't waited for."""
    guest_time: GuestTime = ASSUMED_GUEST_TIME
    frees: tuple[FreedSpace, ...] = ()
    accepted: tuple[Obstacle, ...] = ()
    """The obstacles of all its steps whose check boxes were ticked."""

    @property
    def accepted_keys(self) -> frozenset[str]:
        """Return the keys of the obstacles that were accepted."""
        return frozenset(obstacle.key for obstacle in self.accepted)

    @property
    def every_step(self) -> tuple[StepProposal, ...]:
        """Return all that the user confirms with it."""
        return (*self.all_steps, *self.followers)

    @property
    def all_steps(self) -> tuple[StepProposal, ...]:
        """Return what is sent at once when it's confirmed. Each is recorded and settled by itself."""
        return (self, *self.companions)

    @property
    def requests(self) -> tuple[Request, ...]:
        """Return the requests of the steps that are sent at once."""
        return tuple(proposal.request for proposal in self.all_steps)

    @property
    def shown_commands(self) -> list[str]:
        """Return the commands of all its steps, to be read. What is copied is `all_pasted`."""
        return [qualified(line) for proposal in self.every_step for line in proposal.step.run]

    @property
    def commands(self) -> str:
        """Return the commands that change the cluster, after the values that they use."""
        return qualified("\n".join((*self.answers, *self.step.run)))


class RehearsalProgress(NamedTuple):
    """What is known of a sequence while its steps are being tried."""

    step_count: int
    frees: tuple[FreedSpace, ...]
    """What the steps free if all of them succeed."""
    done_count: int = 0


def progress_at_start(requests: Sequence[Request], cluster: Cluster) -> RehearsalProgress | None:
    """Return what is known before the rehearsal. None: the requests are tried together, so nothing can be counted."""
    if not is_sequence(requests):
        return None
    frees = (space for request in requests for space in kind_for(request).freed_space(request, cluster))
    return RehearsalProgress(len(requests), tuple(frees))


def requests_in(requested: Asked) -> tuple[Request, ...]:
    """Return one request or several as a tuple."""
    if isinstance(requested, tuple):
        return requested
    return (requested,)


def proposal_from_state(
    data: bytes,
    on_progress: ProgressCallback,
    requested: Asked,
    values: Mapping[str, str],
    drained_vms: Mapping[NodeId, frozenset[VmId]] | None = None,
) -> StepProposal:
    """Try allowed requests on a saved state. `values` answer their steps' questions. Raises LabError.

    `on_progress` gets the share of a sequence's steps that have been tried.
    """
    requests = requests_in(requested)
    world = saved_world.restore(data)
    if is_sequence(requests):
        return _rehearse_sequence(world, requests, values, on_progress)
    pause = partial(on_progress, 0.0)
    try:
        return _rehearse(world, requests, values, drained_vms or {}, pause)
    except LabError:
        if (failback := failback_in(requests)) is None:
            raise
    world = saved_world.restore(data)
    plain = after_failed_rehearsal(failback, world.cluster)
    return replace(_rehearse(world, (plain.request,), values, {}, pause), news=(plain.remark,))


def _rehearse_sequence(
    world: World, requests: tuple[Request, ...], values: Mapping[str, str], on_progress: ProgressCallback
) -> StepProposal:
    """Try steps one after the other, so that a VM isn't shut down for a change that would then be refused."""
    first_cluster = world.cluster.fork()
    proposals = []
    rehearsed_steps: list[RehearsedStep] = []
    before = first_cluster
    for done_count, request in enumerate(requests):
        pause = partial(on_progress, done_count / len(requests))
        pause()
        if problems := objections(request, world.cluster):
            raise LabError(f"Nothing was sent, because of this step: {request.title(world.cluster)}. {problems[0]}")
        proposals.append(_rehearse(world, (request,), values, {}, pause))
        after = world.cluster.fork()
        rehearsed_steps += _list_vm_steps(proposals[-1], before, after)
        before = after
    first, *followers = proposals
    first = replace(first, differences=find_differences(rehearsed_steps))
    if not first.differences:
        first = replace(first, change=name_steps([proposal.step.title for proposal in proposals]))
    all_pasted = _copy_of(proposals, first_cluster, values)
    adds_load = _adds_load(first_cluster, world.cluster)
    return replace(first, followers=tuple(followers), all_pasted=all_pasted, adds_load=adds_load)


def name_steps(titles: Sequence[str]) -> str:
    """Return the titles of several steps as sentences. Of many, it names the first, and the details have all."""
    named = titles if len(titles) <= MAX_NAMED_STEPS else titles[: MAX_NAMED_STEPS - 2]
    sentences = [f"{title}." for title in named]
    if len(named) < len(titles):
        sentences.append(f"The other {len(titles) - len(named)} steps are under Details.")
    return " ".join(sentences)


def _rehearse(
    world: World,
    requests: tuple[Request, ...],
    values: Mapping[str, str],
    drained_vms: Mapping[NodeId, frozenset[VmId]],
    pause: Callable[[], None],
) -> StepProposal:
    """Try requests together. The world is left as it is after them. `pause` may raise an exception to cancel."""
    requested: Asked = requests
    if len(requests) == 1:
        requested = requests[0]  # Only the forecast of a single request has a range.
    before = world.cluster.fork()
    expected = forecast(world, requested, pause=pause, is_patient=True)
    if expected.result != "succeeded":
        raise LabError(f"Nothing was sent, because the forecast isn't a success. {expected.message}")
    seconds = _seconds_to_rehearse(world, requests, expected)
    logged = [LoggedRequest(number, world.now_ns, request) for number, request in enumerate(requests, start=1)]
    steps = replay_as_runbook(world, logged, world.now_ns + nanoseconds(seconds)).steps
    if has_row(requests[0]):
        _finish_merges(world, requests[0])
        if not steps and changes_nothing(requests[0], before):
            raise LabError(f"Nothing was sent, because this changes nothing: {requests[0].title(before)}.")
    if len(steps) != len(requests):
        titles = list_names([request.title(before) for request in requests], 3)
        raise LabError(f"Nothing was sent, because this isn't exactly one step: {titles}.")
    proposals = []
    for request, step in zip(requests, steps, strict=True):
        trial = StepTrial(step, before, world.cluster, drained_vms)
        proposals.append(_proposal(request, trial, values))
    combined = replace(
        _combined(proposals, before, values),
        forecast=expected,
        afterward=assess(world.cluster).node_failure,
        adds_load=_adds_load(before, world.cluster),
        duration=duration_in(expected, steps[0].forecast.seconds),
    )
    differences = find_differences(_list_vm_steps(combined, before, world.cluster))
    changes = tuple(change for difference in differences for change in difference.changes)
    return replace(combined, differences=differences, changes=changes)


def _seconds_to_rehearse(world: World, requests: Sequence[Request], expected: Forecast) -> float:
    """Return a time within which the work of the requests ends."""
    if expected.duration_seconds is not None:
        seconds = expected.duration_seconds.high
    else:
        # Work without a task of its own, such as a failback, has no duration in its forecast.
        trial = JobTrial(world.fork(), requests, Recorder(), start=world)
        for request in requests:
            trial.apply(request)
        trial.run_until_end_or_stall()
        seconds = trial.duration_seconds or 0.0
    return seconds + min(seconds, _MAX_MARGIN_SECONDS) + _SETTLING_SECONDS


def _list_vm_steps(proposal: StepProposal, before: Cluster, after: Cluster) -> list[RehearsedStep]:
    """Return those of the steps that are sent at once which change the state or the settings of a VM."""
    return [
        RehearsedStep(part.goal.kind, part.rehearsed_vm.id, before, after, proposal.duration)
        for part in proposal.all_steps
        if has_row(part.request) and part.rehearsed_vm is not None
    ]


def _finish_merges(world: World, request: Request) -> None:
    """Let time pass until the VM of a request is free, because a merge is part of the step that causes it."""
    vm = kind_for(request).vm_of(request, world.cluster)
    if vm is not None and vm.task is not None:
        until_ns = world.now_ns + nanoseconds(_LONGEST_MERGE_SECONDS)
        run.advance_to(world, until_ns, Silent(), lambda: world.cluster.vms[vm.id].task is None)


def _adds_load(before: Cluster, after: Cluster) -> bool:
    if any(node.takes_vms and not after.nodes[node.id].takes_vms for node in before.nodes.values()):
        return True
    for vm in after.vms.values():
        old = before.vms.get(vm.id)
        if not vm.state.holds_memory:
            continue
        if old is None or not old.state.holds_memory:
            return True
        if (old.owner, old.vcpus, old.memory.settings) != (vm.owner, vm.vcpus, vm.memory.settings):
            return True
    return False


def proposal_without_forecast(requests: Sequence[Request], cluster: Cluster) -> StepProposal:
    """Return the proposal for a kind of step that can't be tried in a simulation."""
    proposals = []
    for request in requests:
        vm = kind_for(request).vm_of(request, cluster)
        vm_id = None if vm is None else vm.id
        step = with_result_guards(step_of(request, cluster), request, cluster, cluster, vm_id)
        proposals.append(_proposal(request, StepTrial(replace(step, number=1), cluster, cluster, {}), {}))
    return _combined(proposals, cluster, {})


def _proposal(request: Request, trial: StepTrial, values: Mapping[str, str]) -> StepProposal:
    kind = kind_for(request)
    before = trial.before
    step = kind.standalone_step(request, trial)
    if problems := objections_to_step(step, request, before):
        raise LabError(str(problems[0]))
    for parameter in step.parameters:
        if not values.get(parameter.name, "").strip():
            raise LabError(f"Nothing was sent, because this is missing: {parameter.prompt}.")
    goal = kind.goal(request, trial.before, trial.after)
    if not kind.is_provable(goal):
        raise LabError(f"Nothing was sent, because no reading could show whether it has worked: {step.title}.")
    answers = assignments(step, values)
    loss = kind.loss(request, before)
    way_back = kind.way_back(request, before)
    if not loss and (loss := lost_data_text(request, before)):
        way_back = LOST_FOR_GOOD
    return StepProposal(
        request,
        goal,
        step,
        script=_script_of(step, before, values),
        checked=kind.checked(request, before),
        way_back=way_back,
        change=f"{kind.change(request, trial)} {kind.describe_answers(request, before, values)}".strip(),
        loss=loss,
        rehearsed_vm=_rehearsed_vm(request, trial),
        answers=answers,
        outlook=kind.outlook(request, trial),
        saved_vms=frozenset(kind.saved_vms(request, trial)),
        pasted=copied_steps((step,), before, values),
        frees=kind.freed_space(request, before),
    )


def lost_data_text(request: Request, cluster: Cluster) -> str:
    """Return the sentences on the stored data that a request loses on this cluster. Empty: it loses none."""
    return " ".join(problem.message for problem in request.check(cluster) if loses_stored_data(problem))


def _script_of(step: RunbookStep, cluster: Cluster, values: Mapping[str, str]) -> str:
    return single_step_script(
        address_of(cluster),
        step,
        values,
        needs_old_module=not is_2016(cluster),
        is_standalone=cluster.is_standalone,
        is_desktop=cluster.profile.is_desktop,
    )


def with_steps(
    proposal: StepProposal, steps: Sequence[RunbookStep], cluster: Cluster, values: Mapping[str, str]
) -> StepProposal:
    """Return a proposal that has these in place of `every_step`, with their scripts and copies."""
    parts = [_with_step(part, step, cluster, values) for part, step in zip(proposal.every_step, steps, strict=True)]
    guest_seconds = proposal.guest_time.seconds
    if not guest_seconds and tuple(parts) == proposal.every_step:
        return proposal
    count = len(proposal.all_steps)
    all_pasted = _copy_of(parts, cluster, values, guest_seconds)
    return replace(parts[0], companions=tuple(parts[1:count]), followers=tuple(parts[count:]), all_pasted=all_pasted)


def _with_step(proposal: StepProposal, step: RunbookStep, cluster: Cluster, values: Mapping[str, str]) -> StepProposal:
    if step == proposal.step:
        return proposal
    script = _script_of(step, cluster, values)
    return replace(proposal, step=step, script=script, pasted=copied_steps((step,), cluster, values))


def _copy_of(
    proposals: Sequence[StepProposal], cluster: Cluster, values: Mapping[str, str], guest_seconds: float = 0.0
) -> str:
    """Return one block for a console that does what these steps do, and waits for guests where hvgui would."""
    planned = [(proposal.request, proposal.step) for proposal in proposals]
    return copied_steps(with_boot_waits(planned, cluster, guest_seconds), cluster, values)


def _rehearsed_vm(request: Request, trial: StepTrial) -> VirtualMachine | None:
    created = (vm for vm in trial.after.vms.values() if vm.id not in trial.before.vms)
    return next(created, None) or kind_for(request).vm_of(request, trial.after)


def _combined(proposals: Sequence[StepProposal], cluster: Cluster, values: Mapping[str, str]) -> StepProposal:
    first, *companions = proposals
    if not companions:
        return replace(first, all_pasted=first.pasted)
    all_pasted = _copy_of(proposals, cluster, values)
    way_back = "There is no Undo. Each VM has a step of its own, which goes on if another one fails."
    change = name_steps([proposal.step.title for proposal in proposals])
    return replace(first, companions=tuple(companions), change=change, way_back=way_back, all_pasted=all_pasted)


def with_live_facts(proposal: StepProposal, cluster: Cluster) -> StepProposal:
    """Return a proposal with what only the reading has: a simulation begins without the real migrations and drains."""
    kind = kind_of(proposal.goal)
    left_out = other_migrations_warning(proposal.requests, cluster)
    checked = kind.checked(proposal.request, cluster)
    if proposal.companions:
        checked = f"All {len(proposal.all_steps)} VMs are running, and their nodes answer."
    elif len(proposal.differences) > 1 or (proposal.followers and not proposal.differences):
        checked = "The steps of each VM succeed in a rehearsal."
    step = replace(proposal.step, title=kind.title(proposal.request, cluster))
    return replace(proposal, step=step, checked=checked, left_out=left_out)
