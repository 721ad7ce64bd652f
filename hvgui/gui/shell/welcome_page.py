"""The start page: try a sample, bring your own cluster, or continue with a recent lab."""

from __future__ import annotations

from functools import partial

from PySide6.QtCore import QEvent, QObject, Qt, Signal, SignalInstance
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import (
    QCheckBox,
    QFrame,
    QGridLayout,
    QHBoxLayout,
    QLabel,
    QListWidget,
    QListWidgetItem,
    QPushButton,
    QScrollArea,
    QSizePolicy,
    QWidget,
)

from hvgui import __version__
from hvgui.exchange.samples import sample_infos
from hvgui.gui.kit.boxes import called, hbox, spring, vbox
from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.soon import soon
from hvgui.gui.kit.wrapped_label import Label, WrappedLabel
from hvgui.gui.look.settings import remember, remembered_flag
from hvgui.gui.look.translate import tr
from hvgui.gui.shell.program_icon import program_picture
from hvgui.gui.shell.recent_labs import RecentLab, recent_labs
from hvgui.gui.shell.start_cards import OfferCard, RecentRow, SampleCard
from hvgui.gui.shell.try_strip import SHOWN_IN_SAMPLES

SHOWN_AT_START = "welcome/at start"
"""The setting for whether hvgui starts with this page or with the last lab."""
_TO_TRY = {
    "todays-business": "Migrate a VM, fail a node, undo it.",
    "article-lab": "A video plays on while its server moves.",
    "small-business": "See why a busy database is hard to move.",
    "todays-maximum": "Drain one node of 64.",
    "r2-maximum": "Ask what happens if any two nodes fail.",
}
"""The samples in the order of their cards."""
_COLUMNS, _GAP, _LOGO = 3, 16, 52
_WIDTH_IN_LINES = 70


