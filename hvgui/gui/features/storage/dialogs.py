"""Dialogs for Cluster Shared Volumes and new LUNs."""

from __future__ import annotations

from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Lun, VolumeState
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.values.ids import SanId, VolumeId
from hvgui.cluster.values.names import unique_name
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.gui.commands.command import LUN
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.offload_fields import file_system_field
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.model.labels.storage import use_text
from hvgui.gui.model.objects import Kind
from hvgui.gui.model.tree import name_key
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import check_box, choice, options, quantity, text
from hvgui.gui.widgets.forms.form_page import multiple_objects_note
from hvgui.gui.widgets.forms.lists import ListedRow, row_checks
from hvgui.gui.widgets.forms.quantity_field import SIZE
from hvgui.gui.widgets.forms.request_page import RequestPage, Requests, changes
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.storage.corrections import SetFileSystem
from hvgui.requests.storage.shared_volumes import (
    MAX_LUN_BYTES,
    AddSharedVolume,
    BringVolumeOnline,
    CreateLun,
    EnableSharedVolumes,
    MoveCoordinator,
    TakeVolumeOffline,
    TurnOffMaintenance,
    TurnOffRedirectedAccess,
    TurnOnMaintenance,
    TurnOnRedirectedAccess,
    VolumeRequest,
    next_lun_id,
)

_NEW_LUN_BYTES = 500 * GIB
_STATES = {
    VolumeState.DIRECT: ("&Direct access", "Each node uses its own storage path."),
    VolumeState.REDIRECTED: ("&Redirected access", "Nodes access the volume through the coordinator."),
    VolumeState.MAINTENANCE: (
        "&Exclusive access",
        "For tools such as chkdsk, without VMs. Windows calls this maintenance mode.",
    ),
    VolumeState.OFFLINE: ("&Offline", "No node can access the volume."),
}
_BEGINS: dict[VolumeState, type[VolumeRequest]] = {
    VolumeState.REDIRECTED: TurnOnRedirectedAccess,
    VolumeState.MAINTENANCE: TurnOnMaintenance,
    VolumeState.OFFLINE: TakeVolumeOffline,
}
_ENDS: dict[VolumeState, type[VolumeRequest]] = {
    VolumeState.REDIRECTED: TurnOffRedirectedAccess,
    VolumeState.MAINTENANCE: TurnOffMaintenance,
    VolumeState.OFFLINE: BringVolumeOnline,
}


def enable_shared_volumes(context: CommandContext) -> RequestPage:
    """Return the dialog with the notice that must be read before the feature is enabled."""
    notice = tr(
        "Notice: On Windows Server 2008 R2, Cluster Shared Volumes are supported only for files of clustered "
        "virtual machines. The system drive must have the same letter on all nodes, and pass-through disks can't "
        "be used. You can't disable Cluster Shared Volumes later."
    )
    is_read = check_box("read notice", tr("I have &read the above notice."), False)

    def requests() -> tuple[EnableSharedVolumes, ...]:
        if not is_read.value:
            raise ValueError(tr("select the check box to confirm that you have read the notice"))
        return (EnableSharedVolumes(),)

    about = tr(
        "With Cluster Shared Volumes, all nodes of {cluster} can read and write the same LUN at the same time. "
        "Virtual machines on it can be migrated individually, without moving the disk.",
        cluster=context.cluster.name,
    )
    return RequestPage(
        context,
        tr("Enable Cluster Shared Volumes"),
        (Explanation(notice, role=""), is_read),
        requests,
        name="enable csv",
        verb=tr("Enable"),
        about=about,
    )


def add_storage(context: CommandContext) -> RequestPage:
    """Return the dialog that lists the cluster's LUNs. Those that can't be added come last, with the reason.

    Without available storage, it creates a LUN too.
    """
    cluster = context.cluster
    if _sans(cluster) and all(AddSharedVolume(lun).refusals(cluster) for lun in cluster.luns):
        return _add_storage_on_new_lun(context)
    found = [
        (lun, AddSharedVolume(lun.id).check(cluster))
        for lun in sorted(cluster.luns.values(), key=lambda one: name_key(one.name))
    ]
    rows = {lun.id: _row(lun, problems) for lun, problems in sorted(found, key=lambda one: bool(blockers(one[1])))}
    titles = (tr("Disk"), tr("Capacity"), tr("Assigned to"), tr("Notes"))
    possible = tuple(lun for lun, row in rows.items() if not row.reason)
    selected = {ref.number for ref in context.chosen(LUN)}
    ticked = tuple(lun for lun in possible if lun in selected or len(possible) == 1)
    luns = row_checks("luns to add", tr("Disks of the cluster"), titles, rows, ticked)

    def requests() -> tuple[AddSharedVolume, ...]:
        if not luns.value and all(row.reason for row in rows.values()):
            first = "use New volume instead" if cluster.pool.exists else "create a LUN first"
            raise ValueError(tr("there is no available storage; {remedy}", remedy=tr(first)))
        if not luns.value:
            raise ValueError(tr("select at least one disk"))
        return tuple(AddSharedVolume(lun) for lun in luns.value)

    def show_verdict() -> None:
        size = format_bytes(sum(cluster.luns[lun].size_bytes for lun in luns.value))
        one = "All nodes will access the disk of {size} as a folder below C:\\ClusterStorage."
        many = "All nodes will access the {count} disks with {size} as folders below C:\\ClusterStorage."
        if luns.value:
            verdict.show_message(counted(len(luns.value), one, many, size=size), "accent" if page.why_not() else "good")
        else:
            words = "Select the disks that become Cluster Shared Volumes." if possible else "No disk can be added now."
            verdict.show_message(tr(words), "accent")

    verdict = MessageBanner(context.parent, "object band", "verdict")
    verdict.setSizePolicy(QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Maximum)
    page = RequestPage(
        context, tr("Add storage"), (verdict, luns), requests, name="add storage", verb=tr("Add storage")
    )
    page.changed.connect(show_verdict)
    show_verdict()
    return page


