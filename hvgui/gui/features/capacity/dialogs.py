"""The small dialogs of the Capacity tab: the question, and an option of the user's own."""

from collections.abc import Callable, Iterable, Sequence
from datetime import date
from functools import partial

from msgspec.structs import replace
from PySide6.QtCore import QSize
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.results.brief import Brief, Remark
from hvgui.cluster.results.capacity import CapacityQuestion, CapacityReport, NewVmSize, SpareFor
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import format_month
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.gui.style.translate import tr, translated
from hvgui.gui.widgets.form_dialog import AnswerPage
from hvgui.gui.widgets.forms.fields import Field, choice, memory_size, number, quantity
from hvgui.gui.widgets.forms.quantity_field import MEMORY, SIZE
from hvgui.gui.widgets.server_hardware import processor_titles
from hvgui.lab.capacity.report import MAX_GROWTH_PERCENT, CapacityError, check_like, months_text
from hvgui.requests.capacity_options import (
    DrivesOption,
    MemoryOption,
    NewVmsOption,
    NodesOption,
    OptionWish,
    ReplacementOption,
)
from hvgui.requests.core.problems import capitalized

_USUAL_SIZE = NewVmSize(8 * GIB, 2, 100 * GIB)
_OWN_SIZE = "size"
_FIRST_PERCENT = 10
_MONTHS = (6, 12, 18, 24, 36, 48, 60, 84, 120)
_MONTHS_AHEAD = 36
_MAX_DRIVES = 24
_MAX_SOCKETS = 8


class ValuePage[T](AnswerPage):
    """A form whose result is one value. `read` raises CapacityError if the value makes no sense."""

    form_width = 420
    opening_size = QSize(860, 340)

    def __init__(
        self,
        title: str,
        name: str,
        describe: Callable[[T], Brief],
        rows: Sequence[QWidget],
        read: Callable[[], T],
        use: Callable[[T], object],
    ) -> None:
        super().__init__(title, name, rows)
        self._describe = describe
        self.cancel_text = tr("Cancel")
        self._read = read
        self._use = use
        self.next_text = tr("Calculate")
        self.changed.connect(self._show_answer)
        self._show_answer()

    def _show_answer(self) -> None:
        if reason := self.why_not():
            self.answer.show_sentence(reason, Rating.BAD)
        else:
            self.answer.show_brief(self._describe(self._read()))

    def why_not(self) -> str:
        if unread := next((why for field in self.fields if (why := field.why_unread())), ""):
            return unread
        try:
            self._read()
        except CapacityError as error:
            return str(error)
        return ""

    def pressed(self) -> bool:
        if self.why_not():
            return False
        self._use(self._read())
        return True


def _size_fields(
    cluster: Cluster, report: CapacityReport | None, shown: Callable[[], bool] = lambda: True
) -> tuple[Sequence[QWidget], Callable[[], NewVmSize]]:
    """Return the fields for the size of a VM, and the function that reads them."""
    size = _USUAL_SIZE if report is None or report.room is None else report.room.size
    memory = memory_size("vm memory", tr("&Memory"), size.memory_bytes, shown=shown)
    most = cluster.profile.limits.vcpus_per_vm
    vcpus = number("vcpus", tr("&Virtual processors"), size.vcpus, (1, most), shown=shown)
    disks = quantity("disks", tr("&Disks"), size.disk_bytes, SIZE, empty=tr("None"), shown=shown)

    def read() -> NewVmSize:
        entered = NewVmSize(memory.value, vcpus.value, int(disks.value))
        check_like(cluster, entered)
        return entered

    return (memory, vcpus, disks), read


def question_page(
    cluster: Cluster,
    question: CapacityQuestion,
    report: CapacityReport | None,
    use: Callable[[CapacityQuestion], object],
) -> AnswerPage:
    """Return the page with all choices of the question."""
    vms = sorted(cluster.vms.values(), key=lambda vm: (vm.name.casefold(), vm.id))
    likes: dict[VmId | str | None, str] = {None: tr("The most common size"), _OWN_SIZE: tr("A size that I enter")}
    likes |= {vm.id: vm.name for vm in vms}
    chosen = _OWN_SIZE if isinstance(question.like, NewVmSize) else question.like
    like = choice("like", tr("&New VMs are like"), chosen, likes)
    size_rows, read_size = _size_fields(cluster, report, lambda: like.value == _OWN_SIZE)
    failures = {spare: capitalized(spare.loss) for spare in SpareFor}
    spare_for = choice(
        "spare for", tr("Room for the &loss of"), question.spare_for, failures, shown=lambda: not cluster.is_standalone
    )
    bases = {False: tr("As in the past"), True: tr("A rate that I enter")}
    is_entered = choice("growth basis", tr("&Growth"), question.growth_percent is not None, bases)
    first_percent = _FIRST_PERCENT if question.growth_percent is None else round(question.growth_percent)
    span = (0, MAX_GROWTH_PERCENT)
    percent = number(
        "growth percent", tr("&Rate"), first_percent, span, unit=tr("% a year"), shown=lambda: is_entered.value
    )
    months = choice("months", tr("&Should last"), question.months, {count: months_text(count) for count in _MONTHS})

    def read() -> CapacityQuestion:
        model = like.value
        return replace(
            question,
            like=read_size() if isinstance(model, str) else model,
            spare_for=spare_for.value,
            growth_percent=float(percent.value) if is_entered.value else None,
            months=months.value,
        )

    rows = (like, *size_rows, spare_for, is_entered, percent, months)
    return ValuePage(tr("Change the question"), "capacity question", partial(_in_words, cluster), rows, read, use)


