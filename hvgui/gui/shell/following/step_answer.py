"""The answer at the top of a confirmation: its headline, color, time, warnings and details."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.results.afterward import THE_CLUSTER, AfterwardAnswer
from hvgui.cluster.results.afterward_answer import with_row
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import (
    NO_SUBJECT,
    OWN_WORDS,
    Brief,
    CautionDetail,
    Detail,
    Remark,
    brief_of,
    extended,
    rests_on,
    sentences_of,
)
from hvgui.cluster.results.harm_answer import LOSS_CODES, few_names
from hvgui.cluster.results.last_partner_answer import LAST_PARTNER, led_by_last_partner
from hvgui.cluster.results.rating import NEUTRAL, Rating, worst_rating
from hvgui.cluster.results.slow_disks import SLOW_DISKS
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.results.verdict import StatedVerdict
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.features.migration.migrate.sentences import Headcount, brief_before, several_before, with_remarks
from hvgui.gui.jobs.answers.figures import whole_time
from hvgui.gui.model.labels.remarks import not_checked_detail
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.uncertainty_note import without_wide_range
from hvgui.lab.forecasts.answers.checkpoint_time import is_checkpoint_time_unknown, saves_vm_first
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of
from hvgui.real_cluster.steps.confirmation.busy_storage import MEASURED_WAIT
from hvgui.real_cluster.steps.confirmation.cautions import (
    before_a_step,
    no_better_than_afterward,
    with_redundancy_as_warning,
)
from hvgui.real_cluster.steps.confirmation.difference.duration import StepDuration, add_durations
from hvgui.real_cluster.steps.confirmation.proposal import MAX_NAMED_STEPS, RehearsalProgress, StepProposal
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.readings.file_places import format_freed
from hvgui.requests.checks.vms.partner_checks import warning_of
from hvgui.requests.core.problems import FORCED_SHUTDOWN, UNSAVED_WORK
from hvgui.requests.core.request import vm_name
from hvgui.requests.difference.vm_values import ChangeSubject
from hvgui.requests.findings.unknowns import not_checked_unless_refused
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.create_and_delete import FILES_STAY
from hvgui.requests.vms.lifecycle import ResetVm, ShutDownVm, StartVm

_REPLACED_CODES = (*LOSS_CODES, UNSAVED_WORK, FORCED_SHUTDOWN, FILES_STAY, "rests-afterwards")
"""A lab's general warnings on a step that loses something. Its headline and its table are more exact."""


def describe_proposal(proposal: StepProposal, cluster: Cluster, job_verdict: Remark | None = None) -> Brief:
    """Return the answer. Its color is never better than that of the job, or of the cluster afterward."""
    is_change = proposal.differences or proposal.followers or kind_of(proposal.goal).loses_something
    describe = _describe_changes if is_change else _describe_work
    predicted = describe(proposal, cluster)
    brief = Brief(predicted.sentence, before_a_step(predicted.rating), outcome=predicted.outcome)
    brief = replace(brief, code=predicted.code, subject=predicted.subject)
    answers = [answer for answer in _list_answers(proposal) if not answer.lacks_growth]
    brief = replace(brief, figures=predicted.figures, margin=predicted.margin)
    brief = extended(brief, _list_remarks(proposal, predicted), _list_details(proposal, cluster))
    brief = _add_verdict_afterward(with_row(brief, answers), proposal)
    if job_verdict is not None and before_a_step(job_verdict.rating).rank > brief.rating.rank:
        brief = extended(brief, [replace(job_verdict, rating=before_a_step(job_verdict.rating))])
    return _with_last_partners(brief, proposal)


def describe_rehearsal(rehearsal: RehearsalProgress) -> Brief:
    """Return what is known before the answer. It has no color, because the next step may still be refused."""
    if freed := format_freed(rehearsal.frees):
        headline = tr("If all {count} moves succeed, they free about {space}.", count=rehearsal.step_count, space=freed)
        return Brief(headline, Rating.UNKNOWN, outcome=describe_rehearsed_step(rehearsal))
    return Brief(describe_rehearsed_step(rehearsal), Rating.UNKNOWN)


