"""Commands for folders, saved searches and tags."""

from functools import partial

from hvgui.gui.commands.command import VIEW_MENU, VM, VM_MENU, Command, MenuEntry
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import opens
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr
lazy from hvgui.gui.features.vms.folder_dialogs import (
    change_folder,
    delete_folder,
    new_folder,
    new_folder_for_vms,
    save_search,
)

_FOLDER_OR_SEARCH = frozenset({Kind.FOLDER, Kind.SEARCH})


def selected_folder_or_search(context: CommandContext) -> Ref | None:
    """Return the selected folder or saved search, or None unless exactly one is selected."""
    refs = context.chosen(_FOLDER_OR_SEARCH)
    return refs[0] if len(refs) == 1 else None


def _not_one(context: CommandContext) -> str:
    if selected_folder_or_search(context):
        return ""
    return tr("Select one folder or saved search.")


def _folder_choices(context: CommandContext) -> tuple[MenuEntry, ...]:
    """Return all folders, and one entry for a new one. The folder that contains all selected VMs is checked."""
    view = context.cluster_view
    if view is None:
        return ()
    folders = view.folders
    vms = [context.cluster.vms[vm] for vm in context.vms() if vm in context.cluster.vms]
    now = {folders.folder_of(vm) for vm in vms}
    paths = sorted((folders.path_of(number).casefold(), number) for number in folders.folders)
    return (
        MenuEntry(tr("New folder..."), opens(lambda: new_folder_for_vms)),
        *(
            MenuEntry(folders.path_of(number), partial(_put, number=number), checked=now == {number})
            for _, number in paths
        ),
        MenuEntry(tr("No folder"), partial(_put, number=0), checked=now == {0}),
    )


def _put(context: CommandContext, number: int) -> None:
    if context.cluster_view is not None:
        vms = context.cluster.vms
        context.cluster_view.folders.put([vms[vm] for vm in context.vms() if vm in vms], number)


VM_COMMANDS = (
    Command(
        "vm.folder",
        "Move to folder",
        VM_MENU,
        VM,
        "folder",
        choices=_folder_choices,
        changes=False,
        explanation="Moves the virtual machines to a folder in the tree. Nothing changes in the cluster.",
    ),
)

COMMANDS = (
    Command(
        "folder.new",
        "New folder...",
        VIEW_MENU,
        icon="folder",
        run=opens(lambda: new_folder),
        reason=no_lab,
        explanation="Creates a folder below Virtual machines. Drag virtual machines onto it.",
    ),
    Command(
        "folder.change",
        "Change...",
        VIEW_MENU,
        _FOLDER_OR_SEARCH,
        "tag",
        run=opens(lambda: change_folder, selected_folder_or_search),
        reason=_not_one,
        changes=False,
        explanation="Renames or moves the folder, or changes the saved search.",
    ),
    Command(
        "folder.delete",
        "Delete...",
        VIEW_MENU,
        _FOLDER_OR_SEARCH,
        "trash",
        run=opens(lambda: delete_folder, selected_folder_or_search),
        reason=_not_one,
        changes=False,
        explanation="Deletes the folder or the saved search, but none of its virtual machines.",
    ),
    Command(
        "search.save",
        "Save search...",
        VIEW_MENU,
        icon="search",
        run=opens(lambda: save_search),
        reason=no_lab,
        explanation="Saves a filter in the tree. The search always shows the virtual machines that currently match.",
    ),
)
