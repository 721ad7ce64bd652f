"""Commands for a Storage Spaces Direct pool, its drives, and suspending the drives of a node."""

from collections.abc import Iterator
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.units import GIB
from hvgui.gui.commands.command import NODE, NODE_MENU, STORAGE_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens
from hvgui.gui.commands.request_commands import always_refused, first_refusal
from hvgui.gui.jobs.kind import JobKind, OperationKind, Pages
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr
from hvgui.requests.core.request import Request
from hvgui.requests.storage.pool import (
    CreateVolume,
    DisableStorageMaintenance,
    EnableStorageMaintenance,
    ReplaceDrive,
    StorageMaintenanceRequest,
)
lazy from hvgui.gui.features.storage.pool.dialogs import new_volume
lazy from hvgui.gui.features.storage.pool.drives_dialog import add_drives, replace_drives
lazy from hvgui.gui.features.storage.pool.drives_dialog import dialog_of_job as build_drives_dialog
lazy from hvgui.gui.features.storage.pool.drives_job import DrivesJob

DRIVE = frozenset({Kind.DRIVE})


def why_no_pool(context: CommandContext) -> str:
    """Return why commands for the pool don't apply."""
    return "" if context.cluster.pool.exists else tr("This cluster doesn't use Storage Spaces Direct.")


def _why_not_replace(cluster: Cluster, ref: Ref) -> Iterator[str]:
    yield first_refusal(ReplaceDrive(*ref.drive), cluster)


def _node(kind: type[StorageMaintenanceRequest], cluster: Cluster, ref: Ref) -> Request | None:
    return kind(ref.node)


COMMANDS = (
    Command(
        "pool.new-volume",
        "New volume...",
        STORAGE_MENU,
        icon="circle-plus",
        run=opens(lambda: new_volume),
        reason=lambda context: always_refused(context, CreateVolume("", GIB), "drives-missing"),
        not_applicable=why_no_pool,
        changes=True,
        explanation="Creates a Cluster Shared Volume in the pool, with the resiliency that you select.",
        needs_cluster=True,
    ),
    Command(
        "pool.add-drives",
        "Add drives...",
        STORAGE_MENU,
        icon=Kind.DRIVE.icon,
        run=opens(lambda: add_drives, place=OpenMode.BESIDE),
        not_applicable=why_no_pool,
        changes=True,
        explanation="Adds capacity drives to the nodes. The pool then moves a share of its data onto them.",
        needs_cluster=True,
    ),
    Command(
        "drive.replace",
        "Replace drive...",
        STORAGE_MENU,
        DRIVE,
        "refresh",
        run=opens(lambda: replace_drives, place=OpenMode.BESIDE),
        objections=_why_not_replace,
        not_applicable=why_no_pool,
        explanation="Puts in a new, empty drive of the same type and size.",
        needs_cluster=True,
    ),
    Command(
        "node.storage-maintenance-on",
        "Suspend drives",
        NODE_MENU,
        NODE,
        "lifebuoy",
        request=partial(_node, EnableStorageMaintenance),
        not_applicable=why_no_pool,
        asks=True,
        explanation="The pool stops using the node's drives. Windows calls this storage maintenance mode.",
        needs_cluster=True,
    ),
    Command(
        "node.storage-maintenance-off",
        "Resume drives",
        NODE_MENU,
        NODE,
        "lifebuoy",
        request=partial(_node, DisableStorageMaintenance),
        not_applicable=why_no_pool,
        explanation="The pool uses the node's drives again, and copies what was written meanwhile.",
        needs_cluster=True,
    ),
)


JOB_KINDS = (
    JobKind(
        "DrivesJob",
        lambda: DrivesJob,
        lambda job, context: build_drives_dialog(job, context),
        operations=(
            OperationKind("add-drives", "Add drives", Pages.POOL),
            OperationKind("replace-drive", "Replace drive", Pages.POOL),
            OperationKind("repair-volume", "Repair", Pages.NONE),
            OperationKind("rebalance-pool", "Rebalance", Pages.NONE),
        ),
    ),
)
