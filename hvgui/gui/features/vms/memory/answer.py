"""The answer above the graphs in each phase of the job, and the remedies for what the forecast finds."""

from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.tasks import Phase, Task, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import (
    OWN_WORDS,
    PENDING,
    Brief,
    Remark,
    as_sentence,
    brief_of,
    extended,
    find_worse_reason,
    is_made_conditional,
)
from hvgui.cluster.results.harm_answer import few_names
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.vms.dynamic_memory import takes_part
from hvgui.cluster.rules.vms.memory_surplus import BALLOON_WAIT_SECONDS, is_day_in_fast_motion
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.features.vms.memory.diagnosis import (
    MemoryDiagnosis,
    MemoryRemark,
    describe_shortage,
    seriousness,
)
from hvgui.gui.features.vms.memory.figures import large_figures, more_figures, shortage_figures
from hvgui.gui.features.vms.memory.job import MemoryJob
from hvgui.gui.features.vms.memory.longer_forecast import find_balloon_wait
from hvgui.gui.features.vms.memory.outlook import ASSIGNED, MAX_JUDGED_VMS, MemoryOutlook
from hvgui.gui.jobs.answers.figures import time_figures
from hvgui.gui.jobs.answers.sentences import end_text, unfinished_answer, with_explanations
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.followed_job_texts import jobs_of, running_job_text
from hvgui.gui.model.labels.remarks import remarks_of
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of
from hvgui.requests.checks.memory.memory_doubts import memory_doubts
from hvgui.requests.checks.memory.memory_shortage import (
    DEMAND_ABOVE_LIMIT,
    UNMET_DEMAND,
    MemoryShortage,
)
from hvgui.requests.checks.memory.memory_warnings import maximum_notes, memory_warnings
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.vms.memory_and_processors import SetMemory

_MAX_LISTED_PROBLEMS = 100
MAX_FIGURES = 3
"""What a VM has and what it needs only make sense beside what its node has left."""
_FIGURES_OF_VM = 2
_SLOW_TO_TAKE_BACK = "On real Hyper-V, taking memory back can take minutes."
"""After a guest has refused, the host tries again every 300 s (linux-hyperv mailing list, 13 October 2020)."""
_WAITS = "A node with memory to spare leaves a guest its surplus for about {wait}. That is an estimate."
_FAST_MOTION = (
    "The demand of {vm} is a day in fast motion, played in {period}. The balloon's wait of {wait} shrinks alike."
)
_CLEARLY_LESS = 0.9
_NOT_ADJUSTED_CODES = ("no-integration-components", "silent-memory-driver", "stuck-memory")


class _FullAnswer(NamedTuple):
    """An answer with all its remarks, and the parts that its sentence and its outcome were made of."""

    brief: Brief
    leading_judgment: MemoryRemark | None
    """None: the sentence is a warning or a doubt, which isn't shortened."""
    outcome_lines: list[str]


def answer_of(job: MemoryJob, _view: ClusterView | None = None) -> Brief:
    """Return the answer for the job's phase. A change that can be sent has its words in `draft_words.py`."""
    if job.phase is JobPhase.DRAFTING:
        return _while_unchanged(job.outlook)
    if job.phase.is_active:
        return _while_active(job)
    if job.phase is JobPhase.DONE:
        return _when_done(job)
    if len(job.parts) > 1:
        return unfinished_answer(job)
    return _worst_first(
        _mishaps(job)
        or [Remark(Rating.WARNING, tr("It isn't known how the change has ended."), "end-unknown", OWN_WORDS)]
    )


def _worst_first(reasons: list[Remark]) -> Brief:
    """Lead with the first of the worst reasons."""
    lead = max(reasons, key=seriousness)
    return extended(Brief("").with_lead(lead), reasons)


# Before the change


