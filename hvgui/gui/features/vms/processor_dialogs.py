"""Dialogs that replace a node's processors, and compare performance with and without SLAT or VMBus drivers."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import Future
from dataclasses import dataclass

from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.releases.processors import PROCESSOR_MODELS, Processor, ProcessorModel
from hvgui.cluster.results.brief import Detail, Remark, brief_of, sentences_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import SideBySide, SideFigures, SideQuestion, SideSubject
from hvgui.cluster.rules.guests import system_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes, format_rate
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.graphs.bar_chart import BarChart, BarStyle, ChartBar
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import Explanation, vbox
from hvgui.gui.widgets.dialogs import BottomRow, SecondaryWindow
from hvgui.gui.widgets.forms.fields import check_box, number
from hvgui.gui.widgets.forms.lists import ListedRow, row_choice
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.gui.widgets.server_hardware import processor_titles
from hvgui.gui.widgets.worker_thread import LabQuestions
from hvgui.requests.nodes.corrections import CorrectNodeProcessors
from hvgui.requests.nodes.servers import MAX_SOCKETS, ReplaceProcessors

_BARS = BarStyle(19, 14, label_width=170, text_width=110, min_width=460, min_height=198)
_INSTALLED = ""
"""The key of a node's own model if the catalog doesn't have it, as with most imported clusters."""


def node_processors(node: NodeId, context: CommandContext, *, corrects: bool = False) -> RequestPage:
    """Return the dialog for one node. `corrects`: it says which processors the real node has, and replaces nothing."""
    record = context.cluster.nodes[node]
    now = record.processor
    present = next((key for key, known in PROCESSOR_MODELS.items() if _is_model(now, known)), _INSTALLED)
    listed = processor_titles(None if corrects else context.cluster.profile, present)
    offered = {_INSTALLED: _as_model(now)} if present == _INSTALLED else {}
    offered |= {key: PROCESSOR_MODELS[key] for key in listed}
    models = row_choice(
        "processor models",
        tr("Processor models"),
        (tr("Model"), tr("Generation"), tr("Year"), tr("Cores"), tr("SLAT")),
        {key: _row(model) for key, model in offered.items()},
        present,
    )
    sockets = number("sockets", tr("&Sockets"), now.sockets, (1, max(MAX_SOCKETS, now.sockets)))
    proposed = [now.sockets]

    def model() -> ProcessorModel:
        return offered[present if models.value is None else models.value]

    def propose() -> None:
        """Suggest the usual number of sockets for the model, unless the user has entered one."""
        if sockets.value == proposed[0]:
            sockets.value = proposed[0] = model().sockets

    def no_slat() -> str:
        return "" if model().slat else tr("The {model} doesn't support it.", model=model().name)

    slat = check_box("uses slat", tr("&Use Second Level Address Translation"), now.slat, disabled_reason=no_slat)
    models.changed.connect(propose)
    about = tr(
        "{node} has {sockets} × {model}. Replacing processors requires an empty node, so migrate its virtual "
        "machines first.",
        node=record.name,
        sockets=now.sockets,
        model=now.model,
    )
    request = CorrectNodeProcessors if corrects else ReplaceProcessors
    if corrects:
        about = tr("Select the processors that {node} really has. This corrects only the lab.", node=record.name)
    return RequestPage(
        context,
        tr("Correct the processors of {node}" if corrects else "Replace the processors of {node}", node=record.name),
        (models, sockets, slat, Explanation(lambda: _cost(model(), sockets.value, uses_slat=slat.value), name="cost")),
        lambda: (request(node, model=model().key, sockets=sockets.value, uses_slat=slat.value),),
        name="node processors",
        verb=tr("Save" if corrects else "Replace"),
        about=about,
    )


def _is_model(processor: Processor, model: ProcessorModel) -> bool:
    cores = (processor.cores_per_socket, processor.threads_per_core)
    return processor.model == model.name and cores == (model.cores_per_socket, model.threads_per_core)


def _as_model(installed: Processor) -> ProcessorModel:
    """Describe the installed processors as a model, whose year isn't known."""
    return ProcessorModel(
        key=_INSTALLED,
        name=installed.model,
        vendor=installed.vendor,
        year=0,
        generation=tr("Installed"),
        sockets=installed.sockets,
        cores_per_socket=installed.cores_per_socket,
        threads_per_core=installed.threads_per_core,
        features=installed.features,
        slat=installed.supports_slat,
    )


