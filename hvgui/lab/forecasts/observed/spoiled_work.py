"""Warns of work that was running before a job, and that only fails with it."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import Operation, Task, TaskState
from hvgui.cluster.results.afterward import SPOILS_EARLIER_WORK, SpoiledWorkAnswer, StandingQuestion
from hvgui.cluster.results.brief import as_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.requests.core.request import vm_name

_DRAIN = "drain-node"


def find_spoiled_work(before: Cluster, failures: Sequence[Task | Operation]) -> Iterator[SpoiledWorkAnswer]:
    """Yield one warning on these failures. An operation, such as a drain, speaks for its tasks."""
    if not failures:
        return
    failure = next((work for work in failures if isinstance(work, Operation)), failures[0])
    subject = failure.subject if isinstance(failure, Operation) else vm_name(before, failure.vm)
    is_drain = isinstance(failure, Operation) and failure.request == _DRAIN
    work = f"The drain of {subject}" if is_drain else f"Earlier work on {subject}"
    reason = as_sentence(failure.message)
    yield SpoiledWorkAnswer(
        StandingQuestion.OTHER,
        Rating.WARNING,
        f"{work} fails",
        f"{work} would fail because of this job. {reason}",
        f"{work} fails because of this job. {reason}",
        node=failure.node if isinstance(failure, Operation) and is_drain else None,
        work=failure.id,
        subject=subject,
        observed_code=SPOILS_EARLIER_WORK,
    )


def spoiled_work_again(answer: SpoiledWorkAnswer, cluster: Cluster) -> SpoiledWorkAnswer | None:
    """Return None once the work has succeeded after all, or a drain has been repeated or given up."""
    if answer.node is not None:
        node = cluster.nodes.get(answer.node)
        is_open = node is not None and node.drain in (DrainState.IN_PROGRESS, DrainState.FAILED)
        return answer if is_open else None
    ended = (work for work in cluster.operations.ended if work.id == answer.work)
    return None if any(work.state is TaskState.SUCCEEDED for work in ended) else answer
