"""The folded choices of storage: a SAN or the nodes' own drives, the volumes, and the witness."""

from collections.abc import Iterator
from typing import Unpack

from msgspec.structs import replace
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.storage import FileSystem
from hvgui.cluster.records.storage_pool import Media, Resiliency, StoragePool
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.storage.pool_capacity import capacity, usable_bytes, usual_resiliency, why_no_pool, why_not_on
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.building.lab_plan import (
    ARTICLE,
    MAX_DRIVES,
    MAX_VOLUMES,
    POOL_OPTIONS,
    SAN_OPTIONS,
    LabPlan,
)
from hvgui.exchange.building.new_lab import drives_of, pool_plan_problems
from hvgui.gui.features.new_lab.create_lab.proposals import (
    FIRST_PLAN,
)
from hvgui.gui.features.new_lab.create_lab.section import PlanSection
from hvgui.gui.model.labels.pool_states import MEDIA_TITLES
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    Explanation,
)
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, FieldOptions, check_box, choice, decimal, number, quantity, text
from hvgui.gui.widgets.forms.quantity_field import LATENCY, RATE, SIZE

_SOLD_TB = 1e12
_ONLY_OF_SAN = (*SAN_OPTIONS.values(), "storage_per_site", "shared_volumes", "odx")
_ONLY_OF_POOL = tuple(POOL_OPTIONS.values())


class StorageSection(PlanSection):
    """Shows the fields of the kind of storage that the plan has."""

    def __init__(self) -> None:
        self.resiliency = choice(
            "resiliency", tr("Resiliency"), None, _resiliencies(FIRST_PLAN), sets="resiliency", shown=self._is_pool
        )
        self.volumes = number(
            "volume count", tr("Volumes"), 1, (1, MAX_VOLUMES), sets="volumes", disabled_reason=self._why_no_volumes
        )
        size = quantity(
            "volume size",
            tr("Size of each"),
            0,
            SIZE,
            empty=tr("With room to spare"),
            sets="volume_bytes",
            disabled_reason=self._why_no_volumes,
        )
        rows = (
            *self._san_fields(),
            *self._drive_fields(),
            self.resiliency,
            self.volumes,
            size,
            self._file_system_field(),
            check_box("witness", tr("Create a witness for the quorum"), True, sets="witness"),
            Explanation(self._meaning, name="storage in words"),
        )
        super().__init__(tr("Storage and witness"), "storage", rows)

    def _file_system_field(self) -> Field[FileSystem | None]:
        names: dict[FileSystem | None, str] = {None: tr("Default")}
        names |= {kind: kind.value for kind in FileSystem}
        return choice(
            "file system",
            tr("File system"),
            None,
            names,
            sets="file_system",
            tip=tr("The default is NTFS on a SAN, and ReFS in a pool. ReFS creates fixed disks and merges in seconds."),
            disabled_reason=self._why_no_volumes,
        )

    def _san_fields(self) -> Iterator[QWidget]:
        shown = self._is_san
        yield text("san name", tr("Storage system"), "", sets="san", shown=shown)
        yield quantity(
            "san speed", tr("Speed"), ARTICLE.san_bytes_per_second, RATE, sets="san_bytes_per_second", shown=shown
        )
        yield decimal("san iops", tr("IOPS"), 0.0, (0.0, 1e9), decimals=0, sets="san_iops", shown=shown)
        yield quantity(
            "san latency", tr("Latency"), ARTICLE.san_latency_seconds, LATENCY, sets="san_latency_seconds", shown=shown
        )
        yield check_box(
            "odx",
            tr("Supports ODX"),
            False,
            sets="odx",
            tip=tr("The storage system writes zeros and copies files itself."),
            shown=shown,
        )
        yield check_box(
            "storage per site",
            tr("A storage system in each site"),
            False,
            sets="storage_per_site",
            tip=tr("It fails together with its site. Otherwise, one storage system is mirrored between the sites."),
            disabled_reason=self._why_not_per_site,
            shown=shown,
        )
        yield check_box("shared volumes", tr("Enable Cluster Shared Volumes"), True, sets="shared_volumes", shown=shown)

    def _drive_fields(self) -> Iterator[QWidget]:
        shown = self._is_pool
        media = {kind: MEDIA_TITLES[kind] for kind in Media}
        yield number("drives", tr("Drives per node"), 2, (2, MAX_DRIVES), sets="drives", shown=shown)
        yield choice("drive media", tr("Media"), Media.SSD, media, sets="drive_media", shown=shown)
        yield drive_size_field("drive size", tr("Size of a drive"), _SOLD_TB, sets="drive_bytes", shown=shown)
        yield number(
            "cache drives",
            tr("Cache drives"),
            0,
            (0, MAX_DRIVES),
            step=2,
            least=tr("None"),
            tip=tr("NVMe drives per node that cache for the others."),
            sets="cache_drives",
            shown=shown,
        )
        yield drive_size_field(
            "cache size", tr("Cache drive size"), _SOLD_TB, sets="cache_bytes", shown=self._has_cache
        )

    def _is_pool(self) -> bool:
        return self.plan.is_direct

    def _is_san(self) -> bool:
        return not self.plan.is_direct

    def _has_cache(self) -> bool:
        return self.plan.cache_drives > 0

    def follow(self, plan: LabPlan) -> None:
        if plan.is_direct and not why_no_pool(PROFILES[plan.profile], plan.nodes):
            self.resiliency.offer(_resiliencies(plan))
        super().follow(plan)

    def applied_to(self, record: LabPlan) -> LabPlan:
        """Fields that are hidden or disabled get their defaults, because a mistake in them couldn't be corrected."""
        plan = super().applied_to(record)
        plan = replace(plan, drive_bytes=round(plan.drive_bytes), cache_bytes=round(plan.cache_bytes))
        if plan.is_direct:
            unused = _ONLY_OF_SAN
        elif plan.shared_volumes:
            unused = _ONLY_OF_POOL
        else:
            unused = (*_ONLY_OF_POOL, "volume_bytes", "file_system")
        return replace(plan, **{name: getattr(FIRST_PLAN, name) for name in unused})

    def _why_no_volumes(self) -> str:
        if self.plan.shared_volumes:
            return ""
        return tr("Cluster Shared Volumes are turned off, so each VM has a dedicated LUN.")

    def _why_not_per_site(self) -> str:
        if self.plan.sites > 1:
            return ""
        return tr("The nodes are in one site. Add more under Domain and sites.")

    def _meaning(self) -> str:
        if self.plan.is_direct:
            return _pool_meaning(self.plan)
        if self.plan.storage_systems > 1:
            return tr(
                "If a site fails, virtual machines on its storage system can't start in another one. The witness is a "
                "file share outside of the sites."
            )
        if self.plan.shared_volumes:
            return tr("All nodes can access the volumes at the same time, in C:\\ClusterStorage.")
        return tr(
            "Each VM has a dedicated LUN. Its ownership has to move during a live migration, which makes the "
            "interruption a few seconds longer."
        )


