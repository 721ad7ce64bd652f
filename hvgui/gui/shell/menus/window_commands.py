"""The commands of the File, Edit and Help menus that belong to no feature."""

from functools import partial
from typing import TYPE_CHECKING

from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.exchange.building.sample_catalog import sample_infos
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.replacing import any_file
from hvgui.gui.commands.command import (
    EDIT_MENU,
    FILE_MENU,
    HELP_MENU,
    VIEW_MENU,
    Command,
    MenuEntry,
)
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.model.objects import Kind
from hvgui.gui.shell.menus.window_access import main_window_of, services_of, with_panes
from hvgui.gui.shell.panes.page_history import BACK, FORWARD
from hvgui.gui.shell.recent_labs import recent_labs
from hvgui.gui.style.settings import recent_files
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.copy_powershell import copy_powershell
from hvgui.gui.widgets.file_dialogs import ask_new_file, save_at
lazy from hvgui.exchange.files.csv_files import write_csv
lazy from hvgui.gui.features.new_lab.import_cluster import read_again_dialog, read_cluster_dialog
lazy from hvgui.gui.features.new_lab.readings_dialog import readings_page
lazy from hvgui.gui.shell.following.allow_changes import allow_or_forbid
lazy from hvgui.gui.shell.following.anonymize_dialog import anonymize_dialog
lazy from hvgui.gui.shell.following.controls import read_fully
lazy from hvgui.gui.shell.following.daily_report_dialog import daily_report_dialog
lazy from hvgui.gui.shell.following.self_test_dialog import open_self_test
lazy from hvgui.gui.shell.following.steps_window import StepsWindow
lazy from hvgui.gui.shell.help.about_dialog import AboutDialog

if TYPE_CHECKING:
    from hvgui.gui.shell.panes.lab_panes import LabPanes
    from hvgui.gui.tables.table_view import TableView
_NOT_FOLLOWING = "Connect to a cluster first."
_THEMES = (("system", "Use system setting"), ("light", "Light"), ("dark", "Dark"), ("contrast", "High contrast"))


def _open_path(path: str, context: CommandContext) -> None:
    context.window.open_path(path)


def _open_sample(name: str, context: CommandContext) -> None:
    services_of(context).open_sample(name)


def _samples(context: CommandContext) -> tuple[MenuEntry, ...]:
    return tuple(
        MenuEntry(sample.title, partial(_open_sample, sample.name), explanation=sample.description)
        for sample in sample_infos()
    )


def _recent(context: CommandContext) -> tuple[MenuEntry, ...]:
    return tuple(
        MenuEntry(
            tr("{name}, {when}", name=lab.name, when=lab.when or tr("not found")),
            partial(_open_path, lab.path),
            explanation=lab.path,
        )
        for lab in recent_labs()
    )


def _no_recent(context: CommandContext) -> str:
    return "" if recent_files() else tr("There are no recent files.")


def _is_recording(context: CommandContext) -> bool:
    return context.bridge is not None and context.bridge.following is not None and context.bridge.following.is_replay


def _no_reading(context: CommandContext) -> str:
    if _is_recording(context):
        return tr("This is a recording, so there is no cluster to read.")
    return ""


def _not_running(context: CommandContext) -> str:
    if context.bridge is not None and context.bridge.gate is not None:
        return ""
    if _is_recording(context):
        return tr("This is a recording, so there is no cluster to change.")
    return tr(_NOT_FOLLOWING)


def _allowing_title(context: CommandContext) -> str:
    takes_changes = context.bridge is not None and context.bridge.takes_changes
    return tr("Make read only" if takes_changes else "Allow changes...")


def _no_recording(context: CommandContext) -> str:
    status = None if context.bridge is None else context.bridge.following
    if status is not None and status.recording:
        return ""
    return tr("This cluster isn't being recorded.")


def _no_daily_report(context: CommandContext) -> str:
    if not context.is_following:
        return tr(_NOT_FOLLOWING)
    return _no_reading(context) or _no_recording(context)


