"""Joins the checks that couldn't run with the requests that their findings would have endangered.

A fact that couldn't be read gives a warning, which makes the answer unknown: `unknown_warnings`. What wasn't asked for,
or can't be seen from here, is only counted: `not_checked`. Neither ever refuses a request.
"""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.effects import Effect, RequestAction, moving
from hvgui.cluster.rules.knowledge.gap_index import may_lack_facts
from hvgui.cluster.rules.knowledge.gaps import gap_clause, gap_phrase, gap_remedy, gap_subject
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.requests.core.needs import JobBlindSpot, Needs, UnreadFact
from hvgui.requests.core.problems import NOT_READ, Problem, capitalized
from hvgui.requests.core.request import Request, node_names
from hvgui.requests.findings.action_needs import needs_of
from hvgui.requests.findings.missing_facts import MissingFact, is_deciding, missing_facts
from hvgui.requests.findings.request_facts import needs_of_request
lazy from hvgui.requests.core.guesses import NotKnown
lazy from hvgui.requests.findings.blind_spots import blind_spots_of, logged_errors_of, subjects_of

_TOPIC_TOLD_BY = {
    "switch-not-read": Topic.SWITCHES,
    "processor-unknown": Topic.PROCESSOR_MODELS,
    "pool-assumed": Topic.POOL,
    "pool-not-simulated": Topic.POOL,
}
"""Warnings with codes of their own that say that a fact isn't known."""
_OF_SANS = (Topic.SAN_PATHS, Topic.ISCSI_SESSIONS)
_MAX_NAMED_FACTS = 4


class JoinedUnknown(UnreadFact, frozen=True, kw_only=True):
    """The warning of the join, which stands for all facts that are missing for the same cause."""


# What makes an answer unknown


def unknown_warnings(
    cluster: Cluster, effects: Sequence[Effect], own_needs: Iterable[Needs] = (), told: Sequence[Problem] = ()
) -> list[UnreadFact]:
    """Return a warning for each cause that keeps checks from running, unless one of the problems `told` says so."""
    if not may_lack_facts(cluster):
        return []
    told_topics = _topics_told_by(told)
    by_cause: dict[tuple[GapCause, bool], list[MissingFact]] = {}
    for missing in missing_facts(cluster, _all_needs(cluster, effects, own_needs), is_deciding):
        if missing.gap.topic not in told_topics:
            by_cause.setdefault((missing.gap.cause, missing.gap.topic is Topic.NODE), []).append(missing)
    warnings = (_warning(cluster, alike) for alike in by_cause.values())
    guessed_codes = {problem.refusal.code for problem in told if isinstance(problem, NotKnown)}
    return [warning for warning in warnings if warning.refusal_code not in guessed_codes]


def gaps_of_targets(cluster: Cluster, vm: VirtualMachine) -> dict[NodeId, FactGap]:
    """Return, for each half-read node, a fact whose absence leaves it unknown whether a VM can move there."""
    if not may_lack_facts(cluster):
        return {}
    nodes = [node.id for node in cluster.open_nodes]
    needs = _all_needs(cluster, moving((vm,), (), nodes, is_live=True), ())
    gaps: dict[NodeId, FactGap] = {}
    for gap, _ in missing_facts(cluster, needs, is_deciding):
        # What all nodes lack speaks against none of them.
        if not set(nodes).issubset(gap.nodes):
            for node in gap.nodes:
                gaps.setdefault(node, replace(gap, nodes=(node,)))
    return gaps


def _all_needs(cluster: Cluster, effects: Iterable[Effect], own_needs: Iterable[Needs]) -> Iterator[Needs]:
    yield from own_needs
    for effect in effects:
        yield from needs_of(cluster, effect)


def _topics_told_by(problems: Sequence[Problem]) -> set[Topic]:
    topics = {_TOPIC_TOLD_BY[problem.code] for problem in problems if problem.code in _TOPIC_TOLD_BY}
    for problem in problems:
        if isinstance(problem, UnreadFact):
            topics.update(gap.topic for gap in problem.gaps)
    return topics


def _warning(cluster: Cluster, alike: Sequence[MissingFact]) -> JoinedUnknown:
    first, *others = (missing.gap for missing in alike)
    message = f"It isn't known whether {_question(cluster, alike)}, because {gap_clause(cluster, first)}."
    if others:
        phrases = [gap_phrase(cluster, gap) for gap in others]
        message += f" The same goes for {list_names(phrases, _MAX_NAMED_FACTS)}."
    is_of_memory = all("memory" in missing.codes for missing in alike)
    return JoinedUnknown(
        NOT_READ,
        message,
        gap_remedy(cluster, first),
        subject=gap_subject(cluster, first),
        gaps=tuple(replace(gap, notes=()) for gap in (first, *others)),
        refusal_code="memory" if is_of_memory else "",
    )


