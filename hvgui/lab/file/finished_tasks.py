"""Finds the finished tasks at a moment in the past.

States saved by hvgui 0.1.0 don't include finished tasks. Their events give each task's type, its start and end times,
and its result as text. They don't give a migration's source node or any data for a graph.
"""

from __future__ import annotations

from collections.abc import Iterable

from hvgui.cluster.events import Event
from hvgui.cluster.ids import NodeId, TaskId
from hvgui.cluster.tasks import EndedTask, Phase, Task, TaskKind, TaskState
from hvgui.engine.state.ended_tasks import MOST_ENDED, ended_by_now
from hvgui.engine.state.world import World

_ENDINGS = {f"{kind.value}-{state.value}": (kind, state) for kind in TaskKind for state in TaskState if state.has_ended}
"""Codes of the events with which tasks end."""


def finished_tasks(world: World, events: Iterable[Event]) -> tuple[EndedTask, ...]:
    """Return the last finished tasks, from the saved state and earlier events."""
    remembered = ended_by_now(world)
    if len(remembered) >= MOST_ENDED:
        return remembered
    first = min((one.task.id for one in remembered), default=world.last_task + 1)
    told = tuple(EndedTask(task) for task in _told_by(events) if task.id < first)
    return (*told, *remembered)[-MOST_ENDED:]


def _told_by(events: Iterable[Event]) -> Iterable[Task]:
    began: dict[int, int] = {}
    for event in events:
        if event.task is None or event.vm is None:
            continue
        since_ns = began.setdefault(event.task, event.time_ns)
        if event.code not in _ENDINGS:
            continue
        kind, state = _ENDINGS[event.code]
        node = NodeId(0 if event.node is None else event.node)
        yield Task(
            id=TaskId(event.task),
            kind=kind,
            vm=event.vm,
            source=node,
            target=node,
            state=state,
            phase=Phase.ENDED,
            asked_ns=since_ns,
            started_ns=since_ns,
            ended_ns=event.time_ns,
            message=event.message,
        )