def _show_recording_path(context: CommandContext) -> None:
    status = context.required_bridge.following
    if status is not None:
        context.window.show_message(tr("The recording is saved in {path}.", path=status.recording))


def _nothing_sent(context: CommandContext) -> str:
    if context.sent_requests:
        return ""
    return tr("No changes have been made to the cluster yet.")


def _copy_last(context: CommandContext) -> None:
    copy_powershell(context.sent_requests[-1:])
    context.window.show_message(tr("The PowerShell command for the last action was copied."))


def _copy_all(context: CommandContext) -> None:
    commands = context.sent_requests
    copy_powershell(commands)
    context.window.show_message(tr("The PowerShell commands for {count} actions were copied.", count=len(commands)))


def _focus_filter(panes: LabPanes) -> None:
    panes.area.show_tree()
    panes.inventory.line.setFocus()
    panes.inventory.line.selectAll()


def _themes(context: CommandContext) -> tuple[MenuEntry, ...]:
    now = context.window.theme.choice
    return tuple(MenuEntry(tr(title), partial(_choose_theme, name), checked=name == now) for name, title in _THEMES)


def _choose_theme(name: str, context: CommandContext) -> None:
    context.window.theme.choose(name)


def _step_text_size(steps: int, context: CommandContext) -> None:
    theme = context.window.theme
    theme.choose_text_percent(theme.next_text_percent(steps))


def _no_text_size(steps: int, context: CommandContext) -> str:
    theme = context.window.theme
    if theme.next_text_percent(steps) != theme.text_percent:
        return ""
    return tr("The text has its largest size." if steps > 0 else "The text has its smallest size.")


def _panes(context: CommandContext) -> tuple[MenuEntry, ...]:
    panes = main_window_of(context).panes
    if panes is None:
        return ()
    return (
        MenuEntry(tr("Tree"), lambda _: panes.area.toggle_tree(), checked=not panes.inventory.isHidden()),
        MenuEntry(tr("Tasks and events"), lambda _: panes.activity.toggle(), checked=not panes.activity.is_folded),
    )


def _no_page(step: int, context: CommandContext) -> str:
    panes = main_window_of(context).panes
    if panes is not None and panes.history.can_move(step):
        return ""
    return tr("There is no earlier page." if step == BACK else "There is no later page.")


def _collapse_tree(panes: LabPanes) -> None:
    panes.inventory.tree.collapseAll()
    panes.inventory.tree.expandToDepth(0)


def _visible_list(context: CommandContext) -> TableView | None:
    window = main_window_of(context)
    if window.panes is None:
        return None
    return window.panes.list_in_sight(window.focusWidget())


def _sorts(context: CommandContext) -> tuple[MenuEntry, ...]:
    table = _visible_list(context)
    if table is None:
        return ()
    sorts = [
        MenuEntry(title, partial(_sort_by, table, number), checked=is_current)
        for number, title, is_current in table.sorts()
    ]
    return (*sorts, MenuEntry(tr("Choose columns..."), partial(_choose_columns, table))) if sorts else ()


def _sort_by(table: TableView, number: int, _context: CommandContext) -> None:
    table.sort_by(number)


def _choose_columns(table: TableView, _context: CommandContext) -> None:
    table.choose_columns()


def _no_sort(context: CommandContext) -> str:
    return "" if _sorts(context) else tr("Open a list that can be sorted first.")


def _no_list(context: CommandContext) -> str:
    return tr("Open a list first.") if _visible_list(context) is None else ""


def _export_list(context: CommandContext) -> None:
    table = _visible_list(context)
    if table is not None:
        write = partial(
            write_csv, rows=table.written(), privacy=privacy_of_cluster(context.cluster), replaceable=any_file
        )
        save = partial(save_at, write=write, show_message=context.window.show_message)
        name = f"{table.accessibleName()}.csv"
        ask_new_file(
            context.parent, tr("Export list"), (tr("Tables (*.csv)"),), save, name="export list", proposed=name
        )


def _why_never_read(context: CommandContext) -> str:
    if context.is_following or is_imported(context.cluster):
        return ""
    return tr("This lab wasn't imported from a real cluster.")