def _while_unchanged(outlook: MemoryOutlook) -> Brief:
    """Return why the form has no change to send, or else how the VMs fare as they are."""
    draft = outlook.draft
    if draft.input_error:
        return Brief(draft.input_error, Rating.BAD)
    if draft.is_checking:
        return Brief(tr("Checking..."), code=PENDING)
    problems = blockers(draft.problems) or _list_warnings(outlook)
    if draft.obstacle and outlook.is_for_several:
        problems = _first_of_each_code(problems)  # Each row has its own.
    reasons = list(remarks_of(problems[:_MAX_LISTED_PROBLEMS], Assessment()))
    if draft.obstacle:
        return _worst_first(reasons) if reasons else Brief(draft.obstacle, NEUTRAL)
    return _in_few_words(outlook, reasons, running_job_text(jobs_of(outlook.bridge, outlook.shown_vm.id)))


def _first_of_each_code(problems: Iterable[Problem]) -> tuple[Problem, ...]:
    first_by_code: dict[str, Problem] = {}
    for problem in problems:
        first_by_code.setdefault(problem.code, problem)
    return tuple(first_by_code.values())


def _list_warnings(outlook: MemoryOutlook) -> tuple[Problem, ...]:
    """Return the draft's warnings without the shortages that the judgments tell, which also follow the slider."""
    if not outlook.draft.problems:
        return ()
    judged = {vm.id for vm in outlook.judged_vms}
    warnings: list[Problem] = []
    for request, problems in outlook.draft.checks:
        if problems and isinstance(request, SetMemory) and request.vm in judged:
            warnings += _without_shortage(problems)
        else:
            warnings += problems
    return tuple(dict.fromkeys(warnings))


def _without_shortage(problems: Iterable[Problem]) -> list[Problem]:
    return [problem for problem in problems if problem.code != DEMAND_ABOVE_LIMIT]


def _in_few_words(outlook: MemoryOutlook, warnings: list[Remark], news: str) -> Brief:
    """Return the answer with one quiet line, and the rest behind a link. `news` is told before a good reason."""
    answer = _with_all_remarks(outlook, warnings)
    brief = answer.brief
    lines = answer.outcome_lines
    if answer.leading_judgment is not None:
        headline, *reasons = answer.leading_judgment.lines
        brief = replace(brief, sentence=headline)
        lines = [*reasons, *lines]
    if brief.rating.is_trouble:
        # Its reason or its cure stays in sight.
        _, cure = replace(brief, outcome="").headline_and_quiet_line
        quiet_line = "" if cure else lines.pop(0)
        brief = replace(brief, outcome=f"{quiet_line} {news}".strip())
        return with_explanations(brief, [*lines, *_notes(outlook, brief.rating), slow_balloon_note(outlook)])
    lines = list(filter(None, (news, *lines, *_notes(outlook, brief.rating))))
    quiet_line = lines.pop(0) if lines else ""
    return with_explanations(replace(brief, outcome=quiet_line), [*lines, slow_balloon_note(outlook)])


def notes_on_maximum(outlook: MemoryOutlook) -> list[Remark]:
    """Return the note that the maximum of the first VM limits nothing, if that is so."""
    vm = outlook.as_drafted(outlook.judged_vms[0])
    notes = list(maximum_notes(outlook.cluster, vm, vm.memory.settings))
    return list(remarks_of(notes, Assessment()))


def _judgments(outlook: MemoryOutlook) -> dict[VmId, Remark]:
    return {vm.id: describe_memory(outlook, vm) for vm in outlook.list_worst_first()}


def sum_up(outlook: MemoryOutlook, judgments: Collection[Remark]) -> Remark:
    """Return the judgment on the VM that fares worst, or a sentence on all of them if none is in trouble."""
    worst = max(judgments, key=seriousness)
    if len(judgments) == 1 or worst.rating not in (Rating.GOOD, NEUTRAL):
        return worst
    is_hypothetical = outlook.is_hypothetical
    if any(judgment.rating is NEUTRAL for judgment in judgments):
        static_count = sum(not outlook.drafted_settings(vm).dynamic for vm in outlook.judged_vms)
        if not static_count:
            return next(judgment for judgment in judgments if judgment.rating is NEUTRAL)
        templates = ("{count} of {whole} VMs has static memory", "{count} of {whole} VMs have static memory")
        headline = counted(static_count, *templates, whole=len(judgments))
        if static_count == len(judgments):
            headline = tr("All {count} VMs have static memory", count=static_count)
        return MemoryRemark(NEUTRAL, headline, "", worst.subject, lines=(headline,))
    template = "All {count} VMs will have enough" if is_hypothetical else "All {count} VMs have what they need"
    if any(isinstance(one, MemoryRemark) and one.is_only_for_now for one in judgments):
        template = "All {count} VMs would have enough now" if is_hypothetical else "All {count} VMs have enough now"
    headline = tr(template, count=len(judgments))
    return MemoryRemark(Rating.GOOD, headline, "", worst.subject, lines=(headline,))


