"""The HTML report of a maintenance plan, to attach to a change request."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.balancing import BalancerMode
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.brief import sentences_of
from hvgui.cluster.results.maintenance_plan import (
    Downtime,
    MaintenanceForecast,
    NodeNight,
    NodeResult,
    Stage,
    StepSpan,
    format_minutes,
    format_total_downtime,
)
from hvgui.cluster.results.night_comparison import NightComparison
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.rules.knowledge.assumed_figures import (
    stand_in_note,
)
from hvgui.cluster.rules.live_migration import (
    live_migration_default,
    move_type_threshold,
    smb_limit_share,
    transport_of,
)
from hvgui.cluster.rules.versions import platform_title
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.calendar import MINUTE_NS, format_date
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds, in_seconds, nanoseconds
from hvgui.exchange.reports.chart_marks import SVG_FONT_PIXELS, SVG_LINE_PIXELS, SVG_TAGS, SVG_WIDTH, text_width
from hvgui.exchange.reports.last_night_chart import last_night_chart
from hvgui.exchange.reports.maintenance_chart import CHART_COLORS, night_chart
from hvgui.exchange.reports.rendering import render
from hvgui.exchange.runbook.transcript import NIGHT_COLUMNS, RealNight, StepResult
from hvgui.requests.checks.nodes.maintenance_checks import held_by_isos
from hvgui.requests.core.problems import capitalized, vm_names
from hvgui.requests.core.request import node_name, vm_name
from hvgui.version import __version__

Cells = Sequence[str]

_MAX_NAMES = 6
"""How many names the summary at the top has. It counts the others, which are listed further down."""
_SIGNS = {
    Rating.BAD: ("✖", "Serious"),
    Rating.WARNING: ("▲", "Warning"),
    Rating.IN_PROGRESS: ("●", "Information"),
    Rating.UNKNOWN: ("?", "Unknown"),
    Rating.GOOD: ("✔", "Good"),
}
_TRANSPORTS = {Transport.TCP_IP: "TCP/IP", Transport.COMPRESSION: "Compression", Transport.SMB: "SMB"}
_UNMOVABLE = {
    Unmovable.SHUT_DOWN: "Shut down, then started again",
    Unmovable.SAVE: "Saved, then started again",
    Unmovable.STOP_PLAN: "Stop the maintenance",
}


class ScheduleRow(NamedTuple):
    """A node in the schedule."""

    node: NodeNight
    steps: list[list[tuple[str, str]]]
    """For each column, the start and the duration of each step of that kind."""
    end: str
    duration: str


def maintenance_report(
    forecast: MaintenanceForecast,
    cluster: Cluster,
    *,
    rating: Rating = Rating.UNKNOWN,
    lab_name: str = "",
    night: RealNight | None = None,
    last_night: NightComparison | None = None,
    caveat: str = "",
) -> str:
    """Return the HTML file.

    `cluster` is the one that the plan was made for, before any of its changes. `night` is from the transcript of the
    real maintenance, and `last_night` from the cluster's own logs. `rating` is the judge's.
    """
    protected = _protected_names(forecast, cluster)
    actual = () if night is None else real_rows(forecast, night)
    rows = forecast.night.nodes
    with_risks = {risk.node for risk in forecast.risks}
    steps = [step for step in NightStep if any(span.step is step for row in rows for span in row.steps)]
    last_chart = None
    if last_night and last_night.nodes:
        last_chart = last_night_chart(last_night, SVG_WIDTH, text_width, SVG_LINE_PIXELS)
    return "".join(
        render(
            "maintenance.html",
            caveat=caveat,
            stand_ins=stand_in_note(cluster),
            forecast=forecast,
            color=rating,
            knows={stage.name.lower(): stage in forecast.stages for stage in Stage},
            facts=list(_facts(forecast, cluster, lab_name)),
            choices=list(_choices(forecast, cluster)),
            chart=night_chart(forecast, SVG_WIDTH, text_width, SVG_LINE_PIXELS, actual),
            last_night=last_night if cluster.collected else None,
            last_chart=last_chart,
            real=night,
            real_columns=NIGHT_COLUMNS,
            has_actual=any(row.steps for row in actual),
            is_other_cluster=night is not None and not _is_same_cluster(night, forecast),
            font_pixels=SVG_FONT_PIXELS,
            chart_colors=CHART_COLORS,
            tags=SVG_TAGS,
            signs=_SIGNS,
            steps=steps,
            schedule=[_schedule_row(forecast, row, steps) for row in rows],
            without_risks=list_names([row.name for row in rows if row.node not in with_risks], _MAX_NAMES),
            interrupted=list(_interrupted_rows(forecast, cluster)),
            protected=", ".join(protected) if len(protected) > _MAX_NAMES else "",
            elsewhere=_permanent_moves(forecast, cluster),
            settings=list(_settings(forecast, cluster)),
            limits=list(_limits(forecast)),
        )
    )


def real_rows(forecast: MaintenanceForecast, night: RealNight) -> tuple[NodeNight, ...]:
    """Return the steps of a real night for the chart, as if it had begun when the window starts."""
    if not _is_same_cluster(night, forecast):
        return ()
    rows = []
    for row in forecast.night.nodes:
        phases = [phase for phase in night.phases if phase.node.casefold() == row.name.casefold()]
        steps = []
        for phase in phases:
            if phase.start_seconds is not None and phase.seconds:
                start_ns = forecast.start_ns + nanoseconds(phase.start_seconds)
                steps.append(StepSpan(NightStep(phase.phase), start_ns, start_ns + nanoseconds(phase.seconds)))
        results = {phase.result for phase in phases}
        if StepResult.FAILED in results:
            result = NodeResult.FAILED
        elif results == {StepResult.DONE}:
            result = NodeResult.DONE
        else:
            result = NodeResult.IN_PROGRESS  # A node with steps of unknown length has no total to compare.
        steps.sort(key=lambda span: span.start_ns)
        rows.append(NodeNight(row.node, row.name, result, tuple(steps)))
    return tuple(rows)


def _is_same_cluster(night: RealNight, forecast: MaintenanceForecast) -> bool:
    """Return whether a transcript may be of the plan's cluster. One that names none may be."""
    return night.cluster.casefold() in ("", forecast.cluster.casefold())


