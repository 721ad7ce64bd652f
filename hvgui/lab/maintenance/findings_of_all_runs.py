"""The findings that depend on all runs of a night: whether it fits the window, and what other loads change.

A night is simulated with the lab's own random seed first. The *other runs* repeat it with other seeds, and so with
other loads and times. `with_runs` is called again whenever one of them has ended.
"""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.results.harm import NO_HARM
from hvgui.cluster.results.harm_answer import clients_sentences, longest_blackout_text
from hvgui.cluster.results.maintenance_plan import (
    CLOCK_CHANGE,
    RUNS,
    Alternative,
    FindingKind,
    MaintenanceChoices,
    NightFinding,
    OtherRun,
    SimulatedNight,
    VmNight,
    format_minutes,
    worst_first,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.pool_capacity import ASSUMED_IOPS, without_disk_load
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, Calendar
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.lab.maintenance.choices import MAX_DAYS, protected_vms, window_of
from hvgui.lab.maintenance.clock_changes import possible_shifts_seconds
from hvgui.lab.maintenance.data_sources import fit_night
from hvgui.lab.maintenance.night_harm import blackout_of
from hvgui.requests.core.problems import vm_names
from hvgui.requests.nodes.maintenance import USUAL_SPREAD

_QUARTER_HOUR_NS = 15 * MINUTE_NS
REPAIR_ESTIMATE = "repair estimate"
PAUSES = "pauses"
SLOW_END = "slow end"
"""These three constants are the subjects of findings that `with_runs` replaces."""
_MAX_SHIFT_SECONDS = 2 * 3600
"""No time zone changes its clocks by more. With more time to spare, reading all zones isn't worth its wait."""
_SHORTEN_IT = "To shorten it, pause heavy work for the night, or migrate over a faster network."
_REPAIR_MARGIN = 3.0
"""Microsoft's two examples of a resync differ in size by about this factor, so a window should have room for it."""
_FITTED_REPAIR_MARGIN = 1.5
"""An estimate of how much two nights of one cluster differ."""


def with_runs(
    findings: Iterable[NightFinding],
    cluster: Cluster,
    choices: MaintenanceChoices,
    night: SimulatedNight,
    others: Sequence[OtherRun],
) -> tuple[NightFinding, ...]:
    """Return the findings, with those about the window and the other runs calculated anew."""
    replaced = (FindingKind.TOO_LONG, FindingKind.OTHER_RUNS, FindingKind.LONG_BLACKOUT, FindingKind.UNNOTICED)
    updated = [
        finding
        for finding in findings
        if finding.kind not in replaced and finding.subject not in (REPAIR_ESTIMATE, PAUSES, SLOW_END, CLOCK_CHANGE)
    ]
    if night.is_completed:
        change = _find_clock_change(cluster, choices, night, others)
        updated += [change] if change else _too_long(cluster.calendar, choices, night, others)
        updated += _in_other_runs(cluster, choices, night, others)
        updated += _repair_estimate(cluster, choices, night, others)
        has_faults = any(finding.kind is FindingKind.NOTE and finding.rating.is_trouble for finding in updated)
        updated += _uninterrupted(cluster, night, others, has_faults=has_faults)
        updated += _fits_only_without_pauses(cluster, choices, night, others)
        updated += _fits_only_if_fast(cluster.calendar, choices, night, others)
    return worst_first(tuple(updated))


def _too_long(
    calendar: Calendar, choices: MaintenanceChoices, night: SimulatedNight, others: Sequence[OtherRun]
) -> Iterator[NightFinding]:
    """Warn if a run ends after the window."""
    start_ns, end_ns = window_of(choices)
    ends = [night.end_ns, *(run.end_ns for run in others if not run.stopped)]
    late_runs = sum(run_end_ns > end_ns for run_end_ns in ends)
    if not late_runs:
        return
    if night.end_ns > end_ns:
        late_nodes = [
            node_night.name for node_night in night.nodes if node_night.steps and node_night.steps[-1].end_ns > end_ns
        ]
        text = f"Maintenance takes {format_minutes(night.seconds)}, and the window is"
        text += f" {format_minutes(in_seconds(end_ns - start_ns))} long. {list_names(late_nodes)}"
        is_not = "isn't" if len(late_nodes) == 1 else "aren't"
        text += f" {is_not} done at {calendar.night_time(end_ns, start_ns)}."
    else:
        slowest_ns = max(ends) + night.later_ns
        minutes = slowest_ns // MINUTE_NS - end_ns // MINUTE_NS  # As the clock shows the two.
        verb = plural(late_runs, "ends", "end")
        text = f"{late_runs} of {1 + len(others)} runs {verb} after the window,"
        text += f" by up to {format_minutes(60 * minutes or in_seconds(slowest_ns - end_ns))}"
        text += " if migrations are slow." if night.later_ns else "."
    # Leave room for the runs that haven't been made yet: the spread of a sum grows with the root of its terms.
    unseen_ns = 0
    if len(others) + 1 < RUNS:
        node_seconds = (choices.install_seconds or 0.0) + (choices.restart_seconds or 0.0)
        unseen_ns = nanoseconds(2 * USUAL_SPREAD * node_seconds * len(night.nodes) ** 0.5)
    ways = _longer_window(calendar, choices, max(*ends, night.end_ns + unseen_ns) + night.later_ns)
    if not ways:
        text += " Divide the nodes among several windows."
    rating = Rating.BAD if night.end_ns > end_ns else Rating.WARNING
    yield NightFinding(FindingKind.TOO_LONG, rating, text, ways, start_ns=end_ns, end_ns=max(ends))


def _find_clock_change(
    cluster: Cluster, choices: MaintenanceChoices, night: SimulatedNight, others: Sequence[OtherRun]
) -> NightFinding | None:
    """Return the finding that a change of the clocks, if the cluster has one, decides whether the night fits."""
    start_ns, end_ns = window_of(choices)
    last_ns = max([night.end_ns, *(run.end_ns for run in others if not run.stopped)])
    spare_seconds = in_seconds(end_ns - last_ns)
    if not cluster.collected or abs(spare_seconds) > _MAX_SHIFT_SECONDS:
        return None
    for shift_seconds in sorted(possible_shifts_seconds(cluster, start_ns, end_ns)):
        if (spare_seconds >= 0) == (spare_seconds >= shift_seconds):
            continue
        shift = format_minutes(abs(shift_seconds))
        effect = f"{shift} shorter, and the plan doesn't fit"
        if shift_seconds < 0:
            effect = f"{shift} longer. Otherwise, the plan doesn't fit"
        text = f"If the cluster's clocks change for daylight saving time in this night, the window is {effect}."
        ways = _longer_window(cluster.calendar, choices, last_ns + nanoseconds(max(0.0, shift_seconds)))
        return NightFinding(FindingKind.ASSUMED, Rating.WARNING, text, ways, subject=CLOCK_CHANGE)
    return None


def _longer_window(calendar: Calendar, choices: MaintenanceChoices, until_ns: int) -> tuple[Alternative, ...]:
    """Return the alternative that lets the window last until then, unless that is too long."""
    start_ns, end_ns = window_of(choices)
    needed_ns = -(-until_ns // _QUARTER_HOUR_NS) * _QUARTER_HOUR_NS  # rounded up
    if needed_ns - start_ns > MAX_DAYS * DAY_NS:
        return ()
    effect = f"The window is {format_minutes(in_seconds(needed_ns - end_ns))} longer, with room for slower nights."
    return (Alternative(f"End at {calendar.date_and_time(needed_ns)}", replace(choices, end_ns=needed_ns), effect),)


def _repair_estimate(
    cluster: Cluster, choices: MaintenanceChoices, night: SimulatedNight, others: Sequence[OtherRun]
) -> Iterator[NightFinding]:
    """Report whether the window has room for a storage repair that takes longer than estimated."""
    spare_seconds = in_seconds(window_of(choices)[1] - max([night.end_ns, *(run.end_ns for run in others)]))
    if not cluster.pool.exists:
        return
    text = "Storage repair is estimated from the simulated writes of the VMs, and can take several times as long."
    margin = _REPAIR_MARGIN
    if cluster.pool.fit is not None:
        text = f"Storage repair is fitted to {fit_night(cluster.pool.fit)}, and takes longer if the VMs write more."
        margin = _FITTED_REPAIR_MARGIN
    elif count := len(without_disk_load(cluster)):
        vms_have = plural(count, "One VM has", f"{count:,} VMs have")
        are = plural(count, "are", "each are")
        text += f" {vms_have} no disk load in the lab, so {ASSUMED_IOPS:.0f} IOPS {are} assumed."
    wanted_seconds = (margin - 1) * sum(node_night.seconds_of(NightStep.REPAIR) for node_night in night.nodes)
    if spare_seconds < wanted_seconds:
        kind = FindingKind.ASSUMED
        rating = Rating.WARNING
        room = "only has room"
        ways = _longer_window(
            cluster.calendar, choices, window_of(choices)[1] + nanoseconds(wanted_seconds - spare_seconds)
        )
    else:
        kind = FindingKind.NOTE
        rating = Rating.IN_PROGRESS
        room = "has room"
        ways = ()
    more = f"{room} for {format_minutes(max(0.0, spare_seconds) / len(night.nodes))} more per node"
    text += f" The window {more if spare_seconds > 0 else 'has no room for that'}."
    yield NightFinding(kind, rating, text, ways, subject=REPAIR_ESTIMATE)


def _fits_only_if_fast(
    calendar: Calendar, choices: MaintenanceChoices, night: SimulatedNight, others: Sequence[OtherRun]
) -> Iterator[NightFinding]:
    """Warn if the night only fits because a speed that isn't known is assumed to be good."""
    if night.move_range is None:
        return
    start_ns, end_ns = window_of(choices)
    last_ns = max([night.end_ns, *(run.end_ns for run in others)])
    slow_ns = last_ns + night.later_ns
    if last_ns <= end_ns < slow_ns:
        text = f"{night.move_range.doubt} Moving the VMs takes {night.move_range.text} in all,"
        text += f" and at the slow end, maintenance lasts until {calendar.night_time(slow_ns, start_ns)}."
        ways = _longer_window(calendar, choices, slow_ns)
        yield NightFinding(FindingKind.ASSUMED, Rating.WARNING, text, ways, subject=SLOW_END)


def _fits_only_without_pauses(
    cluster: Cluster, choices: MaintenanceChoices, night: SimulatedNight, others: Sequence[OtherRun]
) -> Iterator[NightFinding]:
    """Warn if the night only fits without the pauses that the last real one had between its steps."""
    last_ns = max([night.end_ns, *(run.end_ns for run in others)])
    for past in cluster.readings.nights[-1:]:
        seconds = (past.idle_seconds or past.waiting_seconds) * len(night.nodes) / len(past.turns)
        cause = "pauses between steps"
        if past.waiting_seconds:
            # The history keeps repairs for eight days only, so the wait for them is usually all that the logs show.
            hidden = sum(bool(turn.unknown) for turn in past.turns) / len(past.turns)
            seconds -= hidden * sum(node_night.seconds_of(NightStep.REPAIR) for node_night in night.nodes)
            cause = "storage repair and pauses"
        needed_ns = last_ns + nanoseconds(seconds)
        if last_ns <= window_of(choices)[1] < needed_ns:
            text = f"With {cause} as on {past.name}, the night takes {format_minutes(seconds)} longer,"
            ways = _longer_window(cluster.calendar, choices, needed_ns)
            yield NightFinding(FindingKind.ASSUMED, Rating.WARNING, f"{text} and doesn't fit.", ways, subject=PAUSES)


def _in_other_runs(
    cluster: Cluster, choices: MaintenanceChoices, night: SimulatedNight, others: Sequence[OtherRun]
) -> Iterator[NightFinding]:
    """Warn of stops and interruptions that only the other runs have."""
    runs_suffix = f"of {1 + len(others)} runs"
    if stopped := [run for run in others if run.stopped]:
        text = f"Maintenance stops in {len(stopped)} {runs_suffix}, which have other loads. {stopped[0].stopped}"
        yield NightFinding(FindingKind.OTHER_RUNS, Rating.WARNING, text, subject="stops")
    only_in_others = {vm for run in others for vm in run.interrupted} - night.cut_vms
    if not only_in_others:
        return
    protected = only_in_others & protected_vms(cluster, choices)
    for vms, rating in ((protected, Rating.BAD), (only_in_others - protected, Rating.WARNING)):
        if vms:
            count = sum(not vms.isdisjoint(run.interrupted) for run in others)
            names = vm_names(cluster, list(vms))
            text = f"In {count} {runs_suffix}, clients of {names} are interrupted"
            if vms is protected:
                these_vms = plural(len(vms), "This VM", "These VMs")
                text += f". {these_vms} must not be interrupted."
            else:
                text += " too."
            finding = NightFinding(FindingKind.OTHER_RUNS, rating, text, vms=tuple(sorted(vms)))
            them = "it" if len(vms) == 1 else "them"
            advice = f"To avoid it, pause heavy work in {them} for the night, or free memory on the other nodes."
            yield replace(finding, subject=rating.name.lower(), advice=advice)


def _uninterrupted(
    cluster: Cluster, night: SimulatedNight, others: Sequence[OtherRun], *, has_faults: bool
) -> Iterator[NightFinding]:
    """Yield the findings on the VMs that keep their connections in every run."""
    if night.offline_volumes:
        return
    interrupted = {vm for run in others for vm in run.interrupted}
    interrupted |= night.cut_vms
    moved = [vm_night for vm_night in night.vms if vm_night.moves and vm_night.vm not in interrupted]
    noticed = [vm_night for vm_night in moved if vm_night.only_waits]
    unnoticed = [vm_night for vm_night in moved if not vm_night.only_waits]
    if noticed:
        connections = "They keep their connections in the simulation."
        if has_faults or NO_HARM.with_vms(map(blackout_of, noticed)).may_hide_losses:
            connections = "It isn't known whether they keep their connections."
        text = f"{clients_text(noticed, cluster)} {connections} {_SHORTEN_IT}"
        yield NightFinding(FindingKind.LONG_BLACKOUT, Rating.WARNING, text, vms=tuple(vm.vm for vm in noticed))
    if unnoticed:
        finding = _unnoticed(unnoticed, has_others=bool(interrupted or noticed), is_real=is_imported(cluster))
        if has_faults:
            finding = replace(finding, rating=Rating.IN_PROGRESS, text=f"Only if no fault interferes: {finding.text}")
        yield finding


def clients_text(vm_nights: Sequence[VmNight], cluster: Cluster) -> str:
    """Return the sentence on whose clients notice their live migrations, in the same words as the Drain dialog."""
    harm = NO_HARM.with_vms(map(blackout_of, vm_nights))
    # A drain now is another question: it has the present load, and only the way there.
    has_way_back = any(vm_night.moves > 1 for vm_night in vm_nights)
    when = " that night, there or back" if has_way_back else " that night"
    return clients_sentences(harm, is_real=is_imported(cluster), when=when)


def _unnoticed(vm_nights: Sequence[VmNight], *, has_others: bool, is_real: bool) -> NightFinding:
    if len(vm_nights) == 1:
        which = f"{vm_nights[0].name} moves"
    elif has_others:
        which = f"The other {len(vm_nights):,} VMs move"
    else:
        which = f"{len(vm_nights):,} VMs move"
    blackout = longest_blackout_text(NO_HARM.with_vms(map(blackout_of, vm_nights)), is_real=is_real)
    text = f"{which} without losing a connection. The longest blackout, in which clients wait, is {blackout}."
    return NightFinding(FindingKind.UNNOTICED, Rating.GOOD, text, vms=tuple(vm_night.vm for vm_night in vm_nights))


def shows(finding: NightFinding, run: OtherRun) -> bool:
    """Return whether a run has the trouble of a finding about other runs, or stops before that could be seen."""
    return bool(run.stopped) or not set(finding.vms).isdisjoint(run.interrupted)
