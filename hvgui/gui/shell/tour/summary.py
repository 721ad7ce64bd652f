"""The tour's last page: the idea of each chapter, and what to try next."""

from collections.abc import Callable
from functools import partial

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.panels import PageBackground, Panel
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.shell.tour.chapters import CHAPTERS
from hvgui.gui.shell.tour.steps import Chapter
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, Part, WrappedLabel, grid_layout, hbox, link_button, spring, vbox
from hvgui.gui.widgets.dialogs import BottomRow, SecondaryWindow

_COLUMNS = 3
_WIDTH, _HEIGHT = 1040, 660
_GAP = 8
_ARTICLE_TOPIC = "the-article"


class TourSummary(SecondaryWindow):
    """A card for each chapter, above a card for each thing to try."""

    chosen = Signal(object)
    """Emitted with a chapter that is to be repeated."""

    is_about_cluster = False

    def __init__(self, context: CommandContext) -> None:
        super().__init__(context.parent, "tour summary", can_maximize=True)
        self.setWindowTitle(tr("Tour of Hyper-V"))
        self._context = context
        page = PageBackground(self)
        ideas_title = Label(tr("The twelve ideas"), page, role="title")
        next_title = Label(tr("What to try next"), page, role="title")
        parts = (ideas_title, (self._idea_cards(page), 4), next_title, (self._suggestion_cards(page), 1))
        page.setLayout(vbox(*parts, margins=(16, 12, 16, 12), spacing=_GAP))
        buttons = BottomRow(self, only_close=True)
        buttons.setProperty("role", "bottom row")
        self.setLayout(vbox((page, 1), buttons, margins=0, spacing=0))
        scale = text_scale(self)
        self.resize(round(_WIDTH * scale), round(_HEIGHT * scale))

    def _idea_cards(self, page: QWidget) -> QWidget:
        holder = QWidget(page)
        grid = grid_layout(holder, across=_GAP, down=_GAP)
        for place, chapter in enumerate(CHAPTERS):
            number = Label(str(place + 1), holder, role="strong", tone=Ink.MUTED)
            link = link_button(tr(chapter.title), f"repeat chapter {place + 1}", partial(self._choose, chapter))
            link.setToolTip(tr("Repeats this chapter."))
            row, column = divmod(place, _COLUMNS)
            grid.addWidget(_card(holder, tr(chapter.idea), number, link), row, column)
            grid.setColumnStretch(column, 1)
        return holder

    def _suggestion_cards(self, page: QWidget) -> QWidget:
        window = self._context.window
        suggestions: tuple[tuple[str, str, str, Callable[[], None]], ...] = (
            (
                "try create lab",
                tr("Create a modern lab..."),
                tr("Repeat a migration with a newer release, more nodes and a faster network."),
                partial(window.run_command, "file.create-lab"),
            ),
            (
                "try read cluster",
                tr("Read your own cluster..."),
                tr("Rehearse a change in a copy of your cluster or host, and see whose clients notice."),
                partial(window.run_command, "file.read-cluster"),
            ),
            (
                "try guide",
                tr("Read the tour in the guide"),
                tr("The guide has a picture of each idea, and lists what has changed since 2009."),
                partial(window.read_guide, _ARTICLE_TOPIC, ""),
            ),
        )
        holder = QWidget(page)
        row = hbox(margins=0, spacing=_GAP)
        for name, title, sentence, run in suggestions:
            row.addWidget(_card(holder, sentence, link_button(title, name, run)), 1)
        holder.setLayout(row)
        return holder

    def _choose(self, chapter: Chapter) -> None:
        self.chosen.emit(chapter)


def _card(parent: QWidget, sentence: str, *heading: Part) -> Panel:
    card = Panel(parent)
    label = WrappedLabel(sentence, card, role="lead")
    label.setAlignment(Qt.AlignmentFlag.AlignTop)
    card.setLayout(vbox(hbox(*heading, spring(), spacing=6), label, spring(), margins=(12, 8, 12, 6), spacing=2))
    return card