def _facts(forecast: MaintenanceForecast, cluster: Cluster, lab_name: str) -> Iterator[tuple[str, str]]:
    night = forecast.night
    members = len(cluster.member_nodes)
    running = sum(vm.is_running for vm in cluster.vms.values())
    yield "Cluster", f"{cluster.name}, Windows Server {platform_title(cluster)}"
    noun = "node" if members == 1 else "nodes"
    yield "Size", f"{members:,} {noun}, {running:,} of {len(cluster.vms):,} VMs running"
    if lab_name:
        yield "Lab", lab_name
    length = format_minutes(in_seconds(forecast.end_ns - forecast.start_ns))
    start = forecast.calendar.moment(forecast.start_ns)
    yield "Window", f"{forecast.window} ({length})"
    if start is not None:
        yield "Date", format_date(start.date())
        yield "Cluster read", forecast.calendar.reading
    if night.is_completed:
        # As a clock shows it, so that it agrees with the times in the verdict.
        minutes = night.end_ns // MINUTE_NS - night.start_ns // MINUTE_NS
        yield "Duration", format_minutes(60 * minutes or night.seconds)
    yield "Nodes, in order", list_names([row.name for row in night.nodes], _MAX_NAMES, commas_only=True)


def _choices(forecast: MaintenanceForecast, cluster: Cluster) -> Iterator[tuple[str, str]]:
    choices = forecast.choices
    yield "Nodes at once", f"{choices.nodes_at_once:,}"
    for name, seconds in (("Install", choices.install_seconds), ("Restart", choices.restart_seconds)):
        if seconds is not None:
            yield name, f"{format_seconds(seconds)} per node"
    if not choices.moves_back:
        yield "Move VMs back", "No"
    elif not cluster.pool.exists:
        yield "Move VMs back", "Yes"
    elif choices.waits_for_repair:
        yield "Move VMs back", "Yes, after storage repair"
    else:
        yield "Move VMs back", "Yes, during storage repair"
    protected = _protected_names(forecast, cluster)
    yield "Must not be interrupted", list_names(protected, _MAX_NAMES, commas_only=True) or "None selected"
    yield "VMs that can't move", _UNMOVABLE[choices.unmovable]
    for node in choices.stays_down:
        yield "Simulated failure", f"{node_name(cluster, node)} doesn't come back from its restart"
    if choices.also_fails:
        first, second = (node_name(cluster, node) for node in choices.also_fails)
        yield "Simulated failure", f"{second} fails while {first} is down"


def _protected_names(forecast: MaintenanceForecast, cluster: Cluster) -> list[str]:
    tags = [f"VMs with the tag {tag}" for tag in forecast.choices.protected_tags]
    return [*tags, *(vm_name(cluster, vm) for vm in forecast.choices.protected_vms)]


def _schedule_row(forecast: MaintenanceForecast, row: NodeNight, steps: Sequence[NightStep]) -> ScheduleRow:
    cells = [
        [(forecast.clock(span.start_ns), format_minutes(span.seconds)) for span in row.steps if span.step is step]
        for step in steps
    ]
    end = forecast.clock(max(span.end_ns for span in row.steps)) if row.steps else ""
    duration = format_minutes(row.seconds) if row.result is NodeResult.DONE else row.result.title
    return ScheduleRow(row, cells, end, duration)