def _with_all_remarks(outlook: MemoryOutlook, warnings: list[Remark]) -> _FullAnswer:
    """Return whether the VMs get what they need, together with the warnings of their checks."""
    judgments = _judgments(outlook)
    summary = lead = sum_up(outlook, judgments.values())
    reasons = [judgment for judgment in judgments.values() if judgment.rating.is_trouble]
    reasons += map(describe_shortage, find_shortages(outlook))
    if any(reason.code == UNMET_DEMAND for reason in reasons):
        # The forecast tells the same more precisely.
        warnings = [warning for warning in warnings if warning.code != UNMET_DEMAND]
    reasons += warnings
    if not lead.rating.is_trouble:
        # A minute's forecast mustn't promise enough beside a warning about the whole week.
        lead = next((warning for warning in warnings if warning.code == UNMET_DEMAND), lead)
    if len(judgments) == 1 and lead.rating is Rating.IN_PROGRESS:
        # The judgment would only say the same in other words.
        lead = next((warning for warning in warnings if warning.code in _NOT_ADJUSTED_CODES), lead)
    details = [more_figures(outlook)]
    reasons += _doubts(outlook)
    reasons += notes_on_maximum(outlook)
    figures = tuple(large_figures(outlook))
    brief = extended(Brief("", figures=figures).with_lead(lead), reasons, details)
    if (
        brief.code == DEMAND_ABOVE_LIMIT
        and not outlook.is_for_several
        and (shortage := next(find_shortages(outlook), None))
    ):
        brief = replace(brief, figures=shortage_figures(shortage))
    elif brief.code == UNMET_DEMAND and not any(judgment.key == brief.lead.key for judgment in judgments.values()):
        # The memory that is free now would seem to contradict a warning about the node's peak.
        brief = replace(brief, figures=figures[:_FIGURES_OF_VM])
    leader = find_worse_reason(lead.rating, reasons) or lead
    is_judgment = any(leader is judgment for judgment in (summary, *judgments.values()))
    leading_judgment = leader if is_judgment and isinstance(leader, MemoryRemark) else None
    return _FullAnswer(brief, leading_judgment, _list_outcome_lines(brief, lead, leader))


def _list_outcome_lines(brief: Brief, lead: Remark, leader: Remark) -> list[str]:
    """An outcome is the judgment on the VMs, which has made way for a worse reason."""
    if brief.outcome and isinstance(lead, MemoryRemark) and not is_made_conditional(lead.rating, leader):
        return [as_sentence(line) for line in lead.lines]
    return [brief.outcome]


def find_shortages(outlook: MemoryOutlook) -> Iterator[MemoryShortage]:
    """Yield the VMs whose own limits are too low, in the order in which the answer names them."""
    return filter(None, map(outlook.find_shortage, outlook.list_worst_first()))


def slow_balloon_note(outlook: MemoryOutlook) -> str:
    """Say how long the balloon waits, or else that the lab's takes seconds where a real one may not."""
    vm = outlook.at_end_of_forecast(outlook.shown_vm) or outlook.shown_vm
    usual_wait = format_seconds(BALLOON_WAIT_SECONDS)
    if outlook.cluster.profile.delays_balloon and takes_part(outlook.cluster, vm):
        if is_day_in_fast_motion(vm.load.memory):
            return tr(_FAST_MOTION, vm=vm.name, period=format_seconds(vm.load.memory.period_seconds), wait=usual_wait)
        if find_balloon_wait(outlook) is not None:
            return tr(_WAITS, wait=usual_wait)
    return tr(_SLOW_TO_TAKE_BACK) if _takes_memory_back(outlook) else ""


