"""The one declaration of a guard: its line of PowerShell, and what that line would say of a cluster.

Real steps, copied PowerShell and runbooks all get their lines from these, and a confirmation reports their obstacles.
"""

import enum
from collections.abc import Iterable
from typing import NamedTuple, NewType

from hvgui.requests.core.problems import Problem


class WayPast(enum.Enum):
    """What lets a step get past an obstacle."""

    REPAIR = "repair"
    WAITING = "waiting"
    """The obstacle is work in progress, which a runbook waits for."""
    CHECK_BOX = "check box"
    """The user can accept it in a confirmation."""
    STATED_LOSS = "stated loss"
    """The confirmation names it as the step's loss, and needs the second permission."""
    NOT_NEEDED = "not needed"
    """The line only warns of it."""


class Obstacle(Problem, frozen=True, kw_only=True):
    """Why a guard would stop its step on a cluster as it is."""

    way_past: WayPast = WayPast.REPAIR
    object_id: str = ""
    """What tells its object from all others in a script, if it can be accepted."""
    acceptance: str = ""
    """The caption of its check box."""
    runbook_warning: str = ""
    """Empty: the request's own check or the preflight says it, or it will be over by then."""

    @property
    def key(self) -> str:
        """The name by which `Test-Accepted` of a script knows this obstacle of this object."""
        return f"{self.code}|{self.object_id}"

    @property
    def refuses(self) -> bool:
        """Whether no confirmation gets past it."""
        return self.way_past in (WayPast.REPAIR, WayPast.WAITING)


class Guard(NamedTuple):
    """A line that only reads, and stops its script if something is wrong."""

    line: str
    obstacles: tuple[Obstacle, ...] = ()
    is_early: bool = False
    """Whether the guard can already run before earlier steps, such as the one that shuts its VM down."""
    compared: str = ""
    """The subject of the value that it compares with the one that was read."""


# A line that has no obstacle says by its type why it needs none. A plain text isn't accepted as a guard.

AsRead = NewType("AsRead", str)
"""A line that is made from its cluster in such a way that it passes there. It stops at a later change."""
Checked = NewType("Checked", str)
"""A line that only stops at what the check of its request refuses already."""
Unseen = NewType("Unseen", str)
"""A line that asks for something that no reading has, so only its script can tell."""
Lookup = NewType("Lookup", str)
"""A line that only finds or notes a value for other lines."""

BareLine = AsRead | Checked | Unseen | Lookup
Declared = Guard | BareLine


def as_guard(declared: Declared) -> Guard:
    """Return a guard, or the one that a bare line stands for."""
    return declared if isinstance(declared, Guard) else Guard(declared)


def lines_of(declared: Iterable[Declared]) -> tuple[str, ...]:
    """Return the PowerShell of guards, each line once."""
    return tuple(dict.fromkeys(as_guard(guard).line for guard in declared))


def obstacles_in(declared: Iterable[Declared]) -> tuple[Obstacle, ...]:
    """Return the obstacles of guards, each once."""
    return tuple(dict.fromkeys(obstacle for guard in declared for obstacle in as_guard(guard).obstacles))


def backup_obstacle(vm_name: str) -> Obstacle:
    """Return the obstacle that a backup is working on a VM."""
    text = f"{vm_name} is being backed up."
    return Obstacle("backing-up", text, "Wait until the backup has finished.", vm_name, way_past=WayPast.WAITING)