def _add_storage_on_new_lun(context: CommandContext) -> RequestPage:
    # As large as the largest volume, so that it can relieve any of them.
    size_bytes = max((volume.size_bytes for volume in context.cluster.volumes.values()), default=_NEW_LUN_BYTES)
    fields, creation = _lun_fields(context, size_bytes)
    about = tr(
        "There is no available storage, so a new LUN is created. All nodes will access it as a folder below "
        "C:\\ClusterStorage."
    )
    about = _with_san_advice(about, context.cluster)
    title = tr("Add storage")
    return _NewStoragePage(context, title, fields, creation, name="add storage", verb=title, about=about)


class _NewStoragePage(RequestPage):
    """Only checks the creation of the LUN, because the request that adds it can't be checked before it exists."""

    def pressed(self) -> bool:
        addition = AddSharedVolume(next_lun_id(self.context.cluster))
        self.context.submit((*self.requests(), addition), starts_clock=True)
        return True


def _row(lun: Lun, problems: tuple[Problem, ...]) -> ListedRow:
    """Return a row. If the disk can't be added, its tooltip also says what to do."""
    hindered = blockers(problems)
    remark = hindered[0].message if hindered else "".join(map(str, problems[:1]))
    texts = (lun.name, format_bytes(lun.size_bytes), use_text(lun), remark)
    return ListedRow(texts, str(hindered[0]) if hindered else "", "device-sd-card")


def volume_settings(volumes: tuple[VolumeId, ...], context: CommandContext) -> RequestPage:
    """Return the dialog for one or more volumes."""
    cluster, first = context.cluster, context.cluster.volumes[volumes[0]]
    records = [cluster.volumes[volume] for volume in volumes]
    states = [Choice(state, tr(title), tr(about)) for state, (title, about) in _STATES.items()]
    state = options("volume state", tr("Access"), first.state, states)
    nodes = {node.id: node.name for node in cluster.nodes.values()}
    coordinator = choice("coordinator", tr("&Coordinator"), first.coordinator, nodes)
    file_system = file_system_field(cluster, first)

    def formatted() -> list[Request]:
        chosen = file_system.value
        if not file_system.is_edited or chosen is None:
            return []
        return [SetFileSystem(volume.id, chosen) for volume in records if volume.file_system is not chosen]

    def requests() -> tuple[Request, ...]:
        moved = [one for one in records if coordinator.or_own(one.coordinator) != one.coordinator]
        changed = [one for one in records if state.or_own(one.state) is not one.state]
        if moved and changed:
            # Each is checked against the volume as it is now, and the first would take a while.
            raise ValueError(tr("change either the access or the coordinator, and then open Settings again"))
        if moved:
            return (*formatted(), *(MoveCoordinator(one.id, coordinator.value) for one in moved))
        accesses = [(_BEGINS.get(state.value) or _ENDS[one.state])(volume=one.id) for one in changed]
        return changes((*formatted(), *accesses))

    title = tr("Settings for {name}", name=first_names([one.name for one in records]))
    rows: tuple[QWidget, ...] = (coordinator, file_system, state, *multiple_objects_note(volumes))
    return RequestPage(context, title, rows, requests, name="volume settings", verb=tr("Save"), shows_commands=True)


def new_lun(context: CommandContext) -> RequestPage:
    """Return the dialog for the selected storage system. The LUN is presented to all nodes as available storage."""
    fields, creation = _lun_fields(context, _NEW_LUN_BYTES)
    return RequestPage(
        context,
        tr("New LUN"),
        fields,
        creation,
        name="new lun",
        verb=tr("Create"),
        about=_with_san_advice(tr("The new LUN is presented to all nodes as available storage."), context.cluster),
    )


def _with_san_advice(about: str, cluster: Cluster) -> str:
    """A made-up lab has no real SAN to give advice on."""
    if not is_imported(cluster):
        return about
    return f"{about} {tr('On the real cluster, create the LUN with the management tools of the SAN.')}"


def _sans(cluster: Cluster) -> dict[SanId, str]:
    """Return the storage systems that can have LUNs, those that work first."""
    sans = sorted(cluster.sans.values(), key=lambda san: not san.up)
    return {san.id: san.name for san in sans if not cluster.pool.is_san(san.id)}


def _lun_fields(context: CommandContext, size_bytes: int) -> tuple[tuple[QWidget, ...], Requests]:
    """Return the fields for a new LUN, and the function that makes its request."""
    sans = _sans(context.cluster)
    selected = next((SanId(ref.number) for ref in context.chosen(frozenset({Kind.SAN}))), next(iter(sans)))
    san = choice("lun san", tr("Storage system"), selected, sans)
    name = text("lun name", tr("Name"), _free_name(context.cluster))
    capacity = quantity("lun size", tr("Capacity"), min(size_bytes, MAX_LUN_BYTES), SIZE)
    return (name, san, capacity), lambda: (CreateLun(san.value, name.value, int(capacity.value)),)


def _free_name(cluster: Cluster) -> str:
    taken = {lun.name.casefold() for lun in cluster.luns.values()}
    return unique_name(lambda number: f"LUN{number}", lambda name: name.casefold() in taken, start=len(taken) + 1)
