"""Commands for Cluster Shared Volumes, LUNs, SANs and storage paths."""

from collections.abc import Iterator
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DetachedDisk
from hvgui.cluster.rules.storage.base_images import vms_with_image_in
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import LunId, VolumeId
from hvgui.gui.commands.command import LUN, STORAGE_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens
from hvgui.gui.commands.request_commands import first_refusal
from hvgui.gui.jobs.kind import JobKind, OperationKind, Pages
from hvgui.gui.model.labels.releases import is_of_2008
from hvgui.gui.model.objects import Kind, Ref, exists, record_of
from hvgui.gui.style.translate import tr
from hvgui.requests.core.request import Request
from hvgui.requests.storage.disks import DeleteDetachedDisk
from hvgui.requests.storage.sans import (
    LunRequest,
)
from hvgui.requests.storage.shared_volumes import (
    AddFileShare,
    BringVolumeOnline,
    EnableSharedVolumes,
    MoveCoordinator,
    RemoveSharedVolume,
    TakeVolumeOffline,
    TurnOffMaintenance,
    TurnOffRedirectedAccess,
    TurnOnMaintenance,
    TurnOnRedirectedAccess,
    VolumeRequest,
)
lazy from hvgui.gui.features.storage.dialogs import add_storage, enable_shared_volumes, new_lun
lazy from hvgui.gui.features.storage.extend_dialog import ExtendJob, extend
lazy from hvgui.gui.features.storage.extend_dialog import dialog_of_job as build_extend_dialog
lazy from hvgui.gui.features.storage.move_storage.dialog import move_vms_off

CLUSTER_OR_STORAGE = frozenset({Kind.CLUSTER, Kind.STORAGE})
CONTAINER = frozenset({Kind.VOLUMES, Kind.CLUSTER, Kind.STORAGE})
VOLUME = frozenset({Kind.VOLUME})
FILE = frozenset({Kind.FILE})


def _volume(kind: type[VolumeRequest], cluster: Cluster, ref: Ref) -> Request | None:
    return kind(volume=VolumeId(ref.number))


def _lun(kind: type[LunRequest], cluster: Cluster, ref: Ref) -> Request | None:
    if ref.kind is Kind.VOLUME:
        return kind(lun=cluster.volumes[VolumeId(ref.number)].lun)
    return kind(lun=LunId(ref.number))


def _file(cluster: Cluster, ref: Ref) -> Request | None:
    record = record_of(cluster, ref)
    return DeleteDetachedDisk(key=record.key) if isinstance(record, DetachedDisk) else None


def _one_to_extend(context: CommandContext) -> Ref | None:
    refs = context.chosen(VOLUME | LUN)
    if len(refs) != 1 or not exists(context.cluster, refs[0]):
        return None
    return refs[0]


def _one_volume(context: CommandContext) -> VolumeId | None:
    refs = context.chosen(VOLUME)
    if len(refs) != 1 or refs[0].number not in context.cluster.volumes:
        return None
    return VolumeId(refs[0].number)


def _nothing_to_move(context: CommandContext) -> str:
    volume = _one_volume(context)
    if volume is None:
        return tr("Select one volume.")
    if not StoragePlace(volume).vms_in(context.cluster) and not vms_with_image_in(context.cluster, volume=volume):
        return tr("No virtual machine is stored on {volume}.", volume=context.cluster.volumes[volume].name)
    if len(context.cluster.volumes) == 1:
        return tr("This cluster has no other volume. Add one first.")
    return ""


def _why_not_enable(context: CommandContext) -> str:
    return first_refusal(EnableSharedVolumes(), context.cluster) if context.has_lab else ""


def _always_enabled(context: CommandContext) -> str:
    if is_of_2008(context.cluster.profile) or not context.cluster.has_shared_volumes:
        return ""
    return tr("Cluster Shared Volumes only have to be enabled on Windows Server 2008 R2.")


def _why_not_add(context: CommandContext) -> str:
    if not context.has_lab or context.cluster.has_shared_volumes:
        return ""
    return tr("Cluster Shared Volumes aren't enabled. Enable them first.")


def why_no_san(context: CommandContext) -> str:
    """Return why commands for SANs don't apply if all storage is in the pool."""
    cluster = context.cluster
    if not cluster.pool.exists or len(cluster.sans) > 1:
        return ""
    return tr("This cluster has no SAN. Its volumes are on the nodes' own drives.")


def _no_san(context: CommandContext) -> str:
    if not context.has_lab:
        return tr("No lab is open.")
    return "" if context.cluster.sans else tr("This cluster has no storage system.")


def _objections_to_new_coordinator(cluster: Cluster, ref: Ref) -> Iterator[str]:
    """Yield the objection to each of the other nodes as the coordinator."""
    volume = cluster.volumes.get(VolumeId(ref.number))
    others = [node for node in cluster.nodes if volume is None or node != volume.coordinator]
    if not others:
        yield tr("This cluster has no other node.")
    for node in others:
        yield first_refusal(MoveCoordinator(VolumeId(ref.number), node), cluster)


