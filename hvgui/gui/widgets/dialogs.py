"""The base classes of dialogs and their pages, the row of buttons, and the confirmation dialog."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence

import shiboken6
from msgspec.structs import replace
from PySide6.QtCore import QEvent, QSize, Qt, Signal
from PySide6.QtGui import QPalette
from PySide6.QtWidgets import QCheckBox, QDialog, QFrame, QPushButton, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import Brief, Remark, brief_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.vm_lookup import namesakes_in
from hvgui.gui.commands.command import Command, CommandPlan, Planning, RequestOf, chosen
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.quorum import rated_consequences
from hvgui.gui.model.scheduling import Slices
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.screen_fit import STAYS_IN_VIEW
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import Part, WrappedLabel, hbox, push_button, vbox, with_name
from hvgui.requests.core.request import Request

_WIDTH, _HEIGHT = 80, 32

_NARROWEST, _NARROWEST_WITH_ASIDE = 480, 760

_CONFIRM_WIDTH = 520
_BESIDE_MAIN_BUTTON = 160
"""Pixels for Cancel and the margins."""
MAX_NAMED = 8
"""Further sentences are summarized."""

BAND_PROPERTY = "band for dialogs"
"""While the main window shows a followed cluster, it has a function here that gives a dialog the same band."""


class SecondaryWindow(QDialog):
    """Deletes itself when closed."""

    is_final = False
    """Whether the action can't be undone. If so, the dialog opens with the focus on Cancel."""
    is_about_cluster = True
    """Whether it gets the band of a followed cluster."""
    remembers_size = False
    """Whether it opens as large as it was closed. It then doesn't grow for that band, which would add up."""

    def __init__(self, parent: QWidget | None, name: str, *, can_maximize: bool = False) -> None:
        super().__init__(parent)
        self.setObjectName(name)
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self.setWindowFlag(Qt.WindowType.WindowMaximizeButtonHint, can_maximize)

    def setVisible(self, visible: bool) -> None:
        """Don't focus a button if there is nothing to fill in.

        Enter still presses the main button, but Space, which may be meant for the clock, does nothing.
        """
        if visible and self.is_about_cluster:
            self._add_band()
        super().setVisible(visible)
        focus, cancel = self.focusWidget(), self.findChild(QPushButton, "cancel")
        has_main = cancel is not None and not cancel.isDefault()
        if visible and has_main and isinstance(focus, QPushButton) and (focus.isDefault() or focus is cancel):
            (cancel if self.is_final and cancel is not None else self).setFocus()

    def _add_band(self) -> None:
        top: QWidget = self
        while (parent := top.parentWidget()) is not None:
            top = parent
        if (add_band := top.property(BAND_PROPERTY)) is not None:
            add_band(self)


class BottomRow(QFrame):
    """Enter presses the focused button, or else the main one. Read-only dialogs have only Close."""

    def __init__(self, dialog: QDialog, *, only_close: bool = False) -> None:
        super().__init__(dialog)
        self.setProperty(STAYS_IN_VIEW, True)
        self.reason = WrappedLabel(name="problems")
        self._row = hbox((self.reason, 1), margins=(16, 12, 16, 12), spacing=8)
        self.setLayout(self._row)
        self.cancel = self.add(tr("Close") if only_close else tr("Cancel"), "cancel", dialog.reject)
        self.main = self.cancel if only_close else self.add("", "apply")
        self.main.setDefault(True)

    def add(self, words: str, name: str, run: Callable[[], object] | None = None, *, left: bool = False) -> QPushButton:
        """Add a button at the right end, or a command at the left."""
        button = push_button(words, name, run, self)
        if left:
            self.put_left(button)
        else:
            button.setMinimumSize(_WIDTH, _HEIGHT)
            self._row.addWidget(button)
        return button

    def put_left(self, widget: QWidget) -> None:
        """Add a widget of the page at the left, such as an option to start the VM afterwards."""
        if isinstance(widget, QPushButton):
            widget.setMinimumSize(_WIDTH, _HEIGHT)
        self._row.insertWidget(self._row.indexOf(self.reason), widget)

    def set_main_button(self, words: str, reason: str, *, is_waiting: bool = False) -> None:
        """Set the main button's text and the reason why it is disabled. An empty reason enables it."""
        self.main.setText(words)
        self.main.setEnabled(not reason)
        self.main.setToolTip(reason)
        self.reason.setText(reason)
        # Not red: an incomplete form isn't an error. Invalid values are marked at their fields.
        set_tone(self.reason, "muted" if is_waiting else "")

    def hint(self, sentence: str) -> None:
        """Show a hint instead of the reason while the main button is enabled."""
        self.reason.setText(sentence)
        set_tone(self.reason, "muted")


