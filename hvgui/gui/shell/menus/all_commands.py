"""Collects the commands and the kinds of job of all features."""

from hvgui.gui.commands.command import Command
from hvgui.gui.features.analysis import commands as runbook_commands
from hvgui.gui.features.balancing import commands as tip_commands
from hvgui.gui.features.capacity import commands as capacity_commands
from hvgui.gui.features.failover import commands as failover_commands
from hvgui.gui.features.failures import commands as failure_commands
from hvgui.gui.features.health import commands as health_commands
from hvgui.gui.features.history import task_commands, undo_commands
from hvgui.gui.features.history.incidents import commands as incident_commands
from hvgui.gui.features.migration import commands as migrate_commands
from hvgui.gui.features.network import switch_commands
from hvgui.gui.features.nodes import commands as add_node_commands
from hvgui.gui.features.storage import commands as storage_commands
from hvgui.gui.features.storage import vhd_commands
from hvgui.gui.features.storage.disks import commands as disk_commands
from hvgui.gui.features.storage.move_storage import commands as move_storage_commands
from hvgui.gui.features.storage.pool import commands as pool_commands
from hvgui.gui.features.vms import commands as vm_commands
from hvgui.gui.features.vms import folder_commands
from hvgui.gui.features.vms.checkpoints import commands as snapshot_commands
from hvgui.gui.features.vms.import_export import commands as machine_commands
from hvgui.gui.jobs.kind import JobKinds
from hvgui.gui.settings import commands as settings_commands
from hvgui.gui.shell.menus import paged_commands, time_commands, window_commands

COMMANDS: tuple[Command, ...] = (
    *window_commands.FILE_COMMANDS,
    *machine_commands.FILE_COMMANDS,
    *vhd_commands.COMMANDS,
    *runbook_commands.RUNBOOK_COMMANDS,
    *window_commands.QUIT_COMMANDS,
    *undo_commands.UNDO_COMMANDS,
    *window_commands.EDIT_COMMANDS,
    *vm_commands.CONNECT_COMMANDS,
    *migrate_commands.COMMANDS,
    *vm_commands.COMMANDS,
    *snapshot_commands.COMMANDS,
    *machine_commands.EXPORT_COMMANDS,
    *settings_commands.COMMANDS,
    *disk_commands.COMMANDS,
    *vm_commands.DYNAMIC_MEMORY_COMMANDS,
    *move_storage_commands.COMMANDS,
    *disk_commands.DISK_COMMANDS,
    *machine_commands.COMMANDS,
    *vm_commands.NAME_COMMANDS,
    *folder_commands.VM_COMMANDS,
    *failover_commands.VM_COMMANDS,
    *vm_commands.RELEASE_COMMANDS,
    *vm_commands.DELETE_COMMANDS,
    *capacity_commands.VM_COMMANDS,
    *health_commands.COMMANDS,
    *capacity_commands.COMMANDS,
    *runbook_commands.REPORT_COMMANDS,
    *incident_commands.COMMANDS,
    *paged_commands.COMMANDS,
    *add_node_commands.ADD_NODE_COMMANDS,
    *add_node_commands.MAINTENANCE_COMMANDS,
    *failure_commands.COMMANDS,
    *tip_commands.COMMANDS,
    *add_node_commands.CLUSTER_COMMANDS,
    *add_node_commands.SERVICE_COMMANDS,
    *failover_commands.NODE_COMMANDS,
    *add_node_commands.SERVER_COMMANDS,
    *storage_commands.COMMANDS,
    *pool_commands.COMMANDS,
    *switch_commands.COMMANDS,
    *time_commands.COMMANDS,
    *undo_commands.PAST_COMMANDS,
    *task_commands.COMMANDS,
    *window_commands.VIEW_COMMANDS,
    *folder_commands.COMMANDS,
    *window_commands.HELP_COMMANDS,
)
"""All commands in the order of the command palette. `menu_layout` places them in menus."""

BY_ID: dict[str, Command] = {command.id: command for command in COMMANDS}
"""All commands by ID."""

JOB_KINDS = JobKinds(
    *migrate_commands.JOB_KINDS,
    *vm_commands.JOB_KINDS,
    *disk_commands.JOB_KINDS,
    *machine_commands.JOB_KINDS,
    *add_node_commands.JOB_KINDS,
    *failure_commands.JOB_KINDS,
    *tip_commands.JOB_KINDS,
    *move_storage_commands.JOB_KINDS,
    *snapshot_commands.JOB_KINDS,
    *storage_commands.JOB_KINDS,
    *pool_commands.JOB_KINDS,
)
"""All kinds of job. `JobKinds.of_job` imports them in turn, so the most frequent come first."""
