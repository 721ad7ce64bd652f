"""The one general step for a VM's state and settings. What differs between such steps is a row of `vm_rows.py`.

It sends the request's own script and guards, and is done when a reading shows the facts that its rehearsal changed.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.file_users import real_path
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import one_line
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.step_records import (
    SHUTDOWN_KINDS,
    FactSubject,
    RealStepKind,
    SentStep,
    StepFact,
    StepGoal,
)
from hvgui.exchange.runbook.core.plan import RunbookStep
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.steps.kinds.kind import KindOfVmStep, StepQuestion, StepTrial
from hvgui.real_cluster.steps.kinds.row_limits import losing_limits
from hvgui.real_cluster.steps.kinds.row_texts import describe_kept_files
from hvgui.real_cluster.steps.kinds.script_commands import count_changes
from hvgui.real_cluster.steps.readings.evidence import GoalInReading, StepEvidence, reached_if
from hvgui.real_cluster.steps.readings.vm_facts import (
    RESTARTED,
    SAME_START_MS,
    compare_settings,
    read_fact,
    setting_values,
    start_time_ms,
    topics_to_read,
)
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request
from hvgui.requests.vms.snapshots import ApplySnapshot, TakeSnapshot

_NAMED_CHARACTERS = 60
_JOBS_OF_SUBJECTS = {
    FactSubject.CHECKPOINT_NAME: TaskKind.SNAPSHOT,
    FactSubject.CHECKPOINT_COUNT: TaskKind.SNAPSHOT,
    FactSubject.CHECKPOINT: TaskKind.MERGE,
    FactSubject.DISK_SIZE: TaskKind.EXPAND_DISK,
}
"""The jobs that may not say whose they are, by the facts that they work on."""

TextOfRequest = Callable[[Any, Cluster, VirtualMachine], str]


@dataclass(frozen=True)
class StepRow:
    """A request that may be carried out on a real VM. Its functions get a request of `request_type`."""

    code: RealStepKind
    request_type: type[Request]
    verb: str
    commands: str
    """The only changing cmdlets and forcing switches that it may send, with spaces between."""
    way_back: str
    applies_to: Callable[[Any], bool] = lambda _request: True
    """Chooses between the rows of one type of request."""

    # Its evidence
    state: VmState | None = None
    """The state that the request leads to."""
    settings: tuple[FactSubject, ...] = ()
    """The subjects that are compared between before and after the rehearsal."""
    merges: bool = False
    """Whether the step may delete checkpoints. It's then only done when their files have been merged."""
    restarts: bool = False
    """Whether the step's only trace is that the uptime begins anew."""
    reverts: bool = False
    """Whether the step gives the VM new disk files on top of a checkpoint."""

    leaves_files: bool = False
    """Whether the step takes disks away from the VM. Their files stay."""

    # Whether and how it's sent
    limits: Callable[[Any, Cluster, VirtualMachine], Iterable[Problem]] | None = None

    # What its confirmation says
    loss: TextOfRequest | None = None
    """Names what is lost. A row that has this needs the second permission."""
    warnings: Callable[[Any, Cluster, VirtualMachine], Iterable[str]] | None = None
    other_way_back: TextOfRequest | None = None
    """Returns a text in place of `way_back`, or an empty one."""
    leftovers: str = ""
    reminder: str = ""
    question: StepQuestion | None = None


