"""The words and figures for a change of memory that can be sent. Its color and its warnings are the judge's."""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from msgspec.structs import replace

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.results.brief import PROMISE, Brief, Figure, Remark, as_sentence
from hvgui.cluster.results.harm import INTERRUPTS, NOT_FORECAST
from hvgui.cluster.results.harm_answer import few_names
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.vms.restart_time import format_restart
from hvgui.gui.features.vms.memory.answer import (
    describe_memory,
    find_shortages,
    notes_on_maximum,
    slow_balloon_note,
    sum_up,
)
from hvgui.gui.features.vms.memory.diagnosis import MemoryRemark, describe_shortage, seriousness
from hvgui.gui.features.vms.memory.figures import large_figures, more_figures, shortage_figures
from hvgui.gui.features.vms.memory.job import MemoryJob
from hvgui.gui.features.vms.memory.outlook import MemoryOutlook
from hvgui.gui.jobs.answers.draft_answer import find_trial
from hvgui.gui.jobs.answers.sentences import with_explanations, without_duration
from hvgui.gui.model.followed_job_texts import jobs_of, running_job_text
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.judge import judge, reasons_of
from hvgui.requests.checks.memory.memory_shortage import DEMAND_ABOVE_LIMIT


def draft_words(job: MemoryJob) -> Brief:
    """Return what the change does, with the dialog's own words for the shortages that the judge has found."""
    outlook = job.outlook
    trial = find_trial(job)
    if trial is None or not job.forecast.is_current:
        return replace(without_duration(job.forecast), figures=tuple(large_figures(outlook)))
    if outlook.restart_seconds is None:
        return Brief(tr("The forecast ended before the change was complete."), code=NOT_FORECAST)
    reasons = reasons_of(judge(*trial))
    shortages = list(_reword_shortages(outlook, reasons))
    if outlook.draft.restarted_vms:
        words = _describe_restart(outlook, shortages, reasons)
    elif shortages:
        words = _led_by_shortage(outlook, shortages)
    else:
        words = _describe_change(outlook, reasons)
    words = replace(words, figures=_list_figures(outlook, shortages))
    words = with_explanations(words, [slow_balloon_note(outlook)])
    return replace(words, details=(*words.details, more_figures(outlook)))


def _describe_each(outlook: MemoryOutlook) -> list[Remark]:
    return [describe_memory(outlook, vm) for vm in outlook.list_worst_first()]


def _reword_shortages(outlook: MemoryOutlook, reasons: Sequence[Remark]) -> Iterator[MemoryRemark]:
    """Yield those of the judge's reasons that the graphs explain, beginning with the VM that fares worst."""
    untold = {reason.key for reason in reasons}
    described = sorted(_describe_each(outlook), key=seriousness, reverse=True)
    for remark in (*described, *map(describe_shortage, find_shortages(outlook))):
        if isinstance(remark, MemoryRemark) and remark.key in untold:
            untold.remove(remark.key)
            yield remark


def _list_too_small(shortages: Sequence[MemoryRemark]) -> list[str]:
    return [shortage.subject for shortage in shortages if shortage.code == DEMAND_ABOVE_LIMIT]


def _worst_and_others(names: Sequence[str]) -> str:
    worst, *others = names
    if not others:
        return worst
    return counted(len(others), "{vm} and {other}", "{vm} and {count} more", vm=worst, other=others[0])


def _led_by_shortage(outlook: MemoryOutlook, shortages: Sequence[MemoryRemark]) -> Brief:
    first, *others = shortages
    headline, reason, *explanations = first.lines
    if first.code == DEMAND_ABOVE_LIMIT and len(too_small := _list_too_small(shortages)) > 1:
        explanations = [reason, *explanations]
        reason = as_sentence(headline)
        headline = tr("{vms} will have too little memory", vms=_worst_and_others(too_small))
    words = Brief("", remarks=tuple(others)).with_lead(replace(first, text=headline))
    words = replace(words, outcome=f"{reason} {_describe_other_job(outlook)}".strip())
    return with_explanations(words, [*explanations, _describe_scope(outlook)])


