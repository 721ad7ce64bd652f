"""Compare, whose window collects the pages of several features."""

from hvgui.gui.commands.command import CLUSTER_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.model.labels.processors import why_one_kind_of_devices
from hvgui.gui.shell.menus.comparison_pages import COMPARISONS
lazy from hvgui.gui.shell.compare_window import compare_selected


def has_both_kinds_of_devices(context: CommandContext) -> bool:
    """Return whether the selected VM could use emulated devices as well as the VMBus."""
    return context.one_vm is not None and not why_one_kind_of_devices(context.cluster.vms[context.one_vm])


COMMANDS = (
    Command(
        "cluster.compare",
        "Compare...",
        CLUSTER_MENU,
        icon="columns-3",
        run=opens(lambda: compare_selected, place=OpenMode.BESIDE),
        pages=COMPARISONS,
        reason=no_lab,
        explanation="Shows alternatives side by side, such as live and quick migration. The lab isn't changed.",
        needs_cluster=True,
    ),
)
