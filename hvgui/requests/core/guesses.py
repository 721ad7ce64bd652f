"""Turns a refusal that only rests on an assumed value of an imported cluster into a warning, "not known".

A check reports such a refusal as a `GuessedRefusal`, together with another value that would let the request through.
`unless_guessed` checks again with that value. If nothing else refuses, the request is accepted, and the engine adopts
the new assumption. What the cluster does by itself, such as a drain, keeps to the present values: see `obstacles`.
"""

from collections.abc import Callable, Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.knowledge.assumptions import Assumption, LaterRelease, assume
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.requests.core.needs import UnreadFact
from hvgui.requests.core.problems import NOT_KNOWN, TEMPORARY_CODES, Problem, WarningProblem, blockers

Check = Callable[[Cluster], tuple[Problem, ...]]

_SAME_IN_EVERY_RELEASE = TEMPORARY_CODES | {"memory", "same-node", "paused", "node-down", "not-running", "wrong-state"}
"""Frequent refusals, for which trying other releases isn't worth the time."""


class GuessedRefusal(Problem, frozen=True, kw_only=True):
    """A refusal that the real cluster may not share."""

    instead: Assumption
    question: str = ""
    """A sentence on what isn't known. Empty: the message says that."""


class NotKnown(WarningProblem, frozen=True, kw_only=True):
    """The warning that takes the place of a guessed refusal."""

    refusal: GuessedRefusal

    @property
    def condition_code(self) -> str:
        return self.refusal.code


def unless_guessed(cluster: Cluster, problems: tuple[Problem, ...], check: Check) -> tuple[Problem, ...]:
    """Return the problems that `check` has found, without the refusals that rest on a guess."""
    refusals = blockers(problems)
    if not refusals or not cluster.sources.is_recorded:
        return problems
    for refusal in refusals:
        if isinstance(refusal, GuessedRefusal):
            return _check_with_assumption(cluster, refusal, check)
    if _may_depend_on_release(cluster, refusals):
        return _on_later_release(cluster, refusals[0], check) or problems
    return problems


def obstacles(problems: tuple[Problem, ...]) -> tuple[Problem, ...]:
    """Return what stands in the way of a request with the lab's present values, whether or not those are guesses."""
    if not problems:
        return ()
    guessed: tuple[Problem, ...] = tuple(problem.refusal for problem in problems if isinstance(problem, NotKnown))
    return guessed + blockers(problems)


def assumptions_of(problems: Iterable[Problem]) -> list[Assumption]:
    """Return what has to be assumed for a request that was accepted with these warnings, in order."""
    return [problem.refusal.instead for problem in problems if isinstance(problem, NotKnown)]


def with_assumptions(cluster: Cluster, assumptions: Iterable[Assumption]) -> Cluster:
    """Return a copy of a cluster with other assumed values."""
    copy = cluster.fork()
    for assumption in assumptions:
        assume(copy, assumption, copy.put)
    return copy


def _check_with_assumption(cluster: Cluster, guessed: GuessedRefusal, check: Check) -> tuple[Problem, ...]:
    """Check again with the other assumed value. If that refuses too, the refusal holds whichever value is true."""
    problems = check(with_assumptions(cluster, [guessed.instead]))
    if blockers(problems):
        return problems
    question = guessed.question or guessed.message
    not_known = NotKnown(
        NOT_KNOWN,
        f"{question} The lab assumes that {guessed.instead.clause(cluster)}.",
        f"Look that up first, or read the {cluster.noun} again.",
        subject=guessed.instead.subject_in(cluster),
        refusal=guessed,
    )
    repeats = [other for other in problems if isinstance(other, UnreadFact) and other.refusal_code == guessed.code]
    return (not_known, *(problem for problem in problems if problem not in repeats))


def _may_depend_on_release(cluster: Cluster, refusals: tuple[Problem, ...]) -> bool:
    if any(refusal.code in _SAME_IN_EVERY_RELEASE for refusal in refusals):
        return False
    return source_of(cluster, Input.RELEASE) is Source.ASSUMED


def _on_later_release(cluster: Cluster, refusal: Problem, check: Check) -> tuple[Problem, ...]:
    """Return the problems on the oldest release that accepts the request, if any. The import assumes an old one."""
    level = cluster.profile.functional_level
    later = [profile.name for profile in PROFILES.values() if profile.functional_level > level]
    question = f"It isn't known whether that is possible, because the release of {cluster.name} wasn't read."

    def problems_on(release: str) -> tuple[Problem, ...]:
        guessed = GuessedRefusal(
            refusal.code,
            refusal.message,
            refusal.remedy,
            instead=LaterRelease(release),
            question=question,
        )
        return _check_with_assumption(cluster, guessed, check)

    if not later or blockers(problems_on(later[-1])):
        return ()
    # If the next release refuses too, its own check goes on to the one after it.
    problems = problems_on(later[0])
    releases = [assumption.name for assumption in assumptions_of(problems) if isinstance(assumption, LaterRelease)]
    if len(releases) > 1:
        return problems_on(releases[-1])
    return problems
