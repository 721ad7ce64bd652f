"""The dialogs that narrow the range of a forecast time, by asking for a speed or for the time of an earlier job."""

from collections.abc import Callable, Iterator, Sequence
from functools import partial

from PySide6.QtWidgets import QDialog, QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import NodeDrive
from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.rules.measurements.time_ranges import FASTEST_COPY, SLOWEST_COPY
from hvgui.cluster.rules.storage.node_drives import drive_title
from hvgui.cluster.values.ids import SanId, VmId, VolumeId
from hvgui.cluster.values.units import format_bytes, format_rate
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.details.transcript_choice import TranscriptChoice, timed_title
from hvgui.gui.features.storage.offload_fields import file_system_field, odx_field
from hvgui.gui.graphs.painted.bar_chart import ChartBar
from hvgui.gui.graphs.painted.form_bars import bars_beside, form_bar
from hvgui.gui.model.labels.sources import ONLY_THE_LAB, mark_of
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.objects import Ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.form_dialog import SMALL_SIZE
from hvgui.gui.widgets.forms.fields import choice, number, quantity
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.quantity_field import DURATION, LINK_SPEED, RATE, SIZE
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.gui.widgets.request_form import RequestForm
from hvgui.gui.widgets.request_review import Requests
from hvgui.requests.core.request import Request
from hvgui.requests.migration.correct_migration_time import EnterMigrationTime
from hvgui.requests.network.cluster_networks import SetLinkSpeed
from hvgui.requests.storage.correct_speed_and_space import CorrectSanSpeed, EnterCopyTime, SetFileSystem, SetOdx

_MAX_BARS = 7
_MAX_LISTED_VMS = 200


def open_narrowing(context: CommandContext, over: QWidget, time_range: TimeRange) -> None:
    """Open the dialog that asks for what a range had to guess, above the window that shows the range."""
    if context.past_reason:
        context.window.show_message(context.past_reason, Rating.WARNING)
        return
    dialog = _dialog_for(context.over(over), time_range)
    if dialog is not None:
        dialog.open()


def _dialog_for(context: CommandContext, time_range: TimeRange) -> QDialog | None:
    """Return the dialog for a range's guess, or None if its object no longer exists."""
    cluster = context.cluster
    if time_range.guess is Guess.MIGRATION_SPEED:
        return migration_time(context) if cluster.vms else None
    if time_range.guess is Guess.LINK_SPEED:
        marks = [mark_of(cluster, Input.LINK_SPEED, link) for link in cluster.links.values()]
        refs = tuple(mark.refs[0] for mark in marks if mark is not None and mark.source.is_guess)
        return link_speed(refs, context) if refs else None
    if time_range.guess is Guess.FILE_SYSTEM and time_range.volume in cluster.volumes:
        return _file_system(time_range.volume, context)
    if time_range.san in cluster.sans:
        return san_speed(time_range.san, context, begins_with_copy=True)
    if time_range.drive in cluster.node_drives:
        return drive_speed(cluster.node_drives[time_range.drive], context)
    return None


def link_speed(links: tuple[Ref, ...], context: CommandContext) -> RequestQuestion:
    """Return the question for the speed of one or more links."""
    names = first_names([ref_name(context.cluster, ref) for ref in links])
    speed = quantity("link speed", tr("&Speed"), context.cluster.links[links[0].link].bytes_per_second, LINK_SPEED)
    return RequestQuestion(
        context,
        tr("How fast are these links?"),
        lambda: [SetLinkSpeed(ref.node, ref.network, speed.value) for ref in links],
        name="link speed page",
        verb=tr("Set speed"),
        note=tr("Nominal speed per direction: {links}", links=names),
        field=speed,
    )


def _file_system(volume: VolumeId, context: CommandContext) -> RequestQuestion:
    record = context.cluster.volumes[volume]
    field = file_system_field(context.cluster, record)

    def requests() -> Iterator[SetFileSystem]:
        if field.value is not None:
            yield SetFileSystem(volume, field.value)

    return RequestQuestion(
        context,
        tr("Which file system does {volume} have?", volume=record.name),
        requests,
        name="volume file system",
        title=tr("Correct a value"),
        verb=tr("Save"),
        note=tr(ONLY_THE_LAB),
        field=field,
    )


class _EarlierCopy:
    """The fields for the time of an earlier copy, which a storage system and a node's drive share."""

    def __init__(self, context: CommandContext, about: str) -> None:
        self._context = context
        self._size = quantity("copy size", tr("Si&ze"), None, SIZE, empty=tr("such as 100 GB"))
        self._took = quantity("copy time", tr("&Time"), None, DURATION, empty=tr("such as 12 min"))
        self.transcripts = TranscriptChoice(context)
        heading = Explanation(tr("An earlier copy"), role="section")
        self.rows: list[QWidget] = [heading, self._size, self._took, Explanation(about)]

    def requests(self, enter: Callable[[int, float], EnterCopyTime]) -> Iterator[Request]:
        """Yield the requests for what was entered. `enter` makes one from a size in bytes and a time in seconds."""
        if bool(self._size.value) != bool(self._took.value):
            raise ValueError(tr("enter both the size and the time of the copy"))
        if self._size.value:
            yield enter(int(self._size.value), self._took.value)
        yield from self.transcripts.requests

    def bars(self, known_speeds: Sequence[float]) -> list[ChartBar]:
        """Return the bars of the copies that are known, and of those that are being entered."""
        bars = [form_bar(tr("An earlier copy"), speed, format_rate(speed)) for speed in known_speeds[-_MAX_BARS:]]
        if self._size.value and self._took.value:
            speed = self._size.value / self._took.value
            bars.append(form_bar(tr("This copy"), speed, format_rate(speed), is_chosen=True))
        for timed in self.transcripts.requests[:_MAX_BARS]:
            speed = timed.size_bytes / timed.took_seconds
            bars.append(form_bar(timed_title(self._context.cluster, timed), speed, format_rate(speed), is_chosen=True))
        return bars


