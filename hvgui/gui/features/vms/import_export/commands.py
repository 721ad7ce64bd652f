"""Commands that create, import, export and clone virtual machines."""

from collections.abc import Iterator
from operator import attrgetter

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.commands.command import VM, VM_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, open_dialog, opens, the_vms
from hvgui.gui.jobs.kind import JobKind
from hvgui.gui.model.objects import Ref
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import busy_problem
from hvgui.requests.core.request import Request
from hvgui.requests.vms.import_and_clone import Generalise, export_problem
lazy from hvgui.gui.features.vms.import_export.export_dialog import dialog_of_job as build_export_dialog
lazy from hvgui.gui.features.vms.import_export.export_dialog import export_vms
lazy from hvgui.gui.features.vms.import_export.export_job import ExportJob
lazy from hvgui.gui.features.vms.import_export.new_vm_dialog import NewVmJob, new_vm
lazy from hvgui.gui.features.vms.import_export.new_vm_dialog import dialog_of_job as build_new_vm_dialog
lazy from hvgui.gui.features.vms.import_vm.answer import answer_of
lazy from hvgui.gui.features.vms.import_vm.dialog import dialog_of_job as build_import_vm_dialog
lazy from hvgui.gui.features.vms.import_vm.dialog import import_dialog, open_from_template
lazy from hvgui.gui.features.vms.import_vm.job import ImportJob


def _generalise(cluster: Cluster, ref: Ref) -> Request:
    del cluster
    return Generalise(vm=ref.vm)


def _no_template(context: CommandContext) -> str:
    if not context.has_lab:
        return tr("No lab is open.")
    if True not in map(attrgetter("is_template"), context.cluster.vms.values()):  # There are thousands of them.
        return tr("There are no templates. Make a VM a template in its Settings first.")
    return ""


def _why_not_import(context: CommandContext) -> str:
    if not context.has_lab:
        return tr("No lab is open. Open a lab to import into.")
    if len(context.vms()) > 1:
        return tr("Select one virtual machine to copy, or none to import an export.")
    return ""


def _why_not_export(cluster: Cluster, ref: Ref) -> Iterator[str]:
    """Yield why a VM can't be exported. The dialog shows the reason for each VM."""
    vm = cluster.vms[ref.vm]
    if vm.task is not None:
        yield str(busy_problem(cluster, vm, vm.task))
    else:
        yield str(export_problem(cluster, vm) or "")


def open_import(context: CommandContext, path: str, target: NodeId | None) -> None:
    """Open the Import dialog for a path, or else for the selected VM."""
    open_dialog(context, import_dialog(context, path, target, context.one_vm), OpenMode.BESIDE)


def _open_from_template(context: CommandContext) -> None:
    open_from_template(context)


FILE_COMMANDS = (
    Command(
        "file.import-vm",
        "Import with new ID...",
        VM_MENU,
        icon="copy-plus",
        run=lambda context: open_import(context, "", context.one_node),
        reason=_why_not_import,
        changes=True,
        explanation="Makes new VMs from a VM, an export, an OVF or OVA file, or another hypervisor's list.",
        is_real_step=True,
    ),
)

EXPORT_COMMANDS = (
    Command(
        "vm.export",
        "Export...",
        VM_MENU,
        VM,
        "download",
        run=opens(lambda: export_vms, the_vms, place=OpenMode.BESIDE),
        objections=_why_not_export,
        explanation="Exports the configuration, virtual hard disks, snapshots and saved memory to a folder.",
    ),
)

COMMANDS = (
    Command(
        "new-vm.create",
        "New virtual machine...",
        VM_MENU,
        icon="circle-plus",
        run=opens(lambda: new_vm, place=OpenMode.BESIDE),
        reason=lambda context: "" if context.has_lab else tr("Open a lab first."),
        changes=True,
        explanation="Creates a virtual machine with a disk and a network adapter, and starts it.",
        is_real_step=True,
    ),
    Command(
        "new-vm.from-template",
        "New virtual machine from template...",
        VM_MENU,
        icon="template",
        run=_open_from_template,
        reason=_no_template,
        changes=True,
        explanation="Creates one or more virtual machines from a template.",
        is_real_step=True,
    ),
    Command(
        "vm.generalise",
        "Generalize guest (Sysprep)...",
        VM_MENU,
        VM,
        "tag",
        request=_generalise,
        asks=True,
        explanation="Shuts down the guest, and gives it a new computer name and SID at its next start.",
    ),
)


JOB_KINDS = (
    JobKind(
        "ImportJob",
        lambda: ImportJob,
        lambda job, context: build_import_vm_dialog(job, context),
        lambda: answer_of,
        tasks=(TaskKind.IMPORT, TaskKind.CLONE),
    ),
    JobKind("ExportJob", lambda: ExportJob, lambda job, context: build_export_dialog(job, context)),
    JobKind(
        "NewVmJob", lambda: NewVmJob, lambda job, context: build_new_vm_dialog(job, context), tasks=(TaskKind.CREATE,)
    ),
)
