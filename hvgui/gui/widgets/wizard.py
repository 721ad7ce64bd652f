"""The frame of a wizard."""

from __future__ import annotations

from collections.abc import Sequence

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QStackedWidget, QWidget

from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, spring, vbox
from hvgui.gui.widgets.dialogs import BottomRow, Page, SecondaryWindow
from hvgui.gui.widgets.step_list import ListedStep, StepList, StepState

_STEPS_WIDTH = 180


class Wizard(SecondaryWindow):
    """Goes through its pages and skips those that aren't needed. The last page's button completes it."""

    def __init__(self, title: str, name: str, parent: QWidget | None) -> None:
        super().__init__(parent, name)
        self.setWindowTitle(title)
        self._pages: tuple[Page, ...] = ()
        self._stack = QStackedWidget(self)
        self.heading, self.about = Label(role="title"), WrappedLabel(role="muted")
        self._buttons = BottomRow(self)
        self.next, self.cancel, self.why = self._buttons.main, self._buttons.cancel, self._buttons.reason
        self.back = self._buttons.add(tr("&Back"), "back", self.go_back, left=True)
        self.next.clicked.connect(self.go_on)
        self._buttons.setProperty("role", "bottom row")
        self.steps = StepList(self, is_compact=True)
        self.steps.setFixedWidth(round(_STEPS_WIDTH * text_scale(self)))
        side = vbox(self.steps, spring(), margins=(12, 16, 0, 16))
        form = vbox(self.heading, self.about, (self._stack, 1), margins=(20, 16, 20, 14), spacing=10)
        upper = hbox(side, (form, 1), margins=0, spacing=0)
        self.setLayout(vbox((upper, 1), self._buttons, margins=0, spacing=0))

    def begin(self, pages: Sequence[Page]) -> None:
        """Add the pages and show the first one."""
        self._pages = tuple(pages)
        for page in self._pages:
            self._stack.addWidget(page)
            page.changed.connect(self.recheck)
        fit_on_screen(self)
        self._show(self._pages[0])

    @property
    def page(self) -> Page:
        """The current page."""
        return self._pages[self._stack.currentIndex()]

    def go_on(self) -> None:
        """Go to the next page, or complete the wizard on the last one."""
        if self.page.why_not():
            return
        following = [page for page in self._pages[self._stack.currentIndex() + 1 :] if page.is_wanted()]
        if following:
            self._show(following[0])
        else:
            self.accept()

    def skip_to(self, page: Page) -> None:
        """Go to another page. Those in between keep their values."""
        self._show(page)

    def go_back(self) -> None:
        """Go to the previous page."""
        before = [page for page in self._pages[: self._stack.currentIndex()] if page.is_wanted()]
        if before:
            self._show(before[-1])

    def reject(self) -> None:
        """Close the wizard, unless the page has to complete something first."""
        if not self._pages or self.page.left():
            super().reject()

    def done(self, result: int) -> None:
        """Stop all background work when the wizard closes."""
        for page in self._pages:
            page.rest()
        super().done(result)

    def recheck(self) -> None:
        """Update whether Next and Back are available, and why not."""
        page = self.page
        reason = page.why_not()
        self._buttons.set_main_button(page.next_text, reason, is_waiting=page.is_waiting)
        if not reason and self.cancel.hasFocus():
            # The wizard skipped to this page because no other one was needed.
            self.next.setFocus()
        first = not any(one.is_wanted() for one in self._pages[: self._stack.currentIndex()])
        self.back.setEnabled(not first)
        self.back.setToolTip(tr("This is the first step.") if first else "")
        self._mark()

    def _show(self, page: Page) -> None:
        self._stack.setCurrentWidget(page)
        page.entered()
        self.heading.setText(page.title)
        self.about.setText(page.about)
        self.about.setVisible(bool(page.about))
        page.setAccessibleName(page.title)
        self.recheck()
        (page.first_field() or self.next).setFocus(Qt.FocusReason.TabFocusReason)

    def _mark(self) -> None:
        """List the steps that are needed, with a check mark for those before the current one."""
        pages = [page for page in self._pages if page.is_wanted() or page is self.page]
        here = pages.index(self.page)
        states = [StepState.DONE] * here + [StepState.CURRENT] + [StepState.PENDING] * (len(pages) - here - 1)
        steps = (ListedStep(page.title, "", None, state) for page, state in zip(pages, states, strict=True))
        self.steps.show_steps(tuple(steps))
