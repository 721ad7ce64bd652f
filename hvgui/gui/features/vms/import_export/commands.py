"""Commands that create, import, export and clone virtual machines."""

from collections.abc import Iterator
from operator import attrgetter
from typing import TYPE_CHECKING

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.commands.command import VM, VM_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, Steps, open_in_steps, opens, the_vms
from hvgui.gui.jobs.kind import JobKind, SentWords
from hvgui.gui.model.objects import Ref
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import busy_problem
from hvgui.requests.core.request import Request
from hvgui.requests.vms.import_and_clone import Generalise, export_problem

if TYPE_CHECKING:
    from hvgui.gui.features.vms.import_export.export_job import ExportJob
    from hvgui.gui.features.vms.import_export.new_vm_dialog import NewVmJob
    from hvgui.gui.features.vms.import_vm.job import ImportJob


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
    from hvgui.gui.features.vms.import_vm.dialog import import_dialog

    open_in_steps(context, import_dialog(context, path, target, context.one_vm), OpenMode.BESIDE, ())


def _open_from_template(context: CommandContext) -> None:
    from hvgui.gui.features.vms.import_vm.dialog import open_from_template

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
        run=opens("features.vms.import_export.export_dialog:export_vms", the_vms, place=OpenMode.BESIDE),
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
        run=opens("features.vms.import_export.new_vm_dialog:new_vm", place=OpenMode.BESIDE),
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


def _load_import_vm_job() -> type[ImportJob]:
    from hvgui.gui.features.vms.import_vm.job import ImportJob

    return ImportJob


def _load_import_vm_words() -> SentWords[ImportJob]:
    from hvgui.gui.features.vms.import_vm.answer import answer_of

    return answer_of


def _build_import_vm_dialog(job: ImportJob, context: CommandContext) -> Steps:
    from hvgui.gui.features.vms.import_vm.dialog import dialog_of_job

    return dialog_of_job(job, context)


def _load_export_job() -> type[ExportJob]:
    from hvgui.gui.features.vms.import_export.export_job import ExportJob

    return ExportJob


def _build_export_dialog(job: ExportJob, context: CommandContext) -> Steps:
    from hvgui.gui.features.vms.import_export.export_dialog import dialog_of_job

    return dialog_of_job(job, context)


def _load_new_vm_job() -> type[NewVmJob]:
    from hvgui.gui.features.vms.import_export.new_vm_dialog import NewVmJob

    return NewVmJob


def _build_new_vm_dialog(job: NewVmJob, context: CommandContext) -> Steps:
    from hvgui.gui.features.vms.import_export.new_vm_dialog import dialog_of_job

    return dialog_of_job(job, context)


JOB_KINDS = (
    JobKind(
        "ImportJob",
        _load_import_vm_job,
        _build_import_vm_dialog,
        _load_import_vm_words,
        tasks=(TaskKind.IMPORT, TaskKind.CLONE),
    ),
    JobKind("ExportJob", _load_export_job, _build_export_dialog),
    JobKind("NewVmJob", _load_new_vm_job, _build_new_vm_dialog, tasks=(TaskKind.CREATE,)),
)
