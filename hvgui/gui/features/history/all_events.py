"""The tab All events: Windows' events if its logs were read, and those of the lab or of a followed cluster's polls."""

from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QRadioButton, QWidget

from hvgui.gui.cards.panels import PageBackground, Panel
from hvgui.gui.features.history.event_log import EventArea
from hvgui.gui.features.history.event_model import EventModel
from hvgui.gui.features.history.incidents.windows_events import WindowsEventList
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.panel_list import PanelList
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.widgets.controls import hbox, spring, vbox, with_name


class AllEventsPage(PageBackground):
    """Shows one of the two lists at a time, because their clocks and columns differ."""

    def __init__(self, view: ClusterView, model: EventModel, parent: QWidget) -> None:
        super().__init__(parent)
        self._view = view
        self._choice = QWidget(self)
        self.of_windows = with_name(QRadioButton(tr("Windows' logs"), self._choice), "events of windows")
        self.of_windows.setChecked(True)
        self.of_hvgui = with_name(QRadioButton(self._choice), "events of hvgui")
        self._choice.setLayout(hbox(self.of_windows, self.of_hvgui, spring(), margins=(16, 0, 16, 8), spacing=16))
        self.windows_events = WindowsEventList(view, self)
        self._area_page = QWidget(self)
        panel = Panel(self._area_page)
        self.area = EventArea(view.bridge, panel, model, PanelList)
        panel.setLayout(vbox(self.area, margins=4))
        self._area_page.setLayout(vbox(panel, margins=(16, 0, 16, 12)))
        self.setLayout(vbox(self._choice, (self.windows_events, 1), (self._area_page, 1), margins=0, spacing=0))
        self.of_windows.toggled.connect(self._arrange)
        view.happened_changed.connect(self._arrange_if_shown)
        self._arrange()

    @property
    def table(self) -> TableView:
        """The list that is shown."""
        if self._area_page.isHidden():
            return self.windows_events.table
        return self.area.pane.view

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.area.dress()
        self.windows_events.redraw()

    def showEvent(self, event: QShowEvent) -> None:
        super().showEvent(event)
        self._arrange()

    def _arrange_if_shown(self) -> None:
        if self.isVisible():
            self._arrange()

    def _arrange(self) -> None:
        has_logs = self._view.bridge.account.has_windows_logs()
        shows_logs = has_logs and self.of_windows.isChecked()
        is_lab = self._view.bridge.following is None
        self.of_hvgui.setText(tr("Simulated in this lab" if is_lab else "Seen in the polls"))
        self._choice.setVisible(has_logs)
        self.windows_events.setVisible(shows_logs)
        self._area_page.setVisible(not shows_logs)
        self.setFocusProxy(self.table)
