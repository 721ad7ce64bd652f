"""The pages of Compare, for its command and its window."""

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.command import CommandPage
from hvgui.gui.model.labels.processors import why_always_slat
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
