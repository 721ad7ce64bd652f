"""Shows the pictures of one item of the row Afterward, below their buttons or their title."""

from collections.abc import Sequence
from functools import partial

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QPushButton, QSizePolicy, QWidget

from hvgui.cluster.results.margin_pictures import (
    FailoverPicture,
    MarginPicture,
    MissingPicture,
    Resource,
    SpacePicture,
    WeekPicture,
)
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.calendar import Calendar
from hvgui.gui.graphs.chart_parts.legend import Legend
from hvgui.gui.graphs.plotting.plot import LineStyle
from hvgui.gui.jobs.afterward.failover_table import FailoverTable
from hvgui.gui.jobs.afterward.space_chart import SpaceChart
from hvgui.gui.jobs.afterward.titles import JobSides, button_title, picture_title
from hvgui.gui.jobs.afterward.week_chart import WeekChart
from hvgui.gui.jobs.refusals.veil import Veil
from hvgui.gui.model.terms import local_ns
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ScrollArea, WrappedLabel, hbox, link_button, push_button, vbox

_SPACING = 4
_NO_HISTORY = "No history of its use was read, so it may fill sooner."
_ONLY_PRESENT = "No history of its use was read, so only its present use is known."
_ASSUMED_DISKS = "How each VM's load is divided among its disks is assumed."


class AfterwardView(QWidget):
    """One picture at a time. An item with several, such as processors and memory, gets a button for each."""

    live_graph_wanted = Signal()

    def __init__(self, parent: QWidget, back_text: str) -> None:
        super().__init__(parent)
        self.setObjectName("afterward picture")
        self.picture: MarginPicture | None = None
        """The one that is shown."""
        self._pictures: Sequence[MarginPicture] = ()
        self._resource: Resource | None = None
        """Stays selected while the form changes, even if another resource becomes the worst."""
        self._sides = JobSides("", "")
        self._calendar = Calendar()
        self._now_ns = 0
        self.buttons: dict[Resource, QPushButton] = {}
        for resource in (Resource.PROCESSORS, Resource.MEMORY, Resource.STORAGE_LOAD, Resource.SPACE):
            choose = partial(self._choose, resource)
            button = push_button(button_title(resource), f"afterward {resource.value}", choose, self)
            button.setCheckable(True)
            button.setAutoExclusive(True)
            self.buttons[resource] = button
        self.legend = Legend("", (), self)
        self.live_link = link_button(back_text, "live graph", self.live_graph_wanted.emit)
        self.live_link.setToolTip(tr("Closes this picture, and shows the job itself again."))
        self.week = WeekChart(self)
        self.space = SpaceChart(self)
        self.failover = FailoverTable()
        self._table_area = ScrollArea(self, scrolls_sideways=False)
        self._table_area.set_content(self.failover)
        self._table_area.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Ignored)
        self.message = WrappedLabel(parent=self, tone=Ink.MUTED, name="why no picture")
        self.message.setAlignment(Qt.AlignmentFlag.AlignCenter)
        # A label doesn't take the spare height, which would push the buttons down.
        self._message_area = QWidget(self)
        self._message_area.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self._message_area.setLayout(vbox(self.message, margins=0))
        self.note = WrappedLabel(parent=self, tone=Ink.MUTED, name="afterward note")
        self._bodies = (self.week, self.space, self._table_area, self._message_area)
        for chart in (self.week, self.space):
            chart.surroundings = self
        header = hbox(hbox(*self.buttons.values(), spacing=6), (self.legend, 1), self.live_link, spacing=12)
        bodies = ((body, 1) for body in self._bodies)
        self.setLayout(vbox(header, *bodies, self.note, margins=0, spacing=_SPACING))
        self.veil = Veil(self)
        self.show_message("")

    def show_pictures(
        self, pictures: Sequence[MarginPicture], sides: JobSides, calendar: Calendar, now_ns: int
    ) -> None:
        """Show the pictures of an item. The first is the one that its words are about."""
        if (pictures, sides, calendar) == (self._pictures, self._sides, self._calendar):
            return
        self._pictures = pictures
        self._sides = sides
        self._calendar = calendar
        self._now_ns = now_ns
        self._draw()

    def show_message(self, text: str) -> None:
        """Say why there is no picture."""
        self._pictures = ()
        self.picture = None
        self.message.setText(text)
        self._show_body(self._message_area, "")

    def forget_resource(self) -> None:
        """Begin with the first picture again, because an item was opened."""
        self._resource = None
        self._pictures = ()

    def _choose(self, resource: Resource) -> None:
        self._resource = resource
        self._draw()

    def _draw(self) -> None:
        chosen = (picture for picture in self._pictures if picture.resource is self._resource)
        picture = self.picture = next(chosen, self._pictures[0])
        self._resource = self._resource or picture.resource
        title = picture_title(picture)
        match picture:
            case WeekPicture():
                self.week.show_picture(picture, self._sides, self._calendar)
                self._show_body(self.week, title, self.week.lines, tr(_ASSUMED_DISKS) if picture.is_assumed else "")
            case SpacePicture():
                now = self._calendar.moment(local_ns(self._now_ns))
                self.space.show_picture(picture, self._sides, None if now is None else now.date())
                self._show_body(self.space, title, self.space.lines, _note_on(picture))
            case FailoverPicture():
                self.failover.show_picture(picture, self._sides)
                self._show_body(self._table_area, title)
            case MissingPicture():
                self.message.setText(picture.reason)
                self._show_body(self._message_area, title)

    def _show_body(self, body: QWidget, title: str, lines: tuple[LineStyle, ...] = (), note: str = "") -> None:
        resources = {picture.resource for picture in self._pictures}
        has_buttons = len(resources) > 1
        for resource, button in self.buttons.items():
            button.setVisible(has_buttons and resource in resources)
            if self.picture is not None and resource is self.picture.resource:
                button.setChecked(True)
        self.legend.restyle(title, lines)
        self.legend.show_title(not has_buttons)
        self.legend.show_figures([""] * len(lines))
        self.note.setText(note)
        self.note.setVisible(bool(note))
        for other in self._bodies:
            if other is not body:
                other.hide()
        body.show()


def _note_on(picture: SpacePicture) -> str:
    if picture.knows_all_growth:
        return ""
    return tr(_NO_HISTORY if picture.has_curve else _ONLY_PRESENT)
