"""Compares performance with and without SLAT or VMBus drivers."""

from concurrent.futures import Future

from msgspec.structs import replace
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.results.what_if import SideBySide, SideQuestion
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.gui.cards.dot_clock import DotClock
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.vms.access_path_answers import drivers_answer, has_drivers, slat_answer
from hvgui.gui.features.vms.access_path_picture import AccessPathPicture
from hvgui.gui.model.labels.processors import is_count_known, why_one_kind_of_devices
from hvgui.gui.model.live_query import LiveQuery, no_answer
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox
from hvgui.gui.widgets.form_dialog import AnswerPage
from hvgui.gui.widgets.forms.fields import check_box
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import ResetVm
from hvgui.requests.vms.settings import InstallIntegrationServices


class ProcessorComparison(AnswerPage):
    """The page with two ways through a node, or through a VM's devices. Its mark follows the lab."""

    def __init__(self, context: CommandContext, question: SideQuestion) -> None:
        self._context = context
        self._bridge = context.required_bridge
        self.question = question
        caption = "All VMs at &full processor load" if question.vm is None else "Disks and network at &full load"
        self.busy = check_box("busy guests", tr(caption), question.is_busy)
        self.picture = AccessPathPicture()
        super().__init__("", "processor comparison", picture=self.picture)
        self._dot_clock = DotClock(self.picture, self._bridge)
        self.controls = QWidget(self)
        """Takes the place of a form. The window puts it into the row above the answer."""
        note = Label(tr("These effects are estimates."), self.controls, tone=Ink.MUTED)
        self.controls.setLayout(hbox(self.busy, note, margins=0, spacing=24))
        self._sides: SideBySide | None = None
        self._asked_about: object = None
        self.query = LiveQuery("side by side", self._bridge, self, self._ask)
        self.query.answered.connect(self._on_answer)
        self.query.failed.connect(self._on_failure)
        self.busy.changed.connect(self.ask)
        self._is_stopped = False
        self._bridge.frame_arrived.connect(self._follow)
        self.ask()

    @property
    def _vm(self) -> VirtualMachine | None:
        if self.question.vm is None:
            return None
        return self._bridge.cluster.vms.get(self.question.vm)

    def ask(self) -> None:
        """Request both forecasts again. Until they arrive, the last ones stay."""
        node = self.question.node if self._vm is None else self._vm.owner
        self.question = replace(self.question, node=node, is_busy=self.busy.value)
        self._asked_about = self._compared_state()
        if obstacle := self._obstacle():
            self.query.cancel()
            self._show_no_ways(obstacle, Rating.WARNING)
            return
        if self._sides is None:
            self._show_no_ways(tr("Calculating forecast..."), Rating.UNKNOWN)
        else:
            self._on_answer(self._sides)
        self.query.ask_once()

    def _compared_state(self) -> object:
        """Return what decides which way is used, and whether there is anything to compare."""
        cluster = self._bridge.cluster
        if self.question.vm is not None:
            vm = self._vm
            return vm and (vm.guest, vm.owner, vm.is_running)
        node = cluster.nodes.get(self.question.node)
        return node and (node.processor, node.is_up, _runs_vms(cluster, node))

    def _follow(self, _frame: object) -> None:
        if not self._is_stopped and self._compared_state() != self._asked_about:
            self.ask()

    def _obstacle(self) -> str:
        cluster = self._bridge.cluster
        if self.question.vm is None:
            return _node_obstacle(cluster, cluster.nodes.get(self.question.node), is_busy=self.question.is_busy)
        return _vm_obstacle(cluster, self._vm, is_busy=self.question.is_busy)

    def _ask(self) -> Future[SideBySide]:
        return self._bridge.session.side_by_side(self.question)

    def _on_answer(self, sides: SideBySide) -> None:
        self._sides = sides
        cluster = self._bridge.cluster
        vm = self._vm
        if vm is None:
            answer = slat_answer(cluster, cluster.nodes[self.question.node], sides)
        else:
            answer = drivers_answer(cluster, vm, sides)
        self.picture.show_ways(answer.slow, answer.fast)
        self.answer.show_brief(answer.brief)
        if vm is None or has_drivers(cluster, vm) is not False:
            self.answer.banner.withdraw_remedy()
        else:
            label = "Restart the VM..." if vm.guest.components_at_restart else "Install the drivers and restart..."
            self.answer.banner.offer_remedy(tr(label), self._ask_to_install)

    def _on_failure(self, why: str) -> None:
        self._show_no_ways(no_answer(why), Rating.WARNING)

    def _show_no_ways(self, sentence: str, rating: Rating) -> None:
        self._sides = None
        self.picture.show_ways()
        self.answer.banner.withdraw_remedy()
        self.answer.show_sentence(sentence, rating)

    def _ask_to_install(self) -> None:
        vm = self._vm
        if vm is None:
            return
        sentence = tr("Restart {vm} with its new drivers?", vm=vm.name)
        verb = tr("Restart")
        requests: tuple[Request, ...] = (ResetVm(vm.id),)
        if not vm.guest.components_at_restart:
            sentence = tr("Install integration services in {vm}, and restart it?", vm=vm.name)
            verb = tr("Install and restart")
            requests = (InstallIntegrationServices(vm.id), *requests)
        question = RequestQuestion(
            self._context,
            sentence,
            lambda: requests,
            name="install drivers",
            verb=verb,
            vms=(vm.id,),
            parent=self.window(),
            note=tr("Hyper-V can't shut down a guest until its drivers run, so the VM is reset."),
        )
        question.open()

    def stop_work(self) -> None:
        self._is_stopped = True
        self.query.cancel()


def _runs_vms(cluster: Cluster, node: Node) -> bool:
    return any(cluster.vms[vm].is_running for vm in cluster.vms_on(node.id))


def _node_obstacle(cluster: Cluster, node: Node | None, *, is_busy: bool) -> str:
    if node is None:
        return tr("This node is no longer in the cluster.")
    if not is_count_known(cluster, node) or rests_on_stand_in(cluster, node, Input.VM_PROCESSORS):
        return tr("The processors of {node} or of its VMs weren't read. Select another node.", node=node.name)
    if not _runs_vms(cluster, node):
        return tr("No VMs are running on {node}. Select another node.", node=node.name)
    if not is_busy and rests_on_stand_in(cluster, node, Input.CPU_LOAD):
        return tr("The load of {name} wasn't measured. Compare at full load.", name=node.name)
    return ""


def _vm_obstacle(cluster: Cluster, vm: VirtualMachine | None, *, is_busy: bool) -> str:
    if vm is None:
        return tr("This VM is no longer in the cluster.")
    if rests_on_stand_in(cluster, vm, Input.VM_PROCESSORS):
        return tr("The hardware of {vm} wasn't read. Select another virtual machine.", vm=vm.name)
    if reason := why_one_kind_of_devices(vm):
        return tr("{reason} Select another virtual machine.", reason=reason)
    if not vm.is_running:
        return tr("{vm} isn't running. Select another virtual machine.", vm=vm.name)
    if not is_busy and rests_on_stand_in(cluster, vm, Input.DISK_LOAD, Input.NETWORK_LOAD):
        return tr("The load of {name} wasn't measured. Compare at full load.", name=vm.name)
    return ""
