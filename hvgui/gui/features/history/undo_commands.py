"""Commands for undo, redo, the timeline and branches."""

from hvgui.gui.commands.command import EDIT_MENU, TIME_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens
from hvgui.gui.style.translate import tr
lazy from hvgui.gui.features.history.branch_dialogs import BranchesDialog, open_create_branch


def _no_lab(context: CommandContext) -> str:
    return "" if context.past is not None else tr("No lab is open.")


def _title_of_undo(context: CommandContext) -> str | None:
    timeline = context.past and context.past.timeline
    return timeline.undo_title if timeline else None


def _title_of_redo(context: CommandContext) -> str | None:
    timeline = context.past and context.past.timeline
    return timeline.redo_title if timeline else None


def _undo_title(context: CommandContext) -> str:
    title = _title_of_undo(context)
    return tr("Undo {what}", what=title) if title else tr("Undo")


def _redo_title(context: CommandContext) -> str:
    title = _title_of_redo(context)
    return tr("Redo {what}", what=title) if title else tr("Redo")


def _nothing_to_undo(context: CommandContext) -> str:
    if _title_of_undo(context):
        return ""
    return _no_lab(context) or tr("There is nothing to undo.")


def _nothing_to_redo(context: CommandContext) -> str:
    if _title_of_redo(context):
        return ""
    return _no_lab(context) or tr("There is nothing to redo.")


def _undo(context: CommandContext) -> None:
    if context.past is not None:
        context.past.undo()


def _redo(context: CommandContext) -> None:
    if context.past is not None:
        context.past.redo()


def _not_looking(context: CommandContext) -> str:
    if context.past is None:
        return _no_lab(context)
    if context.past.is_looking:
        return ""
    return tr("You are in the present. Drag the handle on the timeline to look at the past.")


def _why_no_branch(context: CommandContext) -> str:
    reason = _not_looking(context)
    if reason or context.bridge is None or not context.bridge.session.is_read_only:
        return reason
    return tr("The lab is read-only. Save it under another name first (Save lab as...).")


def _nowhere_to_return(context: CommandContext) -> str:
    if context.past is not None and context.past.busy:
        return ""
    return _not_looking(context)


def _return_to_present(context: CommandContext) -> None:
    if context.past is None:
        return
    if context.past.busy:
        context.past.cancel()
    else:
        context.past.return_to_present()


UNDO_COMMANDS = (
    Command(
        "edit.undo",
        "Undo",
        EDIT_MENU,
        icon="undo",
        shortcut="Ctrl+Z",
        run=_undo,
        reason=_nothing_to_undo,
        changes=True,
        followed=False,
        naming=_undo_title,
    ),
    Command(
        "edit.redo",
        "Redo",
        EDIT_MENU,
        icon="redo",
        shortcut="Ctrl+Shift+Z; Ctrl+Y",
        run=_redo,
        reason=_nothing_to_redo,
        changes=True,
        followed=False,
        naming=_redo_title,
    ),
)

PAST_COMMANDS = (
    Command(
        "time.previous-mark",
        "Previous mark",
        TIME_MENU,
        icon="history",
        shortcut="Ctrl+Shift+Left",
        run=lambda context: context.window.go_to_mark(forward=False),
        reason=_no_lab,
        explanation=(
            "Shows the moment of the previous command, warning or error. The simulation is paused while you view it."
        ),
    ),
    Command(
        "time.next-mark",
        "Next mark",
        TIME_MENU,
        shortcut="Ctrl+Shift+Right",
        run=lambda context: context.window.go_to_mark(forward=True),
        reason=_not_looking,
        explanation="Shows the moment of the next command, warning or error, or the present after the last one.",
    ),
    Command(
        "time.present",
        "Return to the present",
        TIME_MENU,
        icon="present",
        shortcut="Esc",
        run=_return_to_present,
        reason=_nowhere_to_return,
        explanation="Returns to the present. If a moment is still loading, cancels it.",
    ),
    Command(
        "time.go-on",
        "Create branch from here...",
        TIME_MENU,
        icon="branches",
        run=lambda context: open_create_branch(context),
        reason=_why_no_branch,
        explanation="Continues from the moment that you are viewing. Later events stay on their branch.",
        followed=Command(
            "time.go-on",
            "Rehearse from here",
            TIME_MENU,
            icon="arrows-split-2",
            run=lambda context: context.rehearse(),
            explanation="Opens a lab of this moment in its own window, where you can change anything.",
        ),
    ),
    Command(
        "time.branches",
        "Branches...",
        TIME_MENU,
        icon="branches",
        run=opens(lambda: BranchesDialog, lambda context: context.past, place=OpenMode.ONCE),
        reason=_no_lab,
        explanation="Switches between branches, or compares, renames and deletes them.",
        followed=False,
    ),
)
