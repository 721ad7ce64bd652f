"""Compares the effect of the same failure on each release of Windows Server."""

from concurrent.futures import Future

from PySide6.QtWidgets import QLabel, QWidget

from hvgui.cluster.records.failover import ResiliencySettings
from hvgui.cluster.releases.profiles import TEST_LAB
from hvgui.cluster.results.brief import WHY, Brief, Detail, Figure, sentences_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.results.what_if import Interruptions, Mishap, MishapQuestion, ReleaseCourse
from hvgui.cluster.values.assumed_marker import BOOT_NOTE
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.painted.bar_chart import BarChart, BarStyle, ChartBar
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.live_query import LiveQuery, no_answer
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    Explanation,
    WrappedLabel,
    progress_bar,
    spring,
    vbox,
    with_name,
)
from hvgui.gui.widgets.form_dialog import AnswerPage
from hvgui.gui.widgets.forms.choices import Choice, ChoiceBox

_POLL_MS = 200

_BARS = BarStyle(46, 26, label_width=110, min_width=480, min_height=7 * 46)
_WHY_RELEASES_DIFFER = {
    Mishap.NODE_FAILS: (
        "From 2016 on, a node that stops responding is isolated for four minutes by default, before its virtual "
        "machines start on other nodes."
    ),
    Mishap.NODE_CUT_OFF: (
        "From 2016 on, virtual machines are paused while their node is isolated, and continue when it is back. "
        "In earlier releases, they are restarted on other nodes."
    ),
    Mishap.STORAGE_FAILS: (
        "From 2016 on, virtual machines wait up to 30 minutes for their disks by default. "
        "In earlier releases, they fail after a minute and are restarted."
    ),
    Mishap.NODE_DRAINED: (
        "From 2012 R2 on, a drain moves low-priority virtual machines by quick migration by default. "
        "Others are live migrated."
    ),
}


class ReleaseComparison(AnswerPage):
    """Shows how long one failure interrupts VMs on each release. Selecting another failure simulates again."""

    def __init__(self, bridge: Bridge, node: NodeId) -> None:
        picture = QWidget()
        super().__init__("", "release comparison", (), picture)
        self._bridge = bridge
        self._node = node
        name = bridge.cluster.nodes[node].name
        self.choice = with_name(ChoiceBox(_choices(name), Mishap.NODE_FAILS), "mishap", tr("What happens"))
        profile = bridge.cluster.profile
        self._own_release = "2008 R2" if profile.name == TEST_LAB else profile.title
        self.bars = BarChart("release bars", tr("Interruption by release"), _BARS, self)
        self.reason = WrappedLabel("", picture, name="release reason", tone=Ink.MUTED)
        self.bar = progress_bar(self)
        self._poll_timer = timer("release progress", self, self._poll_progress, _POLL_MS, repeats=True)
        self._query = LiveQuery("compare releases", bridge, self, self._ask)
        self._query.answered.connect(self._on_answer)
        self._query.failed.connect(self._on_failure)
        self.choice.currentIndexChanged.connect(self.ask)
        about = Explanation(
            tr(
                "Simulates the same failure with this cluster on each release. The bars show how long virtual machines "
                "are interrupted. The cluster itself isn't affected."
            )
        )
        label = QLabel(tr("&What happens"), self)
        label.setBuddy(self.choice)
        self.add_rows((label, self.choice, about))
        picture.setLayout(vbox(self.bar, self.bars, self.reason, spring(), margins=0, spacing=12))
        self.ask()

    def ask(self) -> None:
        """Simulate what is selected."""
        self.bar.setRange(0, 0)
        self.bar.show()
        self._poll_timer.start()
        # Results for another failure would be mistaken for this one's.
        self.bars.show_bars(())
        self.reason.setText("")
        self.answer.show_sentence(tr("Simulating it on each release..."))
        self._query.ask_once()

    def _ask(self) -> Future[tuple[ReleaseCourse, ...]]:
        return self._bridge.session.on_each_release(MishapQuestion(self.choice.chosen, self._node))

    def _poll_progress(self) -> None:
        fraction = self._bridge.session.releases_fraction
        if fraction:
            self.bar.setRange(0, 100)
            self.bar.setValue(round(100 * fraction))

    def _hide_progress(self) -> None:
        self._poll_timer.stop()
        self.bar.hide()

    def _on_answer(self, results: tuple[ReleaseCourse, ...]) -> None:
        self._hide_progress()
        self.bars.show_bars(release_bars(results, self._own_release))
        self.bars.show()
        moment = tr("Based on the state at {moment} on the lab's clock.", moment=clock_text(self._query.asked_ns))
        others = ""
        if self._bridge.cluster.resiliency != ResiliencySettings():
            others = tr("This cluster has custom compute resiliency settings.")
        self.answer.show_brief(release_answer(results, self._own_release, self.choice.chosen))
        self.reason.setText(f"{others} {moment} {tr(BOOT_NOTE)}".strip())

    def _on_failure(self, why: str) -> None:
        self._hide_progress()
        self.bars.hide()
        self.answer.show_sentence(no_answer(why), Rating.WARNING)

    def stop_work(self) -> None:
        self._poll_timer.stop()
        self._query.cancel()