def describe_rehearsed_step(rehearsal: RehearsalProgress) -> str:
    """Return `Rehearsing step 3 of 50...`."""
    return tr("Rehearsing step {number} of {count}...", number=rehearsal.done_count + 1, count=rehearsal.step_count)


def _list_answers(proposal: StepProposal) -> tuple[AfterwardAnswer, ...]:
    return () if proposal.forecast is None else proposal.forecast.harm.afterward


def _list_unmeasured(proposal: StepProposal) -> Iterator[str]:
    """Yield what only a longer history would tell. Nobody can supply that before a step, so it gets no line."""
    verdict = verdict_afterward(proposal)
    if verdict is not None and verdict.at_present_load and proposal.adds_load:
        yield tr("whether a node can fail at the peak load, which wasn't measured")
    for answer in _list_answers(proposal):
        if answer.lacks_growth:
            yield tr("how fast {volume} grows", volume=answer.subject)


def _with_last_partners(brief: Brief, proposal: StepProposal) -> Brief:
    """Return the answer led by the last partners that the poll shows. The rehearsals know less of who is up."""
    warnings = [
        Remark(Rating.WARNING, warning_of(last).message, LAST_PARTNER, NO_SUBJECT) for last in proposal.last_partners
    ]
    return led_by_last_partner(brief, warnings)


def verdict_afterward(proposal: StepProposal) -> StatedVerdict | None:
    """Return whether a node can fail after the last of a proposal's steps."""
    return proposal.followers[-1].afterward if proposal.followers else proposal.afterward


def _add_verdict_afterward(brief: Brief, proposal: StepProposal) -> Brief:
    rated = no_better_than_afterward(brief, verdict_afterward(proposal))
    if rated is brief or proposal.forecast is None or proposal.followers:
        return rated
    # The verdict leads now, and the forecast has the same in the future tense.
    return rated.without(lambda remark: remark.code == Aspect.N_MINUS_1.code)


def _list_remarks(proposal: StepProposal, predicted: Brief) -> Iterator[Remark]:
    yield from proposal.earlier_failures
    yield from proposal.news
    if proposal.left_out:
        yield Remark(Rating.WARNING, proposal.left_out, "other-migrations", THE_CLUSTER)
    is_wait_measured = any(remark.code == MEASURED_WAIT for remark in proposal.news)
    for remark in predicted.remarks:
        if not (is_wait_measured and remark.code == SLOW_DISKS):
            yield replace(remark, rating=before_a_step(remark.rating))
    for part in proposal.every_step:
        yield from _list_remarks_of_step(part)


def _list_remarks_of_step(part: StepProposal) -> Iterator[Remark]:
    """A runbook's step has the warnings of its check only as texts. They get their codes back, to be said once."""
    caveats = {caveat.text: caveat for caveat in caveats_of(() if part.forecast is None else part.forecast.problems)}
    for text in part.step.remarks:
        remark = caveats.get(text, Remark(Rating.WARNING, text, "step-caution", NO_SUBJECT))
        if not (part.loss and remark.code in _REPLACED_CODES):
            yield replace(remark, rating=Rating.WARNING)


def _list_details(proposal: StepProposal, cluster: Cluster) -> Iterator[Detail]:
    steps = [part.step for part in proposal.every_step]
    if proposal.followers or len(steps) > MAX_NAMED_STEPS:
        yield Detail("Steps", tuple(step.title for step in steps))
    unseen = (phrase for part in proposal.every_step for phrase in not_checked_unless_refused(cluster, part.request))
    yield not_checked_detail(list(dict.fromkeys((*unseen, *_list_unmeasured(proposal)))))
    moves = tuple(move for step in steps for move in step.forecast.moves)
    if len(moves) > 1:
        yield Detail("Where the VMs go", moves)
    saved_names = sorted(vm_name(cluster, vm) for vm in proposal.saved_vms)
    yield CautionDetail("VMs that may be saved", tuple(saved_names))
    if proposal.forecast is not None:
        yield rests_on(proposal.forecast.consequences)
    # These are long, so they come last.
    checks = (
        *(tr("Before: {check}", check=line) for step in steps for line in step.before),
        *(tr("After: {check}", check=line) for step in steps for line in step.after),
    )
    if checks:
        about = tr("Commands that begin with Assert or Wait are hvgui's own functions.")
        yield Detail("Checks", (about, *checks))


