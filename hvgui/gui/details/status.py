"""The contents of the status line below the tabs of a page, and the texts that all statuses share."""

import math
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import NO_SUBJECT, Remark
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.clients import were_lost_text
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.migration import ProgressStep
from hvgui.gui.model.objects import Ref
from hvgui.gui.style.translate import tr
from hvgui.lab.incidents.tracked_incidents import Incident
from hvgui.requests.core.problems import capitalized
from hvgui.requests.core.request import Request
from hvgui.requests.health.report import HealthFix

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job

SKIP = "time.skip"
"""The command of the button that skips to `Status.next_ns`."""
SHOW_JOB = "show job"
"""The command of the button that opens `Status.job` in its dialog."""
CANCEL_JOB = "cancel job"
"""The command of the button that cancels `Status.job`, if that is more than its tasks."""
DISMISS_FAILURE = "dismiss failure"
SHOW_OBJECT = "show object"
SHOW_FINDING = "show finding"
FIX = "fix finding"
"""The command of the button that carries out `StatusAction.fix`."""
ONLY_SHOW = frozenset({"cluster.compare", "view.tasks", SHOW_JOB, SHOW_OBJECT, SHOW_FINDING, DISMISS_FAILURE})
"""Commands of buttons that change nothing."""


class StatusAction(msgspec.Struct, frozen=True):
    """A button of the status line: a command and the objects that it acts on."""

    title: str
    command: str
    refs: tuple[Ref, ...]
    explanation: str = ""
    """What the command does, shown beside its button in the details."""
    is_main: bool = False
    tip: str = ""
    requests: tuple[Request, ...] = ()
    """Sent instead of running the command, if the command would ask for its objects."""
    finding_key: str = ""
    fix: HealthFix | None = None


class Status(msgspec.Struct, frozen=True):
    """What the status line and its details show."""

    title: str
    text: str
    tone: Tone = Rating.IN_PROGRESS
    icon: str = ""
    """An icon in place of the usual one of the tone."""
    aside: str = ""
    """How long the work takes, shown beside its progress."""
    steps: tuple[ProgressStep, ...] = ()
    actions: tuple[StatusAction, ...] = ()
    next_ns: int | None = None
    """The time of the cluster's next action, if known."""
    result_of: Incident | None = None
    """Set if this is the result of an incident, which stays until it's closed."""
    remarks: tuple[Remark, ...] = ()
    """What needs attention, the worst first, or what goes on."""
    result_ns: int | None = None
    """Set if this is a result: when the last thing happened that it's about."""
    job: Job[Any] | None = None
    """The job whose answer this is."""
    incident_key: str = ""
    """The key of the incident that the link What happened opens."""
    failed_step_id: str = ""
    """The real step whose failure the button Dismiss closes."""
    summary: str = ""
    """What the line says, if `words` would be cut off before what matters most."""
    done_share: float | None = None
    """What the line's bar shows in place of the sum of `steps`."""
    is_calm: bool = False
    """Whether nothing is happening, so that the line only has a color for trouble."""

    @property
    def rating(self) -> Rating:
        """How serious the status is. A tone that is only a color is plain information."""
        return self.tone if isinstance(self.tone, Rating) else NEUTRAL

    @property
    def headline(self) -> str:
        """The title as a sentence. That of a job or an idle object may begin with a name, which keeps its spelling."""
        if self.is_calm or self.job is not None:
            return _with_period(self.title.strip())
        return sentence(self.title)

    @property
    def words(self) -> str:
        """The title, the text and all remarks as one text."""
        return joined(self.headline, self.text, *(remark.text for remark in self.remarks))


def calm(
    title: str,
    text: str = "",
    tone: Tone = Ink.ACCENT,
    actions: tuple[StatusAction, ...] = (),
    remarks: tuple[Remark, ...] = (),
) -> Status:
    """Return the status of an object to which nothing is happening."""
    return Status(title, text, tone, actions=actions, remarks=remarks, is_calm=True)


NOTHING_TO_SAY = calm("")
"""The status of a list in which nothing is wrong. It hides the line."""


def notes(*texts: str, rating: Rating = Rating.IN_PROGRESS) -> tuple[Remark, ...]:
    """Return a remark for each text that isn't empty."""
    return tuple(Remark(rating, text, "state", NO_SUBJECT) for text in texts if text)


def skip_action() -> StatusAction:
    """Return the button that runs the simulation to what happens next."""
    return StatusAction(
        tr("Skip ahead"), SKIP, (), tip=tr("Runs the simulation as fast as possible until the wait is over.")
    )


def one_bar(share: float) -> tuple[ProgressStep, ...]:
    """Return a progress bar without steps."""
    return (ProgressStep("", 1.0, min(1.0, share), is_present=True),)


def span(duration_ns: int) -> str:
    """Return a duration in whole seconds. It's rounded up, so that a countdown shows 1 s until it's over."""
    seconds = max(0, math.ceil(round(in_seconds(duration_ns), 3)))
    if seconds < 60:
        return tr("{count} s", count=seconds)
    return format_seconds(seconds)


def time_until(view: ClusterView, end_ns: int | None) -> str:
    """Return `About 10 s left`, or an empty string if the end isn't known."""
    if end_ns is None:
        return ""
    return tr("About {span} left", span=format_time_left(in_seconds(end_ns - view.time_ns)))


def lost_connections(
    cluster: Cluster, count: int, vms: Iterable[VmId] | None = None, *, had_downtime: bool = False
) -> str:
    """Return how many client connections to some VMs, or to any, were lost, as a sentence.

    `had_downtime`: VMs were stopped. Their clients may not be in the lab or in the count, so a count of 0 isn't named.
    """
    is_counted = counts_clients(cluster, vms)
    if count:
        return were_lost_text(count, is_counted=is_counted)
    # Nothing is known of the clients of real VMs, so nothing is promised for them.
    return tr("No connection was lost.") if is_counted and not had_downtime else ""


def listed(names: Sequence[str]) -> str:
    """Return `A, B and C`, or `A, B and 5 more`."""
    return list_names(names, 2 if len(names) > 3 else 3)


def sentence(text: str) -> str:
    """Return the text as a sentence: capitalized, with a period at the end."""
    return _with_period(capitalized(text.strip()))


def _with_period(text: str) -> str:
    return text if not text or text.endswith((".", "!", "?")) else f"{text}."


def joined(*sentences: str) -> str:
    """Return the sentences that aren't empty as one text."""
    return " ".join(filter(None, sentences))


def has_trouble(remarks: Iterable[Remark]) -> bool:
    """Return whether one of them is more than a note, such as one on lost redundancy."""
    return any(remark.rating.is_trouble for remark in remarks)