FILE_COMMANDS = (
    Command(
        "file.open",
        "Open lab or inventory...",
        FILE_MENU,
        icon="folder-open",
        shortcut="Ctrl+O",
        run=lambda context: services_of(context).open_dialog(),
        explanation="Opens a lab, a recording, a cluster's inventory, or a table of VMs such as an RVTools export.",
    ),
    Command(
        "file.connect",
        "Connect to a cluster (Preview)...",
        FILE_MENU,
        icon="plug-connected",
        run=lambda context: services_of(context).connect_dialog(),
        explanation="Follows a real cluster as it runs, and records it. Nothing is changed.",
    ),
    Command(
        "file.read-cluster",
        "Read a cluster...",
        FILE_MENU,
        icon="download",
        run=opens(lambda: read_cluster_dialog),
        explanation="Creates a lab from a real cluster, which is read with PowerShell or from the collector's file.",
    ),
    Command(
        "file.read-again",
        "Read again...",
        FILE_MENU,
        icon="refresh",
        run=opens(lambda: read_again_dialog),
        not_applicable=_why_never_read,
        reason=no_lab,
        explanation="Lists what has changed in the real cluster, and offers a new lab that keeps your notes.",
        followed=Command(
            "file.read-again",
            "Read fully now",
            FILE_MENU,
            icon="refresh",
            run=lambda context: read_fully(context),
            reason=_no_reading,
            explanation="Reads the configuration again. States and loads are read every few seconds anyway.",
        ),
    ),
    Command(
        "file.allow-changes",
        "Allow changes...",
        FILE_MENU,
        icon="lock",
        run=lambda context: allow_or_forbid(context),
        reason=_not_running,
        naming=_allowing_title,
        explanation="Allows steps such as a live migration on this cluster, or makes it read only again.",
    ),
    Command(
        "file.steps",
        "Steps carried out...",
        FILE_MENU,
        icon="list-check",
        run=opens(lambda: StepsWindow, place=OpenMode.ONCE),
        reason=lambda context: "" if context.is_following else tr(_NOT_FOLLOWING),
        explanation="Lists who has carried out what on this cluster with hvgui, and when.",
    ),
    Command(
        "file.daily-report",
        "Daily report...",
        FILE_MENU,
        icon="calendar-event",
        run=opens(lambda: daily_report_dialog),
        reason=_no_daily_report,
        explanation="Shows today's report, and schedules one for every morning, by mail or to a chat.",
    ),
    Command(
        "file.readings",
        "Readings...",
        FILE_MENU,
        icon="calendar-event",
        run=opens(lambda: readings_page),
        not_applicable=_why_never_read,
        reason=no_lab,
        explanation="Shows each time that the real cluster was read, with its totals, changes and findings.",
        followed=False,
    ),
    Command(
        "file.create-lab",
        "Create lab...",
        FILE_MENU,
        icon=Kind.CLUSTER.icon,
        shortcut="Ctrl+N",
        run=lambda context: services_of(context).create_lab(),
        explanation="Creates the two-node test lab, or a cluster of any size with the hardware that you select.",
    ),
    Command(
        "file.table",
        "Size a cluster...",
        FILE_MENU,
        icon="columns-3",
        run=lambda context: services_of(context).table_dialog(),
        explanation="Reads the VMs from an RVTools export or another table, and shows whether they fit.",
    ),
    Command("file.sample", "New lab from sample", FILE_MENU, icon="file-plus", choices=_samples),
    Command("file.recent", "Open recent", FILE_MENU, icon="history", choices=_recent, reason=_no_recent),
    Command(
        "file.save",
        "Save lab",
        FILE_MENU,
        icon="device-floppy",
        shortcut="Ctrl+S",
        run=lambda context: services_of(context).confirm_saved(),
        reason=no_lab,
        explanation="Says where the lab is saved automatically, or asks for a place if you haven't chosen one.",
        followed=Command(
            "file.save",
            "Show where the recording is saved",
            FILE_MENU,
            icon="device-floppy",
            run=_show_recording_path,
            reason=_no_recording,
        ),
    ),
    Command(
        "file.save-as",
        "Save lab as...",
        FILE_MENU,
        icon="device-floppy",
        shortcut="Ctrl+Shift+S",
        run=lambda context: services_of(context).save_as_dialog(),
        reason=no_lab,
        explanation="Saves the lab under a new name. Labs are also saved automatically.",
        followed=Command(
            "file.save-as",
            "Save an anonymized recording...",
            FILE_MENU,
            icon="device-floppy",
            run=opens(lambda: anonymize_dialog),
            reason=_no_recording,
            explanation="Saves a copy of the recording without your names, to share or to send with a fault report.",
        ),
    ),
    Command(
        "file.start-over",
        "Start over",
        EDIT_MENU,
        icon="rotate",
        run=lambda context: context.window.start_over(),
        reason=lambda context: services_of(context).why_no_start_over(),
        explanation="Creates the lab again as it began. The current one stays in its file.",
        followed=False,
    ),
    Command(
        "file.close",
        "Close lab",
        FILE_MENU,
        icon="x",
        shortcut="Ctrl+W",
        run=lambda context: services_of(context).close_lab(),
        reason=no_lab,
        explanation="Returns to the start page. The lab stays in its file.",
        followed=Command(
            "file.close",
            "Disconnect",
            FILE_MENU,
            icon="plug-off",
            run=lambda context: services_of(context).close_lab(),
            naming=lambda context: tr("Close recording" if _is_recording(context) else "Disconnect"),
            explanation="Returns to the start page. The recording stays in its file.",
        ),
    ),
    Command(
        "file.recover",
        "Recover damaged lab...",
        HELP_MENU,
        icon="lifebuoy",
        run=lambda context: services_of(context).recover_dialog(),
        explanation="Copies the readable part of a damaged lab to a new one. The damaged file isn't changed.",
    ),
)
"""The File menu, up to the commands for disk files."""

