"""Compare, whose window collects the pages of several features."""

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.command import CLUSTER_MENU, Command, CommandPage
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.model.labels.processors import why_always_slat, why_one_kind_of_devices
from hvgui.gui.model.labels.releases import is_of_2008
from hvgui.gui.style.translate import tr


def _why_always_csv(cluster: Cluster) -> str:
    if is_of_2008(cluster.profile):
        return ""
    return tr("This shows what was new in Windows Server 2008 R2. Try it in the sample Two-node test lab.")


def _why_never_emulated(cluster: Cluster) -> str:
    if any(vm.generation == 1 for vm in cluster.vms.values()):
        return ""
    return tr("Only generation 1 VMs have emulated devices. Try it in the sample Two-node test lab.")


def has_both_kinds_of_devices(context: CommandContext) -> bool:
    """Return whether the selected VM could use emulated devices as well as the VMBus."""
    return context.one_vm is not None and not why_one_kind_of_devices(context.cluster.vms[context.one_vm])


COMPARISONS = (
    CommandPage(
        "migration", "Live and quick migration", ("Compare live and quick migration", "Compare last migration")
    ),
    CommandPage("releases", "Releases", ("Compare releases",)),
    CommandPage("patch-night", "Last patch night", ("Compare with the last patch night",)),
    CommandPage("csv", "With and without CSV", ("Compare with and without CSV",), not_applicable=_why_always_csv),
    CommandPage(
        "slat",
        "With and without SLAT",
        ("Compare with and without SLAT", "second level address translation", "EPT", "NPT", "shadow page tables"),
        not_applicable=why_always_slat,
    ),
    CommandPage(
        "enlightenment",
        "With and without enlightenment",
        ("Compare with and without enlightenment", "enlightened", "VMBus", "paravirtualization"),
        not_applicable=_why_never_emulated,
    ),
)

COMMANDS = (
    Command(
        "cluster.compare",
        "Compare...",
        CLUSTER_MENU,
        icon="columns-3",
        run=opens("shell.compare_window:compare_selected", place=OpenMode.BESIDE),
        pages=COMPARISONS,
        reason=no_lab,
        explanation="Shows alternatives side by side, such as live and quick migration. The lab isn't changed.",
        needs_cluster=True,
    ),
)