def _describe_change(outlook: MemoryOutlook, reasons: Sequence[Remark]) -> Brief:
    """Promise enough memory only if nothing says otherwise: a minute's forecast doesn't know the week."""
    vm = outlook.judged_vms[0]
    described = sum_up(outlook, _describe_each(outlook))
    is_denied = bool(_list_short_nodes(outlook, reasons))
    notes = notes_on_maximum(outlook)
    leads = described.rating is Rating.GOOD or (described.rating is NEUTRAL and not outlook.is_for_several)
    if leads and isinstance(described, MemoryRemark) and not is_denied:
        headline, *lines = described.lines
    else:
        count = len(outlook.draft.changes)
        name = outlook.cluster.vms[next(iter(outlook.draft.changes))].name
        headline = counted(count, "{vm} gets its new settings", "{count} VMs get their new settings", vm=name)
        is_told = is_denied or any(reason.subject in (vm.name, described.subject) for reason in reasons)
        lines = [] if is_told else [as_sentence(described.text)]
    if reasons:
        words = Brief(headline, Rating.GOOD, tuple(notes), code=PROMISE)
        return with_explanations(words, [_describe_scope(outlook)])
    if notes and outlook.drafted_settings(vm).most_bytes != vm.memory.settings.most_bytes:
        node = outlook.cluster.nodes[vm.owner]
        lines = [tr("Its maximum exceeds {node}'s memory.", node=node.name), *(note.text for note in notes), *lines]
    quiet_line, *explanations = filter(None, (_describe_other_job(outlook), *lines, _describe_scope(outlook)))
    if vm.is_running:
        effect = tr("Nothing is interrupted.") if outlook.is_measured else tr("Clients stay connected.")
        quiet_line = f"{quiet_line} {effect}"
    words = Brief(headline, Rating.GOOD, tuple(notes), outcome=quiet_line, code=PROMISE)
    return with_explanations(words, explanations)


def _list_short_nodes(outlook: MemoryOutlook, reasons: Sequence[Remark]) -> list[str]:
    """Return the names of the VMs' nodes whose memory the judge warns of."""
    warned = [reason.margin for reason in reasons if reason.margin is not None]
    own = {vm.owner: MarginKey(StandingQuestion.MEMORY, vm.owner) for vm in outlook.judged_vms}
    short = (node for node, margin in own.items() if any(warning.covers(margin) for warning in warned))
    return [outlook.cluster.nodes[node].name for node in short]


def _describe_scope(outlook: MemoryOutlook) -> str:
    if len(outlook.vms) == 1:
        return tr("The change needs no restart.")
    templates = ("{count} VM changes, without a restart.", "{count} VMs change, without a restart.")
    return counted(len(outlook.draft.changes), *templates)


def _describe_other_job(outlook: MemoryOutlook) -> str:
    return running_job_text(jobs_of(outlook.bridge, outlook.shown_vm.id))


def _describe_restart(outlook: MemoryOutlook, shortages: Sequence[MemoryRemark], reasons: Sequence[Remark]) -> Brief:
    """The interruption is certain, so it comes before any shortage."""
    vms = [outlook.cluster.vms[vm] for vm in outlook.draft.restarted_vms if vm in outlook.cluster.vms]
    headline = tr("{vms} will restart", vms=few_names([vm.name for vm in vms]))
    restarted = {vm.name for vm in vms}
    if too_small := [name for name in _list_too_small(shortages) if name in restarted]:
        headline = tr("{vms} will restart with too little memory", vms=_worst_and_others(too_small))
    elif nodes := _list_short_nodes(outlook, reasons):
        headline = tr("{restart} and fill {nodes}", restart=headline, nodes=_worst_and_others(nodes))
    effect = _describe_downtime(outlook, vms[0]) if len(vms) == 1 else _describe_turns(outlook, vms)
    words = Brief(headline, Rating.GOOD, (*shortages, *notes_on_maximum(outlook)), outcome=effect, code=INTERRUPTS)
    described = sum_up(outlook, _describe_each(outlook))
    good_news = as_sentence(described.text) if described.rating is Rating.GOOD and not shortages else ""
    return with_explanations(words, [good_news])


def _describe_downtime(outlook: MemoryOutlook, vm: VirtualMachine) -> str:
    clients = ""
    if outlook.is_measured or not counts_clients(outlook.cluster, (vm.id,)):
        clients = tr("Its clients")
    elif vm.clients.connections:
        clients = counted(vm.clients.connections, "{count} client", "{count} clients")
    template = "{clients} will be disconnected for about {time}." if clients else "That takes about {time}."
    start_seconds, end_seconds = outlook.restart_span(vm) or (0.0, outlook.restart_seconds or 0.0)
    return tr(template, clients=clients, time=format_restart(outlook.cluster, end_seconds - start_seconds))


def _describe_turns(outlook: MemoryOutlook, vms: Sequence[VirtualMachine]) -> str:
    """Each VM is only down for its own restart."""
    spans = sorted(filter(None, map(outlook.restart_span, vms)))
    lengths = sorted(end_seconds - start_seconds for start_seconds, end_seconds in spans)
    if not lengths:
        return ""
    shortest, longest = (format_restart(outlook.cluster, seconds) for seconds in (lengths[0], lengths[-1]))
    time = tr("about {time}" if shortest == longest else "up to {time}", time=longest)
    take_turns = all(earlier[1] <= later[0] for earlier, later in pairwise(spans))
    template = "The VMs take turns, each down for {time}." if take_turns else "Each is down for {time}."
    return tr(template, time=time)


def _list_figures(outlook: MemoryOutlook, shortages: Sequence[MemoryRemark]) -> tuple[Figure, ...]:
    if outlook.is_for_several:
        return tuple(large_figures(outlook))
    if shortages and shortages[0].code == DEMAND_ABOVE_LIMIT and (shortage := next(find_shortages(outlook), None)):
        return shortage_figures(shortage)
    return tuple(large_figures(outlook))
