"""Compares performance with and without SLAT or VMBus drivers."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import Future
from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import Detail, Remark, brief_of, sentences_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import SideBySide, SideFigures, SideQuestion, SideSubject
from hvgui.cluster.rules.guests import system_of
from hvgui.cluster.values.units import format_bytes, format_rate
from hvgui.gui.graphs.bar_chart import BarChart, BarStyle, ChartBar
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.live_query import LiveQuery, no_answer
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.form_dialog import AnswerPage
from hvgui.gui.widgets.forms.fields import check_box

_BARS = BarStyle(19, 14, label_width=170, text_width=110, min_width=460, min_height=198)


class ProcessorComparison(AnswerPage):
    """Requests both forecasts again whenever a different load is selected."""

    def __init__(self, bridge: Bridge, question: SideQuestion) -> None:
        self._bridge, self.question = bridge, question
        self._names, about = _texts(bridge.cluster, question)
        self.busy = check_box("busy guests", _load_text(question.subject), question.is_busy)
        self.bars = BarChart("pairs", tr("Side by side"), _BARS, None)
        super().__init__("", "processor comparison", (self.busy,), self.bars)
        self.answer.show_sentence(tr("Calculating forecast..."))
        self.verdict = self.answer.banner.words
        self._about = Detail("What is compared", sentences_of(about))
        self.asker = LiveQuery("side by side", bridge, self, self._ask)
        self.asker.answered.connect(self._answered)
        self.asker.failed.connect(self._failed)
        self.busy.changed.connect(self.ask)
        self.ask()

    def ask(self) -> None:
        """Request both forecasts again."""
        question = self.question
        self.question = SideQuestion(question.subject, question.node, question.vm, self.busy.value)
        self.asker.ask_once()

    def _ask(self) -> Future[SideBySide]:
        return self._bridge.session.side_by_side(self.question)

    def _answered(self, answer: SideBySide) -> None:
        question = self.question
        is_slat = question.subject is SideSubject.SLAT
        if is_slat:
            pairs = _of_host(answer)
            verdict = _slat_verdict(answer)
        else:
            pairs = _of_guest(answer)
            verdict = _driver_verdict(self._bridge.cluster, question, answer)
        self.bars.show_bars(list(_bars(pairs, self._names)))
        first, *others = sentences_of(verdict) or ("",)
        notes = (Remark(Rating.IN_PROGRESS, sentence) for sentence in others)
        self.answer.show_brief(brief_of(first, Rating.IN_PROGRESS, notes, (self._about,)))

    def _failed(self, why: str) -> None:
        self.answer.show_sentence(no_answer(why), Rating.WARNING)

    def stop_work(self) -> None:
        self.asker.cancel()


def _texts(cluster: Cluster, question: SideQuestion) -> tuple[tuple[str, str], str]:
    """Return the names of both sides, and what is compared."""
    node = cluster.nodes[question.node]
    if question.subject is SideSubject.SLAT:
        about = tr(
            "SLAT lets the processor translate the guests' addresses itself. Intel calls it Extended Page Tables (EPT),"
            " AMD calls it Nested Page Tables (NPT). Without it, the hypervisor does the work and keeps shadow page"
            " tables."
        )
        has = tr("{node} supports SLAT.") if node.processor.slat else tr("{node} doesn't support SLAT.")
        about = f"{about} {has.format(node=node.name)}"
        return (tr("With SLAT"), tr("Without SLAT")), about
    about = tr(
        "The drivers of an enlightened guest (integration services) use the VMBus. For other guests, the host "
        "emulates a disk controller and a network adapter, which is slower and uses more processor time."
    )
    return (tr("Enlightened (VMBus)"), tr("Emulated devices")), about


def _load_text(subject: SideSubject) -> str:
    if subject is SideSubject.SLAT:
        return tr("&Run all VMs of the node at full processor load")
    return tr("&Run the disks and the network of the VM at full load")


def _of_host(answer: SideBySide) -> tuple[Pair, ...]:
    has, lacks = answer.has, answer.lacks
    return (
        _shares(tr("Processor time for address translation"), has.overhead_share, lacks.overhead_share),
        _shares(tr("Requested processor time that guests receive"), has.guest_share, lacks.guest_share),
        _shares(tr("Host processor usage"), has.host_share, lacks.host_share),
        Pair(
            tr("Memory for shadow page tables"),
            has.shadow_bytes,
            lacks.shadow_bytes,
            *map(format_bytes, (has.shadow_bytes, lacks.shadow_bytes)),
        ),
    )


def _shares(title: str, has: float, lacks: float) -> Pair:
    return Pair(title, has, lacks, f"{100 * has:.1f} %", f"{100 * lacks:.1f} %")


def _of_guest(answer: SideBySide) -> tuple[Pair, ...]:
    has, lacks = answer.has, answer.lacks
    rates = format_rate(has.vm_network_bytes_per_second), format_rate(lacks.vm_network_bytes_per_second)
    return (
        Pair(
            tr("Disk operations per second"),
            has.vm_iops,
            lacks.vm_iops,
            f"{has.vm_iops:,.0f}",
            f"{lacks.vm_iops:,.0f}",
        ),
        Pair(tr("Network"), has.vm_network_bytes_per_second, lacks.vm_network_bytes_per_second, *rates),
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
    sentences = [tr("{vm} uses emulated devices.", vm=vm.name)]
    if faster > 1.05:
        sentences.append(
            tr("With integration services, it would be up to {factor} times as fast.", factor=f"{faster:.1f}")
        )
    if system_of(vm.guest).components == "none":
        sentences.append(tr("Integration services aren't available for its operating system."))
    else:
        sentences.append(tr("Install integration services, and restart the VM."))
    return " ".join(sentences)


def _factor(has: SideFigures, lacks: SideFigures) -> float:
    pairs = (
        (has.vm_iops, lacks.vm_iops),
        (has.vm_network_bytes_per_second, lacks.vm_network_bytes_per_second),
    )
    return max((enlightened / emulated for enlightened, emulated in pairs if emulated > 0.0), default=1.0)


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
