"""The calculations on capacity for a saved state. Each runs in a separate process."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from hvgui.cluster.results.capacity import CapacityQuestion, CapacityReport
from hvgui.engine.saving import saved_world
from hvgui.lab.capacity.options import capacity_options
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.health.accepted_causes import with_accepted_causes
from hvgui.requests.capacity_options import CapacityOption, OptionWish

_Progress = Callable[[float], None]


def capacity_from_state(data: bytes, on_progress: _Progress, *, question: CapacityQuestion) -> CapacityReport:
    """Return the page without its options."""
    world = saved_world.restore(data)
    pause = partial(on_progress, 0.0)
    question = with_accepted_causes(world.cluster, world.now_ns, question, pause)
    return capacity_report(world.cluster, world.now_ns, question, pause)


def options_from_state(
    data: bytes, on_progress: _Progress, *, question: CapacityQuestion, wishes: Sequence[OptionWish]
) -> tuple[CapacityOption, ...]:
    """Return the options. `question` is that of the page's report."""
    return capacity_options(saved_world.restore(data), question, wishes, on_progress)