def drive_size_field(name: str, caption: str, size_bytes: float, **details: Unpack[FieldOptions]) -> Field[float]:
    """Create a field for the size of a drive in bytes, which is entered in the terabytes of its label."""
    details["unit"] = tr("TB")
    details["tip"] = tr("As the drive is sold. Windows shows about 9% less.")
    return decimal(name, caption, size_bytes, (0.1, 200.0), decimals=2, factor=_SOLD_TB, **details)


def _resiliencies(plan: LabPlan) -> list[Choice[Resiliency | None]]:
    racks = [(str(plan.site_of(node)), "") for node in range(plan.nodes)]
    choices: list[Choice[Resiliency | None]] = [Choice(None, tr("Default"))]
    for resiliency in Resiliency:
        reason = why_not_on(PROFILES[plan.profile], racks, resiliency)
        choices.append(Choice(resiliency, tr(resiliency.title), reason=reason))
    return choices


def _pool_meaning(plan: LabPlan) -> str:
    if any(pool_plan_problems(plan, PROFILES[plan.profile])):
        return ""
    pool = StoragePool(drives=drives_of(plan))
    resiliency = plan.resiliency or usual_resiliency(plan.nodes)
    room = capacity(pool)
    return tr(
        "{usable} is usable as {resiliency}, out of {raw} as Windows counts it. {reserve} stays free for repairs. "
        "The copies use the cluster's networks, so these should be fast.",
        usable=format_bytes(usable_bytes(pool, resiliency)),
        resiliency=tr(resiliency.title).lower(),
        raw=format_bytes(room.raw_bytes),
        reserve=format_bytes(room.reserve_bytes),
    )