def _question(cluster: Cluster, alike: Sequence[MissingFact]) -> str:
    if any(missing.codes != {"memory"} for missing in alike):
        return "this really works"  # Results repeat the warning, so it has no future tense.
    nodes = alike[0].gap.nodes
    if len(nodes) == 1:
        return f"{node_names(cluster, nodes)} has enough memory"
    return "there is enough memory"


# What is only counted


def not_checked(cluster: Cluster, requests: Sequence[Request]) -> tuple[str, ...]:
    """Return phrases for what could spoil these accepted requests on the real cluster, and has no warning."""
    if not is_imported(cluster):
        return ()
    effects = [effect for request in requests for effect in request.effects(cluster)]
    all_own_needs = [needs for request in requests for needs in needs_of_request(cluster, request)]
    return not_checked_of(cluster, effects, all_own_needs)


def not_checked_unless_refused(cluster: Cluster, request: Request) -> tuple[str, ...]:
    """Return `not_checked` for a request that is about to be made."""
    if not is_imported(cluster) or request.refusals(cluster):
        return ()
    return not_checked(cluster, (request,))


def not_checked_of(cluster: Cluster, effects: Sequence[Effect], own_needs: Iterable[Needs] = ()) -> tuple[str, ...]:
    """Return `not_checked` for effects. All that the inventory lacks is one entry, the last."""
    if not is_imported(cluster):
        return ()
    own_needs = tuple(own_needs)
    spots = list(_spots_of(cluster, effects, own_needs))
    missing = missing_facts(cluster, _all_needs(cluster, effects, own_needs), lambda gap: not is_deciding(gap))
    phrases = subjects_of(spots)
    if unread := _unread_phrase(cluster, [fact.gap for fact in missing], spots):
        phrases.append(unread)
    return tuple(phrases)


def _unread_phrase(cluster: Cluster, gaps: Sequence[FactGap], spots: Sequence[JobBlindSpot]) -> str:
    for gap in gaps:
        if gap.topic is Topic.SETUP:
            return gap_phrase(cluster, gap)  # A table lacks all of that.
    facts = [gap_phrase(cluster, gap) for gap in gaps]
    facts += (spot.subject for spot in spots if spot.is_unread)
    if not facts:
        return ""
    return f"what the inventory lacks ({list_names(list(dict.fromkeys(facts)), _MAX_NAMED_FACTS)})"


def not_checked_line(phrases: Sequence[str]) -> str:
    """Return the phrases of `not_checked` as a sentence. Empty: there are none."""
    return f"Not checked: {'; '.join(phrases)}." if phrases else ""


def _spots_of(cluster: Cluster, effects: Sequence[Effect], own_needs: Sequence[Needs]) -> Iterator[JobBlindSpot]:
    for effect in effects:
        yield from blind_spots_of(cluster, effect)
    # A request can be about a VM that none of its effects has.
    for needs in own_needs:
        yield from logged_errors_of(cluster, Effect(RequestAction.CONFIGURE, needs.vms))


# For the list of a job's conditions


def unknown_reasons(cluster: Cluster, request: Request) -> list[tuple[frozenset[str], str]]:
    """Return why checks of an accepted request couldn't run, as sentences with the codes of their problems."""
    effects = tuple(request.effects(cluster))
    own_needs = tuple(needs_of_request(cluster, request))
    missing = missing_facts(cluster, _all_needs(cluster, effects, own_needs), lambda _gap: True)
    missing.sort(key=lambda fact: not is_deciding(fact.gap))
    # For files on a share, the rights are the open question, and not a SAN that nobody asked about.
    last = [fact for fact in missing if fact.gap.topic in _OF_SANS and not is_deciding(fact.gap)]
    reasons = [_reason(cluster, fact) for fact in missing if fact not in last]
    spots = _spots_of(cluster, effects, own_needs)
    reasons += ((frozenset(spot.codes), spot.why) for spot in spots)
    return reasons + [_reason(cluster, fact) for fact in last]


def _reason(cluster: Cluster, fact: MissingFact) -> tuple[frozenset[str], str]:
    clause = gap_clause(cluster, fact.gap)
    if fact.gap.topic is not Topic.NODE:  # That one begins with a name.
        clause = capitalized(clause)
    return fact.codes, f"{clause}."
