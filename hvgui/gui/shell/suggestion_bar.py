"""The strip above a sample, which leads through the four main dialogs and then to the tour."""

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from PySide6.QtCore import Signal
from PySide6.QtGui import QIcon, QResizeEvent
from PySide6.QtWidgets import QFrame, QPushButton, QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import DriveState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.objects import Kind, Ref, drive_ref, node_ref, vm_ref
from hvgui.gui.shell.start_page import SHOWN_IN_SAMPLES
from hvgui.gui.style.icons import icon
from hvgui.gui.style.settings import remember, remembered_flag, remembered_list
from hvgui.gui.style.theme import set_role
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, enable_unless, hbox, push_button, spring
from hvgui.gui.widgets.icon_widgets import tool_button
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.pool import FailDrive
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.memory_restart import RestartWithMemory

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Submission

_TRIED_SETTING = "tried suggestions"


class Suggestion(NamedTuple):
    """One button. It runs a usual command on a suitable object."""

    name: str
    title: str
    tooltip: str
    command: str
    subject: Callable[[Cluster], Ref | None]
    done_by: tuple[type[Request], ...] = ()
    without_subject: str = "No clustered virtual machine is running. Start one first."
    is_done_by_opening: bool = False
    """Whether the command's dialog shows all there is to see without a change."""
    short_title: str = ""
    """Takes the place of the title in a narrow window."""
    is_offered: Callable[[Cluster], bool] = lambda _cluster: True
    opens_menu: bool = False
    """If so, the command is only selected in the menu of its object, so that the user learns where it is."""


def _running_vm(cluster: Cluster, is_preferred: Callable[[VirtualMachine], bool]) -> Ref | None:
    running = [vm for vm in cluster.vms.values() if vm.is_running and vm.highly_available]
    if not running:
        return None
    without_task = [vm for vm in running if vm.task is None] or running
    best = next(filter(is_preferred, without_task), without_task[0])
    return vm_ref(best.id)


def _streaming_vm(cluster: Cluster) -> Ref | None:
    return _running_vm(cluster, lambda vm: vm.clients.video is not None)


def _vm_with_data_disk(cluster: Cluster) -> Ref | None:
    return _running_vm(cluster, lambda vm: len(vm.disks) > 1)


def _vm_with_dynamic_memory(cluster: Cluster) -> Ref | None:
    return _running_vm(cluster, lambda vm: vm.memory.settings.dynamic)


def _whole_cluster(_cluster: Cluster) -> Ref:
    return Ref(Kind.CLUSTER)


def _node_with_vms(cluster: Cluster) -> Ref | None:
    for node in cluster.nodes.values():
        if node.is_up and cluster.vms_on(node.id):
            return node_ref(node.id)
    return None


def _working_drive(cluster: Cluster) -> Ref | None:
    for drive in cluster.pool.drives:
        if drive.state is DriveState.OK and not drive.is_cache and cluster.nodes[drive.node].is_up:
            return drive_ref(drive.key)
    return None


def _has_live_migration(cluster: Cluster) -> bool:
    return not cluster.is_standalone and len(cluster.nodes) > 1


_OTHER_CONDITIONS = Suggestion(
    "conditions",
    "Try other conditions",
    "Shows how a live migration would go on a slower network, or with a busier guest.",
    "vm.live-migrate-ask#conditions",
    _streaming_vm,
    short_title="Conditions",
    is_offered=_has_live_migration,
)
_STEPS = (
    Suggestion(
        "migrate",
        "Migrate a VM",
        "Opens a VM's menu, as a right click on its tile does. Live migrate moves it to another node.",
        "vm.live-migrate-ask",
        _streaming_vm,
        (LiveMigrate,),
        short_title="Migrate",
        opens_menu=True,
    ),
    _OTHER_CONDITIONS,
    Suggestion(
        "add disk",
        "Add a disk",
        "Adds a disk to a running VM, whose guest can then write to it.",
        "vm.add-disk",
        _vm_with_data_disk,
        (AddDisks,),
    ),
    Suggestion(
        "import",
        "Import with new ID",
        "Makes a copy of a VM that can run beside the original.",
        "file.import-vm",
        _whole_cluster,
        (ImportVm, CloneVm),
        short_title="Import",
    ),
    Suggestion(
        "memory",
        "Dynamic Memory",
        "Lets a VM's memory follow its demand.",
        "vm.memory",
        _vm_with_dynamic_memory,
        (SetMemory, RestartWithMemory),
        is_done_by_opening=True,
        short_title="Memory",
    ),
    Suggestion(
        "tour",
        "Take the tour",
        "Explains Hyper-V chapter by chapter, in a small lab of its own. This lab stays saved.",
        "help.tour",
        _whole_cluster,
        short_title="Tour",
    ),
)
_NODE_FAILURE = Suggestion(
    "failure",
    "Fail a node",
    "Cuts a node's power. Watch how the cluster fails over its virtual machines.",
    "failure.simulate",
    _node_with_vms,
    (CrashNode,),
    "No node with virtual machines is up.",
    is_offered=lambda cluster: not cluster.pool.exists,
)
_DRIVE_FAILURE = Suggestion(
    "drive failure",
    "Fail a drive",
    "Watch how the pool rebuilds the drive's data on other drives.",
    "failure.simulate",
    _working_drive,
    (FailDrive,),
    "No drive is working.",
    is_offered=lambda cluster: cluster.pool.exists,
)


