"""The dialogs that correct what a lab knows about its real cluster, and which of them belongs to which input."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.corrections import with_node_memory
from hvgui.cluster.rules.host_reserve import HOST_RESERVE_FORMULA
from hvgui.cluster.values.ids import NodeId, SanId, VmId, VolumeId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import OpenMode, open_in_steps
from hvgui.gui.details.narrowing import ONLY_THE_LAB, san_speed
from hvgui.gui.features.migration.past_migrations_dialog import open_past_migrations
from hvgui.gui.features.network.link_dialogs import link_speed
from hvgui.gui.features.vms.load_dialog import vm_load
from hvgui.gui.features.vms.processor_dialogs import node_processors
from hvgui.gui.model.labels.sources import SourceMark
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.model.objects import existing_refs
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import Field, memory_size, number, quantity
from hvgui.gui.widgets.forms.form_page import multiple_objects_note
from hvgui.gui.widgets.forms.quantity_field import MEMORY, SIZE
from hvgui.gui.widgets.forms.request_page import RequestPage, UnchangedError
from hvgui.requests.nodes.corrections import CorrectNodeMemory
from hvgui.requests.storage.corrections import CorrectVolumeSize
from hvgui.requests.vms.corrections import CorrectVmSize


def open_correction(context: CommandContext, mark: SourceMark) -> None:
    """Open the dialog for the input and the objects of a mark."""
    context = context.about(existing_refs(context.cluster, mark.refs))
    if not context.refs:
        return
    if mark.what is Input.MIGRATION_SPEED:
        open_past_migrations(context.parent, context.cluster)
    elif context.past_reason:
        context.window.show_message(context.past_reason, "warning")
    elif mark.what is Input.CLIENTS:
        context.window.open_client_settings(context.vms())
    else:
        open_in_steps(context, _dialog(mark.what, context), OpenMode.OVER)


def _dialog(what: Input, context: CommandContext) -> Any:
    """Return the page, or the steps that build the dialog."""
    refs, vms = context.refs, context.vms()
    builders: dict[tuple[Input, ...], Callable[[], Any]] = {
        (Input.VM_MEMORY, Input.VM_PROCESSORS): lambda: vm_size(vms, context, what),
        (Input.NODE_MEMORY, Input.HOST_RESERVE): lambda: node_memory(tuple(ref.node for ref in refs), context, what),
        (Input.NODE_PROCESSORS, Input.PROCESSOR_FEATURES): lambda: node_processors(
            refs[0].node, context, corrects=True
        ),
        (Input.LINK_SPEED,): lambda: link_speed(refs, context),
        (Input.VOLUME_SIZE,): lambda: volume_size(VolumeId(refs[0].number), context),
        (Input.STORAGE_SPEED,): lambda: san_speed(SanId(refs[0].number), context),
    }
    build = next((build for inputs, build in builders.items() if what in inputs), None)
    return vm_load(vms, context, what) if build is None else build()


def _entered(*fields: Field[Any]) -> tuple[Any, ...]:
    """Return the value of each field, or 0, which a request leaves as it is, if the user hasn't changed it."""
    if not any(field.is_edited for field in fields):
        raise UnchangedError
    if wrong := next((field for field in fields if field.is_edited and field.value <= 0), None):
        raise ValueError(tr("{field} must be more than 0.", field=wrong.caption.replace("&", "")))
    return tuple(field.or_own(0) for field in fields)


def node_memory(nodes: tuple[NodeId, ...], context: CommandContext, first: Input = Input.HOST_RESERVE) -> RequestPage:
    """Return the page that corrects the memory of nodes, and what their hosts keep for themselves."""
    node = context.cluster.nodes[nodes[0]]
    memory = quantity("node memory", tr("&Memory"), node.memory_bytes, MEMORY)
    reserve = quantity("host reserve", tr("&Reserved for the host"), node.root_reserve_bytes, MEMORY)

    def requests() -> tuple[CorrectNodeMemory, ...]:
        sizes = _entered(memory, reserve)
        return tuple(CorrectNodeMemory(one, *sizes) for one in nodes)

    def left() -> str:
        after = with_node_memory(node, int(memory.or_own(0)), int(reserve.or_own(0)))
        return tr(
            "That leaves {size} for virtual machines. If it isn't known, the reserve is assumed to be {formula}.",
            size=format_bytes(max(0, after.memory_for_vms_bytes)),
            formula=HOST_RESERVE_FORMULA,
        )

    names = first_names([context.cluster.nodes[one].name for one in nodes])
    page = RequestPage(
        context,
        tr("Correct the memory of {names}", names=names),
        (memory, reserve, Explanation(left, name="left for vms"), *multiple_objects_note(nodes)),
        requests,
        name="node memory page",
        verb=tr("Save"),
        about=tr(ONLY_THE_LAB),
    )
    page.begins_at = reserve if first is Input.HOST_RESERVE else memory
    return page


def vm_size(vms: tuple[VmId, ...], context: CommandContext, first: Input = Input.VM_MEMORY) -> RequestPage:
    """Return the page that corrects the memory and the processors of VMs, which may be running."""
    vm = context.cluster.vms[vms[0]]
    memory = memory_size("startup memory", tr("Startup &memory"), vm.memory.settings.startup_bytes)
    vcpus = number("vcpus", tr("Virtual &processors"), vm.vcpus, (1, 2_048))

    def requests() -> tuple[CorrectVmSize, ...]:
        sizes = _entered(memory, vcpus)
        return tuple(CorrectVmSize(one, *sizes) for one in vms)

    page = RequestPage(
        context,
        tr("Correct the size of {names}", names=first_names([context.cluster.vms[one].name for one in vms])),
        (memory, vcpus, *multiple_objects_note(vms)),
        requests,
        name="vm size",
        verb=tr("Save"),
        about=f"{tr(ONLY_THE_LAB)} {tr('To rehearse a change, use Settings.')}",
        vms=vms,
    )
    page.begins_at = memory if first is Input.VM_MEMORY else vcpus
    return page


def volume_size(volume: VolumeId, context: CommandContext) -> RequestPage:
    """Return the page that corrects the capacity of a volume."""
    record = context.cluster.volumes[volume]
    size = quantity("capacity", tr("&Capacity"), record.size_bytes, SIZE)
    return RequestPage(
        context,
        tr("Correct the capacity of {name}", name=record.name),
        (size,),
        lambda: (CorrectVolumeSize(volume, *_entered(size)),),
        name="volume size",
        verb=tr("Save"),
        about=tr(ONLY_THE_LAB),
    )