def _describe_forecast(proposal: StepProposal) -> Brief:
    forecast = proposal.forecast
    if forecast is None:
        return Brief("")
    brief = without_wide_range(forecast.brief or Brief(forecast.message), forecast.time_range)
    return with_redundancy_as_warning(brief, forecast.consequences)


def _explain_range(brief: Brief, time_range: TimeRange, *, is_of_forecast: bool = True) -> Brief:
    # Below a forecast's warning, its own words have the range already.
    has_range = is_of_forecast and bool(brief.code) and brief.subject != OWN_WORDS
    doubt = time_range.doubt if has_range else time_range.explanation
    return replace(brief, outcome=f"{brief.outcome} {doubt}".lstrip())


# Steps that have a table, and series


def _describe_changes(proposal: StepProposal, cluster: Cluster) -> Brief:
    brief = _describe_forecast(proposal)
    if headline := _choose_headline(proposal):
        brief = extended(headline, _list_troubles(proposal))
    return _add_time(brief, proposal, cluster, is_of_forecast=headline is None)


def _add_time(brief: Brief, proposal: StepProposal, cluster: Cluster, *, is_of_forecast: bool) -> Brief:
    requests = [part.request for part in proposal.every_step]
    if any(saves_vm_first(cluster, request) for request in requests):
        saving = tr("To keep its automatic checkpoint, the VM is saved first. That can take minutes.")
        brief = replace(brief, outcome=f"{brief.outcome} {saving}".lstrip())
    if any(is_checkpoint_time_unknown(cluster, request) for request in requests):
        return replace(brief, figures=())
    durations = [part.duration for part in proposal.every_step]
    seconds, time_range = add_durations([*durations, _time_after_boots(proposal, cluster)])
    time = whole_time(seconds, time_range)
    if time_range is not None:
        brief = _explain_range(brief, time_range, is_of_forecast=is_of_forecast)
    elif any(isinstance(request, StartVm | ShutDownVm | ResetVm) for request in requests):
        # No reading tells how long a guest takes to boot or to shut down.
        time = replace(time, label=marked(time.label))
    return replace(brief, figures=(time,))


def _time_after_boots(proposal: StepProposal, cluster: Cluster) -> StepDuration:
    """Return how much longer the guests need than the boots of the rehearsal."""
    count = sum(isinstance(part.request, StartVm) for part in proposal.every_step)
    more_seconds = proposal.guest_time.seconds - cluster.profile.timings.boot_seconds
    return StepDuration(count * max(0.0, more_seconds))


def _choose_headline(proposal: StepProposal) -> Brief | None:
    """Return what matters more than the forecast's own sentence, if anything does."""
    if any(part.loss for part in proposal.every_step):
        return _describe_losses(proposal)
    count = len(proposal.every_step)
    if count == 1:
        return None if proposal.outlook is None else Brief(proposal.outlook.text, proposal.outlook.rating)
    in_turn = tr("The {count} steps are sent one after the other.", count=count)
    more_time = tr("The checks between them add to the time.")
    if freed := format_freed(space for part in proposal.every_step for space in part.frees):
        headline = tr("The {count} moves free about {space}.", count=count, space=freed)
        return Brief(headline, NEUTRAL, outcome=tr("They are sent one at a time."))
    names = _list_vms_warned_of(proposal, ChangeSubject.STATE, ChangeSubject.DOWNTIME)
    if not names:
        return Brief(in_turn, NEUTRAL, outcome=more_time)
    headline = counted(
        len(names),
        "The clients of {vm} will be disconnected.",
        "The clients of {count} VMs will be disconnected.",
        vm=names[0],
    )
    if len(proposal.differences) == 1:
        headline = tr("Its clients will be disconnected.")
    return Brief(headline, Rating.WARNING, outcome=f"{in_turn} {more_time}")