def san_speed(san: SanId, context: CommandContext, *, begins_with_copy: bool = False) -> RequestForm:
    """Return the form for the speed of a storage system. A pool's speed follows its drives, so it has fewer fields."""
    record = context.cluster.sans[san]
    rate = quantity("bandwidth", tr("&Bandwidth"), record.bytes_per_second, RATE)
    iops = number("iops", tr("Maximum &IOPS"), round(record.iops), (10, 1_000_000_000), step=1_000)
    odx = odx_field(context.cluster, record)
    copy = _EarlierCopy(
        context, tr("An export, an import or a storage migration on this storage, while no other one ran.")
    )

    def requests() -> Iterator[Request]:
        if rate.is_edited or iops.is_edited:
            max_iops = float(iops.value) if iops.is_edited else 0.0
            yield CorrectSanSpeed(san, rate.value, max_iops)
        if odx.is_edited and odx.value is not None and odx.value is not record.odx:
            yield SetOdx(san, odx.value)
        yield from copy.requests(partial(EnterCopyTime, san))

    rows = copy.rows
    if not record.is_pool:
        system_rows = [Explanation(tr("The storage system"), role="section"), odx, rate, iops]
        rows = [*rows, *system_rows] if begins_with_copy else [rate, iops, odx, *rows]
    page = FormPage(tr("Correct the speed of {name}", name=record.name), "san speed", rows)
    copy.transcripts.changed.connect(page.emit_changed)

    def bars() -> list[ChartBar]:
        bandwidth = form_bar(tr("Bandwidth"), rate.value, format_rate(rate.value), is_chosen=rate.is_edited)
        return [bandwidth, *copy.bars(record.copy_speeds)]

    return _narrowing_form(context, page, requests, bars_beside(page, tr("Speeds"), bars, copy.transcripts))


def drive_speed(drive: NodeDrive, context: CommandContext) -> RequestForm:
    """Return the form for the speed of a node's own drive."""
    copy = _EarlierCopy(
        context, tr("An export, an import or a copy of a disk file on this drive, while no other one ran.")
    )
    title = tr("Correct the speed of {name}", name=drive_title(context.cluster, drive))
    page = FormPage(title, "drive speed", copy.rows)
    copy.transcripts.changed.connect(page.emit_changed)
    requests = partial(copy.requests, partial(EnterCopyTime, None, drive=drive.name, node=drive.node))

    def bars() -> list[ChartBar]:
        entered = copy.bars(drive.copy_speeds)
        if drive.copy_speeds:
            return entered
        slowest = form_bar(tr("Slowest assumed"), SLOWEST_COPY, format_rate(SLOWEST_COPY))
        fastest = form_bar(tr("Fastest assumed"), FASTEST_COPY, format_rate(FASTEST_COPY))
        return [slowest, fastest, *entered]

    return _narrowing_form(context, page, requests, bars_beside(page, tr("Speeds"), bars, copy.transcripts))


def _narrowing_form(context: CommandContext, page: FormPage, requests: Requests, picture: QWidget) -> RequestForm:
    summary = partial(tr, ONLY_THE_LAB)
    return RequestForm(context, page, requests, verb=tr("Save"), picture=picture, summary=summary, size=SMALL_SIZE)


def migration_time(context: CommandContext) -> RequestForm:
    """Return the form for the time of an earlier live migration."""
    cluster = context.cluster
    largest = sorted(cluster.vms.values(), key=lambda vm: -vm.memory_bytes)[:_MAX_LISTED_VMS]
    candidates = [*(cluster.vms[vm] for vm in context.vms()[:1]), *largest]
    names: dict[VmId, str] = {vm.id: f"{vm.name} ({format_bytes(vm.memory_bytes)})" for vm in candidates}
    vm = choice("migrated vm", tr("&Virtual machine"), candidates[0].id, names)
    took = quantity("migration time", tr("&Time"), None, DURATION, empty=tr("such as 45 s"))

    def requests() -> Iterator[Request]:
        if took.value:
            yield EnterMigrationTime(vm.value, took.value)

    about = tr("A live migration while no other one ran. That of a large VM says most.")
    page = FormPage(tr("Enter the time of a live migration"), "migration time page", (vm, took, Explanation(about)))

    def bars() -> list[ChartBar]:
        return [
            form_bar(other.name, other.memory_bytes, format_bytes(other.memory_bytes), is_chosen=other.id == vm.value)
            for other in largest[:_MAX_BARS]
        ]

    return _narrowing_form(context, page, requests, bars_beside(page, tr("Memory of the largest VMs"), bars))
