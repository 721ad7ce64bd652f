"""Stops the page or dialog that has raised an error, so that it doesn't raise it again at every refresh."""

from typing import TYPE_CHECKING

from PySide6.QtCore import QMetaMethod, QObject, Qt
from PySide6.QtWidgets import QApplication, QDialog, QWidget
from shiboken6 import isValid

from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import push_button
from hvgui.gui.widgets.error_overlay import ErrorOverlay, is_part_of

if TYPE_CHECKING:
    from hvgui.gui.shell.error_handling import UncaughtError
    from hvgui.gui.shell.main_window import MainWindow


def stop_source_of(error: UncaughtError, window: MainWindow) -> None:
    """Stop the tab, status line or dialog whose code has raised the error. The tree, the clock and the menus go on."""
    sources = [source for source in error.sources if isValid(source)]
    for source in sources:
        dialog = _dialog_with(source)
        if dialog is None:
            continue
        # A dialog holds the user's input, which a single failed click mustn't cost.
        if error.is_repeated:
            _disconnect_from_updates(source, dialog, window)
            _cover(dialog, window)
        return
    if window.panes is None:
        return
    status_line = window.panes.page.status_line
    if any(is_part_of(source, status_line) for source in sources):
        status_line.stop_after_error()
    window.panes.details.stop_tab_with(sources)


def _dialog_with(source: QObject) -> QDialog | None:
    """Return the innermost open dialog that an object belongs to."""
    dialogs = [top for top in QApplication.topLevelWidgets() if isinstance(top, QDialog) and top.isVisible()]
    owners = [dialog for dialog in dialogs if is_part_of(source, dialog)]
    for owner in owners:
        if all(is_part_of(owner, other) for other in owners):
            return owner
    return None


def _disconnect_from_updates(receiver: QObject, dialog: QDialog, window: MainWindow) -> None:
    """Disconnect the receiver from the lab, and from the dialog's timers and models."""
    senders = [child for child in dialog.findChildren(QObject) if not child.isWidgetType()]
    if window.panes is not None:
        view = window.panes.cluster_view
        senders += [view, view.bridge, view.health]
    for sender in senders:
        meta = sender.metaObject()
        for number in range(meta.methodCount()):
            method = meta.method(number)
            # `destroyed` closes dialogs with their lab.
            if method.methodType() is QMetaMethod.MethodType.Signal and method.name() != b"destroyed":
                QObject.disconnect(sender, method, receiver, QMetaMethod())


def _cover(dialog: QDialog, window: MainWindow) -> None:
    children = dialog.findChildren(QWidget, options=Qt.FindChildOption.FindDirectChildrenOnly)
    if any(isinstance(child, ErrorOverlay) for child in children):
        return
    for child in children:
        if not child.isWindow():
            # Neither Enter nor a shortcut may start a job on an answer that is out of date.
            child.setEnabled(False)
            child.hide()
    sentence = tr("This dialog has stopped because of an error in hvgui. What you have already started goes on.")
    close = push_button(tr("Close"), "close stopped dialog", lambda: dialog.done(QDialog.DialogCode.Rejected))
    report = push_button(tr("Problem report..."), "problem report", window.services.show_report)
    ErrorOverlay(sentence, (close, report), dialog).setFocus()
