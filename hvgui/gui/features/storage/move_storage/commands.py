"""The command that moves the files of VMs."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.command import VM, VM_MENU, Command
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens, the_vms
from hvgui.gui.model.objects import Kind, Ref
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.storage_migration import MoveStorage


def objections_to_moving(cluster: Cluster, ref: Ref) -> Iterator[str]:
    """Yield why a VM's files can't be moved. The new location is selected in the dialog."""
    problems = blockers(MoveStorage(ref.vm).check(cluster))
    yield next((str(problem) for problem in problems if problem.code != "no-home"), "")


COMMANDS = (
    Command(
        "vm.move-storage",
        "Move storage...",
        VM_MENU,
        VM,
        Kind.STORAGE.icon,
        run=opens("features.storage.move_storage.dialog:move_storage", the_vms, place=OpenMode.BESIDE),
        objections=objections_to_moving,
        needs=lambda release: release.storage_migrations_per_node > 0,
        explanation="Moves the files of the VM to another volume while it keeps running.",
    ),
)
