"""The dialogs in which users correct an estimated or assumed input of a lab, such as the size of a VM."""

from collections.abc import Callable
from typing import Any

from PySide6.QtWidgets import QDialog, QLineEdit

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import NodeDrive
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.node_drives import drive_title
from hvgui.cluster.values.ids import SanId, VolumeId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, open_dialog
from hvgui.gui.details.calibration_dialogs import link_speed, san_speed
from hvgui.gui.features.migration.past_migrations_dialog import open_past_migrations
from hvgui.gui.model.labels.sources import ONLY_THE_LAB, SourceMark
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.objects import Ref, existing_refs
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import Field, memory_size, number, quantity
from hvgui.gui.widgets.forms.quantity_field import SIZE
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.requests.core.request import Request
from hvgui.requests.storage.correct_speed_and_space import CorrectDriveSpace, CorrectVolumeSize
from hvgui.requests.vms.correct_size_and_writes import CorrectVmSize

_PAGE_OF_INPUT = {
    Input.CLIENTS: "clients",
    Input.NODE_MEMORY: "memory",
    Input.HOST_RESERVE: "memory",
    Input.NODE_PROCESSORS: "processors",
    Input.PROCESSOR_FEATURES: "processors",
}
"""The inputs that are corrected in Settings, apart from the loads of VMs."""


def open_correction(context: CommandContext, mark: SourceMark) -> None:
    """Open the dialog for the input and the objects of a mark."""
    context = context.about(existing_refs(context.cluster, mark.refs))
    if not context.refs:
        return
    if mark.what is Input.MIGRATION_SPEED:
        open_past_migrations(context.parent, context.cluster)
    elif context.past_reason:
        context.window.show_message(context.past_reason, Rating.WARNING)
    elif mark.drive:
        open_dialog(context, _drive_space(context, mark.drive), OpenMode.OVER)
    elif mark.what in _DIALOG_OF_INPUT:
        open_dialog(context, _DIALOG_OF_INPUT[mark.what](context), OpenMode.OVER)
    else:
        context.window.open_settings(context.refs, _PAGE_OF_INPUT.get(mark.what, "load"), mark.what)


def _correction(
    context: CommandContext,
    sentence: str,
    field: Field[Any],
    request_of: Callable[[Ref, int], Request],
    name: str,
    *,
    can_confirm: bool = False,
) -> RequestQuestion:
    """Return a dialog that asks for one number of the selected objects. `sentence` contains `{names}`.

    `can_confirm`: whether the number can be saved as it is shown.
    """

    def requests() -> list[Request]:
        if not field.is_edited and not can_confirm:
            return []
        if field.value <= 0:
            raise ValueError(tr("{field} must be more than 0", field=without_mnemonic(field.caption)))
        return [request_of(ref, int(field.value)) for ref in context.refs]

    names = first_names([ref_name(context.cluster, ref) for ref in context.refs])
    return RequestQuestion(
        context,
        tr(sentence, names=names),
        requests,
        name=name,
        title=tr("Correct a value"),
        verb=tr("Save"),
        note=tr(ONLY_THE_LAB),
        field=field,
        vms=context.vms(),
    )


def _vm_memory(context: CommandContext) -> RequestQuestion:
    vm = context.cluster.vms[context.vms()[0]]
    field = memory_size("startup memory", tr("Startup &memory"), vm.memory.settings.startup_bytes)
    sentence = "What is the real memory of {names}?"
    return _correction(
        context,
        sentence,
        field,
        lambda ref, size_bytes: CorrectVmSize(ref.vm, size_bytes, 0),
        "vm size",
        # The size that was assumed or tried may be the real one.
        can_confirm=len(context.refs) == 1 and source_of(context.cluster, Input.VM_MEMORY, vm).is_stand_in,
    )


def _vm_processors(context: CommandContext) -> RequestQuestion:
    field = number("vcpus", tr("Virtual &processors"), context.cluster.vms[context.vms()[0]].vcpus, (1, 2_048))
    sentence = "What is the real number of processors of {names}?"
    return _correction(context, sentence, field, lambda ref, count: CorrectVmSize(ref.vm, 0, count), "vm size")


def _space_question(
    context: CommandContext, name: str, size_bytes: int | None, request_of: Callable[[int | None, int | None], Request]
) -> RequestQuestion:
    """Return a dialog for the capacity and the free space of a volume or drive. An empty field stands for None."""
    capacity = quantity("capacity", tr("&Capacity"), size_bytes, SIZE, empty=tr("Not known"), codes=("size",))
    free = quantity("free space", tr("&Free space"), None, SIZE, empty=tr("As it is"), codes=("free",))

    def requests() -> list[Request]:
        if not capacity.is_edited and not free.is_edited:
            return []
        return [request_of(int(capacity.value) or None, _entered_bytes(free))]

    return RequestQuestion(
        context,
        tr("What is the real space of {name}?", name=name),
        requests,
        name="volume size",
        title=tr("Correct a value"),
        verb=tr("Save"),
        note=tr(ONLY_THE_LAB),
        field=capacity,
        more_fields=(free,),
    )


def _entered_bytes(field: Field[float]) -> int | None:
    """Return a size of which 0 is a valid value. None: the field is empty."""
    is_empty = isinstance(field.control, QLineEdit) and not field.control.text().strip()
    return None if is_empty else int(field.value)


def _volume_size(context: CommandContext) -> RequestQuestion:
    volume = context.cluster.volumes[VolumeId(context.refs[0].number)]

    def request_of(size_bytes: int | None, free_bytes: int | None) -> Request:
        if size_bytes is None:
            raise ValueError(tr("enter the capacity"))
        return CorrectVolumeSize(volume.id, size_bytes, free_bytes)

    # An assumed size must not become an entered one only because the free space is entered.
    size_bytes = volume.size_bytes if source_of(context.cluster, Input.VOLUME_SIZE, volume).is_known else None
    return _space_question(context, volume.name, size_bytes, request_of)


def _drive_space(context: CommandContext, root: str) -> RequestQuestion:
    node = context.refs[0].node
    drive = context.cluster.node_drives.get((node, root.lower()), NodeDrive(node, root))

    def request_of(size_bytes: int | None, free_bytes: int | None) -> Request:
        if free_bytes is None:
            free_bytes = drive.free_bytes
        if free_bytes is None:
            raise ValueError(tr("enter the free space"))
        return CorrectDriveSpace(node, root, free_bytes, size_bytes)

    return _space_question(context, drive_title(context.cluster, drive), drive.size_bytes, request_of)


_DIALOG_OF_INPUT: dict[Input, Callable[[CommandContext], QDialog]] = {
    Input.VM_MEMORY: _vm_memory,
    Input.VM_PROCESSORS: _vm_processors,
    Input.VOLUME_SIZE: _volume_size,
    Input.LINK_SPEED: lambda context: link_speed(context.refs, context),
    Input.STORAGE_SPEED: lambda context: san_speed(SanId(context.refs[0].number), context),
}
