"""The findings on VMs that are interrupted in a night: their downtimes, and the blackouts that clients notice."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from math import inf

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.maintenance_plan import (
    Alternative,
    Downtime,
    FindingKind,
    MaintenanceChoices,
    NightFinding,
    NodeResult,
    SimulatedNight,
    format_minutes,
    format_total_downtime,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.blackout import harm_of_moves
from hvgui.cluster.values.assumed_marker import BOOT_NOTE
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.lab.incidents.incident_log import is_noticed
from hvgui.lab.maintenance.candidates import MAX_OF_A_KIND
from hvgui.lab.maintenance.finding_maker import FindingMaker, it_or_them
from hvgui.lab.maintenance.findings_of_all_runs import clients_text
from hvgui.lab.maintenance.watching import (
    SimulationWatch,
    Stop,
    StopCause,
)
from hvgui.requests.checks.nodes.maintenance_checks import interruption_text, interruptions
from hvgui.requests.core.problems import by_priority, vm_names
from hvgui.requests.core.request import node_name

SHORT_DOWNTIME_SECONDS = 120.0
"""A shorter downtime is given to the second."""
_CAUSES = {
    StopCause.NOT_CLUSTERED: ("isn't clustered and can't move", "aren't clustered and can't move"),
    StopCause.STAYS: ("can't move", "can't move"),
    StopCause.RESTARTED: (
        "uses a GPU of its node, so it's shut down and started on another one",
        "use GPUs of their nodes, so they're shut down and started on other ones",
    ),
    StopCause.LOW_PRIORITY: (
        "is saved, moved and restored because of its priority",
        "are saved, moved and restored because of their priority",
    ),
    StopCause.MOVE_TYPE: (
        "is saved, moved and restored because its move type is quick migration",
        "are saved, moved and restored because their move type is quick migration",
    ),
    StopCause.STOPPING_MOVE_TYPE: (
        "is stopped and started on another node because of its move type",
        "are stopped and started on other nodes because of their move type",
    ),
    StopCause.NOT_LIVE: (
        "can't be live-migrated, so it's saved, moved and restored",
        "can't be live-migrated, so they're saved, moved and restored",
    ),
    StopCause.STORAGE: (
        "is paused because it can't use its storage",
        "are paused because they can't use their storage",
    ),
    StopCause.OTHER: ("stops running", "stop running"),
}
"""What follows the names, for one VM and for several."""
_ON_THEIR_NODE = (StopCause.STAYS, StopCause.NOT_CLUSTERED)
_BY_SETTINGS = (StopCause.LOW_PRIORITY, StopCause.MOVE_TYPE, StopCause.STOPPING_MOVE_TYPE)
_WHILE_MOVING = (StopCause.RESTARTED, *_BY_SETTINGS, StopCause.NOT_LIVE)
_SHORTER_BLACKOUTS = "For shorter blackouts, pause heavy work in {} for the night, or use a faster network."
_ADVICE = {
    StopCause.NOT_CLUSTERED: "To avoid it, make {} highly available.",
    StopCause.RESTARTED: "Announce the downtime, or remove the GPU from {} for the night.",
    StopCause.LOW_PRIORITY: "To avoid it, give {} a higher priority.",
    StopCause.MOVE_TYPE: "To avoid it, set {} to live migration.",
    StopCause.STOPPING_MOVE_TYPE: "To avoid it, set {} to live migration.",
    StopCause.NOT_LIVE: "Try a live migration of {} to see what prevents it.",
    StopCause.STORAGE: "To avoid it, keep {} on storage that doesn't depend on one node.",
}
"""Each takes `it` or `them`."""


class InterruptionFindings(FindingMaker):
    """Reports which VMs are interrupted, and what their clients notice."""

    def __init__(
        self, choices: MaintenanceChoices, night: SimulatedNight, watch: SimulationWatch, after: Cluster
    ) -> None:
        super().__init__(choices, night, watch, after)
        unfinished = [node_night.node for node_night in night.nodes if node_night.result is not NodeResult.DONE]
        self.threatened = interruptions(after, unfinished, self._protected)
        """The protected VMs for which maintenance stops, or would stop if it got that far."""

    def protected(self) -> Iterator[NightFinding]:
        """Report the VMs that the user has said must not be interrupted, but that would be."""
        cluster = self._cluster
        # A guess doesn't refuse a plan.
        noticed = {vm.vm for vm in self._night.vms if vm.only_waits and not vm.is_uncertain}
        vms = sorted({*self.threatened, *(self._protected & (self._watch.interrupted() | noticed))})
        if not vms:
            return
        first = by_priority(cluster, vms)[0]
        name = cluster.vms[first].name
        text = f"{vm_names(cluster, vms)} must not be interrupted, but"
        if len(vms) > 1:
            text += " would be. For example,"
        if self.threatened:
            text = interruption_text(self._after, self.threatened)
        elif first in self._watch.downtimes:
            subject = plural(len(vms), "it", name)
            text += f" {subject} is unavailable {self._downtimes_text(self._watch.downtimes[first])}."
        else:
            subject = plural(len(vms), "its clients", f"clients of {name}")
            text += f" {subject} notice {self._what_clients_notice(first)}."
        nodes = tuple(dict.fromkeys(cluster.vms[vm].owner for vm in vms))
        ways = (
            *self._ejecting(vms),
            *self._live_migrating(vms),
            *(() if self.threatened else self._shorter_blackouts()),
            *self._leaving_out(nodes),
            *self._allowing(vms),
        )
        yield NightFinding(FindingKind.PROTECTED, Rating.BAD, text, ways, nodes, tuple(vms))

    def downtimes(self) -> Iterator[NightFinding]:
        """Report the VMs that stop running, with a finding for each cause."""
        by_cause: defaultdict[StopCause, dict[VmId, Stop]] = defaultdict(dict)
        for vm, stop in self._watch.stops.items():
            by_cause[stop.cause][vm] = stop
        findings: list[NightFinding] = []
        for cause, stops in by_cause.items():
            by_node: defaultdict[NodeId, dict[VmId, Stop]] = defaultdict(dict)
            for vm, stop in stops.items():
                by_node[stop.node][vm] = stop
            if cause in _ON_THEIR_NODE and len(by_node) <= MAX_OF_A_KIND:
                for node, stops_there in by_node.items():
                    findings.append(self._downtime(cause, stops_there, f"{cause.value} {node}"))
            else:
                findings.append(self._downtime(cause, stops, cause.value))
        # A database that is off for an hour comes before test VMs that pause for seconds.
        yield from sorted(findings, key=self._longest_downtime_seconds, reverse=True)

    def _longest_downtime_seconds(self, finding: NightFinding) -> float:
        times = (downtime for vm in finding.vms for downtime in self._watch.downtimes[vm])
        return max(inf if downtime.end_ns is None else downtime.seconds for downtime in times)

    def _downtime(self, cause: StopCause, stops: dict[VmId, Stop], subject: str) -> NightFinding:
        """Return the finding on VMs that stop for the same cause."""
        cluster = self._cluster
        vms = sorted(stops)
        nodes = tuple(dict.fromkeys(stop.node for stop in stops.values()))
        times = [downtime for vm in vms for downtime in self._watch.downtimes[vm]]
        ends = [downtime.end_ns for downtime in times if downtime.end_ns is not None]
        start_ns = min(downtime.start_ns for downtime in times)
        end_ns = max(ends) if len(ends) == len(times) else None
        first = by_priority(cluster, vms)[0]
        stay = stops[first].stay
        text = f"{vm_names(cluster, vms)} {plural(len(vms), *_CAUSES[cause])}."
        if stay is not None:
            node = node_name(cluster, stops[first].node)
            why = f"{cluster.vms[first].name} can't leave {node} because {stay.reason}."
            text = why if len(vms) == 1 else f"{text} For example, {why}"
        text += " " + self._duration_sentence(cause, vms, times, start_ns, end_ns)
        if not self._watch.booted.isdisjoint(vms):
            text += f" {BOOT_NOTE}"
        ways: list[Alternative] = []
        if cause in _BY_SETTINGS:
            ways += self._live_migrating(vms)
        if cause is StopCause.STAYS:
            ways += (*self._ejecting(vms), *self._gentler())
        if not ways or cause is StopCause.STAYS:
            ways += self._leaving_out({cluster.vms[vm].owner for vm in vms})
        rating = Rating.BAD if end_ns is None else Rating.WARNING
        advice = _ADVICE.get(cause, "").format(it_or_them(vms)) if stay is None else stay.remedy
        if stay is not None and stay.remedy_without_shutdown:
            advice = stay.remedy_without_shutdown  # The plan shuts it down anyway.
        return NightFinding(
            FindingKind.DOWNTIME, rating, text, tuple(ways), nodes, tuple(vms), start_ns, end_ns, subject, advice
        )

    def _duration_sentence(
        self, cause: StopCause, vms: Sequence[VmId], times: Sequence[Downtime], start_ns: int, end_ns: int | None
    ) -> str:
        """Return when and for how long some VMs are unavailable. `end_ns` is None if one doesn't run again."""
        is_shut_down = cause is StopCause.STAYS and self._choices.unmovable is Unmovable.SHUT_DOWN
        state = "off" if is_shut_down else "unavailable"
        if len(vms) == 1:
            return f"It's {state} {self._downtimes_text(times)}."
        start = self._clock(start_ns)
        if end_ns is None:
            still_down = [vm for vm in vms if self._watch.downtimes[vm][-1].end_ns is None]
            do_not = plural(len(still_down), "doesn't", "don't")
            return f"They're {state} from {start}, and {vm_names(self._cluster, still_down)} {do_not} run again."
        length = format_longest_downtime(times)
        if cause in _WHILE_MOVING:
            length += " per move"
        elif len(times) > len(vms):
            length += " at a time"
        end = self._clock(end_ns)
        return f"Each is {state} for {length}. The first stops at {start}, and the last runs again at {end}."

    def paused(self) -> Iterator[NightFinding]:
        """Report VMs that have no downtime because they aren't running, but that are stopped all the same."""
        paused = (vm for vm in self._cluster.vms.values() if vm.state is VmState.PAUSED)
        stopped = {vm.id for vm in paused if self._after.vms.get(vm.id, vm).state is not VmState.PAUSED}
        if vms := sorted(stopped - self._watch.stops.keys()):
            verb = plural(len(vms), "is", "are")
            its = plural(len(vms), "its node", "their nodes")
            text = f"{vm_names(self._cluster, vms)} {verb} paused, and {verb} stopped for the restart of {its}."
            nodes = tuple(dict.fromkeys(self._cluster.vms[vm].owner for vm in vms))
            ways = tuple(self._leaving_out(nodes))
            finding = NightFinding(FindingKind.DOWNTIME, Rating.WARNING, text, ways, nodes, tuple(vms))
            yield replace(finding, subject="paused", advice=f"Resume or save {it_or_them(vms)} before the night.")

    def _downtimes_text(self, times: Sequence[Downtime]) -> str:
        """Return when one VM is unavailable: `from 23:39 to 00:07`."""
        last = times[-1]
        if last.end_ns is None:
            return f"from {self._clock(last.start_ns)}, and doesn't run again"
        if len(times) > 2:
            between = f"between {self._clock(times[0].start_ns)} and {self._clock(last.end_ns)}"
            total = format_minutes(sum(downtime.seconds for downtime in times))
            if any(downtime.is_rough for downtime in times):
                total = format_total_downtime(times)
            return f"{len(times)} times {between}, for {total} in total"
        return " and ".join(map(self._downtime_text, times))

    def _downtime_text(self, downtime: Downtime) -> str:
        if downtime.end_ns is None or downtime.is_rough or downtime.seconds < SHORT_DOWNTIME_SECONDS:
            return f"for {downtime.text} at {self._clock(downtime.start_ns)}"
        return f"from {self._clock(downtime.start_ns)} to {self._clock(downtime.end_ns)}"

    def clients(self) -> Iterator[NightFinding]:
        """Report the blackouts that clients notice, and the VMs that clients can't reach after a move."""
        cluster, watch = self._cluster, self._watch
        if vms := sorted(watch.noticed):
            tasks = [task for task in watch.migrations if task.vm in watch.noticed and is_noticed(cluster, task)]
            moments = [task.ended_ns or task.asked_ns for task in tasks]
            vm_nights = [vm_night for vm_night in self._night.vms if vm_night.vm in watch.noticed]
            text = f"{clients_text(vm_nights, cluster)} {_losses_text(cluster, tasks)}"
            nodes = tuple(dict.fromkeys(cluster.vms[vm].owner for vm in vms))
            ways = (*self._shorter_blackouts(), *self._leaving_out(nodes))
            finding = NightFinding(FindingKind.CLIENTS, Rating.WARNING, text, ways, nodes, tuple(vms), moments[0])
            yield replace(finding, end_ns=moments[-1], advice=_SHORTER_BLACKOUTS.format(it_or_them(vms)))
        if vms := sorted(watch.cut_off):
            text = f"Clients can't reach {vm_names(cluster, vms)} after a move because {watch.cut_off[vms[0]]}."
            nodes = tuple(dict.fromkeys(cluster.vms[vm].owner for vm in vms))
            ways = tuple(self._leaving_out(nodes))
            finding = NightFinding(FindingKind.CLIENTS, Rating.WARNING, text, ways, nodes, tuple(vms))
            yield replace(finding, subject="network", advice="Restore that network before the night.")

    def _what_clients_notice(self, vm: VmId) -> str:
        """Return the object of a sentence that begins with `Clients notice`."""
        return f"that {self._watch.cut_off[vm]}" if vm in self._watch.cut_off else "a long blackout"


def _losses_text(cluster: Cluster, tasks: Sequence[Task]) -> str:
    """Return what clients lose in these migrations."""
    if all(task.result and task.result.streams_stalled and not task.result.connections_lost for task in tasks):
        return "It stalls a video."
    if harm_of_moves(cluster, tasks).may_hide_losses:
        return "It may end their connections."
    return "It ends their connections."


def format_longest_downtime(downtimes: Sequence[Downtime], *, is_of_several: bool = True) -> str:
    """Return `up to 14 s`, or the range of the downtime that may last longest."""
    longest = max(downtimes, key=lambda downtime: downtime.ends_seconds[1])
    if longest.time_range is not None:
        return longest.text
    is_in_seconds = longest.is_rough or longest.seconds < SHORT_DOWNTIME_SECONDS
    length = longest.text if is_in_seconds else format_minutes(longest.seconds)
    return f"up to {length}" if is_of_several else length