def _choices(node: str) -> tuple[Choice[Mishap], ...]:
    return (
        Choice(Mishap.NODE_FAILS, tr("{node} loses power", node=node)),
        Choice(Mishap.NODE_CUT_OFF, tr("{node} loses all cluster networks for one minute", node=node)),
        Choice(Mishap.STORAGE_FAILS, tr("The storage fails for 90 seconds")),
        Choice(Mishap.NODE_DRAINED, tr("{node} is drained", node=node)),
    )


def release_answer(results: tuple[ReleaseCourse, ...], own_release: str, mishap: Mishap) -> Brief:
    """Return the longest downtime on the cluster's own release, beside that of the release that differs most."""
    own = next((course for course in results if course.release == own_release), results[-1])
    own_seconds = own.interruptions.longest_seconds
    other = max(reversed(results), key=lambda course: abs(course.interruptions.longest_seconds - own_seconds))
    own_figure = _downtime_figure(own)
    other_figure = _downtime_figure(other)
    reason, *others = sentences_of(tr(_WHY_RELEASES_DIFFER[mishap]))
    details = (Detail(WHY, (reason, *others)),) if others else ()
    if all(course.interruptions.still_down for course in results):
        count = Figure(f"{len(own.interruptions.still_down):,}", tr("offline on {release}", release=own.release))
        return Brief(tr("VMs stay offline on every release"), Rating.IN_PROGRESS, figures=(count,))
    if all(_downtime_figure(course).value == own_figure.value for course in results):
        headline = tr("The longest downtime is the same on every release")
        return Brief(headline, Rating.IN_PROGRESS, figures=(own_figure,))
    is_shorter = other.interruptions.longest_seconds < own_seconds
    template = "VMs would be back sooner on {release}" if is_shorter else "VMs would be down longer on {release}"
    headline = tr(template, release=other.release)
    figures = (own_figure, other_figure)
    return Brief(headline, Rating.IN_PROGRESS, details=details, outcome=reason, figures=figures)


def _downtime_figure(course: ReleaseCourse) -> Figure:
    label = tr("down on {release}", release=course.release)
    if course.interruptions.still_down:
        return Figure(tr("Offline"), tr("on {release}", release=course.release), Rating.BAD)
    return Figure(format_seconds(course.interruptions.longest_seconds), label)


def release_bars(results: tuple[ReleaseCourse, ...], own_release: str) -> list[ChartBar]:
    """Return one row per release. The cluster's own release is bold."""
    ended = (course.interruptions for course in results if not course.interruptions.still_down)
    longest = max((interruptions.longest_seconds for interruptions in ended), default=0.0) or 1.0
    return [
        ChartBar(
            course.release,
            longest if course.interruptions.still_down else course.interruptions.longest_seconds,
            interruptions_text(course.interruptions, course.without_network_count),
            longest,
            Rating.BAD if course.interruptions.still_down else ColorRole.MAIN,
            is_bold=course.release == own_release,
        )
        for course in results
    ]


def interruptions_text(interruptions: Interruptions, without_network_count: int = 0) -> str:
    """Return the text of a release's bar."""
    count = interruptions.count
    if not count and without_network_count:
        return counted(without_network_count, "one VM has no network", "{count} VMs have no network")
    if not count:
        return tr("no interruption")
    if down := len(interruptions.still_down):
        # Their time is only how long the trial has waited for them.
        if count == 1:
            return tr("one VM, which stays offline")
        return counted(down, "{all} VMs, {count} stays offline", "{all} VMs, {count} stay offline", all=count)
    longest = format_seconds(interruptions.longest_seconds)
    return counted(count, "{longest}, one VM", "{longest}, {count} VMs", longest=longest)