class SuggestionBar(QFrame):
    """The strip "Try this". The next step stands out, and a step gets a check mark when it's done in whatever way."""

    command_wanted = Signal(str, object)
    """Emitted with the ID of a command and the objects to run it on."""
    menu_wanted = Signal(str, object)
    """Emitted with the ID of a command, and the VM in whose menu it's to be selected."""

    def __init__(self, context: CommandContext, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("things to try")
        self.setProperty("role", "strip")
        self.setAccessibleName(tr("Things to try"))
        # With large text, the buttons must not keep the window wide.
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self._context = context
        self.tried: set[str] = set()
        """The names of the suggestions that were carried out, in any sample and in any run of hvgui."""
        self._opened: set[str] = set()
        self._buttons: dict[Suggestion, QPushButton] = {}
        steps = [self._add_button(step) for step in _STEPS]
        failures = [self._add_button(_NODE_FAILURE), self._add_button(_DRIVE_FAILURE)]
        self._close = tool_button(
            "x", tr("Close, and don't suggest things to try"), "close things to try", self._dismiss
        )
        title = Label(tr("Try this"), self, role="strong")
        self.setLayout(hbox(title, *steps, spring(), *failures, self._close, margins=(12, 3, 8, 3), spacing=8))
        self.hide()

    def _add_button(self, suggestion: Suggestion) -> QPushButton:
        button = push_button(tr(suggestion.title), f"try {suggestion.name}", partial(self._run, suggestion), self)
        self._buttons[suggestion] = button
        return button

    def begin(self) -> None:
        """Show the strip for the sample that has just been opened, unless the user has turned it off."""
        bridge = self._context.bridge
        if bridge is None or not remembered_flag(SHOWN_IN_SAMPLES, True):
            return
        self.tried = set(remembered_list(_TRIED_SETTING))
        self._opened = set(self.tried)
        bridge.experiment_opened.connect(self._note_experiment)
        bridge.request_accepted.connect(self._note_sent)
        self.show()
        self.refresh()
        self._fit_titles()

    def refresh(self) -> None:
        """Show what is done and what is next. Nothing can be tried in the past."""
        if self.isHidden():
            return
        why_not = self._context.past_reason
        offered = [suggestion for suggestion in self._buttons if suggestion.is_offered(self._context.cluster)]
        next_step = next((step for step in _STEPS if step in offered and step.name not in self._opened), None)
        for suggestion, button in self._buttons.items():
            button.setVisible(suggestion in offered)
            enable_unless(button, why_not, tr(suggestion.tooltip))
            set_role(button, "main" if suggestion is next_step else "")
            is_tried = suggestion.name in self.tried
            button.setAccessibleDescription(tr("Done") if is_tried else "")
            mark = icon("circle-check", Rating.GOOD) if is_tried else QIcon()
            if mark.cacheKey() != button.icon().cacheKey():  # Even the same icon would lay out the window again.
                button.setIcon(mark)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._fit_titles()

    def _fit_titles(self) -> None:
        for suggestion, button in self._buttons.items():
            button.setText(tr(suggestion.title))
        if self.sizeHint().width() > self.width():
            for suggestion, button in self._buttons.items():
                button.setText(tr(suggestion.short_title or suggestion.title))

    def _run(self, suggestion: Suggestion) -> None:
        cluster = self._context.cluster
        window = self._context.window
        subject = suggestion.subject(cluster)
        if subject is None:
            window.show_message(tr(suggestion.without_subject), Rating.WARNING)
            return
        if suggestion is _NODE_FAILURE:
            window.show_tab(Ref(Kind.CLUSTER), "overview")
        elif suggestion is _DRIVE_FAILURE:
            window.reveal(Ref(Kind.POOL, cluster.pool.san))
        self._opened.add(suggestion.name)
        if suggestion.is_done_by_opening:
            self._mark_as_tried(suggestion)
        self.refresh()
        if suggestion.opens_menu:
            self.menu_wanted.emit(suggestion.command, subject)
        else:
            self.command_wanted.emit(suggestion.command, (subject,))

    def _dismiss(self) -> None:
        remember(SHOWN_IN_SAMPLES, False)
        self.hide()

    def _note_sent(self, submission: Submission) -> None:
        for suggestion in self._buttons:
            if isinstance(submission.request, suggestion.done_by):
                self._mark_as_tried(suggestion)

    def _note_experiment(self) -> None:
        self._mark_as_tried(_OTHER_CONDITIONS)

    def _mark_as_tried(self, suggestion: Suggestion) -> None:
        if suggestion.name in self.tried:
            return
        # Another window may have added its own meanwhile.
        self.tried.update(remembered_list(_TRIED_SETTING), [suggestion.name])
        self._opened.update(self.tried)
        remember(_TRIED_SETTING, sorted(self.tried))
        self.refresh()
        self._fit_titles()
