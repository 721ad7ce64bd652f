"""With and without, in one view: a node's second level address translation, a guest's drivers for VMBus."""

from __future__ import annotations

from concurrent.futures import Future

from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.guest_systems import system_of
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.side_by_side import SideBySide, SideFigures, SideQuestion, SideSubject
from hvgui.cluster.units import format_bytes, format_rate
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.bottom_row import BottomRow
from hvgui.gui.kit.boxes import vbox
from hvgui.gui.kit.fields import tick
from hvgui.gui.kit.lab_questions import LabQuestions
from hvgui.gui.kit.own_window import OwnWindow
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.screen_room import fit_on_screen
from hvgui.gui.look.translate import tr
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.processors.pair_bars import Pair, PairBars


class SideBySideDialog(OwnWindow):
    """Requests both forecasts again whenever a different load is selected."""

    def __init__(self, parent: QWidget | None, bridge: Bridge, question: SideQuestion) -> None:
        super().__init__(parent, "side by side dialog")
        self._bridge, self.question = bridge, question
        names, title, about = _words(bridge.cluster, question)
        self.setWindowTitle(title)
        self.busy = tick("busy guests", _load_words(question.subject), question.is_busy)
        self.bars = PairBars(names, self)
        self.verdict = WrappedLabel(tr("Computing..."), self, name="side by side verdict")
        self.asker: LabQuestions[SideQuestion] = LabQuestions(bridge, self, self._ask, "side by side")
        self.asker.answered.connect(self._answered)
        self.asker.failed.connect(self.verdict.setText)
        self.busy.changed.connect(self.ask)
        bridge.destroyed.connect(self.reject)
        explanation = WrappedLabel(about, self, role="muted")
        body = vbox(explanation, self.busy, (self.bars, 1), self.verdict, margins=(24, 16, 24, 12), spacing=12)
        self.setLayout(vbox((body, 1), BottomRow(self, only_close=True), margins=0, spacing=0))
        self.resize(720, 460)
        fit_on_screen(self)
        self.ask()

    def ask(self) -> None:
        """Request both forecasts again."""
        question = self.question
        self.question = SideQuestion(question.subject, question.node, question.vm, self.busy.value)
        self.asker.put(self.question)

    def _ask(self, question: SideQuestion) -> Future[SideBySide]:
        return self._bridge.session.side_by_side(question)

    def _answered(self, question: SideQuestion, answer: SideBySide) -> None:
        is_slat = question.subject is SideSubject.SLAT
        self.bars.show_pairs(_of_host(answer) if is_slat else _of_guest(answer))
        self.verdict.setText(
            _slat_verdict(answer) if is_slat else _driver_verdict(self._bridge.cluster, question, answer)
        )

    def done(self, result: int) -> None:
        """Cancel pending forecasts when the dialog closes."""
        self.asker.drop()
        super().done(result)


def _words(cluster: Cluster, question: SideQuestion) -> tuple[tuple[str, str], str, str]:
    """Return the names of both sides, the title, and what is compared."""
    node = cluster.nodes[question.node]
    if question.subject is SideSubject.SLAT:
        about = tr(
            "SLAT lets the processor translate the guests' addresses itself. Intel calls it Extended Page Tables (EPT),"
            " AMD calls it Nested Page Tables (NPT). Without it, the hypervisor does the work and keeps shadow page"
            " tables."
        )
        has = tr("{node} supports SLAT.") if node.processor.slat else tr("{node} doesn't support SLAT.")
        about = f"{about} {has.format(node=node.name)}"
        return (tr("With SLAT"), tr("Without SLAT")), tr("{node} with and without SLAT", node=node.name), about
    name = "" if question.vm is None else cluster.vms[question.vm].name
    about = tr(
        "The drivers of an enlightened guest (integration services) use the VMBus. For other guests, the host "
        "emulates a disk controller and a network adapter, which is slower and uses more processor time."
    )
    title = tr("{vm} with and without enlightenment", vm=name)
    return (tr("Enlightened (VMBus)"), tr("Emulated devices")), title, about


def _load_words(subject: SideSubject) -> str:
    if subject is SideSubject.SLAT:
        return tr("&Run all VMs of the node at full processor load")
    return tr("&Run the disks and the network of the VM at full load")


