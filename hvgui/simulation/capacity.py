"""The result of `Lab.capacity`, with plain values instead of the engine's records. `hvgui capacity` prints the same."""

from collections.abc import Callable, Sequence
from datetime import date
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import RESTS_ON
from hvgui.cluster.results.capacity import (
    CapacityQuestion,
    CapacityReport,
    CapacityResource,
    CoreLicenses,
    NewVmSize,
    OversizedVm,
    SpareFor,
    VmRoom,
)
from hvgui.cluster.results.verdict import (
    StatedVerdict,
)
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.calendar import YEAR_DAYS
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.reports.capacity_report import capacity_html
from hvgui.lab.capacity.options import capacity_options, check_wish
from hvgui.lab.capacity.report import CapacityError, capacity_report
from hvgui.lab.health.accepted_causes import with_accepted_causes
from hvgui.lab.health.lab_caveat import lab_caveat
from hvgui.lab.messages.errors import LabError
from hvgui.requests.capacity_options import OPTION_HEADINGS, CapacityOption, OptionWish
from hvgui.simulation.arguments import as_path, as_size, as_string, as_vm_reference, as_whole, wrong_argument
from hvgui.simulation.errors import WrongArgumentError
from hvgui.simulation.records import Records, as_html, as_text
from hvgui.simulation.saving import OwnFiles
lazy from hvgui.lab.batch.earlier_reading import add_earlier

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_RESOURCE_HEADINGS = ("Resource", "Used", "Limit", "Lasts until", "Range")

_REPORTS = OwnFiles()


class LabRoom(msgspec.Struct, frozen=True):
    """How many more VMs fit. These are also the keys in the JSON of `hvgui capacity`, as are those below."""

    vms: int
    """0 while there are obstacles."""
    limited_by: str
    """`memory`, `cpu`, `virtual processors`, `storage` or `other`."""
    like: str | None = None
    """None: a size was given."""
    memory_bytes: int = 0
    vcpus: int = 0
    disk_bytes: int = 0
    why: str = ""
    obstacles: tuple[str, ...] = ()
    """What else keeps the cluster from sustaining the failure today, other than accepted risks."""
    vms_once_fixed: int = 0
    doubts: tuple[str, ...] = ()
    """What isn't known, and could make the number smaller."""


class LabResource(msgspec.Struct, frozen=True):
    """Something that can run out. Amounts are bytes, or processors for `cpu` and `virtual processors`."""

    name: str
    """The name of the volume, or else the kind of resource."""
    kind: str
    """`memory`, `cpu`, `virtual processors`, `pool`, `storage` (other volumes together) or `volume`."""
    used: float
    limit: float | None
    is_known: bool
    """Whether a missing date means that it lasts for more than ten years, and not that the date is unknown."""
    until: date | None
    earliest: date | None
    latest: date | None
    growth_per_year: float | None
    """The yearly growth of the trend. None: a growth was given, or there is too little history."""
    basis: str
    is_use_known: bool = True
    """False: `used` lacks volumes or VMs that weren't read."""


class LabOption(msgspec.Struct, frozen=True):
    """A change, and the cluster after it."""

    kind: str
    title: str
    is_known: bool
    until: date | None
    earliest: date | None
    latest: date | None
    limited_by: str | None
    room: LabRoom | None
    patch_night_seconds: float | None
    core_licenses: int | None
    """Of Datacenter."""
    refused: str
    notes: tuple[str, ...]


class LabCapacity:
    """How many more VMs fit, until when the cluster lasts, and the options."""

    def __init__(
        self, record: CapacityReport, options: Sequence[CapacityOption], privacy: Privacy, caveat: str = ""
    ) -> None:
        self._privacy = privacy
        self._record = record
        self._options = options
        self.caveat: str = caveat
        """Set if the real cluster has findings that are gone only in the lab."""
        self.verdict: str = record.answer.summary
        self.rating: str = record.answer.rating.name.lower()
        """`good`, `unknown`, `warning` or `bad`."""
        self.remarks: tuple[str, ...] = tuple(remark.text for remark in record.answer.reasons)
        self.node_failure: StatedVerdict | None = record.node_failure
        """Whether any one node can fail today."""
        self.today: date = record.today
        self.room: LabRoom = _room(record.room) if record.room else LabRoom(0, "other", why=record.room_sentence)
        self.resources: tuple[LabResource, ...] = tuple(map(_resource, record.resources))
        self.options: tuple[LabOption, ...] = tuple(map(_option, options))
        """The cluster as it is comes first. A standalone host has none."""
        self.oversized: tuple[OversizedVm, ...] = record.right_sizing.vms
        self.licenses: CoreLicenses = record.licenses
        details = (detail for detail in record.answer.details if detail.link == RESTS_ON)
        self.rests_on: tuple[str, ...] = tuple(line for detail in details for line in detail.lines)

    def report(self) -> str:
        """Return the report as HTML."""
        return "".join(capacity_html(self._record, self._options, self.caveat))

    def save_report(self, path: str | Path, *, force: bool = False) -> None:
        """Write the report as one HTML file. Raises OSError.

        Without `force`, it only replaces such a report that this program has saved.
        """
        _REPORTS.save_files({as_path("path", path): self.report().encode()}, self._privacy, force=force)

    def options_text(self) -> str:
        """Return the table of the options with their notes, as text. Empty: there are none."""
        if not self._options:
            return ""
        rows = [option.cells for option in self._options]
        notes = [
            f"{option.title}: {note}"
            for option in self._options
            for note in (option.refused, *option.notes)
            if note and note not in self._record.answer.text
        ]
        return "\n".join((as_text(OPTION_HEADINGS, rows, len(rows)), *notes))

    def __repr__(self) -> str:
        record = self._record
        dates = [_resource_row(resource) for resource in record.resources]
        table = as_text(_RESOURCE_HEADINGS, dates, len(dates))
        if record.node_failure is None:  # A standalone host, whose answer is the room.
            return "\n\n".join((record.answer.text, record.right_sizing.sentence, table))
        room = f"{record.room_sentence}\n{record.right_sizing.sentence}"
        return "\n\n".join(filter(None, (record.answer.text, room, table, self.options_text())))

    def _repr_html_(self) -> str:
        if not self._options:
            dates = [_resource_row(resource) for resource in self._record.resources]
            return as_html(_RESOURCE_HEADINGS, dates, len(dates), self.verdict)
        rows = [option.cells for option in self._options]
        return as_html(OPTION_HEADINGS, rows, len(rows), f"{self.verdict} {self._record.room_sentence}")