class WelcomePage(QScrollArea):
    """Samples come first. Their pictures are drawn after the page has been painted."""

    open_wanted = Signal()
    """Emitted to select a file."""
    create_wanted = Signal()
    """Emitted to create a lab."""
    cluster_wanted = Signal()
    """Emitted to read a real cluster."""
    table_wanted = Signal()
    """Emitted to plan a cluster for the VMs of a table."""
    sample_wanted = Signal(str)
    """Emitted with the name of the sample to open."""
    recent_wanted = Signal(str)
    """Emitted with the path of a recent file."""
    guide_wanted = Signal()
    news_wanted = Signal()

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("welcome page")
        self.setWidgetResizable(True)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self._fill = soon("welcome page", self, self._load_sample)
        self._column = QWidget(self)
        self._column.setMaximumWidth(_WIDTH_IN_LINES * self.fontMetrics().height())
        parts = (self._heading(), self._samples(), self._own_and_recent(), self._foot())
        self._column.setLayout(vbox(*parts, margins=0, spacing=24))
        inside = QWidget(self)
        middle = hbox(spring(), (self._column, 1000), spring())
        inside.setLayout(vbox(spring(2), middle, spring(3), margins=(20, 12, 20, 12)))
        self.setWidget(inside)
        self._column.installEventFilter(self)

    def showEvent(self, event: QShowEvent) -> None:
        """List the recent labs. Enter opens the first sample."""
        super().showEvent(event)
        self._list_recent()
        self._suggests.setChecked(remembered_flag(SHOWN_IN_SAMPLES, True))
        self.cards[0].setFocus()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Load samples only when their cards have been painted."""
        if event.type() is QEvent.Type.Paint and watched is self._column and self._unloaded() is not None:
            self._fill.start()
        return super().eventFilter(watched, event)

    def rest(self) -> None:
        """Stop work while hidden."""
        self._fill.stop()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self._column.update()

    # Layout

    def _heading(self) -> QHBoxLayout:
        logo = QLabel(self)
        logo.setPixmap(program_picture(_LOGO))
        title = Label("hvgui", self, role="program")
        about = Label(tr("Rehearse on a simulated Hyper-V cluster. Your servers aren't affected."), self, role="muted")
        return hbox(logo, vbox(title, about, spacing=2), spring(), spacing=12)

    def _samples(self) -> QGridLayout:
        grid = _grid()
        grid.addWidget(Label(tr("Try a sample"), self, role="section"), 0, 0)
        order = {name: number for number, name in enumerate(_TO_TRY)}
        infos = sorted(sample_infos(), key=lambda one: order.get(one.name, len(order)))
        self.cards = tuple(SampleCard(one, tr(_TO_TRY.get(one.name, one.description)), self) for one in infos)
        for number, card in enumerate(self.cards):
            grid.addWidget(card, 1 + number // _COLUMNS, number % _COLUMNS)
            card.setHidden(number >= _COLUMNS)
            card.clicked.connect(self._begin_sample)
        self._more = self._link(tr("More samples"), "welcome more")
        self._more.clicked.connect(self._toggle_more)
        grid.addWidget(self._more, grid.rowCount(), 0, Qt.AlignmentFlag.AlignLeft)
        return grid

    def _own_and_recent(self) -> QGridLayout:
        grid = _grid()
        grid.addWidget(Label(tr("Bring your own"), self, role="section"), 0, 0)
        offers: tuple[tuple[str, str, str, str, SignalInstance], ...] = (
            (tr("Read a cluster"), tr("With PowerShell. Nothing is changed."), "read", "download", self.cluster_wanted),
            (tr("Size a cluster"), tr("From RVTools or a list of VMs"), "table", "columns-3", self.table_wanted),
            (tr("Build a lab"), tr("Select nodes, storage and release"), "create", "sitemap", self.create_wanted),
            (tr("Open a file"), tr("A lab, an inventory or a table"), "open", "folder-open", self.open_wanted),
        )
        for number, (title, about, name, drawing, signal) in enumerate(offers):
            card = OfferCard(title, about, f"welcome {name}", drawing, self)
            card.clicked.connect(signal)
            grid.addWidget(card, 1 + number // 2, number % 2)
        grid.addWidget(Label(tr("Continue"), self, role="section"), 0, 2)
        grid.addWidget(self._recent(), 1, 2, 2, 1)
        return grid

    def _recent(self) -> QFrame:
        card = QFrame(self)
        card.setProperty("role", "card")
        card.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Ignored)
        self._list = called(QListWidget(card), "welcome recent", tr("Recent labs and inventories"))
        self._list.setStyleSheet("QListWidget { border: none; background: transparent; }")
        self._list.setItemDelegate(RecentRow(self._list))
        self._list.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self._list.itemActivated.connect(self._open_recent)
        self._list.itemClicked.connect(self._open_recent)
        self._none = WrappedLabel(tr("Labs are saved automatically, and will be listed here."), card, role="muted")
        self._none.setAlignment(Qt.AlignmentFlag.AlignCenter)
        self._none.setMargin(20)
        card.setLayout(vbox(self._none, self._list, margins=4))
        return card

    def _foot(self) -> QHBoxLayout:
        guide = self._link(tr("User guide"), "welcome guide")
        guide.clicked.connect(self.guide_wanted)
        news = self._link(tr("What's new in {version}", version=__version__), "welcome news")
        news.clicked.connect(self.news_wanted)
        self._suggests = self._option(tr("Suggest things to try in samples"), "welcome suggests", SHOWN_IN_SAMPLES)
        at_start = self._option(tr("Show this page at startup"), "welcome at start", SHOWN_AT_START)
        at_start.setToolTip(tr("Otherwise, hvgui opens the last lab."))
        return hbox(guide, news, spring(), self._suggests, at_start, spacing=20)

    def _link(self, words: str, name: str) -> QPushButton:
        button = push_button(words, name, parent=self)
        button.setProperty("role", "link")
        button.setCursor(Qt.CursorShape.PointingHandCursor)
        return button

    def _option(self, words: str, name: str, setting: str) -> QCheckBox:
        option = called(QCheckBox(words, self), name)
        option.setChecked(remembered_flag(setting, True))
        option.toggled.connect(partial(remember, setting))
        return option

    # Contents

    def _unloaded(self) -> SampleCard | None:
        return next((card for card in self.cards if card.isVisible() and not card.nodes), None)

    def _load_sample(self) -> None:
        """Load one sample per turn of the event loop."""
        card = self._unloaded()
        if card is not None:
            card.load()
            self._fill.start()

    def _toggle_more(self) -> None:
        shows = self.cards[-1].isHidden()
        for card in self.cards[_COLUMNS:]:
            card.setVisible(shows)
        self._more.setText(tr("Fewer samples") if shows else tr("More samples"))

    def _list_recent(self) -> None:
        self._list.clear()
        for lab in recent_labs():
            self._list.addItem(_row(lab))
        self._none.setHidden(bool(self._list.count()))
        self._list.setHidden(not self._list.count())

    def _begin_sample(self) -> None:
        card = self.sender()
        if isinstance(card, SampleCard):
            self.sample_wanted.emit(card.sample)

    def _open_recent(self, item: QListWidgetItem) -> None:
        if item.flags() & Qt.ItemFlag.ItemIsEnabled:
            self.recent_wanted.emit(item.data(Qt.ItemDataRole.UserRole))


def _grid() -> QGridLayout:
    grid = QGridLayout()
    grid.setHorizontalSpacing(_GAP)
    grid.setVerticalSpacing(10)
    for column in range(_COLUMNS):
        grid.setColumnStretch(column, 1)
    return grid


def _row(lab: RecentLab) -> QListWidgetItem:
    """Return the row of a file with its name, size and time. Files that no longer exist are gray."""
    about = f"{lab.size}, {lab.when}" if lab.size else lab.when
    item = QListWidgetItem(f"{lab.name}\n{about if lab.when else tr('No longer exists')}")
    item.setData(Qt.ItemDataRole.UserRole, lab.path)
    item.setToolTip(lab.path)
    if not lab.when:
        item.setFlags(item.flags() & ~Qt.ItemFlag.ItemIsEnabled)
        item.setToolTip(tr("{path} no longer exists.", path=lab.path))
    return item