QUIT_COMMANDS = (
    Command(
        "file.quit",
        "Quit",
        FILE_MENU,
        icon="logout",
        shortcut="Ctrl+Q",
        run=lambda context: context.parent.close(),
    ),
)
"""The last command of the File menu."""

EDIT_COMMANDS = (
    Command(
        "edit.find",
        "Find in the tree",
        EDIT_MENU,
        icon="search",
        shortcut="Ctrl+F",
        run=with_panes(_focus_filter),
    ),
    Command(
        "edit.palette",
        "Command palette...",
        EDIT_MENU,
        icon="command",
        shortcut="Ctrl+K",
        run=lambda context: context.window.show_palette(),
    ),
    Command(
        "edit.copy-powershell",
        "Copy PowerShell for last action",
        EDIT_MENU,
        icon="terminal-2",
        run=_copy_last,
        reason=_nothing_sent,
        explanation="Copies the PowerShell command that does the same on a real cluster.",
        followed=False,
    ),
    Command(
        "edit.copy-all-powershell",
        "Copy PowerShell for all actions",
        EDIT_MENU,
        icon="terminal-2",
        run=_copy_all,
        reason=_nothing_sent,
        followed=False,
    ),
)
"""The Edit menu."""

VIEW_COMMANDS = (
    Command(
        "view.back",
        "Back",
        VIEW_MENU,
        icon="arrow-left",
        shortcut="Alt+Left",
        run=with_panes(lambda panes: panes.move_in_history(BACK)),
        reason=partial(_no_page, BACK),
        explanation="Returns to the previous object and its tab.",
    ),
    Command(
        "view.forward",
        "Forward",
        VIEW_MENU,
        icon="arrow-right",
        shortcut="Alt+Right",
        run=with_panes(lambda panes: panes.move_in_history(FORWARD)),
        reason=partial(_no_page, FORWARD),
        explanation="Returns to the page that you left with Back.",
    ),
    Command("view.theme", "Theme", VIEW_MENU, icon="contrast", choices=_themes),
    Command(
        "view.larger-text",
        "Larger text",
        VIEW_MENU,
        icon="closer",
        shortcut="Ctrl++; Ctrl+=",
        run=partial(_step_text_size, 1),
        reason=partial(_no_text_size, 1),
        explanation="Enlarges the text in all windows, for example for a projector.",
    ),
    Command(
        "view.smaller-text",
        "Smaller text",
        VIEW_MENU,
        icon="further",
        shortcut="Ctrl+-",
        run=partial(_step_text_size, -1),
        reason=partial(_no_text_size, -1),
    ),
    Command(
        "view.normal-text",
        "Normal text size",
        VIEW_MENU,
        shortcut="Ctrl+0",
        run=lambda context: context.window.theme.choose_text_percent(100),
    ),
    Command("view.panes", "Panes", VIEW_MENU, icon="layout-sidebar", choices=_panes, reason=no_lab),
    Command(
        "view.tasks",
        "Tasks",
        VIEW_MENU,
        icon="list-check",
        shortcut="Ctrl+J",
        run=with_panes(lambda panes: panes.activity.open_at("tasks")),
        reason=no_lab,
        explanation="Opens the list of tasks.",
    ),
    Command(
        "view.next-pane",
        "Next pane",
        VIEW_MENU,
        shortcut="F6",
        run=lambda context: main_window_of(context).controls.next_pane(),
        explanation="Moves the focus to the next pane.",
    ),
    Command(
        "view.previous-pane",
        "Previous pane",
        VIEW_MENU,
        shortcut="Shift+F6",
        run=lambda context: main_window_of(context).controls.next_pane(-1),
    ),
    Command(
        "view.menu",
        "Open context menu",
        VIEW_MENU,
        shortcut="Shift+F10",
        run=lambda context: services_of(context).open_menu(),
        explanation="Same as the menu key.",
    ),
    Command(
        "view.sort",
        "Sort by",
        VIEW_MENU,
        choices=_sorts,
        reason=_no_sort,
        explanation="Sorts the visible list, or chooses its columns. The same column again reverses the order.",
    ),
    Command(
        "view.export-list",
        "Export list...",
        VIEW_MENU,
        icon="download",
        run=_export_list,
        reason=_no_list,
        explanation="Saves the visible list as a file for spreadsheets.",
    ),
    Command("view.reset", "Reset layout", VIEW_MENU, run=with_panes(lambda panes: panes.area.reset())),
    Command("view.expand", "Expand all", VIEW_MENU, run=with_panes(lambda panes: panes.inventory.tree.expandAll())),
    Command("view.collapse", "Collapse all", VIEW_MENU, run=with_panes(_collapse_tree)),
)
"""The View menu."""

