"""The tour's column at the left of the window. Dialogs open beside it, and its one button never moves."""

from functools import partial

from PySide6.QtWidgets import QFrame, QMenu, QToolButton, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.panels import ShareBar
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.shell.start_page import SHOWN_IN_SAMPLES
from hvgui.gui.shell.tour.chapters import CHAPTERS
from hvgui.gui.shell.tour.keys import NEXT_KEY, NextButton, TourKeys
from hvgui.gui.shell.tour.pages import ChapterPage, ContentsPage
from hvgui.gui.shell.tour.prerequisites import MissingObjectError
from hvgui.gui.shell.tour.presenter import TourPresenter
from hvgui.gui.shell.tour.steps import Chapter, TourStep
from hvgui.gui.style import screen_fit
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.icons import icon
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.settings import remembered_flag
from hvgui.gui.style.theme import set_role, set_tone, text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    Label,
    ScrollArea,
    WrappedLabel,
    enable_unless,
    hbox,
    link_button,
    spring,
    vbox,
    with_name,
)
from hvgui.gui.widgets.icon_widgets import tool_button

_WIDTH = 260
_FULL_SHARE_OF_SCREEN = 0.9
"""A window that is at least this wide and this tall needn't be maximized."""
_MAX_SHARE_OF_SCREEN = 0.26
_ALL_STEPS = [step for chapter in CHAPTERS for step in chapter.steps]


