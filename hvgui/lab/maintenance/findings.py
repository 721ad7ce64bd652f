"""What to know about one simulated night of maintenance, and which other choices might remove each finding.

VMs with the same trouble share a finding, so the number of findings doesn't grow with the cluster. The ways out that
findings have here are only `candidates`: `ways_out` tries each one, and offers those that help.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from math import inf

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import DrainedDrives
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.maintenance_plan import (
    Downtime,
    FindingKind,
    MaintenanceChoices,
    Night,
    NightFinding,
    NodeResult,
    WayOut,
    format_minutes,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.rules.time_ranges import range_of_task
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.lab.incidents.incident_log import is_noticed
from hvgui.lab.maintenance.candidates import MAX_OF_A_KIND, Candidates
from hvgui.lab.maintenance.choices import requests_of
from hvgui.lab.maintenance.findings_of_all_runs import with_runs
from hvgui.lab.maintenance.real_night import real_night_findings
from hvgui.lab.maintenance.watching import (
    BALANCED,
    FAILED_BACK,
    NOT_BACK,
    RECOMMENDED,
    Misplacement,
    NightWatch,
    Spell,
    Stop,
    StopCause,
    Trouble,
)
from hvgui.requests.checks.drain_checks import bound_vms
from hvgui.requests.checks.maintenance_checks import interruption_text, interruptions
from hvgui.requests.core.problems import by_priority, vm_names
from hvgui.requests.core.request import node_name, node_names
from hvgui.requests.verdicts.assessment import worsened

SIMULATED_FAILURE = "simulated failure"
"""The subject of the finding that says so."""
_MAX_BLACKOUTS = 6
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
_OF_UPGRADES = {"mixed-mode": Rating.IN_PROGRESS, "old-vm-version": Rating.WARNING}
_ON_THEIR_NODE = (StopCause.STAYS, StopCause.NOT_CLUSTERED)
_WHILE_MOVING = (StopCause.RESTARTED, StopCause.LOW_PRIORITY, StopCause.MOVE_TYPE, StopCause.NOT_LIVE)
_MOVED_BY = {
    BALANCED: "the cluster's VM load balancing moves",
    RECOMMENDED: "recommendations of load balancing move",
    FAILED_BACK: "failback to preferred owners moves",
}
_MORE_ROOM = "To avoid it, shut down VMs that you can spare for the night, or add {}."
_SHORTER_BLACKOUTS = "For shorter blackouts, pause heavy work in {} for the night, or use a faster network."
_ADVICE = {
    StopCause.NOT_CLUSTERED: "To avoid it, make {} highly available.",
    StopCause.RESTARTED: "Announce the downtime, or remove the GPU from {} for the night.",
    StopCause.LOW_PRIORITY: "To avoid it, give {} a higher priority.",
    StopCause.MOVE_TYPE: "To avoid it, set {} to live migration.",
    StopCause.NOT_LIVE: "Try a live migration of {} to see what prevents it.",
    StopCause.STORAGE: "To avoid it, keep {} on storage that doesn't depend on one node.",
}
"""Each takes `it` or `them`."""


def findings_of(
    choices: MaintenanceChoices, night: Night, watch: NightWatch, after: Cluster
) -> tuple[NightFinding, ...]:
    """Return what to know about a night, the worst first. `after`: the cluster when maintenance ended."""
    maker = _FindingMaker(choices, night, watch, after)
    findings = (
        *maker.stop(),
        *maker.lost_quorum(),
        *maker.offline_volumes(),
        *maker.protected(),
        *maker.downtimes(),
        *maker.paused(),
        *maker.clients(),
        *maker.troubles(),
        *maker.misplaced(),
        *maker.afterward(),
        *maker.elsewhere(),
        *real_night_findings(watch.before, [turn.node for turn in night.nodes if turn.node in watch.before.nodes]),
        *_notes(watch.before, choices),
        *_simulated_failure(watch.before, choices),
    )
    return with_runs(findings, watch.before, choices, night, ())


def new_troubles(before: Iterable[NightFinding], after: Iterable[NightFinding]) -> tuple[NightFinding, ...]:
    """Return the warnings of `after` that are new or more serious, or that interrupt other VMs."""
    earlier = [finding for finding in before if finding.rating.is_trouble]
    ranks = {(finding.kind, finding.subject): finding.rating.rank for finding in earlier}
    vm_kinds = (FindingKind.DOWNTIME, FindingKind.CLIENTS)
    vms = {(finding.kind, vm) for finding in earlier if finding.kind in vm_kinds for vm in finding.vms}

    def is_new(finding: NightFinding) -> bool:
        if finding.kind is FindingKind.LONG_BLACKOUT:
            # It's what remains of an interruption that a way out removes.
            return False
        if finding.kind in vm_kinds:
            return any((finding.kind, vm) not in vms for vm in finding.vms)
        return finding.rating.rank > ranks.get((finding.kind, finding.subject), -1)

    return tuple(finding for finding in after if finding.rating.is_trouble and is_new(finding))


def is_removed(finding: NightFinding, others: Iterable[NightFinding]) -> bool:
    """Return whether the findings of another night have nothing like this one, also not in other words."""
    vms = set(finding.vms) if finding.kind is not FindingKind.RULE else set()
    alike = (other for other in others if other.kind is finding.kind)
    return not any(other.subject == finding.subject or not vms.isdisjoint(other.vms) for other in alike)


class _FindingMaker(Candidates):
    """Makes the findings of one night."""

    def __init__(self, choices: MaintenanceChoices, night: Night, watch: NightWatch, after: Cluster) -> None:
        super().__init__(watch.before, choices)
        self._night = night
        self._watch = watch
        self._after = after
        left = [node_night.node for node_night in night.nodes if node_night.result is not NodeResult.DONE]
        self._threatened = interruptions(after, left, self._protected)
        """The protected VMs for which maintenance stops, or would stop if it got that far."""

    def _clock(self, time_ns: int) -> str:
        return self._after.calendar.night_time(time_ns, self._night.start_ns)

    # What prevents the plan

    def stop(self) -> Iterator[NightFinding]:
        night = self._night
        choices = self._choices
        cluster = self._cluster
        failed = tuple(node_night.node for node_night in night.nodes if node_night.result is NodeResult.FAILED)
        if night.is_completed or any(self._after.vms[vm].owner in failed for vm in self._threatened):
            return
        ways = [*self._one_at_a_time()]
        if choices.has_failure:
            ways.insert(0, WayOut("Remove the failure", choices.without_failure))
        elif failed:
            bound = [node for node in choices.nodes if bound_vms(cluster, node)]
            ways += self._ejecting(vm for node in failed for vm in cluster.vms_on(node))
            if choices.unmovable is Unmovable.STOP_PLAN:
                ways.append(WayOut("Shut down VMs that can't move", replace(choices, unmovable=Unmovable.SHUT_DOWN)))
                failed_again = (*failed, *bound)
            else:
                failed_again = failed
            ways += (*self._moving_back(), *self._leaving_out(failed_again))
            ways += self._allowing([vm for vm in sorted(self._protected) if self._after.vms[vm].owner in failed])
        else:
            ways += self._leaving_out([node for node in choices.nodes if not cluster.nodes[node].takes_vms])
        text = night.stopped
        if night.end_ns > night.start_ns:
            text = f"Maintenance stops at {self._clock(night.end_ns)}. {text}"
        yield NightFinding(FindingKind.STOPS, Rating.BAD, text, tuple(ways), failed, start_ns=night.end_ns)

    def lost_quorum(self) -> Iterator[NightFinding]:
        if (time_ns := self._watch.quorum_lost_ns) is not None:
            text = f"The cluster loses quorum at {self._clock(time_ns)}, and all clustered VMs stop."
            yield NightFinding(FindingKind.NO_QUORUM, Rating.BAD, text, tuple(self._one_at_a_time()), start_ns=time_ns)

    def offline_volumes(self) -> Iterator[NightFinding]:
        if spells := self._watch.offline:
            names = list_names(sorted(spells))
            when = self._when(spells.values())
            verb = plural(len(spells), "is", "are")
            text = f"{names} {verb} offline {when}."
            ways = tuple(self._one_at_a_time())
            yield self._during(NightFinding(FindingKind.VOLUME_OFFLINE, Rating.BAD, text, ways), spells.values())

    def protected(self) -> Iterator[NightFinding]:
        cluster = self._cluster
        vms = sorted({*self._threatened, *(self._protected & self._watch.interrupted())})
        if not vms:
            return
        first = by_priority(cluster, vms)[0]
        name = cluster.vms[first].name
        text = f"{vm_names(cluster, vms)} must not be interrupted, but"
        if len(vms) > 1:
            text += " would be. For example,"
        if self._threatened:
            text = interruption_text(self._after, self._threatened)
        elif first in self._watch.downtimes:
            subject = plural(len(vms), "it", name)
            text += f" {subject} is unavailable {self._times(self._watch.downtimes[first])}."
        else:
            subject = plural(len(vms), "its clients", f"clients of {name}")
            text += f" {subject} notice {self._what_clients_notice(first)}."
        nodes = tuple(dict.fromkeys(cluster.vms[vm].owner for vm in vms))
        ways = (
            *self._ejecting(vms),
            *self._live_migrating(vms),
            *(() if self._threatened else self._shorter_blackouts()),
            *self._leaving_out(nodes),
            *self._allowing(vms),
        )
        yield NightFinding(FindingKind.PROTECTED, Rating.BAD, text, ways, nodes, tuple(vms))

    # VMs

    def downtimes(self) -> Iterator[NightFinding]:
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
        return max(inf if downtime.end_ns is None else downtime_seconds(downtime) for downtime in times)

    def _downtime(self, cause: StopCause, stops: dict[VmId, Stop], subject: str) -> NightFinding:
        cluster = self._cluster
        vms = sorted(stops)
        nodes = tuple(dict.fromkeys(stop.node for stop in stops.values()))
        times = [downtime for vm in vms for downtime in self._watch.downtimes[vm]]
        is_one = len(vms) == 1
        first = by_priority(cluster, vms)[0]
        text = f"{vm_names(cluster, vms)} {plural(len(vms), *_CAUSES[cause])}."
        stay = stops[first].stay
        if stay is not None:
            why = (
                f"{cluster.vms[first].name} can't leave {node_name(cluster, stops[first].node)} because {stay.reason}."
            )
            text = why if is_one else f"{text} For example, {why}"
        ends = [downtime.end_ns for downtime in times if downtime.end_ns is not None]
        start_ns = min(downtime.start_ns for downtime in times)
        end_ns = max(ends) if len(ends) == len(times) else None
        is_shut_down = cause is StopCause.STAYS and self._choices.unmovable is Unmovable.SHUT_DOWN
        word = "off" if is_shut_down else "unavailable"
        if is_one:
            text += f" It's {word} {self._times(times)}."
        elif end_ns is None:
            left = [vm for vm in vms if self._watch.downtimes[vm][-1].end_ns is None]
            text += f" They're {word} from {self._clock(start_ns)}, and {vm_names(cluster, left)}"
            text += " doesn't run again." if len(left) == 1 else " don't run again."
        else:
            longest = max(map(downtime_seconds, times))
            length = format_seconds(longest) if longest < SHORT_DOWNTIME_SECONDS else format_minutes(longest)
            occasion = ""
            if cause in _WHILE_MOVING:
                occasion = " per move"
            elif len(times) > len(vms):
                occasion = " at a time"
            text += f" Each is {word} for up to {length}{occasion}. The first stops at {self._clock(start_ns)},"
            text += f" and the last runs again at {self._clock(end_ns)}."
        ways: list[WayOut] = []
        if cause in (StopCause.LOW_PRIORITY, StopCause.MOVE_TYPE):
            ways += self._live_migrating(vms)
        if cause is StopCause.STAYS:
            ways += (*self._ejecting(vms), *self._gentler())
        if not ways or cause is StopCause.STAYS:
            ways += self._leaving_out({cluster.vms[vm].owner for vm in vms})
        rating = Rating.BAD if end_ns is None else Rating.WARNING
        advice = _ADVICE.get(cause, "").format(_them(vms)) if stay is None else stay.remedy
        if stay is not None and stay.remedy_without_shutdown:
            advice = stay.remedy_without_shutdown  # The plan shuts it down anyway.
        return NightFinding(
            FindingKind.DOWNTIME, rating, text, tuple(ways), nodes, tuple(vms), start_ns, end_ns, subject, advice
        )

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
            yield replace(finding, subject="paused", advice=f"Resume or save {_them(vms)} before the night.")

    def _times(self, times: Sequence[Downtime]) -> str:
        """Return when one VM is unavailable: `from 23:39 to 00:07`."""
        last = times[-1]
        if last.end_ns is None:
            return f"from {self._clock(last.start_ns)}, and doesn't run again"
        if len(times) > 2:
            between = f"between {self._clock(times[0].start_ns)} and {self._clock(last.end_ns)}"
            return f"{len(times)} times {between}, for {format_minutes(sum(map(downtime_seconds, times)))} in total"
        return " and ".join(map(self._time, times))

    def _time(self, downtime: Downtime) -> str:
        seconds = downtime_seconds(downtime)
        if downtime.end_ns is None or seconds < SHORT_DOWNTIME_SECONDS:
            return f"for {format_seconds(seconds)} at {self._clock(downtime.start_ns)}"
        return f"from {self._clock(downtime.start_ns)} to {self._clock(downtime.end_ns)}"

    def clients(self) -> Iterator[NightFinding]:
        cluster, watch = self._cluster, self._watch
        if vms := sorted(watch.noticed):
            worst = max(vms, key=lambda vm: watch.blackouts[vm])
            moments = [task.ended_ns or task.asked_ns for task in self._noticed(*vms)]
            names = vm_names(cluster, vms)
            text = f"Clients of {names} notice {self._what_clients_notice(worst)}."
            if len(vms) > 1:
                text = f"Clients of {names} notice {len(moments):,} live migrations, the first at"
                text += f" {self._clock(moments[0])} and the last at {self._clock(moments[-1])}."
                text += f" Those of {cluster.vms[worst].name} notice {self._what_clients_notice(worst)}."
            nodes = tuple(dict.fromkeys(cluster.vms[vm].owner for vm in vms))
            ways = (*self._shorter_blackouts(), *self._leaving_out(nodes))
            finding = NightFinding(FindingKind.CLIENTS, Rating.WARNING, text, ways, nodes, tuple(vms), moments[0])
            yield replace(finding, end_ns=moments[-1], advice=_SHORTER_BLACKOUTS.format(_them(vms)))
        if vms := sorted(watch.cut_off):
            text = f"Clients can't reach {vm_names(cluster, vms)} after a move because {watch.cut_off[vms[0]]}."
            nodes = tuple(dict.fromkeys(cluster.vms[vm].owner for vm in vms))
            ways = tuple(self._leaving_out(nodes))
            finding = NightFinding(FindingKind.CLIENTS, Rating.WARNING, text, ways, nodes, tuple(vms))
            yield replace(finding, subject="network", advice="Restore that network before the night.")

    def _what_clients_notice(self, vm: VmId) -> str:
        task = self._watch.noticed.get(vm)
        if task is None or task.result is None:
            return f"that {self._watch.cut_off[vm]}"
        tasks = self._noticed(vm)
        results = [task.result for task in tasks if task.result is not None]
        is_only_video = all(result.streams_stalled and not result.connections_lost for result in results)
        stall = format_seconds(max(result.stall_seconds for result in results))
        if len(tasks) > 1:
            stall = f"up to {stall}"
        blackouts = [
            f"{self._blackout_text(task, result.blackout_seconds)} at {self._clock(task.ended_ns or task.asked_ns)}"
            for task, result in zip(tasks, results, strict=True)
        ]
        if len(tasks) == 1:
            effect = f"stalls a video for {stall}" if is_only_video else "ends connections"
            return f"a blackout of {blackouts[0]}, which {effect}"
        effect = f"stall a video for {stall}" if is_only_video else "end connections"
        return f"{len(tasks):,} blackouts, which {effect}: {list_names(blackouts, _MAX_BLACKOUTS)}"

    def _blackout_text(self, task: Task, seconds: float) -> str:
        return blackout_text(seconds, range_of_task(self._cluster, task), is_real=is_imported(self._cluster))

    def _noticed(self, *vms: VmId) -> list[Task]:
        """Return the live migrations of these VMs that their clients notice, in the order of time."""
        wanted = set(vms)
        return [task for task in self._watch.migrations if task.vm in wanted and is_noticed(self._cluster, task)]

    # Rules

    def troubles(self) -> Iterator[NightFinding]:
        for aspect in (Aspect.RULES, Aspect.MEMORY, Aspect.PROCESSORS):
            troubles = [trouble for trouble in self._watch.troubles.values() if trouble.worst.aspect is aspect]
            if aspect is Aspect.RULES and len(troubles) <= MAX_OF_A_KIND:
                yield from (self._trouble([trouble], trouble.worst.subject) for trouble in troubles)
            elif troubles:
                yield self._trouble(troubles, aspect.value)

    def _trouble(self, troubles: Sequence[Trouble], subject: str) -> NightFinding:
        worst = max(troubles, key=lambda trouble: (trouble.worst.badness, trouble.spell.total_ns))
        is_rule = worst.worst.aspect is Aspect.RULES
        nodes = tuple(sorted({trouble.worst.node for trouble in troubles if trouble.worst.node is not None}))
        when = self._when([worst.spell])
        lasts = "The rule is broken" if is_rule else "This lasts"
        text = f"{worst.worst.sentence} {lasts} {when}."
        if more := [trouble.worst for trouble in troubles if trouble is not worst]:
            others = list_names(sorted(statement.subject for statement in more))
            text += f" {len(more):,} more rules are broken." if is_rule else f" The same happens to {others}."
        kind = FindingKind.RULE if is_rule else FindingKind.OVERLOAD
        vms = {vm for trouble in troubles for vm in trouble.vms}
        ways = (*self._gentler(), *self._leaving_out({node for trouble in troubles for node in trouble.causes}))
        advice = _MORE_ROOM.format("memory" if worst.worst.aspect is Aspect.MEMORY else "a node")
        if is_rule:
            advice = "To avoid it, add a node that can host these VMs, or shut one of them down for the night."
        finding = NightFinding(
            kind, Rating.WARNING, text, ways, nodes, tuple(sorted(vms)), subject=subject, advice=advice
        )
        return self._during(finding, [trouble.spell for trouble in troubles])

    def misplaced(self) -> Iterator[NightFinding]:
        for kind, spells in self._watch.misplaced.items():
            remaining = {vm: spell for vm, spell in spells.items() if spell.since_ns is not None}
            reported = remaining or spells
            if not reported:
                continue
            if kind is Misplacement.OTHER_SITE:
                where = plural(len(reported), "runs outside its site", "run outside their site")
            else:
                where = plural(len(reported), "isn't on a preferred owner", "aren't on a preferred owner")
            text = f"{vm_names(self._cluster, list(reported))} {where} {self._when(reported.values())}."
            # A preferred owner is expected to be unavailable during its own maintenance.
            rating = Rating.WARNING if remaining or kind is Misplacement.OTHER_SITE else Rating.IN_PROGRESS
            owners = {self._cluster.vms[vm].owner for vm in reported}
            ways = (*self._gentler(), *self._leaving_out(owners)) if rating.is_trouble else ()
            advice = f"Move {_them(reported)} back afterward." if remaining else "To avoid it, add a node to that site."
            subject = f"{kind.value} afterward" if remaining else kind.value
            finding = NightFinding(FindingKind.RULE, rating, text, ways, vms=tuple(sorted(reported)), subject=subject)
            yield self._during(replace(finding, advice=advice), reported.values())

    def afterward(self) -> Iterator[NightFinding]:
        """Report that the cluster has lost its reserve, because VMs haven't moved back."""
        if self._night.is_completed and any(vm_night.first_node != vm_night.last_node for vm_night in self._night.vms):
            for statement in worsened(self._cluster, self._after).about(Aspect.N_MINUS_1, Aspect.SITES):
                text = f"Afterward, {statement.sentence[:1].lower()}{statement.sentence[1:]}"
                ways = tuple(self._moving_back())
                subject = f"{statement.aspect.value} {statement.subject}"
                advice = "Balance the load when maintenance is done."
                yield NightFinding(FindingKind.RULE, Rating.WARNING, text, ways, subject=subject, advice=advice)

    def elsewhere(self) -> Iterator[NightFinding]:
        """Report which VMs end on another node although VMs move back, and why."""
        cluster = self._cluster
        choices = self._choices
        if not (self._night.is_completed and choices.moves_back):
            return
        strayed = self._watch.strayed
        by_code: defaultdict[str, list[VmId]] = defaultdict(list)
        for vm_night in self._night.vms:
            if vm_night.first_node != vm_night.last_node:
                event = strayed.get(vm_night.vm)
                by_code["" if event is None else event.code].append(vm_night.vm)
        can_turn_off = any(event.code == BALANCED for event in strayed.values())
        effect = "It stays off until you turn it on again."
        off = WayOut("Turn off load balancing", replace(choices, turns_off_balancing=True), effect)
        for code, vms in by_code.items():
            first = by_priority(cluster, vms)[0]
            is_one = len(vms) == 1
            text = f"{vm_names(cluster, vms)} end on other nodes than before"
            if is_one:
                now, before = (node_name(cluster, state.vms[first].owner) for state in (self._after, cluster))
                text = f"{cluster.vms[first].name} ends on {now} instead of {before}"
            if code in _MOVED_BY:
                text += f", because {_MOVED_BY[code]} {_them(vms)} during maintenance."
            elif code == NOT_BACK:
                example = "" if is_one else "For example, "
                text += f". {example}{strayed[first].message}"
            else:
                text += "."
            ways = (off,) if can_turn_off and code in (BALANCED, NOT_BACK) else ()
            subject = f"elsewhere {code}".rstrip()
            yield NightFinding(FindingKind.NOTE, Rating.IN_PROGRESS, text, ways, vms=tuple(vms), subject=subject)

    def _when(self, spells: Collection[Spell]) -> str:
        """Return when something is wrong: `from 22:03 to 22:31`."""
        first = self._clock(min(spell.first_ns for spell in spells))
        if any(spell.since_ns is not None for spell in spells):
            return f"from {first}, and still when maintenance ends"
        last = self._clock(max(spell.last_ns for spell in spells))
        longest = max(spells, key=lambda spell: spell.total_ns)
        if len(spells) == 1 and longest.total_ns == longest.last_ns - longest.first_ns and first != last:
            return f"from {first} to {last}"
        length = format_minutes(in_seconds(longest.total_ns))
        if len(spells) > 1:
            length = f"up to {length}"
        if first == last:
            return f"for {length} at {first}"
        return f"for {length} in total between {first} and {last}"

    @staticmethod
    def _during(finding: NightFinding, spells: Collection[Spell]) -> NightFinding:
        has_ended = all(spell.since_ns is None for spell in spells)
        end_ns = max(spell.last_ns for spell in spells) if has_ended else None
        return replace(finding, start_ns=min(spell.first_ns for spell in spells), end_ns=end_ns)


