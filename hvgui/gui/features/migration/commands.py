"""Commands for live migration, quick migration and storage migration."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.command import VM, VM_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import OpenMode, opens
from hvgui.gui.model.objects import Ref, vm_ref
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.migration_checks import VM_PROBLEM_CODES
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage

_FIXED_IN_DIALOG = frozenset(
    {"local-dvd", "not-possible-owner", "local-disk", "no-switch", "local-file", "protected-inner-switch"}
)
"""Codes of the problems that the Migrate dialog has a button for, so they don't keep it from opening."""


def _ask(kind: TaskKind, context: CommandContext) -> None:
    context.window.ask_migration(context.vms(), kind, None)


def _to_any_node(kind: type[LiveMigrate | QuickMigrate | MoveVm], cluster: Cluster, ref: Ref) -> Iterator[str]:
    """Yield the objection to each of the other nodes as a target."""
    others = [node for node in cluster.nodes if node != cluster.vms[ref.vm].owner]
    if not others:
        yield tr("This cluster has no other node.")
    for node in others:
        # The dialog lets the user ignore rules.
        request = LiveMigrate(ref.vm, node, queue=True) if kind is LiveMigrate else kind(vm=ref.vm, to=node)
        request = replace(request, ignore_affinity_rules=True)
        blocking = blockers(request.check(cluster))
        is_fixable = all(problem.code in _FIXED_IN_DIALOG for problem in blocking)
        yield str(blocking[0]) if blocking and not is_fixable else ""
        if blocking and blocking[0].code in VM_PROBLEM_CODES:
            return


def _files_stay(cluster: Cluster, ref: Ref) -> Iterator[str]:
    """Yield why a VM's files can't be moved. The new location is selected in the dialog."""
    problems = blockers(MoveStorage(ref.vm).check(cluster))
    yield next((str(problem) for problem in problems if problem.code != "no-home"), "")


def _with_files_to_move(context: CommandContext) -> tuple[VmId, ...] | None:
    """Return the selected VMs whose files can be moved."""
    return tuple(vm for vm in context.vms() if not any(_files_stay(context.cluster, vm_ref(vm)))) or None


COMMANDS = (
    Command(
        "vm.live-migrate-ask",
        "Live migrate...",
        VM_MENU,
        VM,
        "transfer",
        "Ctrl+M",
        run=partial(_ask, TaskKind.LIVE_MIGRATION),
        objections=partial(_to_any_node, LiveMigrate),
        explanation="Live migrates the VM to a node that you select, with a forecast.",
    ),
    Command(
        "vm.quick-migrate",
        "Quick migrate...",
        VM_MENU,
        VM,
        "player-skip-forward",
        run=partial(_ask, TaskKind.QUICK_MIGRATION),
        objections=partial(_to_any_node, QuickMigrate),
        explanation="Saves the VM, moves it to another node, and restores it there.",
    ),
    Command(
        "vm.move",
        "Move...",
        VM_MENU,
        VM,
        "arrow-move-right",
        run=partial(_ask, TaskKind.MOVE),
        objections=partial(_to_any_node, MoveVm),
        explanation="Takes the VM offline and brings it online on another node.",
    ),
)


STORAGE_COMMANDS = (
    Command(
        "vm.move-storage",
        "Move storage...",
        VM_MENU,
        VM,
        "database",
        run=opens("features.storage.move_storage.dialog:move_storage", _with_files_to_move, place=OpenMode.BESIDE),
        objections=_files_stay,
        needs=lambda release: release.storage_migrations_per_node > 0,
        explanation="Moves the files of the VM to another volume while it keeps running.",
    ),
)
