"""The status of a followed VM during a real step that has no job, and between the steps of a sequence."""

from __future__ import annotations

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.gui.details.status import Status
from hvgui.gui.model.bridge import Bridge


def real_step_status(bridge: Bridge, vm: VirtualMachine) -> Status | None:
    """Return the step that hvgui is carrying out on a VM. It offers no button, because Start would get in its way."""
    if not bridge.steps or bridge.is_in_past or bridge.gate is None:
        return None
    from hvgui.gui.model.labels.real_steps import step_in_progress, step_state  # noqa: PLC0415  not for labs

    for step in reversed(bridge.unended_steps()):
        if step.sent.goal.vm != vm.guid.lower():
            continue
        _, rating = step_state(step)
        title, text = step_in_progress(step)
        return Status(title, text, rating if rating.is_trouble else Rating.IN_PROGRESS)
    return None