def _them(vms: Collection[VmId]) -> str:
    return "it" if len(vms) == 1 else "them"


def downtime_seconds(downtime: Downtime) -> float:
    """Return the length of a downtime, or 0 if it has no end."""
    if downtime.end_ns is None:
        return 0.0
    return in_seconds(downtime.end_ns - downtime.start_ns)


def _notes(cluster: Cluster, choices: MaintenanceChoices) -> Iterator[NightFinding]:
    away = [
        node.id for node in cluster.nodes.values() if node.is_member and not node.is_up and node.id not in choices.nodes
    ]
    if away:
        is_not = "isn't" if len(away) == 1 else "aren't"
        text = f"{node_names(cluster, away, 3)} {is_not} up, and {is_not} part of this plan."
        yield NightFinding(FindingKind.NOTE, Rating.IN_PROGRESS, text, nodes=tuple(away), subject="nodes away")
    if paused := [node for node in choices.nodes if cluster.nodes[node].state is NodeState.PAUSED]:
        verb = plural(len(paused), "is", "are")
        its = plural(len(paused), "its turn", "their turns")
        text = f"{node_names(cluster, paused, 3)} {verb} paused now, and {verb} resumed at the end of {its}."
        yield NightFinding(FindingKind.NOTE, Rating.IN_PROGRESS, text, nodes=tuple(paused), subject="nodes paused")
    if choices.is_upgrade:
        upgrade = requests_of(cluster, choices)[-1]
        for problem in upgrade.check(cluster):
            if (rating := _OF_UPGRADES.get(problem.code)) is not None:
                yield NightFinding(FindingKind.NOTE, rating, str(problem), subject=problem.code)
    if cluster.pool.exists and cluster.profile.drained_drives is DrainedDrives.ASSUMED_OUT:
        text = f"In Windows Server {cluster.profile.title}, a drain is assumed to take the drives out of the pool."
        text += " If they stay until the restart, the repairs are shorter."
        yield NightFinding(FindingKind.NOTE, Rating.IN_PROGRESS, text, subject="drained drives")
    if choices.install_seconds == 0:
        text = "No time is planned for installing, so the nodes only restart."
        yield NightFinding(FindingKind.NOTE, Rating.IN_PROGRESS, text, subject="no installation")
    if cluster.chaos.faults_per_hour:
        text = "Random failures are on, and are part of this forecast. Stop them to see the maintenance alone."
        yield NightFinding(FindingKind.NOTE, Rating.IN_PROGRESS, text, subject="random failures")


def _simulated_failure(cluster: Cluster, choices: MaintenanceChoices) -> Iterator[NightFinding]:
    """Report that the night includes a simulated failure, with a way out that removes it."""
    failures = [f"{node_name(cluster, node)} doesn't come back" for node in choices.stays_down]
    if choices.also_fails:
        first, other = (node_name(cluster, node) for node in choices.also_fails)
        failures.append(f"{other} fails when {first} has shut down")
    if failures:
        text = (
            f"This night includes a simulated failure: {list_names(failures)}. Other risks and shortcuts aren't tried."
        )
        way = WayOut("Remove the failure", choices.without_failure)
        yield NightFinding(FindingKind.NOTE, Rating.IN_PROGRESS, text, (way,), subject=SIMULATED_FAILURE)