def _takes_memory_back(outlook: MemoryOutlook) -> bool:
    """Return whether the forecast has a balloon take a noticeable amount from one of the node's VMs."""
    if not outlook.forecast.is_current:
        return False
    for vm in outlook.vms_on_node:
        _, assigned = outlook.ahead(ASSIGNED, vm.id)
        is_ballooned = outlook.as_drafted(vm).memory.settings.dynamic and len(assigned) > 0
        if is_ballooned and 0 < assigned[-1] < _CLEARLY_LESS * assigned[0]:
            return True
    return False


def _why_no_forecast(outlook: MemoryOutlook, vm: VirtualMachine) -> Remark | None:
    forecast = outlook.forecast
    if why := outlook.why_unknown(vm):
        return Remark(Rating.WARNING, why, "outlook-unknown", vm.name)
    if vm.assigned_bytes:
        if forecast.failure:
            return Remark(Rating.WARNING, forecast.failure, "not-forecast", vm.name)
        if forecast.preview is None or not forecast.is_current:
            return Remark(Rating.UNKNOWN, tr("Calculating the forecast..."), code=PENDING, subject=vm.name)
        if forecast.preview.duration_seconds is None:
            return Remark(
                Rating.UNKNOWN, tr("The forecast ended before the change was complete."), "not-forecast", vm.name
            )
    return None


def describe_memory(outlook: MemoryOutlook, vm: VirtualMachine) -> Remark:
    """Return whether a VM gets what it needs in the forecast."""
    shortage = outlook.find_shortage(vm)
    if why := _why_no_forecast(outlook, vm):
        # A shortage needs no forecast, but a node that doesn't answer is more urgent.
        is_node_silent = outlook.cluster.nodes[vm.owner].unanswered_since_ns is not None
        return why if shortage is None or is_node_silent else describe_shortage(shortage)
    doubts = caveats_of(memory_doubts(outlook.cluster, vm, outlook.drafted_settings(vm)))
    if doubts and shortage is None:
        return doubts[0]
    is_played = outlook.is_played(vm)
    judge = MemoryDiagnosis(
        outlook.cluster,
        outlook.as_drafted(vm),
        outlook.path_of(vm),
        is_hypothetical=outlook.is_hypothetical,
        sees_balloon=not outlook.is_measured,
        peak=outlook.find_peak(vm),
        shortage=shortage,
        is_played=is_played,
        usual_peak=outlook.find_usual_peak(vm) if is_played else None,
        wait_seconds=_seconds_until_balloon(outlook, vm),
    )
    return judge.remark()


def _seconds_until_balloon(outlook: MemoryOutlook, vm: VirtualMachine) -> float | None:
    if vm.id != outlook.shown_vm.id or outlook.restarts(vm):
        return None
    wait = find_balloon_wait(outlook)
    if wait is None:
        return 0.0
    return None if wait.end_seconds is None else wait.end_seconds - outlook.now_seconds


def _doubts(outlook: MemoryOutlook) -> Iterator[Remark]:
    for vm in outlook.judged_vms:
        yield from caveats_of(memory_doubts(outlook.cluster, vm, outlook.drafted_settings(vm)))
    if len(outlook.vms) > MAX_JUDGED_VMS:
        text = "The settings of all VMs are checked, but only the first {count} are forecast."
        yield Remark(Rating.UNKNOWN, tr(text, count=MAX_JUDGED_VMS), "not-judged", OWN_WORDS)


def _notes(outlook: MemoryOutlook, rating: Rating) -> Iterator[str]:
    """Yield what else is worth knowing. The first note is the quiet line of an answer that has no reason."""
    vm = outlook.shown_vm
    if len(outlook.vms) > 1:
        yield _note_on_several(rating)
    elif not vm.memory.settings.dynamic:
        yield from _notes_on_static(vm)
    elif outlook.is_measured:
        yield tr("The forecast assumes that the demand stays as it was measured.")


