"""The words in the tour's column: the list of chapters, or one chapter with its steps."""

from functools import partial

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QFrame, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.shell.tour.chapters import CHAPTERS
from hvgui.gui.shell.tour.steps import Chapter
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.theme import set_role, set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, Spacer, WrappedLabel, grid_layout, hbox, link_button, show_first, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon


class ContentsPage(QWidget):
    """What the tour opens and ends on."""

    chosen = Signal(object)
    """Emitted with a chapter."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        title = WrappedLabel(tr("Tour of Hyper-V"), self, role="title")
        about = tr("What Windows Server 2008 R2 brought, in about 23 minutes. The button below does every step.")
        chapters = QWidget(self)
        grid = grid_layout(chapters, across=6, down=6)
        grid.setColumnStretch(1, 1)
        for number, chapter in enumerate(CHAPTERS, start=1):
            link = link_button(tr(chapter.title), f"tour chapter {number}", partial(self._choose, chapter))
            link.setToolTip(tr(chapter.idea))
            keep_space(link)
            grid.addWidget(Label(str(number), chapters, tone=Ink.MUTED), number, 0, Qt.AlignmentFlag.AlignRight)
            grid.addWidget(link, number, 1, Qt.AlignmentFlag.AlignLeft)
        self.setLayout(vbox(title, WrappedLabel(about, self, role="lead"), Spacer(6), chapters, margins=0, spacing=8))

    def _choose(self, chapter: Chapter) -> None:
        self.chosen.emit(chapter)


class _StepRow(QFrame):
    """A step's title. The present step is a card, with its caption and its note."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.sign = ToneIcon(self, pixels=16)
        self.title = WrappedLabel(parent=self)
        self.caption = WrappedLabel(parent=self, role="lead", name="tour caption")
        self.note = WrappedLabel(parent=self, role="strong", tone=Ink.ACCENT, name="tour note")
        heading = hbox((self.sign, 0, Qt.AlignmentFlag.AlignTop), (self.title, 1), spacing=6)
        self.setLayout(vbox(heading, self.caption, self.note, margins=8, spacing=6))

    def show_step(self, title: str, *, is_done: bool, is_present: bool) -> None:
        self.title.setText(title)
        set_role(self, "card" if is_present else "")
        set_role(self.title, "strong" if is_present else "")
        set_tone(self.title, None if is_present else Ink.MUTED)
        if is_present:
            self.sign.show_tone(Ink.ACCENT, "filled-player-play")
        elif is_done:
            self.sign.show_tone(Rating.GOOD)
        else:
            self.sign.show_tone(Ink.MUTED, "circle")

    def show_words(self, caption: str, note: str) -> None:
        for label, text in ((self.caption, caption), (self.note, note)):
            label.setText(text)
            label.setVisible(bool(text))


class ChapterPage(QWidget):
    """A chapter's idea above its steps."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._title = WrappedLabel(parent=self, role="title", name="tour title")
        self._idea = WrappedLabel(parent=self, role="lead", name="tour idea")
        self.rows = [_StepRow(self) for _ in range(max(len(chapter.steps) for chapter in CHAPTERS))]
        self.setLayout(vbox(self._title, Spacer(8), self._idea, Spacer(14), *self.rows, margins=0, spacing=0))

    def show_chapter(self, chapter: Chapter, step_number: int, caption: str, note: str) -> None:
        """Show a chapter at one of its steps."""
        self._title.setText(tr(chapter.title))
        self._idea.setText(tr(chapter.idea))
        show_first(self.rows, len(chapter.steps))
        for number, step in enumerate(chapter.steps):
            row = self.rows[number]
            row.show_step(tr(step.title), is_done=number < step_number, is_present=number == step_number)
            if number == step_number:
                row.show_words(caption, note)
            else:
                row.show_words("", "")
