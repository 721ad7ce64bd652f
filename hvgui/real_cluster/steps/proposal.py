"""Prepares a step for its confirmation: the forecast, the cluster afterward, the way back, and the runbook's step."""

from __future__ import annotations

import uuid
from collections.abc import Iterator, Mapping

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.results.verdict import StatedVerdict
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import MIB, format_bytes, nanoseconds
from hvgui.engine.saving import saved_world
from hvgui.exchange.recording.step_records import RealStepKind, StepGoal
from hvgui.exchange.runbook.checks import node_is
from hvgui.exchange.runbook.node_steps import UNDO_DRAIN
from hvgui.exchange.runbook.plan import RunbookStep
from hvgui.exchange.runbook.script import assignments, single_step_script
from hvgui.exchange.runbook.steps import step_of, with_result_checks
from hvgui.exchange.runbook.vm_checks import is_as_it_was_read
from hvgui.lab.batch.runbook import replay_as_runbook
from hvgui.lab.file.reading import LoggedRequest
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import Forecast
from hvgui.lab.workers.process_pool import ProgressCallback
from hvgui.real_cluster.steps.allowed import KINDS, migrations_on, nodes_of, objections_to_step, vm_of
from hvgui.real_cluster.steps.evidence import imported_settings
from hvgui.requests.core.powershell import is_2016
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.verdicts.assessment import assess
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.snapshots import TakeSnapshot

_SETTLING_SECONDS = 60.0
_WAYS_BACK = {
    RealStepKind.MIGRATE: "You can migrate it back.",
    RealStepKind.CANCEL_MIGRATION: "You can begin the migration again.",
    RealStepKind.START: "You can shut it down again.",
    RealStepKind.SHUT_DOWN: "You can start it again, but its programs end and its clients are disconnected.",
    RealStepKind.DRAIN: "You can resume the node, and let its VMs move back.",
    RealStepKind.RESUME: "You can drain the node again.",
    RealStepKind.MEMORY: "You can set the old values again.",
    RealStepKind.CHECKPOINT: "hvgui doesn't delete checkpoints. Do that in Hyper-V Manager or with a runbook.",
    RealStepKind.ADD_DISK: "hvgui doesn't remove disks. Do that in Hyper-V Manager or with a runbook.",
    RealStepKind.IMPORT: "hvgui doesn't delete VMs. Do that in Failover Cluster Manager or with a runbook.",
}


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
    """Whether a node can fail after it. Neither this nor a forecast holds up a cancellation."""
    left_out: str = ""
    """A warning that the forecast doesn't include migrations which are in progress on the nodes involved."""
    change: str = ""
    """Sentences with the new values, if the title lacks them."""
    answers: tuple[str, ...] = ()
    """The lines that give the step's parameters their values."""
    id: str = msgspec.field(default_factory=lambda: uuid.uuid4().hex)
    """That of the step, once it's sent."""

    @property
    def commands(self) -> str:
        """Return the commands that change the cluster, after the values that they use."""
        return "\n".join((*self.answers, *self.step.run))


def proposal_from_state(
    data: bytes, _on_progress: ProgressCallback, request: Request, values: Mapping[str, str]
) -> StepProposal:
    """Try an allowed request on a saved state. `values` answer its step's questions. Raises LabError."""
    world = saved_world.restore(data)
    before = world.cluster.fork()
    expected = forecast(world, request)
    if expected.result != "succeeded":
        raise LabError(f"Nothing was sent, because the forecast isn't a success. {expected.message}")
    seconds = _SETTLING_SECONDS + (0.0 if expected.duration_seconds is None else 2 * expected.duration_seconds.high)
    asked = LoggedRequest(1, world.now_ns, request)
    steps = replay_as_runbook(world, (asked,), world.now_ns + nanoseconds(seconds)).steps
    if len(steps) != 1:
        raise LabError(f"Nothing was sent, because this isn't exactly one step: {request.title(before)}.")
    proposal = _proposal(request, steps[0], before, world.cluster, values)
    return replace(proposal, forecast=expected, afterward=assess(world.cluster).node_failure)


def as_read(proposal: StepProposal, cluster: Cluster) -> StepProposal:
    """Return a proposal with what only the reading has: a simulation begins without the real migrations."""
    moves = migrations_on(nodes_of(proposal.request, cluster), cluster)
    left_out = ""
    if moves and proposal.goal.kind in (RealStepKind.MIGRATE, RealStepKind.DRAIN):
        others = f"{len(moves):,} other {plural(len(moves), 'migration', 'migrations')}"
        left_out = f"This may wait or take longer: the forecast doesn't include {others} in progress on its nodes."
    return replace(proposal, checked=_checked(proposal.request, cluster), left_out=left_out)


def proposal_to_cancel(request: Request, cluster: Cluster) -> StepProposal:
    """Return the proposal for a cancellation. A simulation doesn't have the real migration, so nothing is tried."""
    vm = vm_of(request, cluster)
    step = with_result_checks(step_of(request, cluster), request, cluster, cluster, None if vm is None else vm.id)
    return _proposal(request, replace(step, number=1), cluster, cluster, {})


