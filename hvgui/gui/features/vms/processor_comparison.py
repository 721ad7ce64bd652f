"""Compares performance with and without SLAT or VMBus drivers."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from concurrent.futures import Future
from typing import NamedTuple

from msgspec.structs import replace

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
    """The page with two forecasts side by side: with and without SLAT, or with and without VMBus drivers."""

    def __init__(self, bridge: Bridge, question: SideQuestion) -> None:
        self._bridge = bridge
        self.question = question
        self._names, about = _texts(bridge.cluster, question)
        self.busy = check_box("busy guests", _load_text(question.subject), question.is_busy)
        self.bars = BarChart("pairs", tr("Side by side"), _BARS, None)
        super().__init__("", "processor comparison", (self.busy,), self.bars)
        self.answer.show_sentence(tr("Calculating forecast..."))
        self.verdict = self.answer.banner.words
        self._about = Detail("What is compared", sentences_of(about))
        self.query = LiveQuery("side by side", bridge, self, self._ask)
        self.query.answered.connect(self._on_answer)
        self.query.failed.connect(self._on_failure)
        self.busy.changed.connect(self.ask)
        self.ask()

    def ask(self) -> None:
        """Request both forecasts again."""
        self.question = replace(self.question, is_busy=self.busy.value)
        self.query.ask_once()

    def _ask(self) -> Future[SideBySide]:
        return self._bridge.session.side_by_side(self.question)

    def _on_answer(self, answer: SideBySide) -> None:
        if self.question.subject is SideSubject.SLAT:
            pairs = _of_host(answer)
            verdict = _slat_verdict(answer)
        else:
            pairs = _of_guest(answer)
            verdict = _driver_verdict(self._bridge.cluster, self.question, answer)
        self.bars.show_bars(list(_bars(pairs, self._names)))
        first, *others = sentences_of(verdict) or ("",)
        notes = (Remark(Rating.IN_PROGRESS, sentence) for sentence in others)
        self.answer.show_brief(brief_of(first, Rating.IN_PROGRESS, notes, (self._about,)))

    def _on_failure(self, why: str) -> None:
        self.answer.show_sentence(no_answer(why), Rating.WARNING)

    def stop_work(self) -> None:
        self.query.cancel()


def _texts(cluster: Cluster, question: SideQuestion) -> tuple[tuple[str, str], str]:
    """Return the names of both sides, and what is compared."""
    node = cluster.nodes[question.node]
    if question.subject is SideSubject.SLAT:
        about = tr(
            "SLAT lets the processor translate the guests' addresses itself. Intel calls it Extended Page Tables (EPT),"
            " AMD calls it Nested Page Tables (NPT). Without it, the hypervisor does the work and keeps shadow page"
            " tables."
        )
        template = "{node} supports SLAT." if node.processor.slat else "{node} doesn't support SLAT."
        about = f"{about} {tr(template, node=node.name)}"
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


def _of_host(answer: SideBySide) -> tuple[_Pair, ...]:
    has, lacks = answer.has, answer.lacks
    return (
        _Pair(tr("Processor time for address translation"), has.overhead_share, lacks.overhead_share),
        _Pair(tr("Requested processor time that guests receive"), has.guest_share, lacks.guest_share),
        _Pair(tr("Host processor usage"), has.host_share, lacks.host_share),
        _Pair(tr("Memory for shadow page tables"), has.shadow_bytes, lacks.shadow_bytes, format_bytes),
    )


def _of_guest(answer: SideBySide) -> tuple[_Pair, ...]:
    has, lacks = answer.has, answer.lacks
    return (
        _Pair(tr("Disk operations per second"), has.vm_iops, lacks.vm_iops, "{:,.0f}".format),
        _Pair(tr("Network"), has.vm_network_bytes_per_second, lacks.vm_network_bytes_per_second, format_rate),
        _Pair(tr("Host processor usage"), has.host_share, lacks.host_share),
        _Pair(tr("For translation and emulation"), has.overhead_share, lacks.overhead_share),
    )


def _share_text(share: float) -> str:
    return f"{100 * share:.1f} %"


def _slat_verdict(answer: SideBySide) -> str:
    spared = answer.lacks.overhead_share - answer.has.overhead_share
    memory = answer.lacks.shadow_bytes - answer.has.shadow_bytes
    return tr(
        "SLAT saves {share} of the host's processor time and {memory} of its memory.",
        share=_share_text(spared),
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


class _Pair(NamedTuple):
    """One quantity, with and without the feature."""

    title: str
    has: float
    lacks: float
    text_of: Callable[[float], str] = _share_text


def _bars(pairs: tuple[_Pair, ...], names: tuple[str, str]) -> Iterator[ChartBar]:
    for title, has, lacks, text_of in pairs:
        full = max(has, lacks)
        yield ChartBar(names[0], has, text_of(has), full, heading=title)
        yield ChartBar(names[1], lacks, text_of(lacks), full, ColorRole.SECOND)
