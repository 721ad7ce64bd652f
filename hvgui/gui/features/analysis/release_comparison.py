"""Compares the effect of the same failure on each release of Windows Server."""

from __future__ import annotations

from concurrent.futures import Future

from PySide6.QtCore import QTimer
from PySide6.QtWidgets import QLabel, QProgressBar, QWidget

from hvgui.cluster.records.failover import ResiliencySettings
from hvgui.cluster.releases.profiles import TEST_LAB
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import Interruptions, Mishap, MishapQuestion, ReleaseCourse
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.graphs.bar_chart import BarChart, BarStyle, ChartBar
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.live_query import LiveQuery, no_answer
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    WrappedLabel,
    spring,
    vbox,
    with_name,
)
from hvgui.gui.widgets.form_dialog import AnswerPage
from hvgui.gui.widgets.forms.choices import Choice, ChoiceBox

_LOOK_MS = 200

_BARS = BarStyle(34, 16, label_width=110, min_width=480, min_height=7 * 34)


class ReleaseComparison(AnswerPage):
    """Simulates again whenever a different scenario is selected."""

    def __init__(self, bridge: Bridge, node: NodeId) -> None:
        picture = QWidget()
        super().__init__("", "release comparison", (), picture)
        self._bridge, self._node = bridge, node
        name = bridge.cluster.nodes[node].name
        self.choice = with_name(ChoiceBox(_choices(name), Mishap.NODE_FAILS), "mishap", tr("What happens"))
        own = bridge.cluster.profile
        self._own = "2008 R2" if own.name == TEST_LAB else own.title
        self.bars = BarChart("release bars", tr("Interruption by release"), _BARS, self)
        self.reason = WrappedLabel("", picture, name="release reason", role="muted")
        self.bar = with_name(QProgressBar(self), "progress", tr("Progress"))
        self.bar.setRange(0, 0)
        self.bar.setTextVisible(False)
        self._look = QTimer(self)
        self._look.setObjectName("release progress")
        self._look.setInterval(_LOOK_MS)
        self._look.timeout.connect(self._poll_progress)
        self.asker = LiveQuery("compare releases", bridge, self, self._ask)
        self.asker.answered.connect(self._answered)
        self.asker.failed.connect(self._failed)
        self.choice.currentIndexChanged.connect(self.ask)
        about = WrappedLabel(
            tr(
                "Simulates the same failure with this cluster on each release. The bars show how long virtual machines "
                "are interrupted. The cluster itself isn't affected."
            ),
            self,
            role="muted",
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
        self._look.start()
        # Results for another failure would be mistaken for this one's.
        self.bars.show_bars(())
        self.reason.setText("")
        self.answer.show_sentence(tr("Simulating it on each release..."))
        self.asker.ask_once()

    def _ask(self) -> Future[tuple[ReleaseCourse, ...]]:
        return self._bridge.session.on_each_release(MishapQuestion(self.choice.chosen, self._node))

    def _poll_progress(self) -> None:
        fraction = self._bridge.session.releases_fraction
        if fraction:
            self.bar.setRange(0, 100)
            self.bar.setValue(round(100 * fraction))

    def _ended(self) -> None:
        self._look.stop()
        self.bar.hide()

    def _answered(self, results: tuple[ReleaseCourse, ...]) -> None:
        self._ended()
        self.bars.show_bars(release_bars(results, self._own))
        self.bars.show()
        moment = tr("Based on the state at {moment} on the lab's clock.", moment=clock_text(self.asker.asked_ns))
        others = ""
        if self._bridge.cluster.resiliency != ResiliencySettings():
            others = tr("This cluster has custom compute resiliency settings.")
        self.answer.show_sentence(_reason(self.choice.chosen), Rating.IN_PROGRESS)
        self.reason.setText(f"{others} {moment}".strip())

    def _failed(self, why: str) -> None:
        self._ended()
        self.bars.hide()
        self.answer.show_sentence(no_answer(why), Rating.WARNING)

    def rest(self) -> None:
        self._look.stop()
        self.asker.cancel()


def _choices(node: str) -> tuple[Choice[Mishap], ...]:
    return (
        Choice(Mishap.NODE_FAILS, tr("{node} loses power", node=node)),
        Choice(Mishap.NODE_CUT_OFF, tr("{node} loses all cluster networks for one minute", node=node)),
        Choice(Mishap.STORAGE_FAILS, tr("The storage fails for 90 seconds")),
        Choice(Mishap.NODE_DRAINED, tr("{node} is drained", node=node)),
    )


def _reason(mishap: Mishap) -> str:
    """Return why the releases differ."""
    reasons = {
        Mishap.NODE_FAILS: tr(
            "From 2016 on, a node that stops responding is isolated for four minutes by default, before its virtual "
            "machines start on other nodes."
        ),
        Mishap.NODE_CUT_OFF: tr(
            "From 2016 on, virtual machines are paused while their node is isolated, and continue when it is back. "
            "In earlier releases, they are restarted on other nodes."
        ),
        Mishap.STORAGE_FAILS: tr(
            "From 2016 on, virtual machines wait up to 30 minutes for their disks by default. "
            "In earlier releases, they fail after a minute and are restarted."
        ),
        Mishap.NODE_DRAINED: tr(
            "From 2012 R2 on, a drain moves low-priority virtual machines by quick migration by default. "
            "Others are live migrated."
        ),
    }
    return reasons[mishap]


def release_bars(results: tuple[ReleaseCourse, ...], own: str) -> list[ChartBar]:
    """Return one row per release. The cluster's own release is bold."""
    longest = max((one.interruptions.longest_seconds for one in results), default=0.0)
    return [
        ChartBar(
            one.release,
            one.interruptions.longest_seconds,
            interruptions_text(one.interruptions),
            longest,
            is_bold=one.release == own,
        )
        for one in results
    ]


def interruptions_text(found: Interruptions) -> str:
    """Return the text of a release's bar."""
    if not found.count:
        return tr("no interruption")
    longest, down = format_seconds(found.longest_seconds), len(found.still_down)
    if found.count == 1:
        return (
            tr("{longest}, one VM, which stays offline", longest=longest)
            if down
            else tr("{longest}, one VM", longest=longest)
        )
    if not down:
        return tr("{longest}, {count} VMs", longest=longest, count=found.count)
    one, many = "{longest}, {count} VMs, 1 stays offline", "{longest}, {count} VMs, {down} stay offline"
    return tr(one if down == 1 else many, longest=longest, count=found.count, down=down)