def _interrupted_rows(forecast: MaintenanceForecast, cluster: Cluster) -> Iterator[Cells]:
    """Generate a row for each VM that is interrupted, the longest downtime first, and then those of other runs."""

    def seconds(downtimes: Sequence[Downtime]) -> float:
        if any(downtime.end_ns is None for downtime in downtimes):
            return float("inf")
        return sum(downtime.seconds for downtime in downtimes)

    def times(downtime: Downtime) -> str:
        start = forecast.clock(downtime.start_ns)
        if downtime.end_ns is None:
            return f"from {start} on"
        end = forecast.clock(downtime.end_ns)
        if start == end:
            return f"at {start}"
        return f"from {start} to {end}"

    vms = forecast.night.vms
    for vm in sorted((vm for vm in vms if vm.is_interrupted), key=lambda vm: -seconds(vm.downtimes)):
        effect = "Keeps running, but its clients notice"
        downtime = ""
        if vm.downtimes:
            effect = f"Unavailable {list_names(list(map(times, vm.downtimes)), 6)}"
            total = seconds(vm.downtimes)
            downtime = "Doesn't end" if total == float("inf") else format_total_downtime(vm.downtimes)
        blackout = ""
        if vm.longest_blackout_seconds:
            blackout = blackout_text(vm.longest_blackout_seconds, vm.migration_range, is_real=is_imported(cluster))
        yield vm.name, node_name(cluster, vm.first_node), effect, downtime, blackout
    in_other_runs = [set(run.interrupted) for run in forecast.other_runs]
    for vm in vms:
        if not vm.is_interrupted and (count := sum(vm.vm in run for run in in_other_runs)):
            yield vm.name, node_name(cluster, vm.first_node), f"Only in {count} of the {forecast.runs} runs", "", ""


def _permanent_moves(forecast: MaintenanceForecast, cluster: Cluster) -> list[Cells]:
    """Return a row for each pair of nodes, with the VMs that end the night on the second and began on the first."""
    moved = defaultdict(list)
    for vm in forecast.night.vms:
        if vm.last_node != vm.first_node:
            moved[vm.first_node, vm.last_node].append(vm.name)
    return [
        (node_name(cluster, first), node_name(cluster, last), ", ".join(sorted(names)))
        for (first, last), names in sorted(moved.items())
    ]


def _settings(forecast: MaintenanceForecast, cluster: Cluster) -> Iterator[Cells]:
    """Generate the name, the present value and the planned value of each setting that changes."""
    choices = forecast.choices
    simultaneous = live_migration_default(cluster)
    speed = cluster.pool.repair_speed
    if choices.simultaneous_migrations not in (None, simultaneous):
        yield "Simultaneous live migrations per node", f"{simultaneous:,}", f"{choices.simultaneous_migrations:,}"
    if choices.transport is not None and choices.transport is not transport_of(cluster):
        yield "Performance option of live migration", _TRANSPORTS[transport_of(cluster)], _TRANSPORTS[choices.transport]
    if choices.smb_limit_share is not None and choices.smb_limit_share != smb_limit_share(cluster):
        shares = (smb_limit_share(cluster), choices.smb_limit_share)
        limits = (f"{share:.0%}" if share else "None" for share in shares)
        yield "Bandwidth limit of live migrations over SMB", *limits
    if choices.repair_speed is not None and choices.repair_speed is not speed:
        yield "Storage repair speed", speed.value.capitalize(), choices.repair_speed.value.capitalize()
    if choices.turns_off_balancing and cluster.profile.features.auto_balancing:
        before = cluster.auto_balancer.mode
        if before is not BalancerMode.OFF:
            yield "VM load balancing (AutoBalancerMode)", capitalized(label(before)), "Off"
    if choices.live_migrates_all:
        if threshold := move_type_threshold(cluster):
            yield "Priority below which drains use quick migration (MoveTypeThreshold)", str(threshold), "0"
        vms = [vm for vm in cluster.vms.values() if vm.highly_available and vm.owner in choices.nodes]
        for move_type in MoveType:
            alike = [vm.id for vm in vms if vm.move_type is move_type]
            if alike and move_type is not MoveType.LIVE:
                yield f"Move type of {vm_names(cluster, alike)}", capitalized(label(move_type)), "Live migration"
    if choices.ejects_isos and (held := held_by_isos(cluster, choices)):
        yield f"DVD drive of {vm_names(cluster, held)}", "ISO file on a local disk", "Empty"


def _limits(forecast: MaintenanceForecast) -> Iterator[str]:
    yield f"hvgui {__version__} simulated this plan on a model of the cluster. Its times are estimates."
    seed = f"The chart and the tables show the run with seed {forecast.night.seed}, which a rehearsal repeats."
    if forecast.runs == 1:
        yield f"{seed} No other seed was tried, so it isn't known how much the end varies."
    else:
        yield (
            f"{seed} The {forecast.runs} runs differ in their seed, and so in the load of the guests and the time that"
            f" each node takes. Runs that complete within the window: {forecast.runs_that_fit} of {forecast.runs}."
            " The real night can end outside their range."
        )
    if forecast.basis:
        yield from sentences_of(forecast.basis)
    calendar = forecast.calendar
    clock = "has weekdays but no dates"
    if calendar.first_day is not None:
        clock = f"begins on {format_date(calendar.first_day)}"
        if calendar.read_ns:
            clock += ", when the cluster was read, and has its time zone"
    yield (
        f"The plan starts from the state of the lab at {calendar.date_and_time(forecast.time_ns)}. The lab's clock"
        f" {clock}. Plan again if the cluster changes."
    )
