"""What the user has allowed hvgui to do to a followed cluster."""

from collections.abc import Callable
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.recording.step_records import StepGoal
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal, lost_data_text
from hvgui.real_cluster.steps.kinds.catalogue import kind_for, kind_of
from hvgui.real_cluster.steps.kinds.script_commands import losing_commands
from hvgui.requests.core.request import Request

NOT_ALLOWED = "Changes aren't allowed on this cluster. Select Allow changes first."
LOSS_NOT_ALLOWED = "Steps that lose something aren't allowed. Select Allow changes, and its check box."
_NOT_COVERED = "Nothing was sent, because the permission doesn't cover this virtual machine."


class Permission(NamedTuple):
    """The permission to send steps."""

    may_lose: bool = False
    """The second check box: steps may also lose data, checkpoints or the memory of a VM."""
    covers: Callable[[StepGoal], bool] | None = None
    """Limits the permission to some steps, such as those on the VMs of a test. None: it covers the whole cluster."""

    def why_not(self, proposal: StepProposal) -> str:
        """Return why the permission doesn't cover all steps of a proposal, or an empty text."""
        if not self.may_lose and loses_something(proposal):
            return LOSS_NOT_ALLOWED
        if self.covers is not None and not all(self.covers(part.goal) for part in proposal.every_step):
            return _NOT_COVERED
        return ""


def loses_something(proposal: StepProposal) -> bool:
    """Return whether a proposal needs the second permission. Its effect and its commands count too."""
    for part in proposal.every_step:
        kind = kind_of(part.goal)
        step = part.step
        lines = (*step.early, *step.before, *step.run, *step.after, *step.left_behind)
        if kind.loses_something or part.loss or (part.forecast is not None and part.forecast.harm.loses_data):
            return True
        if losing_commands(line for line in lines if not kind.removes_own_creation(line, step)):
            return True
    return False


def is_expected_to_lose(request: Request, cluster: Cluster) -> bool:
    """Return whether a request needs the second permission, as far as that is known before its proposal."""
    return kind_for(request).loses_something or bool(lost_data_text(request, cluster))
