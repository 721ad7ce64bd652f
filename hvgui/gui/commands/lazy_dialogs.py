"""Opens dialogs, whose modules are imported only when they are needed, and builds them in steps."""

import time
from collections.abc import Callable, Generator, Iterable, Iterator
from enum import Enum, auto
from typing import TYPE_CHECKING, Any, cast
from weakref import WeakSet

import msgspec
from PySide6.QtCore import QEvent, QObject, Qt
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QApplication, QDialog, QWidget

from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.scheduling.pacing import Pacing
from hvgui.gui.model.scheduling.precedence import RankedWork, clear_the_way
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext

SubjectOf = Callable[["CommandContext"], object]
"""Returns the object of a dialog from the selection, or None if it can't be opened."""
Steps = Generator[QWidget | None, None, Any]
"""Builds a dialog or its page and returns it. Between two steps, it yields the page or dialog that it has made so far,
if any. Only the first step may read the selection."""

OPENS_UNSEEN = "opens dialogs unseen"
"""While a window has this property, its new dialogs work as usual, but don't appear on the screen."""

_INPUT_EVENTS = frozenset({QEvent.Type.ShortcutOverride, QEvent.Type.KeyPress, QEvent.Type.MouseButtonPress})


class OpenMode(Enum):
    """How a dialog is opened."""

    OVER = auto()
    """Modal: the window waits for it."""
    BESIDE = auto()
    """Modeless: the main window can still be used."""
    ONCE = auto()
    """Modeless, with a single instance: an open dialog is brought to the front."""


class DialogOpener(msgspec.Struct, frozen=True):
    """The `run` function of a command that opens a dialog for the selected objects. See `opens`."""

    dialog: Callable[[], Callable[..., Any]]
    subjects: tuple[SubjectOf, ...]
    place: OpenMode

    def __call__(self, context: CommandContext) -> None:
        finish_assemblies()
        existing = None
        if self.place is OpenMode.ONCE:
            existing = context.parent.findChild(cast("type[QDialog]", self.dialog()))
        open_in_steps(context, existing or self._create(context), self.place)

    def _create(self, context: CommandContext) -> Any:
        arguments = [subject(context) for subject in self.subjects]
        if any(argument is None for argument in arguments):
            return None
        return self.dialog()(*arguments, context)


def built(source: Any) -> Any:
    """Return the result of `Steps` without waiting between them. Anything else is returned as it is."""
    try:
        while isinstance(source, Generator):
            next(source)
    except StopIteration as end:
        return end.value
    return source


def open_in_steps(context: CommandContext, source: Any, place: OpenMode, vms: Iterable[VmId] | None = None) -> None:
    """Open a dialog or a page, or what `Steps` return. `vms`: the VMs that it is about, if not the selected ones."""
    if source is not None:
        assembly = DialogAssembly(context, context.parent, context.vms() if vms is None else vms)
        assembly.can_escape = True
        assembly.begin(_opening(source, place, context.parent))


def _opening(source: Any, place: OpenMode, parent: QWidget) -> Steps:
    dialog = (yield from source) if isinstance(source, Generator) else source
    if dialog is None:
        return
    if not isinstance(dialog, QDialog):
        yield dialog
        dialog = dialog.in_dialog(parent)
    if not dialog.isVisible():
        yield dialog
        if hasattr(dialog, "fill_in"):
            yield from dialog.fill_in()
        if parent.property(OPENS_UNSEEN):
            dialog.setAttribute(Qt.WidgetAttribute.WA_DontShowOnScreen)
            dialog.show()
            return
    if place is OpenMode.OVER:
        dialog.open()
        return
    dialog.show()
    dialog.raise_()
    dialog.activateWindow()


