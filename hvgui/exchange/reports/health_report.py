"""The Health report: one dated HTML file with the answer, the findings, what changed and what it all rests on."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from datetime import date, datetime
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.storage_pool import Drive, DriveState, Health
from hvgui.cluster.rules.knowledge.assumed_figures import (
    MEMORY_IN_USE,
    is_reserve_unknown,
    with_mark,
    with_pool_mark,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.source_table import source_table
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.rules.storage.pool_capacity import capacity, has_room_for_repair
from hvgui.cluster.rules.storage.pool_health import health, losses_of, outlook, pool_volume_name, present_outage
from hvgui.cluster.rules.versions import platform_product
from hvgui.cluster.values.units import format_bytes, format_clock
from hvgui.exchange.reports.rendering import render
from hvgui.requests.core.problems import capitalized
from hvgui.requests.core.request import node_name
from hvgui.requests.health.report import HealthReport

Cells = Sequence[str]
Table = tuple[str, Cells, Sequence[Cells]]
"""A table's title, headings and rows."""
_MONTHS = "January February March April May June July August September October November December"
"""The names of the months, because `strftime` would use the computer's language."""


def health_html(
    report: HealthReport,
    cluster: Cluster,
    *,
    is_as_read: bool = False,
    created: date | None = None,
    tables: Sequence[Table] = (),
) -> Iterator[str]:
    """Generate the HTML file in chunks.

    `is_as_read`: the cluster comes straight from an inventory, so no fix was merely tried in a lab. `created`: by
    default, today. `tables` are added at the end.
    """
    return render(
        "health.html",
        report=report,
        answer=_answer(report, is_as_read=is_as_read),
        rating=report.rating,
        only_in_lab=report.only_in_lab,
        created=_format_day(created or datetime.now().astimezone().date()),
        origin=_origin(report, is_as_read=is_as_read),
        subject=_subject(report),
        drives=list(_host_drives(cluster)),
        accepted=[finding for finding in report.findings if finding.is_accepted],
        sources=list(_sources(cluster)),
        facts=_facts(cluster),
        nodes=list(_nodes(cluster)),
        volumes=list(_volumes(cluster)),
        pool=_pool(cluster) if cluster.pool.exists else None,
        tables=tables,
    )


def _answer(report: HealthReport, *, is_as_read: bool) -> str:
    """Return the verdict, marked if it's about a lab, so that it can't be mistaken for the real cluster's."""
    if report.only_in_lab:
        return report.verdict
    if report.collected and not is_as_read:
        return f"In the lab, {report.verdict}"
    return report.verdict


def _subject(report: HealthReport) -> str:
    return "host" if report.is_standalone else "cluster"


def _format_day(day: date) -> str:
    return f"{day.day} {_MONTHS.split()[day.month - 1]} {day.year}"


def _origin(report: HealthReport, *, is_as_read: bool) -> str:
    """Say what the report describes. Its reader must not take a fix that was tried in a lab for a real one."""
    clock = format_clock(report.time_ns)
    subject = _subject(report)
    try:
        read = datetime.fromisoformat(report.collected)
    except ValueError:
        return f"It describes a simulated {subject} at lab time {clock}."
    when = f"{_format_day(read)} at {read:%H:%M}"
    if is_as_read:
        return f"The {subject} was read on {when}."
    return (
        f"It describes a lab of the {subject} as read on {when}, with any changes tried there until lab time {clock}."
    )


def _sources(cluster: Cluster) -> Iterator[tuple[str, list[tuple[str, bool]]]]:
    """Generate each input with its sources, and whether each of those is a guess."""
    for model_input, groups in source_table(cluster.record()).items():
        sources = []
        for group in groups:
            text = group.text if len(groups) > 1 else group.source.value
            sources.append((text, group.source.is_guess))
        yield model_input.title, sources


def free_bytes_of(volume: Volume) -> int:
    """Return the free space of a volume, never below 0."""
    return max(0, volume.size_bytes - volume.used_bytes)


def _facts(cluster: Cluster) -> Sequence[tuple[str, str]]:
    vms = cluster.vms.values()
    members = cluster.member_nodes
    running = sum(vm.is_running for vm in vms)
    vm_count = ("Virtual machines", f"{running:,} of {len(vms):,} running")
    platform = ("Platform", platform_product(cluster))
    if cluster.is_standalone:
        return platform, ("Domain", cluster.domain), vm_count
    quorum = quorum_status(cluster)
    return (
        platform,
        ("Domain", cluster.domain),
        ("Nodes", f"{sum(node.is_up for node in members)} of {len(members)} up"),
        vm_count,
        ("Quorum", f"{label(quorum.model)}: {quorum.tally}"),
    )