class VmStep(KindOfVmStep[Any]):
    """The kind of step for one row."""

    is_sent_in_turn = True

    def __init__(self, row: StepRow) -> None:
        self.row = row
        self.recorded_as = row.code
        self.request_type = row.request_type
        self.verb = row.verb
        self.changing_commands = row.commands
        self.usual_way_back = row.way_back
        self.leftovers = row.leftovers
        self.reminder = row.reminder
        self.canceled_text = "The VM was turned off instead."  # Nothing else cancels a row's step.
        self.question = row.question
        self.loses_something = row.loss is not None
        self.script_checks_limits = row.leaves_files
        files = (FactSubject.BASE_CHECKPOINT, FactSubject.WRITTEN_FILE) if row.reverts else ()
        self.settings_topics = topics_to_read((*row.settings, *files))

    # Whether it may be sent

    def applies_to(self, request: Request) -> bool:
        return self.row.applies_to(request)

    def limits(self, request: Request, cluster: Cluster) -> Iterator[Problem]:
        vm = self.known_vm(request, cluster)
        if self.loses_something:
            yield from losing_limits(cluster, vm)
        if self.row.limits is not None:
            yield from self.row.limits(request, cluster, vm)

    def stops(self, goal: StepGoal, earlier: StepGoal) -> bool:
        return goal.kind is RealStepKind.TURN_OFF and earlier.kind in SHUTDOWN_KINDS and goal.vm == earlier.vm

    # What is sent

    def with_answer(self, request: Request, text: str) -> Request:
        if isinstance(request, TakeSnapshot):
            return replace(request, name=text)
        return request

    def completed(self, request: Request, cluster: Cluster, now: datetime) -> Request:
        if not isinstance(request, TakeSnapshot | ApplySnapshot) or request.name.strip():
            return request
        if isinstance(request, ApplySnapshot) and not request.takes_first:
            return request
        # A name from the lab's clock would lack the date, and would make each new forecast differ from the last.
        vm_name = self.known_vm(request, cluster).name[:_NAMED_CHARACTERS]
        return replace(request, name=f"{one_line(vm_name)} - {now:%Y-%m-%d %H:%M:%S}")

    def standalone_step(self, request: Request, trial: StepTrial) -> RunbookStep:
        step = trial.step
        vm = self.known_vm(request, trial.before)
        if self.row.warnings is not None:
            step = replace(step, remarks=(*self.row.warnings(request, trial.before, vm), *step.remarks))
        return step

    def goal(self, request: Request, before: Cluster, after: Cluster) -> StepGoal:
        vm = self.known_vm(request, before)
        facts = tuple(dict.fromkeys(self._intended_facts(vm, before, after)))
        old_paths = {disk.path for disk in vm.disks}
        new_paths = (disk.path for disk in after.vms[vm.id].disks if disk.path not in old_paths)
        paths = tuple(new_paths) if FactSubject.DISK in self.row.settings else ()
        if self.row.leaves_files:
            kept_slots = {disk.slot for disk in after.vms[vm.id].disks}
            paths = tuple(real_path(vm, disk) for disk in vm.disks if disk.slot not in kept_slots)
        return replace(super().goal(request, before, after), facts=facts, paths=paths)

    def _intended_facts(self, vm: VirtualMachine, before: Cluster, after: Cluster) -> Iterator[StepFact]:
        row = self.row
        if row.state is not None:
            yield StepFact(FactSubject.STATE, "", vm.state.value, row.state.value)
        yield from compare_settings(row.settings, vm.id, before, after)
        if row.merges:
            merged = compare_settings((FactSubject.CHECKPOINT, FactSubject.CHECKPOINT_FILE), vm.id, before, after)
            yield from (fact for fact in merged if not fact.new)
        if row.restarts:
            yield StepFact(FactSubject.START_TIME, "", "", RESTARTED)
        if row.reverts:
            yield from _facts_of_revert(vm, before, after)

    def is_provable(self, goal: StepGoal) -> bool:
        if self.row.reverts:
            return any(fact.subject is FactSubject.WRITTEN_FILE for fact in goal.facts)
        return any(fact.old != fact.new for fact in goal.facts)

    def goal_when_sent(self, goal: StepGoal, reading: LightReading) -> StepGoal:
        if not self.row.restarts:
            return goal
        started_ms = start_time_ms(goal.vm, reading)
        if started_ms is None:
            raise LabError("Nothing was sent, because the VM's uptime wasn't read, and only that shows a reset.")
        if reading.time_ms - started_ms <= SAME_START_MS:
            why = "Nothing was sent, because the VM has just started, so its uptime wouldn't show a reset."
            raise LabError(f"{why} Check again in half a minute.")
        return replace(goal, facts=tuple(replace(fact, old=str(started_ms)) for fact in goal.facts))

    # What the confirmation says

    def memory_taken_from(self, request: Request, vm: VirtualMachine) -> NodeId | None:
        takes_memory = self.row.code is RealStepKind.START or FactSubject.MEMORY in self.row.settings
        return vm.owner if takes_memory else None

    def outlook(self, request: Request, trial: StepTrial) -> Remark | None:
        old = self.known_vm(request, trial.before)
        new = self.known_vm(request, trial.after)
        if not old.is_running or new.is_running:
            return None
        return Remark(
            Rating.WARNING,
            f"{old.name} will be {label(new.state)}, and its clients will be disconnected.",
            "disconnects",
            old.name,
        )

    def loss(self, request: Request, cluster: Cluster) -> str:
        if self.row.loss is None:
            return ""
        return self.row.loss(request, cluster, self.known_vm(request, cluster))

    def way_back(self, request: Request, cluster: Cluster) -> str:
        other = ""
        if self.row.other_way_back is not None:
            other = self.row.other_way_back(request, cluster, self.known_vm(request, cluster))
        return other or super().way_back(request, cluster)

    # How it has ended

    def shows_in_settings(self, goal: StepGoal) -> bool:
        return bool(topics_to_read(fact.subject for fact in goal.facts))

    def describe_remainder(self, goal: StepGoal) -> str:
        return describe_kept_files(goal.paths) if self.row.leaves_files else self.reminder

    def describe_long_work(self, goal: StepGoal) -> str:
        if any(fact.subject is FactSubject.CHECKPOINT_FILE for fact in goal.facts):
            return "It's in progress until Hyper-V has merged the files."
        return ""

    def is_spoiled_by_failure(self, goal: StepGoal) -> bool:
        return self.row.state is not None or self.row.restarts

    def is_in_progress(self, seen: GoalInReading) -> bool:
        # It takes another question to learn whose checkpoint or disk a job is working on.
        kinds = {_JOBS_OF_SUBJECTS[fact.subject] for fact in seen.goal.facts if fact.subject in _JOBS_OF_SUBJECTS}
        may_be_its_job = any(not job.vm for kind in kinds for job in seen.jobs_on_node(kind))
        return may_be_its_job or super().is_in_progress(seen)

    def result_in(self, seen: GoalInReading) -> StepEvidence:
        facts = seen.goal.facts
        topics = topics_to_read(fact.subject for fact in facts)
        if topics and seen.lacks(topics, seen.configured_vm):
            return StepEvidence.NO_ANSWER
        return reached_if(self.is_provable(seen.goal) and all(read_fact(fact, seen) == fact.new for fact in facts))

    def keeps_error(self, sent: SentStep) -> bool:
        # A reading doesn't show all that was lost, nor which of several commands have run.
        return self.loses_something or count_changes(sent.commands) > 1


def _facts_of_revert(vm: VirtualMachine, before: Cluster, after: Cluster) -> Iterator[StepFact]:
    """Yield that the VM's disks are other files than before. Only Hyper-V knows the names of the new ones."""
    subject = FactSubject.BASE_CHECKPOINT
    old_base = setting_values(subject, before, vm).get("", "")
    new_base = setting_values(subject, after, after.vms[vm.id]).get("", "")
    yield StepFact(subject, "", old_base, new_base)
    for path in setting_values(FactSubject.WRITTEN_FILE, before, vm):
        yield StepFact(FactSubject.WRITTEN_FILE, path, "1", "")