def _in_words(cluster: Cluster, question: CapacityQuestion) -> Brief:
    """Return the question as a sentence, with what each choice does."""
    kind = tr("of the most common size")
    if isinstance(question.like, NewVmSize):
        kind = tr("of {memory}", memory=format_bytes(question.like.memory_bytes))
    elif question.like is not None:
        kind = tr("like {name}", name=cluster.vms[question.like].name)
    time = months_text(question.months)
    growth = tr("The dates continue the trend of the cluster's history.")
    if question.growth_percent is not None:
        template = "The dates assume that all use grows by {percent} % a year."
        growth = tr(template, percent=f"{question.growth_percent:g}")
    lines: tuple[str, ...] = (
        tr("Enough is kept free for all VMs to run {failure}.", failure=question.spare_for.phrase),
        growth,
        tr("hvgui proposes the smallest option of each kind that lasts {time}.", time=time),
    )
    if cluster.is_standalone:
        lines = (growth,)
    sentence = tr("How many more VMs {kind} fit, and does the cluster last {time}?", kind=kind, time=time)
    return Brief(sentence, Rating.IN_PROGRESS, tuple(Remark.note(line) for line in lines))


def option_page(cluster: Cluster, report: CapacityReport, use: Callable[[OptionWish], object]) -> AnswerPage:
    """Return the page that asks for one more option."""
    kinds = {"vms": "Planned new VMs", "memory": "More memory", "nodes": "More nodes", "drives": "More drives"}
    kinds["model"] = "Replace all nodes with another model"
    if not cluster.pool.exists:
        del kinds["drives"]
    kind = choice("kind", tr("&Option"), "vms", translated(kinds))

    def only(*wanted: str) -> Callable[[], bool]:
        return lambda: kind.value in wanted

    vms = number("vms", tr("&Number of VMs"), 10, (1, cluster.profile.limits.vms), shown=only("vms"))
    day = choice("day", tr("&When"), 0, _months_from(report.today), shown=only("vms"))
    room = report.room
    models = {"size": tr("Enter a size")}
    if room is not None:
        models = {"room": room.kind[0].upper() + room.kind[1:], **models}
    like = choice("vms like", tr("&Size"), next(iter(models)), models, shown=only("vms"))
    size_rows, read_size = _size_fields(cluster, report, lambda: kind.value == "vms" and like.value == "size")
    members = cluster.member_nodes or list(cluster.nodes.values())
    largest = max(members, key=lambda node: node.memory_bytes)
    fewest = tr("As many as needed")
    span = (0, cluster.profile.limits.nodes)
    nodes = number("nodes", tr("Nod&es"), 0, span, least=fewest, shown=only("nodes", "model"))
    node = choice(
        "node like", tr("&Like"), largest.id, {member.id: member.name for member in members}, shown=only("nodes")
    )
    titles = processor_titles(cluster.profile)
    newest = _newest_processor(cluster, largest, titles)
    processor = choice("processor", tr("&Processor"), newest, titles, shown=only("model"))
    sockets = number("sockets", tr("Soc&kets"), 2, (1, _MAX_SOCKETS), shown=only("model"))
    twice = 2 * GIB * max(1, round(largest.memory_bytes / GIB))
    memory = quantity("node memory", tr("Memor&y per node"), twice, MEMORY, shown=only("memory", "model"))
    drives = number("drives", tr("D&rives per node"), 2, (1, _MAX_DRIVES), shown=only("drives"))

    def read() -> OptionWish:
        if kind.value == "vms":
            model = read_size() if like.value == "size" else report.question.like
            when = _month_after(report.today, day.value) if day.value else None
            return NewVmsOption(vms.value, model, when)
        if kind.value == "nodes":
            return NodesOption(nodes.value, node.value)
        if kind.value == "drives":
            return DrivesOption(drives.value)
        if kind.value == "memory":
            return MemoryOption(_node_bytes(memory))
        return ReplacementOption(processor.value, _node_bytes(memory), sockets.value, nodes.value)

    about = Brief(
        tr("The option is tried on a copy, so the lab isn't changed. Capacity then lists it with the others."),
        Rating.IN_PROGRESS,
    )
    rows: list[QWidget] = [kind, vms, day, like, *size_rows, nodes, node, processor, sockets, memory, drives]
    return ValuePage(tr("Add an option"), "capacity option", lambda _: about, rows, read, use)


def _newest_processor(cluster: Cluster, like: Node, keys: Iterable[str]) -> str:
    """Return the newest model that the release supports with two sockets, and that VMs can be live migrated to."""

    def rank(key: str) -> tuple[bool, bool, int]:
        new = PROCESSOR_MODELS[key].processor(2)
        fits = new.logical <= cluster.profile.limits.most_logical_processors
        return fits, new.vendor == like.processor.vendor, PROCESSOR_MODELS[key].year

    return max(keys, key=rank)


def _node_bytes(memory: Field[float]) -> int:
    if memory.value < GIB:
        raise CapacityError(tr("Enter at least 1 GB of memory per node."))
    return int(memory.value)


def _month_after(today: date, months: int) -> date:
    years, month = divmod(today.month - 1 + months, 12)
    return date(today.year + years, month + 1, 1)


def _months_from(today: date) -> dict[int, str]:
    return {0: tr("Now")} | {ahead: format_month(_month_after(today, ahead)) for ahead in range(1, _MONTHS_AHEAD + 1)}