def _nodes(cluster: Cluster) -> Iterator[Cells]:
    for node in cluster.nodes.values():
        free_bytes = cluster.free_bytes_on(node.id) if node.is_up else 0
        free = with_mark(format_bytes(free_bytes), cluster, node, *MEMORY_IN_USE)
        yield (
            node.name,
            capitalized(label(node.state)),
            str(len(cluster.vms_on(node.id))),
            with_mark(format_bytes(cluster.assigned_bytes_on(node.id)), cluster, node, Input.VM_MEMORY),
            "Not measured" if is_reserve_unknown(cluster, node) else free,
        )


def _volumes(cluster: Cluster) -> Iterator[Cells]:
    for volume in cluster.volumes.values():
        free = (
            format_bytes(free_bytes_of(volume))
            if not source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in
            else "Not read"
        )
        size = with_mark(format_bytes(volume.size_bytes), cluster, volume, Input.VOLUME_SIZE)
        yield (volume.name, node_name(cluster, volume.coordinator), free, size)


def _host_drives(cluster: Cluster) -> Iterator[Cells]:
    if not cluster.is_standalone:
        return
    for drive in sorted(cluster.node_drives.values(), key=lambda drive: drive.key):
        sizes = (drive.free_bytes, drive.size_bytes)
        yield (drive.name, *("Not read" if size is None else format_bytes(size) for size in sizes))


class PoolSection(NamedTuple):
    """What the report shows of Storage Spaces Direct."""

    facts: Sequence[tuple[str, str]]
    losses: Cells
    """The headings of the last columns of `volumes`."""
    volumes: Sequence[Cells]
    drives: Sequence[Cells]


def _pool(cluster: Cluster) -> PoolSection:
    pool = cluster.pool
    sizes = capacity(cluster.pool)
    losses = losses_of(cluster)
    space = (
        ("Raw capacity", format_bytes(sizes.raw_bytes)),
        ("Volumes with their copies", format_bytes(sizes.footprint_bytes)),
        ("Reserve", f"{format_bytes(sizes.reserve_left_bytes)} of {format_bytes(sizes.reserve_bytes)} free"),
        ("Free beyond the reserve", format_bytes(sizes.free_bytes)),
        ("Room for a repair", _room_for_repair(cluster)),
    )
    facts = [("Pool", cluster.sans[pool.san].name)]
    facts += [(caption, with_pool_mark(text, cluster)) for caption, text in space]
    states = health(cluster)
    outlooks = [outlook(cluster, loss) for loss in losses]
    volumes = []
    for volume in pool.volumes:
        state = states[volume.lun]
        at_risk = "Offline" if state is Health.OFFLINE else "Can go offline"
        cells = ("Stays online" if without_loss[volume.lun] is None else at_risk for without_loss in outlooks)
        volumes.append(
            (pool_volume_name(cluster, volume.lun), volume.resiliency.title, capitalized(label(state)), *cells)
        )
    return PoolSection(facts, [f"Without {loss.value}" for loss in losses], volumes, list(_drives(cluster)))


def _room_for_repair(cluster: Cluster) -> str:
    pool = cluster.pool
    lost_drives = [drive for drive in pool.drives if drive.state is not DriveState.OK]
    if has_room_for_repair(pool, one_more=True):
        return "Yes, also if another drive fails" if lost_drives else "Yes"
    has_lost_capacity = any(not drive.is_cache for drive in lost_drives)
    if has_lost_capacity and has_room_for_repair(pool):
        return "Yes, but not if another drive fails"
    return "No"


def _drives(cluster: Cluster) -> Iterator[Cells]:
    def kinds(drives: Iterable[Drive]) -> str:
        counts = Counter(f"{format_bytes(drive.size_bytes)} {drive.media.value}" for drive in drives)
        text = ", ".join(f"{count} × {kind}" for kind, count in counts.items()) or "None"
        return with_pool_mark(text, cluster)

    away = present_outage(cluster).nodes
    for node in cluster.pool.nodes:
        drives = cluster.pool.drives_of(node)
        lost = [f"Drive {drive.number}: {label(drive.state)}" for drive in drives if drive.state is not DriveState.OK]
        lost += [f"Drive {drive.number}: {drive.warning}" for drive in cluster.pool.weak_drives if drive.node == node]
        if node in away:
            lost.insert(0, "Unavailable with the node")
        yield (
            node_name(cluster, node),
            kinds(drive for drive in drives if not drive.is_cache),
            kinds(drive for drive in drives if drive.is_cache),
            ". ".join(lost) or "All working",
        )
