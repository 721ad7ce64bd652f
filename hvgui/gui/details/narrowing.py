"""The dialogs that narrow the range of a time: they take a speed, or the time of an earlier job."""

from __future__ import annotations

from collections.abc import Iterator

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.values.ids import SanId, VmId
from hvgui.cluster.values.units import format_bytes, format_rate
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.network.link_dialogs import link_speed
from hvgui.gui.features.storage.dialogs import volume_settings
from hvgui.gui.features.storage.offload_fields import odx_field
from hvgui.gui.model.labels.sources import mark_of
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import choice, number, quantity
from hvgui.gui.widgets.forms.quantity_field import DURATION, RATE, SIZE
from hvgui.gui.widgets.forms.request_page import RequestPage, changes
from hvgui.requests.core.request import Request
from hvgui.requests.migration.corrections import EnterMigrationTime
from hvgui.requests.storage.corrections import CorrectSanSpeed, EnterCopyTime, SetOdx

ONLY_THE_LAB = "This corrects the lab, and isn't a step for the real cluster."
_MAX_LISTED_VMS = 200


def open_narrowing(context: CommandContext, over: QWidget, time_range: TimeRange) -> None:
    """Open the dialog for the guess of a range, above the window that shows the range."""
    if context.past_reason:
        context.window.show_message(context.past_reason, "warning")
        return
    page = _page_for(context, time_range)
    if page is None:
        return
    dialog = page.in_dialog()
    dialog.setParent(over, dialog.windowFlags())
    dialog.open()


def _page_for(context: CommandContext, time_range: TimeRange) -> RequestPage | None:
    """Return None if its object is gone."""
    cluster = context.cluster
    if time_range.guess is Guess.MIGRATION_SPEED:
        return migration_time(context) if cluster.vms else None
    if time_range.guess is Guess.LINK_SPEED:
        marks = [mark_of(cluster, Input.LINK_SPEED, link) for link in cluster.links.values()]
        refs = tuple(mark.refs[0] for mark in marks if mark is not None and mark.source.is_guess)
        return link_speed(refs, context.about(refs)) if refs else None
    if time_range.guess is Guess.FILE_SYSTEM and time_range.volume in cluster.volumes:
        return volume_settings((time_range.volume,), context)
    return san_speed(time_range.san, context) if time_range.san in cluster.sans else None


def san_speed(san: SanId, context: CommandContext) -> RequestPage:
    """Return the page for the speed of a storage system. That of a pool follows its drives, so it only takes copies."""
    record = context.cluster.sans[san]
    rate = quantity("bandwidth", tr("&Bandwidth"), record.bytes_per_second, RATE)
    iops = number("iops", tr("Maximum &IOPS"), round(record.iops), (10, 1_000_000_000), step=1_000)
    odx = odx_field(context.cluster, record)
    size = quantity("copy size", tr("Si&ze"), None, SIZE, empty=tr("such as 100 GB"))
    took = quantity("copy time", tr("&Time"), None, DURATION, empty=tr("such as 12 min"))

    def requests() -> Iterator[Request]:
        if rate.is_edited or iops.is_edited:
            yield CorrectSanSpeed(san, rate.value, float(iops.or_own(0)))
        if odx.is_edited and odx.value is not None and odx.value is not record.odx:
            yield SetOdx(san, odx.value)
        if bool(size.value) != bool(took.value):
            raise ValueError(tr("enter both the size and the time of the copy"))
        if size.value:
            yield EnterCopyTime(san, int(size.value), took.value)

    about = tr("An export, an import or a storage migration on this storage, while no other one ran.")
    if record.copy_speeds:
        about += " " + tr("Known so far: {speeds}.", speeds=", ".join(map(format_rate, record.copy_speeds)))
    rows: list[QWidget] = [Explanation(tr("An earlier copy"), role="section"), size, took, Explanation(about)]
    if not record.is_pool:
        rows = [rate, iops, odx, *rows]
    return RequestPage(
        context,
        tr("Correct the speed of {name}", name=record.name),
        rows,
        lambda: changes(requests()),
        name="san speed",
        verb=tr("Save"),
        about=tr(ONLY_THE_LAB),
    )


def migration_time(context: CommandContext) -> RequestPage:
    """Return the page for the time of an earlier live migration."""
    cluster = context.cluster
    largest = sorted(cluster.vms.values(), key=lambda vm: -vm.memory_bytes)[:_MAX_LISTED_VMS]
    listed = [*(cluster.vms[vm] for vm in context.vms()[:1]), *largest]
    names: dict[VmId, str] = {vm.id: f"{vm.name} ({format_bytes(vm.memory_bytes)})" for vm in listed}
    vm = choice("migrated vm", tr("&Virtual machine"), listed[0].id, names)
    took = quantity("migration time", tr("&Time"), None, DURATION, empty=tr("such as 45 s"))

    def requests() -> Iterator[Request]:
        if took.value:
            yield EnterMigrationTime(vm.value, took.value)

    about = tr("A live migration while no other one ran. That of a large VM says most.")
    return RequestPage(
        context,
        tr("Enter the time of a live migration"),
        (vm, took, Explanation(about)),
        lambda: changes(requests()),
        name="migration time page",
        verb=tr("Save"),
        about=tr(ONLY_THE_LAB),
    )
