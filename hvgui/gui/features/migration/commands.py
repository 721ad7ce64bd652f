"""Commands for live migration, quick migration and storage migration, and for comparing them."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.command import CLUSTER_MENU, VM, VM_MENU, VM_OR_TASK, Command, MenuEntry
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import calls, opens
from hvgui.gui.commands.request_commands import not_one_vm, only_for_2008, why_not
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.migration_checks import VM_PROBLEM_CODES
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.migration.storage_migration import CancelStorageMigration, MoveStorage

_FIXED_IN_DIALOG = frozenset(
    {"local-dvd", "not-possible-owner", "local-disk", "no-switch", "local-file", "protected-inner-switch"}
)
"""Codes of the problems that the Migrate dialog has a button for, so they don't keep it from opening."""


def _cancel(cluster: Cluster, ref: Ref) -> Request | None:
    if ref.kind is Kind.TASK:
        return CancelMigration(task=ref.task)
    task = cluster.vms[ref.vm].task
    return None if task is None else CancelMigration(task=task)


def _show_graph(context: CommandContext) -> None:
    if context.one_vm is not None:
        context.window.show_tab(vm_ref(context.one_vm), "migration graphs")


def _migrate_choices(context: CommandContext) -> tuple[MenuEntry, ...]:
    """Return the target nodes, best first."""
    return tuple(filter(None, _rate_nodes(context)))


def _rate_nodes(context: CommandContext) -> Iterator[MenuEntry | None]:
    from hvgui.gui.widgets.host_rating import migrate_choices  # noqa: PLC0415  brings numpy along

    return migrate_choices(context)


def _ask(kind: TaskKind, context: CommandContext) -> None:
    context.window.ask_migration(context.vms(), kind, None)


def _to_any_node(
    kind: type[LiveMigrate | QuickMigrate | MoveVm], cluster: Cluster, ref: Ref, *, has_dialog: bool = True
) -> Iterator[str]:
    """Yield the objection to each of the other nodes as a target."""
    others = [node for node in cluster.nodes if node != cluster.vms[ref.vm].owner]
    if not others:
        yield tr("This cluster has no other node.")
    for node in others:
        # The dialog lets the user ignore rules.
        request = LiveMigrate(ref.vm, node, queue=True) if kind is LiveMigrate else kind(vm=ref.vm, to=node)
        request = replace(request, ignore_affinity_rules=True)
        blocking = blockers(request.check(cluster))
        is_fixable = has_dialog and all(problem.code in _FIXED_IN_DIALOG for problem in blocking)
        yield str(blocking[0]) if blocking and not is_fixable else ""
        if blocking and blocking[0].code in VM_PROBLEM_CODES:
            return


def _not_migrated(context: CommandContext) -> str:
    if not_one_vm(context) or context.bridge is None or context.one_vm is None:
        return not_one_vm(context)
    from hvgui.gui.graphs.history import last_migration  # noqa: PLC0415  brings numpy along

    return "" if last_migration(context.bridge, context.one_vm) is not None else tr("The VM hasn't been migrated yet.")


def _files_stay(cluster: Cluster, ref: Ref) -> Iterator[str]:
    """Yield why a VM's files can't be moved. The new location is selected in the dialog."""
    found = blockers(MoveStorage(ref.vm).check(cluster))
    yield next((str(problem) for problem in found if problem.code != "no-home"), "")


def _with_files_to_move(context: CommandContext) -> tuple[VmId, ...] | None:
    """Return the selected VMs whose files can be moved."""
    return tuple(vm for vm in context.vms() if not any(_files_stay(context.cluster, vm_ref(vm)))) or None


def _cancel_storage(cluster: Cluster, ref: Ref) -> Request | None:
    task = ref.task if ref.kind is Kind.TASK else cluster.vms[ref.vm].task
    moves = task is not None and task in cluster.tasks and cluster.tasks[task].kind is TaskKind.STORAGE_MIGRATION
    return CancelStorageMigration(task=task) if moves and task is not None else None


def _no_settings(context: CommandContext) -> str:
    return why_not(SetMigrationSettings())(context)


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
        "Ctrl+Shift+M",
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
    Command(
        "vm.live-migrate",
        "Migrate now to",
        VM_MENU,
        VM,
        "transfer",
        choices=_migrate_choices,
        choices_in_steps=_rate_nodes,
        objections=partial(_to_any_node, LiveMigrate, has_dialog=False),
        explanation="Live migrates the VM to a node immediately, without a forecast.",
    ),
    Command(
        "vm.compare-migrations",
        "Compare live and quick migration...",
        VM_MENU,
        VM,
        "columns-3",
        run=calls("features.migration.comparison:compare_selected"),
        reason=not_one_vm,
        explanation="Compares both types of migration without moving the VM.",
    ),
    Command(
        "vm.compare-result",
        "Compare last migration...",
        VM_MENU,
        VM,
        "columns-3",
        run=calls("features.migration.comparison:compare_result_of_selected"),
        reason=_not_migrated,
        explanation="Compares the last migration with the other type of migration.",
    ),
    Command(
        "vm.show-migration",
        "Show migration graph",
        VM_MENU,
        VM,
        "activity",
        run=_show_graph,
        reason=not_one_vm,
        changes=False,
        explanation="Shows the data sent in each pass and the effect on clients.",
    ),
    Command(
        "vm.cancel-migration",
        "Cancel migration",
        VM_MENU,
        VM_OR_TASK,
        "x",
        "Ctrl+Backspace",
        request=_cancel,
        explanation="The VM keeps running on its current node.",
    ),
)

CLUSTER_COMMANDS = (
    Command(
        "cluster.migration-settings",
        "Migration settings...",
        CLUSTER_MENU,
        icon="transfer",
        run=opens("features.migration.settings_dialog:migration_settings"),
        needs=lambda release: release.functional_level > 0,
        reason=_no_settings,
        changes=True,
        explanation="Configures the transport, simultaneous migrations, and quick migration when draining.",
    ),
)

STORAGE_COMMANDS = (
    Command(
        "vm.move-storage",
        "Move storage...",
        VM_MENU,
        VM,
        "database",
        run=opens("features.migration.storage_migration:move_storage", _with_files_to_move),
        objections=_files_stay,
        explanation="Moves the files of the VM to another volume while it keeps running.",
    ),
    Command(
        "vm.cancel-storage",
        "Cancel storage migration",
        VM_MENU,
        VM_OR_TASK,
        "x",
        request=_cancel_storage,
        explanation="The files stay in their current location, and partial copies are deleted.",
    ),
    Command(
        "vm.compare-storage",
        "Compare with and without CSV...",
        VM_MENU,
        VM,
        "columns-3",
        run=calls("features.migration.storage_migration:compare_storage_of_selected"),
        not_applicable=only_for_2008,
        reason=not_one_vm,
        changes=False,
        explanation="Compares live and quick migration on a Cluster Shared Volume and on a dedicated LUN.",
    ),
)