HELP_COMMANDS = (
    Command(
        "help.guide",
        "User guide",
        HELP_MENU,
        icon="help",
        shortcut="F1",
        run=lambda context: services_of(context).show_guide(),
    ),
    Command(
        "help.tour",
        "Tour of Hyper-V...",
        HELP_MENU,
        icon="present",
        run=lambda context: services_of(context).show_tour(),
        explanation="Opens another lab that teaches live migration, shared volumes and failover, topic by topic.",
    ),
    Command(
        "help.shortcuts",
        "Keyboard shortcuts",
        HELP_MENU,
        icon="keyboard",
        shortcut="Ctrl+F1",
        run=lambda context: context.window.show_shortcuts(),
    ),
    Command(
        "help.test-computer",
        "Test this computer...",
        HELP_MENU,
        icon="circle-check",
        run=lambda context: open_self_test(context),
        explanation="Tries hvgui's steps on a tiny VM of its own in this computer's Hyper-V. It asks before it begins.",
    ),
    Command(
        "help.report",
        "Problem report...",
        HELP_MENU,
        icon="lifebuoy",
        run=lambda context: context.window.show_report(),
        explanation=(
            "Shows problems that occurred in hvgui, with versions and recent events. Nothing is sent automatically."
        ),
    ),
    Command(
        "help.about",
        "About hvgui",
        HELP_MENU,
        icon="info-circle",
        run=lambda context: AboutDialog(context.parent).open(),
    ),
)
"""The Help menu."""