def _access_command(
    command_id: str, title: str, icon: str, kind: type[VolumeRequest], explanation: str, *, asks: bool = False
) -> Command:
    return Command(
        command_id,
        title,
        STORAGE_MENU,
        VOLUME,
        icon,
        request=partial(_volume, kind),
        asks=asks,
        explanation=explanation,
        needs_cluster=True,
    )


_ACCESS_COMMANDS = (
    Command(
        "volume.move-coordinator",
        "Move coordinator...",
        STORAGE_MENU,
        VOLUME,
        "arrow-move-right",
        run=lambda context: context.window.open_settings(context.chosen(VOLUME), "access"),
        objections=_objections_to_new_coordinator,
        explanation="Lets you select another owner node for the volume. Its virtual machines keep running.",
        needs_cluster=True,
    ),
    _access_command(
        "volume.take-offline",
        "Take offline",
        "plug-off",
        TakeVolumeOffline,
        "Saves the virtual machines on the volume. No node can then access it.",
        asks=True,
    ),
    _access_command(
        "volume.bring-online",
        "Bring online",
        "plug-connected",
        BringVolumeOnline,
        "Lets the nodes access the volume again. Saved virtual machines stay saved.",
    ),
    _access_command(
        "volume.redirect-on",
        "Turn on redirected access",
        "arrows-split-2",
        TurnOnRedirectedAccess,
        "Sends the disk traffic of all nodes through the coordinator, which is slower.",
    ),
    _access_command(
        "volume.redirect-off",
        "Turn off redirected access",
        "arrows-split-2",
        TurnOffRedirectedAccess,
        "Lets each node use its own storage path again.",
    ),
    _access_command(
        "volume.maintenance-on",
        "Turn on maintenance mode",
        "tool",
        TurnOnMaintenance,
        "Saves the virtual machines on the volume, so that tools such as chkdsk can work on it.",
        asks=True,
    ),
    _access_command(
        "volume.maintenance-off",
        "Turn off maintenance mode",
        "tool",
        TurnOffMaintenance,
        "Lets virtual machines use the volume again. Saved ones stay saved.",
    ),
)
"""What the page Access of a volume's Settings changes, with the same requests."""

COMMANDS = (
    Command(
        "csv.enable",
        "Enable Cluster Shared Volumes...",
        STORAGE_MENU,
        CLUSTER_OR_STORAGE,
        Kind.VOLUME.icon,
        run=opens(lambda: enable_shared_volumes),
        reason=_why_not_enable,
        not_applicable=_always_enabled,
        explanation="Lets all nodes read and write the same LUNs at the same time.",
        needs_cluster=True,
    ),
    Command(
        "csv.add",
        "Add storage...",
        STORAGE_MENU,
        CONTAINER | LUN,
        Kind.VOLUME.icon,
        run=opens(lambda: add_storage),
        reason=_why_not_add,
        explanation="Adds a Cluster Shared Volume, on available storage or on a new LUN.",
        needs_cluster=True,
    ),
    Command(
        "volume.extend",
        "Extend...",
        STORAGE_MENU,
        VOLUME | LUN,
        "whole",
        run=opens(lambda: extend, _one_to_extend, place=OpenMode.BESIDE),
        reason=lambda context: "" if _one_to_extend(context) else tr("Select one volume or LUN."),
        explanation="Makes a volume or a LUN larger while it's in use.",
        needs_cluster=True,
    ),
    Command(
        "volume.move-off",
        "Move VMs off...",
        STORAGE_MENU,
        VOLUME,
        "transfer",
        run=opens(lambda: move_vms_off, _one_volume, place=OpenMode.BESIDE),
        reason=_nothing_to_move,
        needs=lambda release: release.storage_migrations_per_node > 0,
        explanation="Proposes storage migrations that free space on the volume, with a forecast.",
        is_real_step=True,
    ),
    *_ACCESS_COMMANDS,
    Command(
        "volume.remove",
        "Remove from Cluster Shared Volumes",
        STORAGE_MENU,
        VOLUME,
        "x",
        request=partial(_volume, RemoveSharedVolume),
        asks=True,
        needs_cluster=True,
    ),
    Command(
        "lun.add-share",
        "Share for virtual machines (SMB 3)",
        STORAGE_MENU,
        LUN,
        "share",
        request=partial(_lun, AddFileShare),
        needs=lambda release: release.failures.file_shares,
        explanation="The share is on a Scale-Out File Server. VMs on it keep running when their node is isolated.",
        needs_cluster=True,
    ),
    Command(
        "lun.create",
        "New LUN...",
        STORAGE_MENU,
        icon="file-plus",
        not_applicable=why_no_san,
        run=opens(lambda: new_lun),
        reason=_no_san,
        changes=True,
        explanation="Creates a LUN on a SAN, and presents it to all nodes.",
        needs_cluster=True,
    ),
    Command("file.delete", "Delete this file", STORAGE_MENU, FILE, "trash", request=_file, asks=True),
)
"""Storage commands in the order of their menu."""


JOB_KINDS = (
    JobKind(
        "ExtendJob",
        lambda: ExtendJob,
        lambda job, context: build_extend_dialog(job, context),
        operations=(
            OperationKind("extend-volume", "Extend", Pages.VOLUME_OR_LUN),
            OperationKind("extend-lun", "Extend", Pages.VOLUME_OR_LUN),
        ),
    ),
)
