"""The Health tab of the cluster, and the badge beside its title."""

from typing import TYPE_CHECKING, NamedTuple

from PySide6.QtCore import QRectF, Qt, Signal
from PySide6.QtGui import QFocusEvent, QPaintEvent, QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.gui.cards.card_style import CENTER, box
from hvgui.gui.cards.panels import PageBackground
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.painting import semibold, smooth_painter
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import FontSizedWidget, vbox
from hvgui.requests.health.report import HealthReport
lazy from hvgui.gui.features.health.page import HealthPage

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.features.health.vote_diagram import VoteDiagram
    from hvgui.gui.model.cluster_view import ClusterView

_MAX_COUNT = 99


class HealthTab(PageBackground):
    """The Health tab. It builds its page when it's first shown, so that a lab opens without waiting for it."""

    command_wanted = Signal(str)
    """See HealthPage.command_wanted."""
    chosen = Signal(object)
    """Forwarded from the diagram of the votes, like the next two signals."""
    opened = Signal(object)
    menu_wanted = Signal(object)

    def __init__(self, context: CommandContext, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("health")
        self.setAccessibleName(tr("Health"))
        self._context = context
        self.cluster_view = cluster_view
        self._page: HealthPage | None = None
        # Qt wouldn't activate a layout that is only set while the tab is being shown.
        self._column = vbox(margins=0)
        self.setLayout(self._column)

    @staticmethod
    def shown_for(context: CommandContext) -> HealthPage:
        """Select the cluster, open its Health tab, and return the page."""
        context.window.show_tab(Ref(Kind.CLUSTER), "health")
        # The tab of a lab that was just closed may not be deleted yet.
        tabs = context.parent.window().findChildren(HealthTab)
        return next(tab for tab in tabs if tab.cluster_view is context.cluster_view).page

    @property
    def page(self) -> HealthPage:
        """The tab's page, which is built on first use."""
        if self._page is None:
            self._page = HealthPage(self._context, self.cluster_view, self)
            self._page.command_wanted.connect(self.command_wanted)
            self._page.votes_built.connect(self._forward_selection)
            self._column.addWidget(self._page)
        return self._page

    def _forward_selection(self, diagram: VoteDiagram) -> None:
        diagram.chosen.connect(self.chosen)
        diagram.opened.connect(self.opened)
        diagram.menu_wanted.connect(self.menu_wanted)

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        if self._page is not None and self.isVisible():
            self._page.refresh()

    def showEvent(self, event: QShowEvent) -> None:
        """Show the page."""
        super().showEvent(event)
        self.page.show()

    def focusInEvent(self, event: QFocusEvent) -> None:
        """Pass the focus on to the part that is shown."""
        self.page.first_stop.setFocus(event.reason())


class BadgeLook(NamedTuple):
    """What the badge shows. Without a number, there is none."""

    number: int = 0
    tone: Rating = Rating.GOOD
    is_only_in_lab: bool = False


def badge_of(report: HealthReport | None) -> BadgeLook:
    """Return the number of the most serious findings. Those that are gone only in the lab count if it has none left."""
    if report is None:
        return BadgeLook()
    for severity in (HealthSeverity.CRITICAL, HealthSeverity.WARNING):
        if count := report.count(severity):
            return BadgeLook(count, severity.rating)
        if count := sum(finding.severity is severity for finding in report.only_in_lab):
            return BadgeLook(count, severity.rating, is_only_in_lab=True)
    return BadgeLook()


class HealthBadge(FontSizedWidget):
    """A number in a colored circle. The circle is hollow for findings that are gone only in the lab."""

    def __init__(self, look: BadgeLook, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("health badge")
        self.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)
        self.look = look
        self.count = look.number
        self.tone = look.tone
        self._text = str(self.count) if self.count <= _MAX_COUNT else f"{_MAX_COUNT}+"
        self.fit_to_font()

    def fit_to_font(self) -> None:
        height = self.fontMetrics().height()  # Any higher, and it would make all tabs higher.
        self.setFixedSize(max(height, self.fontMetrics().horizontalAdvance(self._text) + 9) + 4, height)

    def paintEvent(self, event: QPaintEvent) -> None:
        font = semibold(self.font())
        font.setPointSizeF(self.fontInfo().pointSizeF() * 0.88)
        pill = QRectF(0, 0, self.width() - 4, self.height())
        color = colors().of(self.tone)
        with smooth_painter(self) as painter:
            if self.look.is_only_in_lab:
                box(painter, pill, self.height() / 2, None, color)
            else:
                box(painter, pill, self.height() / 2, color)
                painter.setPen(colors().on_accent)
            painter.setFont(font)
            painter.drawText(pill, CENTER, self._text)