def white_side(parent: QWidget, *parts: Part) -> QFrame:
    """Return the white side of a dialog, for its verdict and its pictures."""
    side = QFrame(parent)
    side.setProperty("role", "aside")
    side.setLayout(vbox(*parts, margins=(20, 16, 20, 16), spacing=10))
    return side


class Page(QWidget):
    """Subclasses add widgets to `column`, emit `changed` when the user changes something, and report errors."""

    changed = Signal()
    """Emitted when the values or the availability of the main button have changed."""

    def __init__(self, title: str, about: str, name: str) -> None:
        super().__init__()
        self.setObjectName(name)
        self.title, self.about = title, about
        self.next_text = tr("&Next")
        """The text of the main button, or empty if there is none."""
        self.cancel_text = tr("Cancel")
        """The text of the button that closes the dialog."""
        self.min_width = _NARROWEST
        """The minimum initial width of a dialog that shows this page."""
        self.column = vbox(spacing=10)
        self._sides = hbox((self.column, 1), margins=0, spacing=0)
        self.setLayout(self._sides)

    def put_aside(self, widget: QWidget, percent: int = 50) -> None:
        """Place a widget, such as a forecast, in a column at the right with this share of the width."""
        self._sides.setStretchFactor(self.column, 100 - percent)
        self._sides.addWidget(white_side(self, widget), percent)
        self.min_width = _NARROWEST_WITH_ASIDE

    def why_not(self) -> str:
        """Return why the main button is unavailable, or an empty string."""
        return ""

    @property
    def is_waiting(self) -> bool:
        """Whether the main button is disabled because the page is busy, not because of invalid input."""
        return False

    def is_wanted(self) -> bool:
        """Whether a wizard shows this page, given the previous choices."""
        return True

    def entered(self) -> None:
        """Called when the page is opened. Updates what depends on previous pages."""

    def pressed(self) -> bool:
        """Called when a dialog's main button was pressed. Return False to keep the dialog open."""
        return True

    def left(self) -> bool:
        """Called when the user closes the frame. Return False to complete something first."""
        return True

    def rest(self) -> None:
        """Called when the frame was closed. Stop all work."""

    def first_field(self) -> QWidget | None:
        """Return the field to focus, or None for the main button."""
        return None


class PageDialog(SecondaryWindow):
    """The page defines what the main button does, and whether the dialog closes."""

    def __init__(self, page: Page, parent: QWidget | None) -> None:
        super().__init__(parent, f"{page.objectName()} dialog")
        self.setWindowTitle(page.title)
        self.page = page
        self.buttons = BottomRow(self, only_close=not page.next_text)
        self.buttons.setProperty("role", "bottom row")
        page.column.setContentsMargins(24, 16, 24, 16)
        self.setLayout(vbox((page, 1), self.buttons, margins=0, spacing=0))
        if page.next_text:
            self.buttons.main.clicked.connect(self.accept)
        page.changed.connect(self.recheck)
        page.entered()
        self.recheck()
        self.resize(self.sizeHint().expandedTo(QSize(page.min_width, 0)))
        fit_on_screen(self)
        (page.first_field() or self.buttons.cancel).setFocus(Qt.FocusReason.TabFocusReason)

    def recheck(self) -> None:
        """Update whether the main button is available, and why not."""
        if self.page.next_text:
            self.buttons.set_main_button(self.page.next_text, self.page.why_not(), is_waiting=self.page.is_waiting)
        self.buttons.cancel.setText(self.page.cancel_text)

    def accept(self) -> None:
        """Let the page perform its action."""
        if self.page.pressed():
            super().accept()

    def reject(self) -> None:
        """Close the dialog, unless the page has to complete something first."""
        # A closing lab also calls this for a deleted dialog that Python still refers to. When the program ends, the
        # page may be deleted before its dialog is closed.
        if shiboken6.isValid(self) and (not shiboken6.isValid(self.page) or self.page.left()):
            super().reject()

    def done(self, result: int) -> None:
        """Stop all background work when the dialog closes."""
        if shiboken6.isValid(self.page):
            self.page.rest()
        super().done(result)


