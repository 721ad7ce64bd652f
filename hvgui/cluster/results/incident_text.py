"""The wording of incidents. Every place that shows one uses these texts, so that no two of them disagree.

Begin with `incident_title`, `incident_line` and `incident_sentence`. The texts are plain, not HTML, and may contain
users' names. Estimates say "about", and what wasn't read is never called fine.
"""

import math
from collections import Counter
from collections.abc import Callable, Iterable, Sequence

from hvgui.cluster.results.incident import (
    BlindSpotKind,
    IncidentAccount,
    IncidentCause,
    IncidentKind,
    IncidentPart,
    IncidentPartKind,
    SpanState,
    StateSpan,
    Symptom,
    VmOutage,
    VmRecovery,
    WorkEnding,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.names import count_of, list_names, plural
from hvgui.cluster.values.units import NANOSECONDS, format_seconds, in_seconds
from hvgui.cluster.values.windows_errors import error_meaning, error_sentence

MomentText = Callable[[int], str]
"""A function that formats a time in nanoseconds, so that the text can follow "at"."""

_NODE_FAILURES = {
    IncidentCause.CRASH: "{name} crashed",
    IncidentCause.POWER_LOSS: "{name} failed",
    IncidentCause.UNCLEAN_END: "{name} stopped unexpectedly",
    IncidentCause.POWER_BUTTON: "{name} {was} turned off by the power button",
    IncidentCause.REQUESTED_RESTART: "{name} {was} shut down on request",
    IncidentCause.CUT_OFF: "{name} {was} cut off",
    IncidentCause.NETWORK: "{name} {was} cut off",
    IncidentCause.CLUSTER_SERVICE: "The Cluster service on {name} failed",
    IncidentCause.STORAGE: "{name} lost access to storage",
}
_OTHER_FAILURES = {
    IncidentCause.VOLUME_FULL: "{name} ran out of space",
    IncidentCause.GUEST_CRASH: "The guest of {name} crashed",
    IncidentCause.WATCHDOG: "A watchdog reset {name}",
}
_SYMPTOMS = {
    Symptom.START_FAILED: "{name} failed to start",
    Symptom.MIGRATION_FAILED: "The migration{s} of {name} failed",
    Symptom.MERGE_FAILED: "The disk merge{s} of {name} failed",
    Symptom.REDIRECTED: "{node} lost direct access to {name}",
    Symptom.SERVICE_STOPPED: "The Cluster service on {name} was stopped",
    Symptom.STOPPED: "{name} {was} stopped",
    Symptom.TURNED_OFF: "{name} {was} turned off",
    Symptom.SHUT_DOWN: "{name} {was} shut down",
    Symptom.SAVED: "{name} {was} saved",
    Symptom.RESET: "{name} {was} reset",
    Symptom.NAME_FAILED: "The network name{s} {name} failed",
}
_CAUSES = {
    IncidentCause.UNKNOWN: "The cause isn't known.",
    IncidentCause.CRASH: "Windows stopped with a stop error.",
    IncidentCause.POWER_LOSS: "It lost power.",
    IncidentCause.UNCLEAN_END: "There is no stop code, so it may have been a power loss or a hang.",
    IncidentCause.POWER_BUTTON: "The power button was held down.",
    IncidentCause.REQUESTED_RESTART: "A restart or a shutdown was requested.",
    IncidentCause.CUT_OFF: "It kept running, but had lost communication with the other nodes.",
    IncidentCause.CLUSTER_SERVICE: "The Cluster service stopped, or stopped responding.",
    IncidentCause.NETWORK: "Communication over a network was lost.",
    IncidentCause.STORAGE: "Storage couldn't be accessed.",
    IncidentCause.VOLUME_FULL: "There was no space for disks to grow.",
    IncidentCause.WITNESS: "The cluster couldn't access its witness.",
    IncidentCause.GUEST_CRASH: "The guest's operating system crashed.",
    IncidentCause.WATCHDOG: "The guest had stopped responding.",
}
_ROLE_FAILURES = {
    IncidentPartKind.ROLE: "The role{s} {name} failed",
    IncidentPartKind.RESOURCE: "The resource{s} {name} failed",
}
_DOUBTFUL_CAUSES = (IncidentCause.UNKNOWN, IncidentCause.UNCLEAN_END)
_STOP_ALL_VMS = (IncidentCause.CRASH, IncidentCause.POWER_LOSS, IncidentCause.UNCLEAN_END, IncidentCause.POWER_BUTTON)
_SPANS = {
    SpanState.DOWN: "Down",
    SpanState.STARTING: "Starting",
    SpanState.PAUSED: "Paused",
    SpanState.ISOLATED: "Isolated",
    SpanState.QUARANTINED: "Quarantined",
    SpanState.REDIRECTED: "Redirected",
    SpanState.MOVING: "Moving",
    SpanState.NO_NETWORK: "No network",
    SpanState.UNKNOWN: "Unknown",
}
_POOR_ENDINGS = {
    WorkEnding.FAILED: "failed",
    WorkEnding.CANCELLED: "was canceled",
    WorkEnding.INTERRUPTED: "was interrupted",
    WorkEnding.UNKNOWN: "ended with an unknown result",
}
_KINDS = {
    IncidentKind.OUTAGE: "outage",
    IncidentKind.PROBLEM: "problem",
    IncidentKind.DRAIN: "drain",
    IncidentKind.MAINTENANCE: "maintenance run",
    IncidentKind.CHANGES: "change",
    IncidentKind.GAP: "gap",
}
_MAX_NAMED = 2
"""How many failures a sentence names. The others are counted."""
_MAX_NAMED_STOPS = 4
_MAX_QUOTED_CHARACTERS = 400
"""The evidence has the whole message."""


# An incident as a whole


def incident_title(incident: IncidentAccount) -> str:
    """Return the heading, such as `HOST3 crashed`, `SQL01 failed 5 times` or `4 settings changed`."""
    if len(incident.parts) == 1 and incident.parts[0].times > 1:
        return f"{plain_title(incident)} {incident.parts[0].times:,} times"
    return plain_title(incident)


def plain_title(incident: IncidentAccount) -> str:
    """Return the heading without how often it happened."""
    if incident.kind is IncidentKind.OUTAGE:
        return _outage_title(incident)
    if incident.kind is IncidentKind.PROBLEM or incident.has_vm_stops:
        return _fill_pattern(_failure_pattern(incident.parts[0]), incident.parts)
    if incident.kind is IncidentKind.CHANGES:
        return f"{count_of(len(incident.evidence), 'setting')} changed"
    if incident.kind is not IncidentKind.GAP:
        return _work_title(incident)
    if incident.ended_ns is None:
        return "Not followed"
    return f"Not followed for {duration_text(in_seconds(incident.ended_ns - incident.began_ns))}"


def incident_line(incident: IncidentAccount, moment: MomentText) -> str:
    """Return the short line below the heading: `03:12. 16 VMs down for 5 to 7 min`."""
    if incident.kind is IncidentKind.PROBLEM:
        effect = _problem_line(incident)
    elif incident.has_vm_stops:
        effect = _return_of_stopped_vms(incident) or "Outside any failure"
    elif incident.kind is IncidentKind.CHANGES:
        effect = _changed_objects(incident)
    elif incident.kind is IncidentKind.GAP:
        effect = _logs_of_gap(incident)
    else:
        effect = effect_line(incident)
    return f"{moment(incident.began_ns)}. {effect}"


def incident_sentence(incident: IncidentAccount, moment: MomentText) -> str:
    """Return the full summary: `HOST3 crashed at 03:12. Its 16 VMs were down for 5 to 7 min, and all run again.`"""
    began = moment(incident.began_ns)
    if incident.kind is IncidentKind.OUTAGE:
        return _joined(failure_text(incident, moment), _consequences(incident, moment))
    if incident.kind is IncidentKind.PROBLEM or incident.has_vm_stops:
        return _sentence_without_outage(incident, moment)
    title = incident_title(incident)
    if incident.kind is IncidentKind.CHANGES:
        if incident.ended_ns == incident.began_ns:
            return f"{title} at {began}: {_changed_objects(incident)}."
        return f"{title}, beginning at {began}: {_changed_objects(incident)}."
    if incident.kind is IncidentKind.GAP:
        return f"{title}, beginning at {began}. {_logs_of_gap(incident)}."
    course = f"That began at {began}"
    if incident.ended_ns is not None:
        course += f" and took {duration_text(in_seconds(incident.ended_ns - incident.began_ns))}"
        if incident.moved_vms:
            course += f", with {count_of(incident.moved_vms, 'migration')}"
    return f"{title}. {course}. {effect_text(incident)}"


def last_repeat_sentence(incident: IncidentAccount, moment: MomentText) -> str:
    """Return the summary of the last failure or stop of a series, for a reader who has just seen its title."""
    part, *other_parts = incident.parts
    has_more_than_title = other_parts or incident.lost_quorum or part.quarantine is not None
    is_start_unknown = incident.began_earlier or incident.is_continuation
    if has_more_than_title or is_start_unknown:
        return f"The last time: {incident_sentence(incident, moment)}"
    return _joined(f"The last time was at {moment(incident.began_ns)}.", _consequences(incident, moment))


def incident_rating(incident: IncidentAccount) -> Rating:
    """Return how serious an incident is. It's only good if it's known that no VM was interrupted."""
    if incident.kind is IncidentKind.OUTAGE:
        if incident.lost_quorum or _still_without_network(incident) or any(map(_has_stopped, incident.vms)):
            return Rating.BAD
        if incident.roles or (incident.is_only_of_roles and incident.ended_ns is None):
            return Rating.BAD
        return Rating.WARNING
    if incident.kind is IncidentKind.PROBLEM:
        return Rating.WARNING
    if incident.kind in (IncidentKind.GAP, IncidentKind.CHANGES):
        return Rating.UNKNOWN
    return _work_rating(incident)


def tally_text(incidents: Iterable[IncidentAccount]) -> str:
    """Return `1 outage, 1 drain, 4 changes`. Empty: there are none."""
    counts: Counter[IncidentKind] = Counter()
    has_continuation = False
    for incident in incidents:
        if incident.is_continuation:
            has_continuation = True
        elif incident.has_vm_stops:
            counts[incident.kind] += sum(part.times for part in incident.parts)
        elif incident.kind is IncidentKind.CHANGES:
            counts[incident.kind] += len(incident.evidence)
        else:
            counts[incident.kind] += 1
    phrases = [count_of(counts[kind], noun) for kind, noun in _KINDS.items() if counts[kind]]
    if has_continuation:
        phrases.append("the simulated rest of an outage")
    return ", ".join(phrases)


# What failed


def failure_text(incident: IncidentAccount, moment: MomentText) -> str:
    """Return what failed and when, in up to three sentences."""
    sentences = failure_sentences(incident, moment)
    if len(sentences) > _MAX_NAMED + 1:
        sentences[_MAX_NAMED:] = [f"{len(sentences) - _MAX_NAMED:,} more failures followed."]
    if incident.lost_quorum and incident.parts:
        sentences.append("The cluster lost quorum.")
    return _joined(*sentences)


def failure_sentences(incident: IncidentAccount, moment: MomentText) -> list[str]:
    """Return a sentence for each failure, oldest first. There is at least one."""
    sentences = []
    for clause, time_ns in _failures(incident):
        if incident.is_continuation and time_ns <= incident.began_ns:
            sentences.append(f"{clause}.")  # The lab's clock doesn't tell when it began.
        elif incident.began_earlier and time_ns <= incident.began_ns:
            sentences.append(f"{clause} before {_moment_rounded_up(time_ns, moment)}.")
        else:
            sentences.append(f"{clause} at {moment(time_ns)}.")
    return sentences


def cause_text(part: IncidentPart) -> str:
    """Return a sentence on why something failed."""
    if part.cause is IncidentCause.CRASH and part.stop_code:
        return f"Windows stopped with stop error 0x{part.stop_code:X}."
    if part.cause is IncidentCause.REQUESTED_RESTART and part.requested_by:
        return f"A restart or a shutdown was requested by {part.requested_by}."
    return _CAUSES[part.cause]


def doubt_text(incident: IncidentAccount) -> str:
    """Return what isn't known about the cause of an outage. Empty: it's known."""
    if incident.parts and (incident.parts[0].error_code or incident.parts[0].symptom is Symptom.SERVICE_STOPPED):
        return ""
    if incident.parts and incident.parts[0].reason:
        return ""
    if incident.cause in _DOUBTFUL_CAUSES and not incident.is_continuation:
        return _CAUSES[incident.cause]
    return ""


def part_label(part: IncidentPart) -> str:
    """Return a short name for a part, such as `HOST3` or `HOST3 to SAN1`."""
    if part.reached_from:
        return f"{part.reached_from} to {part.name}"
    if part.is_partitioned:
        return part.name or "All networks"
    if part.kind is IncidentPartKind.PLACE:
        return part.name[:1].upper() + part.name[1:]
    return part.name


def _moment_rounded_up(time_ns: int, moment: MomentText) -> str:
    """Name a moment that follows "before". It's rounded up, because before 19:25:34 isn't always before 19:25."""
    minute_ns = time_ns - time_ns % MINUTE_NS
    hides_seconds = time_ns - minute_ns >= NANOSECONDS and moment(time_ns) == moment(minute_ns)
    if hides_seconds:
        return moment(minute_ns + MINUTE_NS)
    return moment(time_ns)


def _outage_title(incident: IncidentAccount) -> str:
    if incident.parts and not incident.is_simulated:
        part = incident.parts[0]
        if _is_stop_of_cluster(incident, part):
            return "The whole cluster stopped"
        if part.quarantine is not None:
            return f"{part.name} was quarantined"
    first, _ = _failures(incident)[0]
    return first


def _is_stop_of_cluster(incident: IncidentAccount, part: IncidentPart) -> bool:
    """Return whether a node was stopped on purpose, in an incident that stopped the real cluster."""
    was_on_purpose = part.cause is IncidentCause.REQUESTED_RESTART or part.symptom is Symptom.SERVICE_STOPPED
    return incident.lost_quorum and was_on_purpose and not incident.is_simulated


def _failures(incident: IncidentAccount) -> list[tuple[str, int]]:
    """Return a clause and a time for each failure. Parts that failed in the same second and way share a clause."""
    if not incident.parts:
        if incident.lost_quorum:
            return [("The cluster lost quorum", incident.began_ns)]
        return [("VMs were interrupted", incident.began_ns)]
    places = (part for part in incident.parts if part.kind is IncidentPartKind.PLACE)
    places_failed_ns = {_failed_ns(incident, place) for place in places}
    together: dict[tuple[str, str, int | None], list[IncidentPart]] = {}
    for part in incident.parts:
        failed_ns = _failed_ns(incident, part)
        pattern = _failure_pattern(part)
        if incident.is_continuation and part.cause is IncidentCause.UNKNOWN and failed_ns <= incident.began_ns:
            pattern = "{name} {was} out when the lab began"
        second: int | None = failed_ns // NANOSECONDS
        if _is_stop_of_cluster(incident, part):
            second = None  # Stopping the nodes in turn is one act.
        # A site stands for what is in it.
        if part.kind is IncidentPartKind.PLACE or failed_ns not in places_failed_ns:
            together.setdefault((pattern, part.reached_from, second), []).append(part)
    failures = []
    for (pattern, _, second), parts in together.items():
        clause = _fill_pattern(pattern, parts)
        if second is None and len(parts) > 1:
            clause = f"{_fill_pattern(pattern, parts, _MAX_NAMED_STOPS)}, beginning"
        failures.append((clause, _failed_ns(incident, parts[0])))
    return failures


def _fill_pattern(pattern: str, parts: Sequence[IncidentPart], max_names: int = 2) -> str:
    names = list(dict.fromkeys(part.name for part in parts))
    nodes = list(dict.fromkeys(part.reached_from for part in parts))
    grammar = {"was": plural(len(names), "was", "were"), "s": plural(len(names), "", "s")}
    return pattern.format(name=list_names(names, max_names), node=list_names(nodes, 2), **grammar)


def _failed_ns(incident: IncidentAccount, part: IncidentPart) -> int:
    if part is incident.parts[0]:
        return incident.began_ns
    if part.spans:
        return part.spans[0].began_ns
    if part.failed_ns is not None:
        return part.failed_ns
    return incident.began_ns


def _failure_pattern(part: IncidentPart) -> str:
    if part.symptom is not None:
        return _SYMPTOMS[part.symptom]
    pattern = _OTHER_FAILURES.get(part.cause, "{name} failed")
    match part.kind:
        case IncidentPartKind.NODE if part.cause is IncidentCause.CLUSTER_SERVICE and part.requested_by:
            pattern = "The Cluster service on {name} was stopped"
        case IncidentPartKind.NODE:
            # It may have kept running, so "failed" would say too much.
            pattern = _NODE_FAILURES.get(part.cause, "{name} dropped out of the cluster")
        case IncidentPartKind.NETWORK:
            pattern = _network_pattern(part)
        case IncidentPartKind.PLACE:
            pattern = "The {name} failed"
        case IncidentPartKind.ROLE | IncidentPartKind.RESOURCE:
            pattern = _ROLE_FAILURES[part.kind]
        case IncidentPartKind.WITNESS:
            pattern = "The witness failed"
        case IncidentPartKind.STORAGE if part.reached_from:
            pattern = "The path{s} from {node} to {name} failed"
        case IncidentPartKind.VOLUME if part.cause is not IncidentCause.VOLUME_FULL:
            pattern = "Access to {name} was lost"
        case IncidentPartKind.VM if part.cause is IncidentCause.STORAGE:
            pattern = "{name} lost access to storage"
    return pattern


def _network_pattern(part: IncidentPart) -> str:
    if part.reached_from:
        return "The link{s} from {node} to {name} failed"
    if not part.is_partitioned:
        return "The network{s} {name} failed"
    if part.name:
        return "The network{s} {name} {was} partitioned"
    return "All networks were partitioned"


def _detail_sentences(incident: IncidentAccount, moment: MomentText) -> list[str]:
    """Return what is known besides what failed and when: how often, with which error, and what the cluster did."""
    sentences = []
    if incident.stopped_seconds:
        sentences.append(f"No node was in the cluster for {duration_text(incident.stopped_seconds)}.")
    sentences += [_quarantine_sentence(part, span, moment) for part in incident.parts if (span := part.quarantine)]
    if len(incident.parts) == 1 and incident.parts[0].role not in ("", incident.parts[0].name):
        sentences.append(f"It belongs to the role {incident.parts[0].role}.")
    repeated = [part for part in incident.parts if part.times > 1]
    sentences += [_repeat_sentence(incident, part, moment) for part in repeated[:_MAX_NAMED]]
    codes = dict.fromkeys(part.error_code for part in incident.parts if part.error_code)
    sentences += map(error_sentence, list(codes)[:_MAX_NAMED])
    reasons = [part.reason for part in incident.parts if part.reason]
    return [*sentences, *map(_quotation, reasons[:1])]


def _quotation(message: str) -> str:
    if len(message) > _MAX_QUOTED_CHARACTERS:
        # Windows begins with what has failed, and ends with why.
        message = f"...{message[-_MAX_QUOTED_CHARACTERS:]}"
    return f'Windows reported: "{message}"'


def _repeat_sentence(incident: IncidentAccount, part: IncidentPart, moment: MomentText) -> str:
    sentence = f"That happened {part.times:,} times"
    if len(incident.parts) > 1:
        sentence = f"{_fill_pattern(_failure_pattern(part), [part])} {part.times:,} times"
    if part.last_failed_ns is None:
        return f"{sentence}."
    return f"{sentence}, the last time at {moment(part.last_failed_ns)}."


def _quarantine_sentence(part: IncidentPart, span: StateSpan, moment: MomentText) -> str:
    sentence = f"{part.name} was quarantined at {moment(span.began_ns)}"
    planned_seconds = part.planned_quarantine_seconds
    if planned_seconds is not None:
        sentence += f" for {duration_text(planned_seconds)}"
    if span.ended_ns is not None:
        return f"{sentence}, and was released after {duration_text(in_seconds(span.ended_ns - span.began_ns))}."
    return f"{sentence}."


# Problems, and VMs that were stopped


def _sentence_without_outage(incident: IncidentAccount, moment: MomentText) -> str:
    began = f"at {moment(incident.began_ns)}"
    if incident.began_earlier:
        began = f"before {_moment_rounded_up(incident.began_ns, moment)}"
    elif len(incident.parts) > 1:
        began = f"from {moment(incident.began_ns)} on"
    return _joined(f"{plain_title(incident)} {began}.", _consequences(incident, moment))


def _consequences(incident: IncidentAccount, moment: MomentText) -> str:
    """Return the sentences that follow those on what failed or was stopped, and when."""
    details = _detail_sentences(incident, moment)
    if incident.kind is IncidentKind.OUTAGE:
        return _joined(*details, effect_text(incident), *_role_sentences(incident), doubt_text(incident))
    endings = [_end_of_problem(incident)]
    if incident.has_vm_stops:
        endings = [_return_of_stopped_vms(incident), _who_stopped(incident)]
    return _joined(*details, *(f"{ending}." for ending in endings if ending))


def _who_stopped(stops: IncidentAccount) -> str:
    own = [part for part in stops.parts if part.requested_by]
    if not own:
        return "It isn't known who or what asked for that"
    users = list_names(list(dict.fromkeys(part.requested_by for part in own)))
    if len(own) == len(stops.parts):
        return f"hvgui carried that out for {users}"
    names = list_names([part.name for part in own])
    return f"hvgui shut down {names} for {users}. It isn't known who or what asked for the rest"


def _problem_line(problem: IncidentAccount) -> str:
    meaning = error_meaning(problem.parts[0].error_code)
    if line := meaning[:1].upper() + meaning[1:] or _end_of_problem(problem):
        return line
    if problem.parts[0].reason:
        return "Windows logged a message on it"
    return "The cause isn't known"


def _end_of_problem(problem: IncidentAccount) -> str:
    part = problem.parts[0]
    if part.symptom is Symptom.MIGRATION_FAILED:
        return "" if part.error_code or part.reason else "Its cause wasn't read"
    if problem.known_end_ns is None:
        return "No event shows that it's over"
    return f"It was over after {duration_text(in_seconds(problem.known_end_ns - problem.began_ns))}"


def _return_of_stopped_vms(stops: IncidentAccount) -> str:
    last_spans = [part.spans[-1] for part in stops.parts if part.spans]
    if not last_spans:
        return ""  # A reset leaves a VM running.
    still_off = [span for span in last_spans if span.ended_ns is None]
    if len(last_spans) > 1:
        if not still_off:
            return "All were started again"
        return f"No start is known for {len(still_off):,} of them"
    (span,) = last_spans
    if span.ended_ns is not None:
        return f"It was started again after {duration_text(in_seconds(span.ended_ns - span.began_ns))}"
    if span.state is SpanState.UNKNOWN:
        return "No event shows when it was started again"
    return "It hasn't been started again"


# What became of the VMs and the other roles


def _role_sentences(incident: IncidentAccount) -> list[str]:
    sentences = [role_sentence(role) for role in incident.roles[:_MAX_NAMED]]
    if len(incident.roles) > _MAX_NAMED:
        sentences.append(f"{count_of(len(incident.roles) - _MAX_NAMED, 'more role')} went offline.")
    return sentences


def role_sentence(role: VmOutage) -> str:
    """Return what became of a role that isn't a VM: `The role SQL was online on HOST1 after about 40 s.`"""
    if role.recovery is not VmRecovery.RESTARTED:
        return f"The role {role.name} went offline, and no event shows it online again."
    return f"The role {role.name} was online on {role.came_back_on} after {down_text([role])}."


def effect_line(incident: IncidentAccount) -> str:
    """Return the worst that became of the VMs, in a few words: `16 VMs down for 5 to 7 min`."""
    lasting = _still_without_network(incident)
    if lasting and not _with_recovery(incident, VmRecovery.WAITING):
        return _has_no_network(lasting)
    if incident.network_losses and not incident.vms:
        return _had_no_network(incident.network_losses)
    return _line_on_stops(incident)


def _line_on_stops(incident: IncidentAccount) -> str:
    if not incident.vms:
        if incident.roles:
            return f"{count_of(len(incident.roles), 'role')} offline for {down_text(incident.roles)}"
        return _effect_without_vms(incident)
    if waiting := _with_recovery(incident, VmRecovery.WAITING):
        return f"{count_of(len(waiting), 'VM')} {_present_state(waiting)}"
    vms = count_of(len(incident.vms), "VM")
    if not incident.has_all_vms:
        vms = f"At least {vms}"
    if left_off := _with_recovery(incident, VmRecovery.LEFT_OFF):
        return f"{vms} affected, {len(left_off):,} not restarted"
    stopped = list(filter(_has_stopped, incident.vms))
    if not stopped:
        return f"{vms} may have been down"
    if len(stopped) < len(incident.vms):
        vms = f"At least {count_of(len(stopped), 'VM')}"
    return f"{vms} {_past_state(stopped)} for {down_text(stopped)}"


def effect_text(incident: IncidentAccount) -> str:
    """Return what became of the VMs, in sentences with the worst first."""
    if not incident.vms and not incident.network_losses:
        return f"{_effect_without_vms(incident)}."
    sentences = []
    if lasting := _still_without_network(incident):
        sentences.append(f"{_has_no_network(lasting)}.")
    if waiting := _with_recovery(incident, VmRecovery.WAITING):
        verb = plural(len(waiting), "is", "are")
        sentences.append(f"{_subject(incident, waiting)} {verb} {_present_state(waiting)}.")
    if left_off := _with_recovery(incident, VmRecovery.LEFT_OFF):
        verb = plural(len(left_off), "wasn't", "weren't")
        sentences.append(f"{_subject(incident, left_off)} {verb} restarted.")
    if back := _with_recovery(incident, VmRecovery.RESTARTED, VmRecovery.RESUMED):
        sentences.append(_back_sentence(incident, back))
    if unknown := _with_recovery(incident, VmRecovery.UNKNOWN):
        sentences.append(f"It isn't known what became of {_name_or_count(unknown)}.")
    if over := [loss for loss in incident.network_losses if not loss.is_lasting]:
        sentences.append(f"{_had_no_network(over)}.")
    if not incident.has_all_vms:
        sentences.append("More VMs may have been interrupted.")
    return _joined(*sentences)


def vm_line(vm: VmOutage) -> str:
    """Return what became of a VM, without its name: `On HOST1 after 5 min`."""
    if vm.recovery is VmRecovery.WAITING:
        return "No network" if vm.is_loss_of_network else _present_state([vm]).capitalize()
    if vm.recovery is VmRecovery.LEFT_OFF:
        return "Not restarted"
    if vm.recovery is VmRecovery.UNKNOWN:
        return "Unknown"
    if vm.recovery is VmRecovery.RESUMED and vm.came_back_on in ("", vm.ran_on):
        came_back = "Connected" if vm.is_loss_of_network else "Resumed"
        return f"{came_back} after {down_text([vm])}"
    if vm.came_back_on:
        return f"On {vm.came_back_on} after {down_text([vm])}"
    return f"Restarted after {down_text([vm])}"


def vm_sentence(vm: VmOutage) -> str:
    """Return what became of a VM: `SQL01 restarted on HOST1 after 5 min.`"""
    if vm.is_loss_of_network:
        return f"{_has_no_network([vm]) if vm.is_lasting else _had_no_network([vm])}."
    if vm.recovery is VmRecovery.WAITING:
        return f"{vm.name} is {_present_state([vm])}."
    if vm.recovery is VmRecovery.LEFT_OFF:
        return f"{vm.name} wasn't restarted."
    if vm.recovery is VmRecovery.UNKNOWN:
        return f"It isn't known what became of {vm.name}."
    came_back = "resumed"
    if vm.recovery is VmRecovery.RESTARTED:
        came_back = "restarted"
    if vm.came_back_on and (vm.recovery is VmRecovery.RESTARTED or vm.came_back_on != vm.ran_on):
        came_back += f" on {vm.came_back_on}"
    return f"{vm.name} {came_back} after {down_text([vm])}."


def down_text(vms: Sequence[VmOutage]) -> str:
    """Return how long VMs were down: `49 s`, `about 5 to 7 min` or `an unknown time`."""
    seconds = [vm.down_seconds for vm in vms if vm.down_seconds is not None]
    if not seconds:
        if least_seconds := min((vm.least_down_seconds or 0 for vm in vms), default=0):
            return f"at least {duration_text(math.floor(least_seconds))}"
        return "an unknown time"
    if any(vm.is_estimate for vm in vms):
        text = f"about {_range_text(_rough_seconds(min(seconds)), _rough_seconds(max(seconds)))}"
    else:
        text = _range_text(min(seconds), max(seconds))
    if len(seconds) < len(vms):
        return f"{text} ({len(vms) - len(seconds):,} unknown)"
    return text


def duration_text(seconds: float) -> str:
    """Return a duration in whole seconds, unless it's shorter than one. It's rounded up, as countdowns are."""
    if seconds < 1:
        return format_seconds(seconds)
    whole_seconds = math.ceil(round(seconds, 3))
    if whole_seconds < 60:
        return f"{whole_seconds} s"
    return format_seconds(whole_seconds)


def span_label(span: StateSpan) -> str:
    """Return the name of a span's state."""
    return _SPANS[span.state]


def _range_text(shortest_seconds: float, longest_seconds: float) -> str:
    shortest = duration_text(shortest_seconds)
    longest = duration_text(longest_seconds)
    if shortest == longest:
        return longest
    if shortest_seconds >= 120 and shortest_seconds + 90 <= longest_seconds < 3600:
        return f"{round(shortest_seconds / 60)} to {round(longest_seconds / 60)} min"
    return f"{shortest} to {longest}"


def _rough_seconds(seconds: float) -> float:
    """Round an estimate, so that it doesn't look more exact than it is."""
    if seconds < 30:
        return seconds
    if seconds < 600:
        return 10 * round(seconds / 10)
    return 60 * round(seconds / 60)


def _end_of_role_failure(incident: IncidentAccount) -> str:
    if incident.known_end_ns is not None:
        offline = duration_text(in_seconds(incident.known_end_ns - incident.began_ns))
        return f"The role was online again after {offline}"
    if incident.ended_ns is None:
        return "The cluster has stopped trying to start the role"
    return "No event shows the role online again"


def _effect_without_vms(incident: IncidentAccount) -> str:
    if incident.is_only_of_roles:
        return _end_of_role_failure(incident)
    if incident.ending is WorkEnding.INTERRUPTED:
        return "The node left the cluster meanwhile"
    if not incident.lists_every_interruption:
        return "It isn't known whether VMs were interrupted"
    if incident.ended_ns is None:
        return "No VM has been interrupted so far"
    if incident.kind is IncidentKind.MAINTENANCE:
        return "No VM was interrupted by it"  # A failure in the same night has its own account.
    return "No VM was interrupted"


def _still_without_network(incident: IncidentAccount) -> list[VmOutage]:
    return [loss for loss in incident.without_network or () if loss.is_lasting]


def _has_no_network(losses: Sequence[VmOutage]) -> str:
    names = sorted({loss.name for loss in losses})
    return f"{list_names(names)} {plural(len(names), 'has', 'have')} no network"


def _had_no_network(losses: Sequence[VmOutage]) -> str:
    return f"{list_names(sorted({loss.name for loss in losses}))} had no network for {down_text(losses)}"


def _back_sentence(incident: IncidentAccount, back: Sequence[VmOutage]) -> str:
    if len(back) == 1:
        return vm_sentence(back[0])
    were_down = f"{_subject(incident, back)} were {_past_state(back)} for {down_text(back)}"
    if incident.has_all_vms and len(back) == len(incident.vms) and not _still_without_network(incident):
        return f"{were_down}, and all run again."
    return f"{were_down}, and run again."


def _subject(incident: IncidentAccount, vms: Sequence[VmOutage]) -> str:
    """Return the subject of a sentence about VMs: `SQL01`, `3 VMs`, or `Its 16 VMs` for all of one failed node."""
    is_one_node = len(incident.parts) == 1 and incident.cause in _STOP_ALL_VMS and not incident.lost_quorum
    are_all = incident.has_all_vms and len(vms) == len(incident.vms) > 1
    if is_one_node and are_all and all(vm.ran_on == incident.parts[0].name for vm in vms):
        return f"Its {len(vms):,} VMs"
    return _name_or_count(vms)


def _name_or_count(vms: Sequence[VmOutage]) -> str:
    return plural(len(vms), vms[0].name, f"{len(vms):,} VMs")


def _with_recovery(incident: IncidentAccount, *recoveries: VmRecovery) -> list[VmOutage]:
    return [vm for vm in incident.vms if vm.recovery in recoveries]


def _present_state(vms: Sequence[VmOutage]) -> str:
    states = {vm.spans[-1].state for vm in vms if vm.spans}
    if states == {SpanState.UNKNOWN}:
        return "in an unknown state"
    if SpanState.UNKNOWN in states:
        return "down or in an unknown state"
    if states in ({SpanState.PAUSED}, {SpanState.STARTING}):
        return _SPANS[states.pop()].lower()
    return "down"


def _past_state(vms: Sequence[VmOutage]) -> str:
    were_paused = all(span.state is SpanState.PAUSED for vm in vms for span in vm.spans)
    if were_paused and all(vm.recovery is VmRecovery.RESUMED for vm in vms):
        return "paused"
    return "down"


def _has_stopped(vm: VmOutage) -> bool:
    """Return whether a VM is known to have been interrupted."""
    if vm.recovery in (VmRecovery.UNKNOWN, VmRecovery.WAITING):
        return any(span.state is not SpanState.UNKNOWN for span in vm.spans)
    return True


# Drains, maintenance, changes and gaps


def _work_title(incident: IncidentAccount) -> str:
    nodes = list(dict.fromkeys(incident.nodes))
    names = list_names(nodes, 2)
    was = plural(len(nodes), "was", "were")
    if incident.kind is IncidentKind.DRAIN:
        work = f"The drain of {names}"
        done = f"{names} {was} drained"
    elif incident.cause is IncidentCause.REQUESTED_RESTART:
        work = f"The restart of {names}"
        done = f"{names} {was} restarted"
    else:
        work = "Rolling maintenance"
        done = f"{count_of(len(nodes), 'node')} {was} maintained"
    if incident.ending is not None and incident.ending is not WorkEnding.COMPLETED:
        return f"{work} {_POOR_ENDINGS[incident.ending]}"
    if incident.ended_ns is None:
        return f"{work} is in progress"
    return done


def _work_rating(incident: IncidentAccount) -> Rating:
    if incident.ending is WorkEnding.FAILED or _still_without_network(incident):
        return Rating.BAD
    if incident.vms or incident.network_losses or incident.ending in (WorkEnding.CANCELLED, WorkEnding.INTERRUPTED):
        return Rating.WARNING
    if incident.ending is WorkEnding.UNKNOWN or not incident.has_all_vms:
        return Rating.UNKNOWN
    if incident.ended_ns is None:
        return Rating.IN_PROGRESS
    return Rating.GOOD


def _changed_objects(incident: IncidentAccount) -> str:
    names = list(dict.fromkeys(part.name for part in incident.parts))
    return list_names(names, 2) or "Settings of the cluster"


def _logs_of_gap(gap: IncidentAccount) -> str:
    if gap.logged_outages:
        return f"Windows logged {count_of(gap.logged_outages, 'outage')}"
    if gap.logged_errors:
        errors = plural(gap.logged_errors, "error or warning", "errors or warnings")
        return f"Windows logged {gap.logged_errors:,} {errors}"
    if not gap.logs_were_read:
        return "Windows' logs of that time weren't read"
    if any(spot.kind is not BlindSpotKind.NOT_FOLLOWED for spot in gap.blind_spots):
        return "Windows' logs only cover a part of it"
    return "Windows logged no failure"


def _joined(*sentences: str) -> str:
    return " ".join(filter(None, sentences))