class DialogAssembly(RankedWork):
    """Runs `Steps` in separate turns of the event loop, so that the window keeps moving.

    A key press or a click runs the remaining steps at once, so that input never meets a window whose dialog is yet to
    come.
    """

    can_escape = False
    """Whether Escape discards it instead, as it would close the dialog."""

    def __init__(self, context: CommandContext, parent: QWidget, vms: Iterable[VmId] = ()) -> None:
        """If one of the `vms` is deleted in the meantime, what was built is discarded."""
        super().__init__(parent)
        self._context = context
        self._vms = frozenset(vms)
        self._parts: list[QWidget] = []
        self._is_in_step = False
        self._slices = Slices("build a dialog", self, steps=1)

    @property
    def is_awaited(self) -> bool:
        """Whether the assembly has steps left."""
        return self in _UNFINISHED

    def begin(self, steps: Steps) -> None:
        """Run the first step, or all of them."""
        bridge = self._context.bridge
        finish_assemblies()
        clear_the_way()
        _UNFINISHED.add(self)
        self._slices.begin(self._run(steps))
        if bridge is None or not Pacing.is_on:
            self.finish()
        elif self._slices.is_busy:
            bridge.cluster_changed.connect(self._discard_if_vm_is_gone)
            bridge.world_replaced.connect(self._discard_if_vm_is_gone)

    def finish(self) -> None:
        """Run the remaining steps now."""
        if not self._is_in_step:
            self._slices.finish()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Finish before any input is handled."""
        if event.type() not in _INPUT_EVENTS or not self._slices.is_busy or self._is_in_step:
            return False
        if self.can_escape and isinstance(event, QKeyEvent) and event.key() == Qt.Key.Key_Escape:
            event.accept()
            self.discard()
            return True
        self.finish()
        return False

    def _run(self, steps: Steps) -> Iterator[None]:
        # All input passes through a window before it reaches a widget.
        for window in QApplication.topLevelWindows():
            window.installEventFilter(self)
        try:
            self._is_in_step = True
            for part in steps:
                if part is not None:
                    self._parts.append(part)
                self._is_in_step = False
                Pacing.stepped_at_seconds = time.thread_time()
                yield
                self._is_in_step = True
        except Exception:
            self.stop()
            raise
        Pacing.stepped_at_seconds = time.thread_time()
        self.stop()

    def _discard_if_vm_is_gone(self, _changes: object) -> None:
        if not self._vms <= self._context.cluster.vms.keys():
            self.discard()
            self._context.window.show_message(tr("Can't open the dialog because a VM is no longer in the cluster."))

    def discard(self) -> None:
        """Skip the remaining steps, and delete what was built."""
        parts = self._parts
        self.stop()
        for part in parts:
            if isinstance(part, QDialog):
                part.done(QDialog.DialogCode.Rejected)
            elif hasattr(part, "stop_work"):
                part.stop_work()
            part.deleteLater()

    def stop(self) -> None:
        """Skip the remaining steps."""
        _UNFINISHED.discard(self)
        self._vms = frozenset()
        self._parts = []
        self._slices.stop()
        self.deleteLater()


_UNFINISHED: WeakSet[DialogAssembly] = WeakSet()


def finish_assemblies() -> None:
    """Complete what is being built."""
    for assembly in tuple(_UNFINISHED):
        assembly.finish()


def discard_assemblies() -> None:
    """Discard what is being built, because its lab or the window closes."""
    for assembly in tuple(_UNFINISHED):
        assembly.discard()


def is_assembling() -> bool:
    """Return whether something is being built."""
    return bool(_UNFINISHED)


def opens(
    dialog: Callable[[], Callable[..., Any]], *subjects: SubjectOf, place: OpenMode = OpenMode.OVER
) -> DialogOpener:
    """Return a `run` function that opens a dialog: `opens(lambda: rename_vm, ...)`.

    The lambda keeps the import of the dialog lazy.
    """
    return DialogOpener(dialog, subjects, place)


def the_vm(context: CommandContext) -> VmId | None:
    """Return the selected VM."""
    return context.one_vm


def the_vms(context: CommandContext) -> tuple[VmId, ...] | None:
    """Return all selected VMs."""
    return context.vms() or None