class ConfirmDialog(SecondaryWindow):
    """Modal but not blocking. It sends the requests itself when confirmed."""

    def __init__(self, command: Command, plan: CommandPlan, context: CommandContext, parent: QWidget) -> None:
        super().__init__(parent, "confirm")
        self.setProperty("command", command.id)
        self.setWindowTitle(_button_text(command))
        self.requests = tuple(request for request, _ in plan.going)
        self.context = context
        heading = WrappedLabel(self._question(command, plan), self, role="title")
        self.answer = self.make_answer(_remarks(context.cluster, plan))
        self.buttons = self._buttons(command, plan)
        self.buttons.setProperty("role", "bottom row")
        top = QFrame(self)
        top.setAutoFillBackground(True)
        top.setBackgroundRole(QPalette.ColorRole.Base)
        options = () if command.option is None else (self._option_box(command),)
        top.setLayout(vbox(heading, self.answer, *options, margins=(24, 18, 24, 14), spacing=12))
        self.setLayout(vbox((top, 1), self.buttons, margins=0, spacing=0))
        self.setMinimumWidth(max(_CONFIRM_WIDTH, self.buttons.main.sizeHint().width() + _BESIDE_MAIN_BUTTON))
        self.accepted.connect(self._send)
        # See OwnWindow.setVisible: with a label before the buttons, Qt would focus Cancel later.
        self.setFocus()

    def make_answer(self, known: Sequence[Remark]) -> AnswerView:
        """Return what stands below the question: the worst consequence as the sentence, and then the others."""
        answer = AnswerView(self, "consequences")
        _show_remarks(answer, known)
        return answer

    def _option_box(self, command: Command) -> QCheckBox:
        self._command, self._refs = command, chosen(command, self.context)
        self._planning = Slices("plan with an option", self)
        box = with_name(QCheckBox(tr(command.option[0] if command.option else ""), self), "confirm option")
        box.toggled.connect(self._take_option)
        return box

    def _take_option(self, is_selected: bool) -> None:
        option = self._command.option
        if request := option[1] if option is not None and is_selected else self._command.request:
            self.buttons.main.setEnabled(False)
            self._planning.begin(self._plan_again(request))

    def _plan_again(self, request: RequestOf) -> Iterator[None]:
        planning = Planning()
        yield from planning.steps(request, self.context.cluster, self._refs)
        self.requests = tuple(request for request, _ in planning.plan.going)
        _show_remarks(self.answer, _remarks(self.context.cluster, planning.plan))
        self.buttons.main.setEnabled(bool(self.requests))

    def event(self, event: QEvent) -> bool:
        """Keep the height that the text needs. Wrapped labels only know theirs once they have a width."""
        is_handled = super().event(event)
        if event.type() == QEvent.Type.LayoutRequest and self.isVisible() and self.hasHeightForWidth():
            self.resize(self.width(), self.heightForWidth(self.width()))
        return is_handled

    def _question(self, command: Command, plan: CommandPlan) -> str:
        if len(plan.going) == 1 and not plan.staying:
            return tr("{title}?", title=_unmistakable_title(self.context.cluster, plan.going[0][0]))
        objects = counted(len(plan.going), "{count} of the selected objects", "{count} of the selected objects")
        if not plan.staying:
            objects = counted(len(plan.going), "{count} object", "{count} objects")
        return tr("{title}: {objects}?", title=_button_text(command), objects=objects)

    def _buttons(self, command: Command, plan: CommandPlan) -> BottomRow:
        row = BottomRow(self)
        row.main.setObjectName("confirm go")
        row.main.setText(_button_text(command))
        row.main.setEnabled(bool(plan.going))
        row.main.clicked.connect(self.accept)
        return row

    def _send(self) -> None:
        self.context.submit(self.requests, starts_clock=True)


def _unmistakable_title(cluster: Cluster, request: Request) -> str:
    """Return the title of a request, with its VM named as in the tree."""
    labels = namesakes_in(cluster)
    vm = getattr(request, "vm", None)
    if vm is None or vm not in labels:
        return request.title(cluster)
    labeled = cluster.fork()
    labeled.put(replace(cluster.vms[vm], name=labels[vm]))
    return request.title(labeled)


def _show_remarks(answer: AnswerView, known: Sequence[Remark]) -> None:
    answer.show_brief(brief_of(known[0].text, known[0].rating, known[1:]) if known else Brief(""))
    answer.setVisible(bool(known))


def _remarks(cluster: Cluster, plan: CommandPlan) -> list[Remark]:
    """Return what is lost, the objects that are left out, and the warnings."""
    return [
        *rated_consequences(cluster, [request for request, _ in plan.going]),
        *_summed_up(str(problem) for _, problem in plan.staying),
        *_summed_up(str(problem) for problem in plan.warnings),
    ]


def _summed_up(sentences: Iterable[str]) -> list[Remark]:
    lines = list(dict.fromkeys(sentences))
    if len(lines) > MAX_NAMED:
        more = len(lines) - MAX_NAMED
        lines[MAX_NAMED:] = [counted(more, "There is {count} more like these.", "There are {count} more like these.")]
    return [Remark(Rating.WARNING, line) for line in lines]


def _button_text(command: Command) -> str:
    """Return the main button's text: the command's label without its trailing ellipsis."""
    return tr(command.title).removesuffix("...")