def _pair(title: str, has: float, lacks: float, words: tuple[str, str]) -> Pair:
    return Pair(title, has, lacks, *words)


def _percent(has: float, lacks: float) -> tuple[str, str]:
    return f"{100 * has:.1f} %", f"{100 * lacks:.1f} %"


def _of_host(answer: SideBySide) -> tuple[Pair, ...]:
    has, lacks = answer.has, answer.lacks
    return (
        _shares(tr("Processor time for address translation"), has.overhead_share, lacks.overhead_share),
        _shares(tr("Requested processor time that guests receive"), has.guest_share, lacks.guest_share),
        _shares(tr("Processor usage of the host"), has.host_share, lacks.host_share),
        _pair(
            tr("Memory for shadow page tables"),
            has.shadow_bytes,
            lacks.shadow_bytes,
            (format_bytes(has.shadow_bytes), format_bytes(lacks.shadow_bytes)),
        ),
    )


def _shares(title: str, has: float, lacks: float) -> Pair:
    return _pair(title, has, lacks, _percent(has, lacks))


def _of_guest(answer: SideBySide) -> tuple[Pair, ...]:
    has, lacks = answer.has, answer.lacks
    rates = format_rate(has.vm_network_bytes_per_second), format_rate(lacks.vm_network_bytes_per_second)
    return (
        _pair(
            tr("Disk operations per second"),
            has.vm_iops,
            lacks.vm_iops,
            (f"{has.vm_iops:,.0f}", f"{lacks.vm_iops:,.0f}"),
        ),
        _pair(tr("Network"), has.vm_network_bytes_per_second, lacks.vm_network_bytes_per_second, rates),
        _shares(tr("Processor usage of the host"), has.host_share, lacks.host_share),
        _shares(tr("For translation and emulation"), has.overhead_share, lacks.overhead_share),
    )


def _slat_verdict(answer: SideBySide) -> str:
    spared = 100 * (answer.lacks.overhead_share - answer.has.overhead_share)
    memory = answer.lacks.shadow_bytes - answer.has.shadow_bytes
    return tr(
        "SLAT saves {share} of the host's processor time and {memory} of its memory.",
        share=f"{spared:.1f} %",
        memory=format_bytes(memory),
    )


def _driver_verdict(cluster: Cluster, question: SideQuestion, answer: SideBySide) -> str:
    vm = cluster.vms.get(question.vm) if question.vm is not None else None
    if vm is None:
        return ""
    if vm.guest.integration_components:
        return tr("{vm} is enlightened and uses the VMBus.", vm=vm.name)
    faster = _factor(answer.has, answer.lacks)
    gain = (
        tr("With integration services, it would be up to {factor} times as fast.", factor=f"{faster:.1f}")
        if faster > 1.05
        else ""
    )
    remedy = (
        tr("Integration services aren't available for its operating system.")
        if system_of(vm.guest).components == "none"
        else tr("Install integration services, and restart the VM.")
    )
    return " ".join(one for one in (tr("{vm} uses emulated devices.", vm=vm.name), gain, remedy) if one)


def _factor(has: SideFigures, lacks: SideFigures) -> float:
    pairs = (
        (has.vm_iops, lacks.vm_iops),
        (has.vm_network_bytes_per_second, lacks.vm_network_bytes_per_second),
    )
    return max((one / other for one, other in pairs if other > 0.0), default=1.0)


def _open(context: CommandContext, subject: SideSubject, node: NodeId, vm: VmId | None = None) -> None:
    if context.bridge is not None:
        SideBySideDialog(context.parent, context.bridge, SideQuestion(subject, node, vm)).show()


def compare_slat_of_selected(context: CommandContext) -> None:
    """Compare the selected node with and without SLAT."""
    if context.one_node is not None:
        _open(context, SideSubject.SLAT, context.one_node)


def compare_drivers_of_selected(context: CommandContext) -> None:
    """Compare the selected VM with and without VMBus drivers."""
    if context.one_vm is not None:
        _open(context, SideSubject.DRIVERS, context.cluster.vms[context.one_vm].owner, context.one_vm)