def _describe_losses(proposal: StepProposal) -> Brief:
    row_ratings = (change.rating for difference in proposal.differences for change in difference.changes)
    rating = worst_rating(Rating.WARNING, *row_ratings)
    if any(part.forecast is not None and part.forecast.harm.loses_data for part in proposal.every_step):
        rating = Rating.BAD
    losses = [part.loss for part in proposal.every_step if part.loss]
    if len(losses) > 1:
        headline = tr("{count} steps lose something that can't be brought back.", count=len(losses))
        return Brief(headline, rating, outcome=tr("The table names each loss."))
    headline, *others = sentences_of(losses[0])
    return Brief(headline, rating, outcome=" ".join(others))


def _list_troubles(proposal: StepProposal) -> Iterator[Remark]:
    """Yield the warnings of all forecasts, for an answer that has another headline than theirs."""
    names = _list_vms_warned_of(proposal, ChangeSubject.AUTOMATIC_CHECKPOINT)
    if names and len(proposal.differences) > 1:  # Their rows may be out of view.
        text = counted(
            len(names),
            "{vm} loses its automatic checkpoint.",
            "{count} VMs lose their automatic checkpoints.",
            vm=names[0],
        )
        yield Remark(Rating.WARNING, text, "step-caution", few_names(names))
    for part in proposal.every_step:
        brief = _describe_forecast(part)
        replaced_codes = _REPLACED_CODES if part.loss else ()
        yield from (reason for reason in brief.reasons if reason.code not in replaced_codes)
        # The headline stands for the sentence of a step that stops its VM or loses something.
        if brief.rating.is_trouble and not brief.outcome and not part.loss and part.outlook is None:
            yield brief.lead


def _list_vms_warned_of(proposal: StepProposal, *subjects: ChangeSubject) -> list[str]:
    return [
        difference.name
        for difference in proposal.differences
        if any(change.subject in subjects and change.rating.is_trouble for change in difference.changes)
    ]


# Migrations, drains and new VMs


def _describe_work(proposal: StepProposal, cluster: Cluster) -> Brief:
    forecast = proposal.forecast
    general = _describe_forecast(proposal)
    if forecast is not None and forecast.time_range is not None and forecast.time_range.is_too_wide:
        general = _explain_range(general, forecast.time_range)
    outlooks = [part.outlook for part in proposal.all_steps if part.outlook is not None]
    if outlooks:
        return brief_of(outlooks[0].text, outlooks[0].rating, (*outlooks[1:], *general.reasons))
    if proposal.frees and not general.rating.is_trouble:
        is_time_unknown = forecast is not None and forecast.time_range is not None and forecast.time_range.is_too_wide
        time = general.outcome if is_time_unknown else f"{general.sentence} {general.outcome}".rstrip()
        return replace(general, sentence=tr("Frees about {space}.", space=format_freed(proposal.frees)), outcome=time)
    if forecast is None or not isinstance(proposal.request, LiveMigrate):
        return general
    # A migration is worded as in its dialog.
    if proposal.companions:
        moving_count = sum(task.state is TaskState.SUCCEEDED for task in forecast.tasks)
        several = several_before(
            forecast.tasks,
            Headcount(len(proposal.all_steps), moving_count),
            forecast.harm.blackouts,
            knows_clients=False,
            is_real=True,
            time_range=forecast.time_range,
        )
        return extended(several, general.reasons)
    name = vm_name(cluster, proposal.request.vm)
    own = brief_before(forecast, TaskKind.LIVE_MIGRATION, name, proposal.goal.target, knows_clients=False, is_real=True)
    return with_remarks(replace(own, remarks=()), general.reasons)
