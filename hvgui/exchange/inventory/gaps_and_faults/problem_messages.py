"""Words the queries that the collector reports as failed. Those with a common cause get one message."""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hvgui.cluster.records.gaps import AccessBarrier
from hvgui.cluster.rules.knowledge.access_barriers import remote_target
from hvgui.exchange.inventory.access_errors import barrier_sentences
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE, PsObject
from hvgui.exchange.inventory.format.problem_codes import barrier_of

_LONGEST_SENTENCE = 400


class ProblemMessage(NamedTuple):
    """What is said of a failed query. With a barrier, it's the same for all that it has caused, and has no place."""

    where: str
    sentences: str
    barrier: AccessBarrier | None = None

    def __str__(self) -> str:
        return f"{self.where}: {self.sentences}" if self.where else self.sentences


def problem_messages(entries: Iterable[PsObject], *, is_standalone: bool) -> Iterator[tuple[PsObject, ProblemMessage]]:
    """Yield each problem with its message."""
    problems = list(entries)
    barriers = _barriers_of(problems)
    by_barrier: dict[AccessBarrier, list[PsObject]] = {}
    for problem, barrier in zip(problems, barriers, strict=True):
        if barrier is not None:
            by_barrier.setdefault(barrier, []).append(problem)
    common = {barrier: _common_message(barrier, caused, is_standalone) for barrier, caused in by_barrier.items()}
    for problem, barrier in zip(problems, barriers, strict=True):
        if barrier is None:
            yield problem, _own_message(problem)
        else:
            yield problem, ProblemMessage("", common[barrier], barrier)


def _barriers_of(problems: Sequence[PsObject]) -> list[AccessBarrier | None]:
    barriers = [barrier_of(problem) for problem in problems]
    if AccessBarrier.UNTRUSTED not in barriers:
        return barriers
    # Some cmdlets only say that WinRM has failed. If others say why, that is their cause too.
    return [AccessBarrier.UNTRUSTED if barrier is AccessBarrier.NO_REMOTING else barrier for barrier in barriers]


def _own_message(problem: PsObject) -> ProblemMessage:
    message = problem.text("message", longest=_LONGEST_SENTENCE) or "no reason given"
    remedy = problem.text("remedy", longest=_LONGEST_SENTENCE)
    sentences = " ".join(_with_period(text) for text in (message, remedy) if text)
    return ProblemMessage(problem.text("where") or problem.where, f"The collector couldn't read this: {sentences}")


def _common_message(barrier: AccessBarrier, problems: Sequence[PsObject], is_standalone: bool) -> str:
    nodes = sorted(set(filter(None, map(_node_of, problems))))
    cause, remedy = barrier_sentences(barrier, nodes, remote_target(is_standalone=is_standalone))
    queries = "1 query" if len(problems) == 1 else f"{len(problems):,} queries"
    sentences = [f"{cause}, so {queries} failed."]
    if account := problems[0].text("account"):
        sentences.append(f"The collector ran as {account}.")
    sentences.append(remedy)
    if reported := problems[0].text("message", longest=_LONGEST_SENTENCE):
        sentences.append(f"Windows reported: {_with_period(reported)}")
    return " ".join(sentences)


def _node_of(problem: PsObject) -> str:
    node, separator, _ = problem.text("where", longest=LONGEST_NOTE).partition(": ")
    return node if separator else ""


def _with_period(text: str) -> str:
    return text if text.endswith((".", "!", "?", "。")) else f"{text}."