class TourPanel(QFrame):
    """Shows where the presenter is, and what it does next."""

    def __init__(self, context: CommandContext, lab_pages: QWidget, parent: QWidget) -> None:
        """`lab_pages`: the part of the window beside the column."""
        super().__init__(parent)
        with_name(self, "tour", tr("Tour of Hyper-V"))
        self.setProperty("role", "column")
        self._context = context
        self._lab_pages = lab_pages
        self.is_wanted = False
        """Whether the user has asked for the tour, which then shows even if suggestions are turned off."""
        self.presenter: TourPresenter | None = None
        self._has_maximized = False
        self._add_parts()
        self.hide()

    def _add_parts(self) -> None:
        self.chooser = with_name(QToolButton(self), "tour chapters")
        self.chooser.setProperty("role", "command")
        self.chooser.setProperty("drops", True)
        self.chooser.setPopupMode(QToolButton.ToolButtonPopupMode.InstantPopup)
        self._menu = QMenu(self.chooser)
        self._menu.aboutToShow.connect(self._list_chapters)
        self.chooser.setMenu(self._menu)
        close = tool_button("x", tr("Close the tour. The Help menu opens it again."), "close tour", self._dismiss)
        self._progress = ShareBar(self)

        pages = QWidget(self)
        self._contents = ContentsPage(pages)
        self._contents.chosen.connect(self._choose)
        self._chapter_page = ChapterPage(pages)
        pages.setLayout(vbox(self._contents, self._chapter_page, spring(), margins=(0, 6, 0, 0)))
        self.words = ScrollArea(self, scrolls_sideways=False)
        self.words.set_content(pages)
        self.words.verticalScrollBar().rangeChanged.connect(self._scroll_to_step)

        self.remark = WrappedLabel(parent=self, name="tour remark")
        self.button = NextButton(self)
        self.button.clicked.connect(self._do_next)
        self.back = link_button(tr("Back"), "tour back", self._go_back)
        again = link_button(tr("Start over"), "tour start over", self._context.window.start_over)
        keep_space(self.chooser, close, self.button, self.back, again)
        self._keys = TourKeys(self.button, self.back, self._is_of_tour)

        top = hbox(self.chooser, spring(), close)
        key = Label(tr("or Page Down"), self, tone=Ink.MUTED)
        key.setToolTip(tr("Page Down or {key} does the next step, and Page Up goes back.", key=NEXT_KEY))
        bottom = hbox(key, spring(), self.back, again, spacing=14)
        parts = (top, self._progress, (self.words, 1), self.remark, self.button, bottom)
        self.setLayout(vbox(*parts, margins=(12, 8, 12, 8), spacing=8))

    def begin(self) -> None:
        """Show the tour in the lab that is open, unless the user has turned suggestions off."""
        if not self._context.has_lab or not (self.is_wanted or remembered_flag(SHOWN_IN_SAMPLES, True)):
            return
        if self.presenter is None:
            self.presenter = TourPresenter(self._context, self._lab_pages, self)
            self.presenter.changed.connect(self._refresh)
            self.presenter.step_begun.connect(self._make_room)
            self.presenter.step_shown.connect(self._keys.reach_through_menu)
        elif self.isHidden():
            self.presenter.resume()
        self.show()
        self.redraw()

    def end(self) -> None:
        """Forget the lab, which is being closed."""
        self._leave()
        if self.presenter is not None:
            self.presenter.stage.delete_export()
            self.presenter.deleteLater()
            self.presenter = None

    def redraw(self) -> None:
        """Follow the size of text."""
        max_width = _MAX_SHARE_OF_SCREEN * screen_fit.screen_area(self).width()
        self.setFixedWidth(round(min(_WIDTH * text_scale(self), max_width)))
        self._refresh()

    def _dismiss(self) -> None:
        self.is_wanted = False
        self._leave()

    def _leave(self) -> None:
        self.hide()
        self._context.window.set_tree_aside(is_aside=False)
        if self.presenter is not None:
            self.presenter.suspend()
        if self._has_maximized and self.window().isMaximized():
            self.window().showNormal()
        self._has_maximized = False

    # What the user does

    def _is_of_tour(self, window: QWidget) -> bool:
        """Between tours, Page Down in a dialog that the user has opened mustn't begin the tour and close it."""
        presenter = self.presenter
        if presenter is None or presenter.chapter is not None:
            return True
        return window is self.window() or window is presenter.stage.dialog

    def _do_next(self) -> None:
        presenter = self.presenter
        if presenter is None:
            return
        if presenter.stage.dialog is not None:
            presenter.stage.dialog.raise_()  # On macOS, the click has brought the main window to the front.
        if (run := presenter.next_thing().run) is not None:
            run()

    def _go_back(self) -> None:
        if self.presenter is not None:
            self.presenter.go_back()

    def _choose(self, chapter: Chapter, _is_checked: bool = False) -> None:
        if self.presenter is not None:
            self.presenter.show_chapter(chapter)

    def _list_chapters(self) -> None:
        if self.presenter is None:
            return
        self._menu.clear()
        for number, chapter in enumerate(CHAPTERS, start=1):
            action = self._menu.addAction(escape_mnemonic(f"{number}  {tr(chapter.title)}"))
            action.triggered.connect(partial(self._choose, chapter))
            if chapter in self.presenter.seen_chapters:
                action.setIcon(icon("circle-check", Rating.GOOD))
            if chapter is self.presenter.chapter:
                self._menu.setDefaultAction(action)

    # What is shown

    def _make_room(self) -> None:
        window = self.window()
        is_as_large_as_it_gets = self._has_maximized or window.isMaximized() or window.isFullScreen()
        full_size = screen_fit.screen_area(window).size() * _FULL_SHARE_OF_SCREEN
        has_room_to_spare = window.width() < full_size.width() or window.height() < full_size.height()
        if has_room_to_spare and not is_as_large_as_it_gets:
            self._has_maximized = True
            window.showMaximized()

    def _scroll_to_step(self, *_: object) -> None:
        if self.presenter is not None and self.presenter.chapter is not None:
            self.words.ensureWidgetVisible(self._chapter_page.rows[self.presenter.step_number], 0, 0)

    def _refresh(self) -> None:
        presenter = self.presenter
        if self.isHidden() or presenter is None:
            return
        self._show_place(presenter)
        next_thing = presenter.next_thing()
        # It stays enabled while it waits, or it would lose the keyboard.
        self.button.setText(escape_mnemonic(next_thing.label))
        set_role(self.button, "" if next_thing.run is None else "main")
        self.remark.setText(next_thing.remark)
        set_tone(self.remark, Rating.WARNING if next_thing.is_trouble else Ink.MUTED)
        why_not = self._context.past_reason
        enable_unless(self._contents, why_not)
        enable_unless(self.chooser, why_not, tr("Go to any chapter. They work in any order."))
        enable_unless(self.back, why_not, tr("Undoes this step, and shows how the previous one ended (Page Up)."))

    def _show_place(self, presenter: TourPresenter) -> None:
        chapter = presenter.chapter
        step = presenter.step
        self._contents.setVisible(chapter is None)
        for part in (self._chapter_page, self._progress, self.chooser):
            part.setVisible(chapter is not None)
        self.back.setVisible(chapter is not None or presenter.is_finished)
        if chapter is None or step is None:
            return
        self.chooser.setText(tr("Chapter {number} of {all}", number=CHAPTERS.index(chapter) + 1, all=len(CHAPTERS)))
        self._progress.show_share((_ALL_STEPS.index(step) + 1) / len(_ALL_STEPS), Ink.ACCENT)
        caption = note = ""
        if presenter.is_step_shown:
            caption = tr(step.caption)
            note = self._note_on(step)
        self._chapter_page.show_chapter(chapter, presenter.step_number, caption, note)
        self.button.setAccessibleDescription(caption)

    def _note_on(self, step: TourStep) -> str:
        if step.note is None:
            return ""
        try:
            return step.note(self._context.cluster)
        except MissingObjectError as missing:
            return str(missing)
