"""A runbook as data: its steps in their order, what each needs, does and leaves, and how it went in the rehearsal."""

from __future__ import annotations

from collections.abc import Collection

import msgspec

from hvgui.cluster.units import format_seconds

FINAL_TITLE = "Check the final state"
"""The title of the last step of every runbook."""

BY_HAND = "Wait-ByHand"
"""Pauses the script until the operator has done what the preceding comments say."""
WORK = "Invoke-Work"
"""Runs the administrator's own script for a drained node, or waits for the administrator if there is none."""


class Parameter(msgspec.Struct, frozen=True):
    """Something that a lab can't know, such as an access key. The script doesn't start without it."""

    name: str
    prompt: str
    """Its description, as a PowerShell literal."""


class StepForecast(msgspec.Struct, frozen=True):
    """How a step went in the rehearsal."""

    seconds: float = 0.0
    interruption_seconds: float = 0.0
    """The longest time that one VM was unavailable."""
    connections_lost: int = 0
    """TCP connections of clients that broke."""
    clients: int = 0
    """TCP connections into VMs that were interrupted, however briefly."""
    moves: tuple[str, ...] = ()
    """VMs that changed their node, each as `SQL01 to HV02`, with the interruption if it lasted a second or more."""

    @property
    def duration(self) -> str:
        """How long it took, in words."""
        return format_seconds(self.seconds) if self.seconds >= 1.0 else "under 1 s"


class RunbookStep(msgspec.Struct, frozen=True):
    """One step. What it checks and does is PowerShell, line by line."""

    title: str
    run: tuple[str, ...]
    before: tuple[str, ...] = ()
    """Conditions that must hold before it runs."""
    after: tuple[str, ...] = ()
    """Conditions to wait for after it has run."""
    patience_minutes: int = 5
    """How long to wait for them."""
    number: int = 0
    """Its position in the rehearsal, from 1. Steps keep their numbers in a selection."""
    forecast: StepForecast = StepForecast()
    remarks: tuple[str, ...] = ()
    """Whole sentences on what can't move and what is at risk."""
    parameters: tuple[Parameter, ...] = ()
    hosts: tuple[str, ...] = ()
    """The nodes that it names. They must belong to the cluster before the first step runs."""
    outside: tuple[str, ...] = ()
    """Servers that it names that aren't members when it runs, or don't stay members throughout."""
    takes_down: str = ""
    """The node that it restarts or reinstalls. The script must run on another computer."""

    @property
    def duration(self) -> str:
        """Return the forecast duration in words. Manual steps have none."""
        return "by hand" if self.is_by_hand else self.forecast.duration

    @property
    def is_by_hand(self) -> bool:
        """Return whether the release has no cmdlet for the step, so that its lines describe manual work."""
        return all(line.startswith("#") or line.startswith((BY_HAND, WORK)) for line in self.run)


class FinalNode(msgspec.Struct, frozen=True):
    """A node as the rehearsal left it."""

    name: str
    state: str
    vms: tuple[str, ...]


class Runbook(msgspec.Struct, frozen=True):
    """The content of the script and the report."""

    title: str
    """The name of the lab."""
    cluster: str
    platform: str
    has_modules: bool
    """Whether that release has the Hyper-V module and PowerShell 3: Windows Server 2012 or later."""
    needs_old_module: bool
    """Whether it is managed by version 1.1 of that module, which later releases include: Windows Server 2012 R2."""
    lab: str
    """The name of the lab's file."""
    rehearsed: str
    """The day of the rehearsal: `2026-12-24`."""
    inventory: str
    """When the inventory was collected. Empty if the lab wasn't created from one."""
    steps: tuple[RunbookStep, ...]
    left_out: tuple[str, ...]
    """Requests from the rehearsal that aren't in the runbook, each with the reason."""
    final_checks: tuple[str, ...]
    """Conditions that must hold at the end, as PowerShell."""
    final_nodes: tuple[FinalNode, ...]

    @property
    def length(self) -> str:
        """Return the length as text: `1 step`, `9 steps`."""
        return "1 step" if len(self.steps) == 1 else f"{len(self.steps)} steps"

    def only(self, numbers: Collection[int]) -> Runbook:
        """Return the runbook with only these steps, which may be none."""
        return msgspec.structs.replace(self, steps=tuple(step for step in self.steps if step.number in numbers))

    @property
    def last_number(self) -> int:
        """The number of the last step, which checks the final state."""
        return max((step.number for step in self.steps), default=0) + 1

    @property
    def seconds(self) -> float:
        """Return the total duration of its steps."""
        return sum(step.forecast.seconds for step in self.steps)
