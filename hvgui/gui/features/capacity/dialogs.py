"""The small dialogs of the Capacity tab: the size of new VMs, and an option of the user's own."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from datetime import date
from typing import Generic, TypeVar

from PySide6.QtCore import QSize
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.results.capacity import CapacityReport, NewVmSize
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import format_month
from hvgui.cluster.values.units import GIB
from hvgui.gui.style.translate import tr, translated
from hvgui.gui.widgets.form_dialog import AnswerPage
from hvgui.gui.widgets.forms.fields import Field, choice, number, quantity
from hvgui.gui.widgets.forms.quantity_field import MEMORY, SIZE
from hvgui.gui.widgets.server_hardware import processor_titles
from hvgui.lab.capacity.report import CapacityError, check_like
from hvgui.requests.capacity_options import (
    DrivesOption,
    MemoryOption,
    NewVmsOption,
    NodesOption,
    OptionWish,
    ReplacementOption,
)

T = TypeVar("T")
_USUAL_SIZE = NewVmSize(8 * GIB, 2, 100 * GIB)
_MONTHS_AHEAD = 36
_MAX_DRIVES = 24
_MAX_SOCKETS = 8


class ValuePage(AnswerPage, Generic[T]):
    """A form whose result is one value. `read` raises CapacityError if the value makes no sense."""

    form_width = 440
    opening_size = QSize(860, 420)

    def __init__(
        self,
        title: str,
        name: str,
        about: str,
        rows: Sequence[QWidget],
        read: Callable[[], T],
        use: Callable[[T], object],
    ) -> None:
        super().__init__(title, name, rows)
        self.about = about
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
            self.answer.show_sentence(self.about, Rating.IN_PROGRESS)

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
    memory = quantity("vm memory", tr("&Memory"), size.memory_bytes, MEMORY, shown=shown)
    most = cluster.profile.limits.vcpus_per_vm
    vcpus = number("vcpus", tr("&Virtual processors"), size.vcpus, (1, most), shown=shown)
    disks = quantity("disks", tr("&Disks"), size.disk_bytes, SIZE, empty=tr("None"), shown=shown)

    def read() -> NewVmSize:
        entered = NewVmSize(int(memory.value), vcpus.value, int(disks.value))
        check_like(cluster, entered)
        return entered

    return (memory, vcpus, disks), read


def size_page(cluster: Cluster, report: CapacityReport | None, use: Callable[[NewVmSize], object]) -> AnswerPage:
    """Return the page that asks for the size in which the room is counted."""
    rows, read = _size_fields(cluster, report)
    about = tr("Capacity will count how many more VMs of this size fit.")
    return ValuePage(tr("Size of new VMs"), "new vm size", about, rows, read, use)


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
    members = [node for node in cluster.nodes.values() if node.is_member] or list(cluster.nodes.values())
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

    about = tr("The option is tried on a copy, so the lab isn't changed. Capacity then lists it with the others.")
    rows: list[QWidget] = [kind, vms, day, like, *size_rows, nodes, node, processor, sockets, memory, drives]
    return ValuePage(tr("Add an option"), "capacity option", about, rows, read, use)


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
