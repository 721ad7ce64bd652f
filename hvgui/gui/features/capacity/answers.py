"""Keeps the answers of the Capacity tab up to date while it's shown. Time alone doesn't start a calculation."""

from concurrent.futures import Future
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.results.capacity import CapacityQuestion, CapacityReport, NewVmSize
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.style.translate import tr
from hvgui.requests.capacity_options import CapacityOption, NewVmsOption, NodesOption, OptionWish

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView

_AFTER_COMMAND_MS = 150
_AFTER_TIME_MS = 2_000


class CapacityAnswers(QObject):
    """Asks the lab for the report, then for the options, and then for one patch night after the other."""

    changed = Signal()

    def __init__(self, cluster_view: ClusterView, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = cluster_view.bridge
        self.question = CapacityQuestion()
        self.wishes: tuple[OptionWish, ...] = ()
        self.report: CapacityReport | None = None
        """The last report, which stays while a newer one is calculated."""
        self.options: tuple[CapacityOption, ...] = ()
        """Empty until they have been tried for the present report."""
        self.stopped = ""
        """Why the report or the options are missing, although nothing is being calculated."""
        self.is_canceled = False
        self._is_wanted = False
        self._report_query = LiveQuery(
            "ask for capacity",
            self._bridge,
            self,
            self._ask_for_report,
            debounce_ms=_AFTER_COMMAND_MS,
            depends_on=self._hardware,
        )
        self._report_query.outdated.connect(self._outdate_options)
        self._report_query.answered.connect(self._show_report)
        self._options_query = LiveQuery("ask for options", self._bridge, self, self._ask_for_options, debounce_ms=0)
        self._options_query.answered.connect(self._show_options)
        self._night_query = LiveQuery("ask for a night", self._bridge, self, self._ask_for_night, debounce_ms=0)
        self._night_query.answered.connect(self._show_night)
        for query in (self._report_query, self._options_query, self._night_query):
            query.began.connect(self.changed)
            query.failed.connect(self._show_failure)
        self._slow_timer = timer("look for changes of capacity", self, self._look_at_hardware)
        cluster_view.refreshed.connect(self._look_at_hardware_later)

    @property
    def is_outdated(self) -> bool:
        """Whether `report` is missing, or no longer answers the question for the lab as it is."""
        return not self._report_query.is_current

    @property
    def is_busy(self) -> bool:
        """Whether the report, the options or a patch night are on their way."""
        return self._is_waiting_for_rows or self._night_query.is_busy

    @property
    def has_pending_nights(self) -> bool:
        """Whether the patch night of an option is still missing."""
        return any(option.is_night_pending for option in self.options)

    @property
    def _is_waiting_for_rows(self) -> bool:
        return self._report_query.is_busy or self._options_query.is_busy

    @property
    def fraction(self) -> float:
        """The progress of the options, from 0 to 1."""
        if self._options_query.is_sent:
            return self._bridge.session.capacity_options_fraction or 0.0
        return 0.0

    def watch(self, *, is_wanted: bool) -> None:
        """Say whether the answers are on screen. What isn't shown isn't calculated."""
        self._is_wanted = is_wanted
        if is_wanted:
            self._report_query.look_for_change()
        self._report_query.watch(is_wanted=is_wanted)
        self._report_query.hurry()
        self._try_options_if_wanted()

    def choose(self, **choices: Any) -> None:
        """Change parts of the question."""
        self.set_question(replace(self.question, **choices))

    def set_question(self, question: CapacityQuestion) -> None:
        """Ask another question."""
        if question != self.question:
            self.question = question
            self.ask_again()

    def set_wishes(self, wishes: tuple[OptionWish, ...]) -> None:
        """Replace the user's own options."""
        self.wishes = tuple(dict.fromkeys(wishes))
        self.ask_again()

    def ask_again(self) -> None:
        """Start over."""
        self._report_query.outdate()

    def cancel(self) -> None:
        """Stop calculating until the user asks again or changes something."""
        self._report_query.cancel()
        self._options_query.cancel()
        self._night_query.cancel()
        self.stopped = tr("The calculation was canceled.")
        self.is_canceled = True
        self.changed.emit()

    def _hardware(self) -> object:
        """Return what changes the answers as the clock runs. Loads are left out: they change all the time."""
        cluster = self._bridge.cluster
        nodes = [(node.state, node.is_member, node.memory_bytes) for node in cluster.nodes.values()]
        sizes = [volume.size_bytes for volume in cluster.volumes.values()]
        return nodes, sizes, len(cluster.pool.drives), [vm.state.holds_memory for vm in cluster.vms.values()]

    def _look_at_hardware_later(self) -> None:
        if self._is_wanted and not self._slow_timer.isActive():
            self._slow_timer.start(_AFTER_TIME_MS)

    def _look_at_hardware(self) -> None:
        # A calculation in progress ends first. Otherwise a lab that keeps changing would never get an answer.
        if self._is_waiting_for_rows:
            self._look_at_hardware_later()
        elif self._is_wanted:
            self._report_query.look_for_change()

    def _is_gone(self, about: object) -> bool:
        """Return whether a question or a wish is about a VM or a node that the lab no longer has."""
        cluster = self._bridge.cluster
        if isinstance(about, NodesOption):
            return about.like is not None and about.like not in cluster.nodes
        like = about.like if isinstance(about, CapacityQuestion | NewVmsOption) else None
        return not isinstance(like, NewVmSize | None) and like not in cluster.vms

    def _ask_for_report(self) -> Future[CapacityReport]:
        if self._is_gone(self.question):
            self.question = replace(self.question, like=None)
        return self._bridge.session.capacity(self.question)

    def _show_report(self, report: CapacityReport) -> None:
        self.report = report
        self._try_options_if_wanted()
        self.changed.emit()

    def _try_options_if_wanted(self) -> None:
        self._options_query.watch(is_wanted=self._is_wanted and not self.is_outdated)
        self._night_query.watch(is_wanted=self._is_wanted and self.has_pending_nights)

    def _outdate_options(self) -> None:
        self.options = ()
        self._try_options_if_wanted()
        self._options_query.ask()
        self.stopped = ""
        self.changed.emit()

    def _ask_for_options(self) -> Future[tuple[CapacityOption, ...]]:
        self.wishes = tuple(wish for wish in self.wishes if not self._is_gone(wish))
        return self._bridge.session.capacity_options(self._answered_question, self.wishes)

    @property
    def _answered_question(self) -> CapacityQuestion:
        """The question with the defaults that the report has filled in."""
        return self.question if self.report is None else self.report.question

    def _show_options(self, options: tuple[CapacityOption, ...]) -> None:
        self.options = options
        self._night_query.watch(is_wanted=False)
        self._night_query.ask()
        self._try_options_if_wanted()
        self.changed.emit()

    def _ask_for_night(self) -> Future[CapacityOption]:
        pending = [row for row in self.options if row.is_night_pending]
        # A row without any figures is missed more than a night.
        row = next((row for row in pending if row.is_untried), pending[0])
        return self._bridge.session.finished_option(self._answered_question, row)

    def _show_night(self, row: CapacityOption) -> None:
        self._show_options(tuple(row if old.wish == row.wish else old for old in self.options))

    def _show_failure(self, why: str) -> None:
        self.stopped = tr("No answer: {why}.", why=why)
        self.is_canceled = False
        self.changed.emit()