def _notes_on_static(vm: VirtualMachine) -> Iterator[str]:
    if vm.allows_nesting:
        yield tr("While Hyper-V runs in its guest, Dynamic Memory wouldn't follow the demand.")
        return
    yield tr("Its size doesn't follow the demand.")
    yield tr("With Dynamic Memory it would, if its applications support that.")


def _note_on_several(rating: Rating) -> str:
    if rating is Rating.GOOD:
        return tr("None is held back by its settings or its node.")
    return ""


# During and after the change


def _while_active(job: MemoryJob) -> Brief:
    sizes = () if job.outlook.is_for_several else large_figures(job.outlook)  # The rows have those of several.
    figures = (*time_figures(job), *sizes)[:MAX_FIGURES]
    mishaps = [mishap for mishap in _mishaps(job) if mishap.rating is not NEUTRAL or len(job.parts) == 1]
    return brief_of(_progress_text(job), Rating.IN_PROGRESS, mishaps, figures=figures)


def _progress_text(job: MemoryJob) -> str:
    restarts = [task for task in job.parts.tasks if task.state is not TaskState.CANCELLED]
    if not restarts:
        return tr("Applying the settings...")
    if len(restarts) > 1:
        done = sum(task.state.has_ended for task in restarts)
        down = [task for task in restarts if not task.state.has_ended and task.phase is not Phase.WAITING_FOR_TURN]
        if not down:
            return tr("{done} of {count} VMs have restarted.", done=done, count=len(restarts))
        names = few_names([job.bridge.task_log.vm_name_of(task) for task in down])
        templates = (
            "{vms} is restarting. {done} of {whole} are back.",
            "{vms} are restarting. {done} of {whole} are back.",
        )
        return counted(len(down), *templates, vms=names, done=done, whole=len(restarts))
    (restart,) = restarts
    return _describe_restart(restart, job.bridge.task_log.vm_name_of(restart))


def _describe_restart(restart: Task, name: str) -> str:
    if restart.phase is Phase.WAITING_FOR_TURN:
        return tr("{vm} keeps running until the virtual machines before it are back.", vm=name)
    if restart.phase is Phase.MERGING:
        return tr("{vm} is off. It will start again when its automatic checkpoint is merged.", vm=name)
    if restart.phase is not Phase.SHUTTING_DOWN:
        return tr("{vm} is starting again.", vm=name)
    if restart.new_memory is None:
        return tr("{vm} is shutting down. Then it will start again with its old settings.", vm=name)
    return tr("{vm} is shutting down. Then it will get its new settings and start again.", vm=name)


def _when_done(job: MemoryJob) -> Brief:
    """Lead with the change. What the forecast says of the new settings follows, unless that is trouble or a doubt."""
    applied = tr("The new settings were applied")
    lacks_forecast = not job.wants_forecasts or job.forecast.is_coming
    if lacks_forecast and not any(find_shortages(job.outlook)):
        return Brief(applied, Rating.GOOD, figures=tuple(large_figures(job.outlook)))
    problems = []
    for vm in job.outlook.judged_vms:
        problems += _without_shortage(memory_warnings(job.cluster, vm, vm.memory.settings))
    warnings = list(remarks_of(problems, Assessment()))
    brief = _in_few_words(job.outlook, warnings, "")
    if brief.rating not in (Rating.GOOD, NEUTRAL):
        return _in_few_words(job.outlook, warnings, as_sentence(applied))
    judgment = as_sentence(brief.sentence)
    return with_explanations(replace(brief, sentence=applied, rating=Rating.GOOD, outcome=judgment), [brief.outcome])


def _mishaps(job: MemoryJob) -> list[Remark]:
    """Return what went wrong with the parts of the job."""
    mishaps = [
        Remark(part.phase.rating, end_text(part), "unfinished", part.vm_name)
        for part in job.parts
        if part.phase.can_be_tried_again
    ]
    return mishaps[:_MAX_LISTED_PROBLEMS]