def _row(model: ProcessorModel) -> ListedRow:
    cores = str(model.cores_per_socket) + (f" × {model.threads_per_core}" if model.threads_per_core > 1 else "")
    slat = tr("No") if not model.slat else {"Intel": "EPT", "AMD": "NPT (RVI)"}.get(model.vendor, tr("Yes"))
    reason = "" if model.virtualises else tr("This model has no hardware virtualization, which Hyper-V requires.")
    return ListedRow((model.name, model.generation, str(model.year or ""), cores, slat), reason)


def _cost(model: ProcessorModel, sockets: int, *, uses_slat: bool) -> str:
    """Describe the cost of address translation."""
    logical = sockets * model.cores_per_socket * model.threads_per_core
    price = (
        tr("about 2 % of processor time")
        if model.slat and uses_slat
        else tr("about 10 % of processor time and 1 MB per VM")
    )
    return tr("{logical} logical processors. Address translation uses {price}.", logical=logical, price=price)


class SideBySideDialog(SecondaryWindow):
    """Requests both forecasts again whenever a different load is selected."""

    def __init__(self, parent: QWidget | None, bridge: Bridge, question: SideQuestion) -> None:
        super().__init__(parent, "side by side dialog")
        self._bridge, self.question = bridge, question
        self._names, title, about = _texts(bridge.cluster, question)
        self.setWindowTitle(title)
        self.busy = check_box("busy guests", _load_text(question.subject), question.is_busy)
        self.bars = BarChart("pairs", tr("Side by side"), _BARS, self)
        self.answer = AnswerView(self, "side by side verdict", self.bars)
        self.answer.show_sentence(tr("Calculating forecast..."))
        self.verdict = self.answer.banner.words
        self._about = Detail("What is compared", sentences_of(about))
        self.asker: LabQuestions[SideQuestion] = LabQuestions(bridge, self, self._ask, "side by side")
        self.asker.answered.connect(self._answered)
        self.asker.failed.connect(self._failed)
        self.busy.changed.connect(self.ask)
        bridge.destroyed.connect(self.reject)
        body = vbox(self.busy, (self.answer, 1), margins=(24, 16, 24, 12), spacing=12)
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
        self.bars.show_bars(list(_bars(_of_host(answer) if is_slat else _of_guest(answer), self._names)))
        verdict = _slat_verdict(answer) if is_slat else _driver_verdict(self._bridge.cluster, question, answer)
        first, *others = sentences_of(verdict) or ("",)
        notes = (Remark(Rating.IN_PROGRESS, words) for words in others)
        self.answer.show_brief(brief_of(first, Rating.IN_PROGRESS, notes, (self._about,)))

    def _failed(self, sentence: str) -> None:
        self.answer.show_sentence(sentence, Rating.WARNING)

    def done(self, result: int) -> None:
        """Cancel pending forecasts when the dialog closes."""
        self.asker.drop()
        super().done(result)


def _texts(cluster: Cluster, question: SideQuestion) -> tuple[tuple[str, str], str, str]:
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


def _load_text(subject: SideSubject) -> str:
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
        _shares(tr("Host processor usage"), has.host_share, lacks.host_share),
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
        _shares(tr("Host processor usage"), has.host_share, lacks.host_share),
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


@dataclass(frozen=True)
class Pair:
    """One value for both sides."""

    title: str
    has: float
    lacks: float
    has_text: str
    lacks_text: str


def _bars(pairs: tuple[Pair, ...], names: tuple[str, str]) -> Iterator[ChartBar]:
    for pair in pairs:
        full = max(pair.has, pair.lacks)
        yield ChartBar(names[0], pair.has, pair.has_text, full, heading=pair.title)
        yield ChartBar(names[1], pair.lacks, pair.lacks_text, full, ColorRole.SECOND)
