"""Turns a plan into one that begins now on a followed cluster, and lists what it leaves to the administrator."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_nights import PastStep
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices, MaintenanceForecast
from hvgui.cluster.results.watched_night import NightPlan, PlannedTurn
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import in_seconds
from hvgui.lab.maintenance.choices import requests_of, window_of
from hvgui.requests.checks.nodes.drain_checks import bound_vms, not_clustered
from hvgui.requests.core.problems import vm_names

_EARLY_NS = 60 * MINUTE_NS
"""A night that begins up to this long before its window still has to end with it."""
_MAX_NAMES = 30


def why_only_as_runbook(choices: MaintenanceChoices) -> str:
    """Return why hvgui doesn't watch a night with these choices, or an empty string."""
    if choices.is_upgrade:
        return "For a rolling upgrade, save the plan as a runbook."
    if choices.nodes_at_once > 1:
        return "For several nodes at once, save the plan as a runbook."
    if choices.has_failure:
        return "Can't begin the night while the plan simulates a failure. Remove it at the left first."
    return ""


def choices_from_now(choices: MaintenanceChoices, now_ns: int) -> MaintenanceChoices:
    """Return the choices for a night that begins now. Resume fails back at once, so VMs don't wait for the repair.

    Within the hours of the planned window, its end stays. At another time of day, its length does.
    """
    start_ns, end_ns = window_of(choices)
    # The form moves a window that has begun to the next day.
    days = (now_ns - start_ns + _EARLY_NS) // DAY_NS
    todays_end_ns = end_ns + days * DAY_NS
    if todays_end_ns <= now_ns:
        todays_end_ns = now_ns + end_ns - start_ns
    return replace(choices, start_ns=now_ns, end_ns=todays_end_ns, waits_for_repair=False)


def plan_to_watch(
    forecast: MaintenanceForecast, cluster: Cluster, *, user: str, now_ms: int, window_end_ms: int
) -> NightPlan:
    """Return the plan that a recording keeps. `cluster` is the one that the forecast was made for."""
    night = forecast.night
    turns = []
    for node in night.nodes:
        steps = (PastStep(span.step, in_seconds(span.start_ns - night.start_ns), span.seconds) for span in node.steps)
        turns.append(PlannedTurn(node.name, tuple(steps)))
    stopped = (cluster.vms[vm.vm] for vm in night.vms if vm.downtimes and vm.vm in cluster.vms)
    return NightPlan(
        time_ms=now_ms,
        user=user,
        title=forecast.title,
        window_end_ms=window_end_ms,
        turns=tuple(turns),
        moves_back=forecast.choices.moves_back,
        has_pool=cluster.pool.exists,
        chores=tuple(chores_of(forecast.choices, cluster)),
        findings=tuple(finding.text for finding in forecast.findings if finding.rating.is_trouble),
        stopped_vms=frozenset(vm.guid.lower() for vm in stopped),
    )


def chores_of(choices: MaintenanceChoices, cluster: Cluster) -> Iterator[str]:
    """Yield what the simulated night does by itself, and hvgui doesn't on the real cluster."""
    *settings, _maintenance = requests_of(cluster, choices)
    if settings:
        titles = [request.title(cluster) for request in settings]
        yield f"Before the first drain: {list_names(titles, _MAX_NAMES, commas_only=True)}."
    for node in choices.nodes:
        yield from _stops_on(node, choices, cluster)
    if cluster.pool.exists and not cluster.profile.drained_drives.are_out:
        yield "Put each node's drives into maintenance mode before its restart, and end that afterward."
    yield "Install the updates on each node and restart it, when hvgui asks you to."


def _stops_on(node: NodeId, choices: MaintenanceChoices, cluster: Cluster) -> Iterator[str]:
    name = cluster.nodes[node].name
    if bound := list(bound_vms(cluster, node)):
        verb = "save" if choices.unmovable is Unmovable.SAVE else "shut down"
        names = vm_names(cluster, bound, _MAX_NAMES)
        them = plural(len(bound), "it", "them")
        yield f"Before {name} is drained, {verb} {names}, which can't move. Start {them} after the resume."
    if unclustered := not_clustered(cluster, node):
        names = vm_names(cluster, unclustered, _MAX_NAMES)
        clause = plural(len(unclustered), "isn't clustered. Start it", "aren't clustered. Start them")
        yield f"Before {name} restarts, shut down or save {names}, which {clause} afterward."
