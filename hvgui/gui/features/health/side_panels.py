"""The panels beside the findings: what has changed since the reading before, and what the answers rest on."""

from collections.abc import Sequence
from typing import NamedTuple

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QPushButton, QVBoxLayout, QWidget

from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.incident_text import MomentText, incident_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.exchange.reports.incident_clock import IncidentClock
from hvgui.gui.cards.panels import TOP, Panel
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind
from hvgui.gui.model.terms import clock_seconds, is_simulated
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.theme import tone_property
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, link_button, replace_widget, spring, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.requests.health.report import HealthSince

_DRAWINGS = {
    "vms": "circle-plus",
    "memory": "cpu",
    "storage": Kind.STORAGE.icon,
    "updates": "download",
    "moves": "arrows-exchange",
    "other": "adjustments",
}


class SidePanel(Panel):
    """A heading, lines that are replaced as a whole, and links."""

    asked = Signal(str, object)
    """Emitted with the name of a link, and what it is about or None."""

    def __init__(self, name: str, title: str, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName(name)
        self.heading = Label(title, self, role="heading")
        self.links: list[QPushButton] = []
        self._body = QWidget(self)
        self._column = vbox(self.heading, self._body, spring(), margins=(12, 9, 12, 8), spacing=9)
        self.setLayout(self._column)

    def _new_body(self) -> QVBoxLayout:
        self._body = replace_widget(self._column, self._body)
        self.links = []
        lines = vbox(margins=0, spacing=3)
        self._body.setLayout(lines)
        self._body.show()
        return lines

    def _link(self, text: str, name: str, subject: object = None) -> QPushButton:
        link = link_button(text, name, lambda: self.asked.emit(name, subject))
        keep_space(link)
        self.links.append(link)
        return link


class SincePanel(SidePanel):
    """What has changed in the real cluster."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("health since", "", parent)
        self._since: HealthSince | None = None

    def show_since(self, since: HealthSince | None) -> None:
        """Show the summary of the changes, or how to get one."""
        if since == self._since and self._body.layout() is not None:
            return
        self._since = since
        lines = self._new_body()
        lines.setSpacing(8)
        self.heading.setText(tr("Changes") if since is None else since.title)
        if since is None:
            about = tr("Read the cluster again later to see what has changed, and which findings are new.")
            lines.addWidget(WrappedLabel(about, tone=Ink.MUTED))
            add_layout(lines, hbox(self._link(tr("Add earlier readings..."), "readings"), spring()))
            return
        for line in since.lines:
            mark = ToneIcon(self._body, pixels=16)
            label = WrappedLabel(line.text)
            mark.show_tone(line.rating, _DRAWINGS.get(line.topic, ""))
            if line.topic == "findings":
                titles = [tr("New: {title}", title=title) for title in since.new]
                label.setToolTip("\n".join((*titles, *(tr("Gone: {title}", title=title) for title in since.gone))))
            add_layout(lines, hbox((mark, 0, TOP), (label, 1), spacing=8))
        if not since.lines:
            lines.addWidget(WrappedLabel(tr("Nothing has changed."), tone=Ink.MUTED))
        if is_simulated():
            add_layout(lines, hbox(self._link(tr("All changes"), "readings"), spring()))


class LatestOutagePanel(SidePanel):
    """The account of the latest outage. It's hidden if there is none."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("health outage", tr("Latest outage"), parent)
        self._outage: IncidentAccount | None = None
        lines = self._new_body()
        self.sentence = WrappedLabel("")
        lines.addWidget(self.sentence)
        add_layout(lines, hbox(self._link(tr("What happened"), "what happened"), spring()))
        self.hide()

    @property
    def key(self) -> str:
        """The key of the panel's incident."""
        if self._outage is None:
            return ""
        return self._outage.key

    def show_latest(self, cluster_view: ClusterView) -> None:
        """Show the latest outage up to the moment that the window shows."""
        outage = next(reversed(cluster_view.what_happened().outages), None)
        self.setVisible(outage is not None)
        if outage is None or outage is self._outage:
            return
        self._outage = outage
        moment: MomentText = clock_seconds
        if is_simulated() and cluster_view.incidents.log.outage is None:
            moment = IncidentClock(cluster_view.cluster.calendar).dated  # It's from the logs of the real cluster.
        self.sentence.setText(incident_sentence(outage, moment))


class BasisLine(NamedTuple):
    """One input of the answers, and where it comes from."""

    title: str
    source: str
    tone: Tone
    explanation: str
    link: str
    """The name of the line's link: `import notes`, `correct`, `inputs` or `basis`."""
    about: object = None


class BasisPanel(SidePanel):
    """What was read, measured, estimated, assumed or not checked. Each line leads to the details."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("health basis", tr("Data sources"), parent)
        self.lines: Sequence[BasisLine] = ()

    def show_lines(self, basis: Sequence[BasisLine]) -> None:
        """Show the inputs."""
        if basis == self.lines:
            return
        self.lines = basis
        lines = self._new_body()
        lines.setSpacing(0)
        # A cluster that wasn't read has no lines on its inputs.
        has_room = all(line.link == "basis" for line in basis)
        for line in basis:
            link = self._link(line.source, line.link, line.about)
            link.setProperty("tone", tone_property(line.tone))
            link.setToolTip(line.explanation)
            link.setAccessibleName(f"{line.title}: {line.source}")
            link.setAccessibleDescription(line.explanation)
            add_layout(lines, hbox(Label(line.title), spring(), link, spacing=4))
            if has_room and line.tone is not Rating.GOOD:
                phrases = WrappedLabel(
                    "\n".join(f"• {phrase}" for phrase in line.explanation.splitlines()), role="small"
                )
                add_layout(lines, hbox(phrases, margins=(0, 1, 0, 8)))
