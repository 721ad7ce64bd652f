"""The question that renames a virtual machine."""

from collections.abc import Iterator

from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import text
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.requests.checks.vms.new_vm_checks import LONGEST_NAME
from hvgui.requests.vms.settings import RenameVm


def rename_vm(vm: VmId, context: CommandContext) -> RequestQuestion:
    """Return the question, whose main button is off until the name differs."""
    present = context.cluster.vms[vm].name
    name = text("vm name", tr("&Name"), present, most=LONGEST_NAME, codes=("name", "name-taken"))

    def requests() -> Iterator[RenameVm]:
        if name.value != present:
            yield RenameVm(vm, name.value)

    return RequestQuestion(
        context,
        tr("Rename {vm}?", vm=present),
        requests,
        name="rename vm",
        verb=tr("Rename"),
        note=tr("Renaming changes neither the files nor the guest's computer name."),
        field=name,
        vms=(vm,),
    )