def _proposal(
    request: Request, step: RunbookStep, before: Cluster, after: Cluster, values: Mapping[str, str]
) -> StepProposal:
    step = _on_its_own(step, request, before, after)
    if problems := objections_to_step(step, request, before):
        raise LabError(str(problems[0]))
    for parameter in step.parameters:
        if not values.get(parameter.name, "").strip():
            raise LabError(f"Nothing was sent, because this is missing: {parameter.prompt}.")
    goal = _goal(request, before, after)
    # With its domain, the name can't lead to another cluster that has the same one.
    address = f"{before.name}.{before.domain}" if before.domain else before.name
    script = single_step_script(address, step, values, needs_old_module=not is_2016(before))
    checked, way_back = _checked(request, before), _way_back(request, before)
    change, answers = " ".join(_changes(goal, after)), assignments(step, values)
    return StepProposal(request, goal, step, script, checked, way_back, change=change, answers=answers)


def _on_its_own(step: RunbookStep, request: Request, before: Cluster, after: Cluster) -> RunbookStep:
    """Return a runbook's step for one try. It doesn't pick up after an earlier one, which may be somebody else's."""
    if isinstance(request, DrainNode):
        run = tuple(line for line in step.run if not line.startswith(UNDO_DRAIN))
        return replace(step, run=run, before=(node_is(before, request.node, "Up"), *step.before))
    # The last full reading can be an hour old.
    vm = vm_of(request, before)
    return step if vm is None else replace(step, before=(*step.before, *is_as_it_was_read(request, before, vm, after)))


def _goal(request: Request, before: Cluster, after: Cluster) -> StepGoal:
    kind, vm = KINDS[type(request)], vm_of(request, before)
    if isinstance(request, DrainNode | ResumeNode):
        return StepGoal(kind, before.nodes[request.node].name)
    if isinstance(request, ImportVm):
        new = request.incoming(before).vm
        folders = tuple(dict.fromkeys(disk.path.rpartition("\\")[0] for disk in new.disks))
        settings = imported_settings(before, new, is_started=request.then_start)
        return StepGoal(kind, before.nodes[new.owner].name, name=new.name, paths=folders, settings=settings)
    if vm is None:
        raise LabError("Nothing was sent, because the VM wasn't found in this cluster.")
    goal = StepGoal(kind, before.nodes[vm.owner].name, vm.guid.lower())
    if isinstance(request, LiveMigrate):
        goal = replace(goal, target=before.nodes[request.to].name)
    elif kind is RealStepKind.CANCEL_MIGRATION and vm.task is not None:
        task = before.tasks[vm.task]
        goal = replace(goal, node=before.nodes[task.source].name, target=before.nodes[task.target].name)
    elif isinstance(request, SetMemory):
        goal = replace(goal, memory=(vm.memory.settings, request.settings))
    elif isinstance(request, TakeSnapshot):
        goal = replace(goal, name=request.name.strip())
    elif kind is RealStepKind.ADD_DISK:
        slots = {disk.slot for disk in vm.disks}
        goal = replace(goal, paths=tuple(disk.path for disk in after.vms[vm.id].disks if disk.slot not in slots))
    return goal


def _changes(goal: StepGoal, after: Cluster) -> Iterator[str]:
    if goal.memory is not None:
        old, new = map(_memory_texts, goal.memory)
        yield from (f"{name} changes from {old[name]} to {new[name]}." for name in old if old[name] != new[name])
    elif goal.kind is RealStepKind.ADD_DISK:
        for disk in (disk for vm in after.vms.values() for disk in vm.disks if disk.path in goal.paths):
            yield f"The new disk is {disk.path} ({format_bytes(disk.size_bytes)}, {label(disk.kind)})."


def _memory_texts(memory: MemorySettings) -> dict[str, str]:
    """Sizes are in MB, as in the form and the command. Rounding to GB could hide a change."""
    return {
        "Dynamic Memory": "on" if memory.dynamic else "off",
        "Startup memory": f"{memory.startup_bytes // MIB:,} MB",
        "The minimum": f"{memory.least_bytes // MIB:,} MB",
        "The maximum": f"{memory.most_bytes // MIB:,} MB",
        "The buffer": f"{memory.buffer_percent} %",
        "The weight": f"{memory.weight:,}",
    }


def _checked(request: Request, cluster: Cluster) -> str:
    vm = vm_of(request, cluster)
    if vm is None:
        nodes = [cluster.nodes[node] for node in sorted(nodes_of(request, cluster))]
        return f"{nodes[0].name} answers." if len(nodes) == 1 else f"All {len(nodes)} running nodes answer."
    where = f"{vm.name} is {vm.state.value} on {cluster.nodes[vm.owner].name}"
    if isinstance(request, AddDisks | TakeSnapshot):
        return f"{where}."
    node = request.to if isinstance(request, LiveMigrate) else vm.owner
    return f"{where}, and {cluster.nodes[node].name} has {format_bytes(cluster.free_bytes()[node])} of memory free."


def _way_back(request: Request, cluster: Cluster) -> str:
    vm = vm_of(request, cluster)
    if isinstance(request, SetMemory) and vm is not None and vm.state.holds_memory:
        old, new = vm.memory.settings, request.settings
        if old.dynamic and (new.least_bytes < old.least_bytes or new.most_bytes > old.most_bytes):
            return f"There is no way back while {vm.name} runs: its minimum can only fall, and its maximum only rise."
    return f"There is no Undo. {_WAYS_BACK[KINDS[type(request)]]}"
