"""What the tour is made of: chapters, their steps, and what those put on the screen."""

import enum
from collections.abc import Callable
from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.gui.model.objects import Ref
from hvgui.gui.shell.tour.prerequisites import Need
from hvgui.requests.core.request import Request

Subject = Callable[[Cluster], Ref]


class TourWindow(enum.Enum):
    """What no command opens in the way that the tour needs."""

    CONTEXT_MENU = enum.auto()
    EXPORT = enum.auto()
    """Into the tour's own folder."""
    IMPORT = enum.auto()
    """From that folder."""


@dataclass(frozen=True, eq=False)
class Exhibit:
    """An object's page, or a dialog about it. It stays open through the steps that share it."""

    subject: Subject
    opens: str | TaskKind | TourWindow | None = None
    """A `command#page`, or a kind of migration, whose dialog also opens if it can only refuse."""
    tab: str = ""
    needs: tuple[Need, ...] = ()
    """What is only missing after a detour of the user, who is asked before it's put right."""
    is_wide: bool = False
    """Whether the exhibit's page needs the room of the tree on a small screen."""
    past_seconds: int | None = None
    """The time that passes before it's shown. None: a few minutes at the start of a chapter, and otherwise none."""
    large_graph: str = ""
    """The title of the graph that its page shows large. Empty: as the user has chosen."""
    span_seconds: float | None = None
    """The time span of the graphs on its page. None: as the user has chosen."""
    has_present_load: bool = False
    """Whether a comparison uses the load that the guests have, instead of the most that they could."""


@dataclass(frozen=True, eq=False)
class TourStep:
    """One press of the tour's button."""

    title: str
    caption: str
    """What the trainer would say meanwhile."""
    exhibit: Exhibit
    does: tuple[Need, ...] = ()
    """What the title promises. It's brought about without asking, and its waits are skipped."""
    sends_job: bool = False
    """Whether the dialog's job is started, and watched until it ends."""
    request: Callable[[Cluster], Request] | None = None
    """Is made while the audience watches."""
    tried_link_bytes_per_second: float | None = None
    """The speed of the network that Migrate tries under its other conditions. The lab stays as it is."""
    ends_with: TaskKind | None = None
    """The task whose end the audience waits for, if no dialog has it."""
    lasts_seconds: int = 0
    """The time that the audience watches, if there is no task to wait for."""
    speed: float = 0.0
    """The speed of the clock until the step ends. 0: it stays as the user has set it."""
    note: Callable[[Cluster], str] | None = None
    is_telling: bool = False
    """Whether the step shows the chapter's idea best. The guide has its picture."""

    @property
    def changes_lab(self) -> bool:
        """Whether later steps may rely on what this one does."""
        return bool(self.does or self.sends_job or self.request)


@dataclass(frozen=True, eq=False)
class Chapter:
    """One idea, and the steps that show it."""

    title: str
    idea: str
    steps: tuple[TourStep, ...]