def _resource_row(resource: CapacityResource) -> tuple[str, ...]:
    limit = resource.format(resource.limit) if resource.is_limit_known else "Unknown"
    used = resource.format(resource.used) if resource.is_use_known else "Unknown"
    if resource.is_use_known:
        used = marked(used, resource.is_assumed)
    return resource.label, used, limit, resource.runway.text, resource.runway.range_text


def _room(room: VmRoom) -> LabRoom:
    return LabRoom(
        vms=room.vms,
        limited_by=room.limited_by.value,
        like=room.name or None,
        memory_bytes=room.size.memory_bytes,
        vcpus=room.size.vcpus,
        disk_bytes=room.size.disk_bytes,
        why=room.why,
        obstacles=room.obstacles,
        vms_once_fixed=room.vms_once_fixed,
        doubts=room.doubts,
    )


def _resource(resource: CapacityResource) -> LabResource:
    runway = resource.runway
    trend = resource.trend if resource.growth_percent is None else None
    entered = "" if resource.growth_percent is None else f"{resource.growth_percent:g} % a year"
    return LabResource(
        name=resource.name,
        kind=resource.kind,
        used=round(resource.used, 2),
        limit=round(resource.limit, 2) if resource.is_limit_known else None,
        is_known=runway.is_known,
        until=runway.until,
        earliest=runway.earliest,
        latest=runway.latest,
        growth_per_year=None if trend is None else round(trend.per_day * YEAR_DAYS, 2),
        basis=entered if trend is None else trend.basis,
        is_use_known=resource.is_use_known,
    )


def _option(option: CapacityOption) -> LabOption:
    return LabOption(
        kind=option.kind,
        title=option.title,
        is_known=option.runway.is_known,
        until=option.runway.until,
        earliest=option.runway.earliest,
        latest=option.runway.latest,
        limited_by=None if option.limited_by is None else option.limited_by.value,
        room=None if option.room is None else _room(option.room),
        patch_night_seconds=option.night_seconds,
        core_licenses=None if option.licenses is None else option.licenses.datacenter,
        refused=option.refused,
        notes=option.notes,
    )


def like_in(cluster: Cluster, like: object, memory: object, vcpus: object, disk: object) -> VmId | NewVmSize | None:
    """Return the VM or the size that the arguments of `Lab.capacity` name. Raises WrongRequestError."""
    name = "" if like is None else as_vm_reference("like", like, cluster.vms.values())
    processors = as_whole("vcpus", 2 if vcpus is None else vcpus, 1)
    disk_bytes = as_size("disk", 0 if disk is None else disk)
    if memory is None and (vcpus is not None or disk is not None):
        raise WrongArgumentError("The size of new VMs needs their memory too.")
    if memory is None:
        if name:
            return Records[VirtualMachine]("VM", cluster.vms.values(), {})[name].id
        return None
    size = NewVmSize(as_size("memory", memory), processors, disk_bytes)
    if name:
        raise WrongArgumentError("Give either a VM to compare with or a size, not both.")
    return size


def spare_named(name: object) -> SpareFor:
    """Return a kind of failure by its name. Raises WrongArgumentError."""
    known = {spare.value: spare for spare in SpareFor}
    if as_string("spare", name) not in known:
        raise wrong_argument("spare", name, f"one of {', '.join(known)}")
    return known[str(name)]


def capacity_of(
    world: World,
    question: CapacityQuestion,
    history: Sequence[Path],
    wishes: Sequence[OptionWish],
    watch: Callable[[float], object] | None,
    on_answer: Callable[[LabCapacity], object] | None = None,
) -> LabCapacity:
    """Calculate the capacity on a copy of the simulation. Raises LabError or InventoryError."""

    def on_progress(share: float) -> None:
        if watch is not None and watch(share) is False:
            raise LabError("The calculation of the capacity was canceled.")

    copy = world.fork()
    for path in history:
        on_progress(0.0)
        add_earlier(copy.cluster, path)
    question = with_accepted_causes(copy.cluster, copy.now_ns, question, lambda: on_progress(0.0))
    try:
        record = capacity_report(copy.cluster, copy.now_ns, question, lambda: on_progress(0.0))
        for wish in wishes:
            check_wish(copy.cluster, wish)  # A wrong argument gets no part of an answer.
        privacy = privacy_of_cluster(copy.cluster)
        caveat = lab_caveat(copy.cluster)
        if on_answer is not None:
            on_answer(LabCapacity(record, (), privacy, caveat))
        options = capacity_options(copy, record.question, wishes, on_progress)
        return LabCapacity(record, options, privacy, caveat)
    except CapacityError as error:
        raise WrongArgumentError(str(error)) from None
