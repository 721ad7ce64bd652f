"""Describes a followed cluster: what it is, how old its last reading is, and what doesn't answer."""

from typing import TYPE_CHECKING, NamedTuple

from hvgui.cluster.records.gaps import LastKnown
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.watched_night import WatchedNight
from hvgui.cluster.results.watched_night_text import standing_sentence
from hvgui.cluster.rules.knowledge.last_known import is_cluster_silent, last_known_fact
from hvgui.cluster.values.calendar import DAY_NS, format_date, span_text
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds
from hvgui.gui.model.terms import clock_text, is_simulated
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.core.problems import capitalized

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import FollowingStatus


class FollowingText(NamedTuple):
    """What the band says."""

    kind: str
    sentences: str
    trouble: str


def kind_text(status: FollowingStatus) -> str:
    """Return what the window shows, for its band, its title and its notifications."""
    if status.is_replay:
        return tr("Recording of the practice cluster (simulated)" if status.is_practice else "Recording")
    return tr("Practice cluster (simulated)" if status.is_practice else "Real cluster")


def following_text(bridge: Bridge, status: FollowingStatus, *, is_brief: bool = False) -> FollowingText:
    """Return what the band says now. A dialog only has room for a brief text."""
    template = "{name}, changes allowed." if bridge.takes_changes else "{name}, read only."
    if bridge.may_lose:
        template = "{name}, changes and data loss allowed."
    sentences = [tr(template, name=status.cluster)]
    if bridge.timeline is not None and bridge.timeline.looking_at_ns is not None:
        sentences.append(tr("You are viewing {moment}.", moment=clock_text(bridge.timeline.looking_at_ns)))
    if status.is_replay:
        first = bridge.cluster.calendar.date_and_time(status.local_time.at(status.recorded_from_ns or 0))
        last = bridge.cluster.calendar.date_and_time(status.local_time.at(status.read_ns or 0))
        sentences.append(tr("From {first} to {last}.", first=first, last=last))
        return FollowingText(kind_text(status), " ".join(sentences), "")
    if (night := running_night(status)) is not None:
        sentences.append(standing_sentence(night))
    if status.progress_text:
        sentences.append(f"{status.progress_text}.")
    sentences.append(tr("Last poll {age} ago.", age=age_text(bridge.present_ns - (status.read_ns or 0))))
    if status.recorded_from_ns is not None and not status.why_not_recording and not is_brief and night is None:
        days = (bridge.present_ns - status.recorded_from_ns) / DAY_NS
        if days < 2:
            sentences.append(
                tr("Recorded since {moment}.", moment=clock_text(status.recorded_from_ns).rpartition(":")[0])
            )
        else:
            sentences.append(tr("The last {span} are recorded.", span=span_text(days)))
    return FollowingText(kind_text(status), " ".join(sentences), trouble_text(status))


def running_night(status: FollowingStatus | None) -> WatchedNight | None:
    """Return the patch night that is being watched, if there is one."""
    if status is None or status.is_replay or status.night is None or status.night.end is not None:
        return None
    return status.night


def paused_nodes_text(night: WatchedNight) -> str:
    """Return which nodes a night would leave out of service, or an empty string."""
    nodes = [turn.node for turn in night.turns if turn.is_out]
    if not nodes:
        return ""
    templates = ("{nodes} stays paused until you resume it.", "{nodes} stay paused until you resume them.")
    return counted(len(nodes), *templates, nodes=list_names(nodes))


def trouble_text(status: FollowingStatus) -> str:
    """Return what is wrong with the readings or their recording, or an empty string."""
    if status.is_replay:
        return ""
    sentences = []
    if status.refusal:
        sentences.append(status.refusal)
    elif not status.is_connected:
        sentences.append(tr("No connection. You see the last known state, and hvgui keeps trying."))
    sentences.append(status.trouble or status.why_settings_unread)
    if status.why_not_recording:
        sentences.append(tr("Not recording: {why}", why=status.why_not_recording))
    sentences.append(status.about_clock)
    return " ".join(filter(None, sentences))


def age_text(age_ns: int) -> str:
    """Return `40 s`, `12 min`, `3 h` or `4 days`."""
    seconds = max(0, age_ns // NANOSECONDS)
    if seconds < 120:
        return tr("{count} s", count=seconds)
    if seconds < 7_200:
        return tr("{count} min", count=seconds // 60)
    if age_ns < 2 * DAY_NS:
        return tr("{count} h", count=seconds // 3_600)
    return span_text(age_ns / DAY_NS)


def silence_text(since_ns: int, now_ns: int) -> str:
    """Return `No answer for 40 s`."""
    return tr("No answer for {age}", age=age_text(now_ns - since_ns))


def is_unanswered(cluster: Cluster) -> bool:
    """Return whether a followed cluster doesn't answer, so that the states of its nodes are the last known ones."""
    return not is_simulated() and is_cluster_silent(cluster)


def unless_unread(state: tuple[str, Rating], *, is_unread: bool) -> tuple[str, Rating]:
    """Return a state with its tone. An old fault stays in view, but old health is unknown. A lab simulates both."""
    _, tone = state
    if is_unread and tone is Rating.GOOD and not is_simulated():
        return tr("Unknown"), Rating.UNKNOWN
    return state


def read_ago_text(cluster: Cluster, part: LastKnown, now_ns: int) -> str:
    """Return when an old fact was read: `12 min ago`. A lab's clock says nothing about that, so it gets the date."""
    read = part.date
    now = cluster.calendar.moment(now_ns)
    if read is None:
        return tr("earlier")
    if is_simulated() or now is None:
        return tr("on {date} at {time}", date=format_date(read), time=f"{read:%H:%M}")
    age_seconds = (now - read.replace(tzinfo=None)).total_seconds()
    return tr("{age} ago", age=age_text(nanoseconds(age_seconds)))


def last_known_text(cluster: Cluster, part: LastKnown, now_ns: int) -> str:
    """Return `Hardware last read 12 min ago.`"""
    return tr("{fact} last read {ago}.", fact=last_known_caption(part), ago=read_ago_text(cluster, part, now_ns))


def last_known_caption(part: LastKnown) -> str:
    """Return what is old, such as `Hardware`."""
    return capitalized(last_known_fact(part).removeprefix("the "))
