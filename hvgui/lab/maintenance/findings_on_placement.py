"""The findings on where VMs run during and after a night: broken rules, overloads, and VMs that stay elsewhere."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.maintenance_plan import (
    Alternative,
    FindingKind,
    NightFinding,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.lab.maintenance.candidates import MAX_OF_A_KIND
from hvgui.lab.maintenance.finding_maker import FindingMaker, it_or_them
from hvgui.lab.maintenance.watching import (
    BALANCED,
    FAILED_BACK,
    NOT_BACK,
    RECOMMENDED,
    Misplacement,
    Trouble,
)
from hvgui.requests.core.problems import by_priority, vm_names
from hvgui.requests.core.request import node_name
from hvgui.requests.verdicts.afterward import find_added_losses
from hvgui.requests.verdicts.assessment import worsened
from hvgui.requests.verdicts.margins import Margins

_MOVED_BY = {
    BALANCED: "the cluster's VM load balancing moves",
    RECOMMENDED: "recommendations of load balancing move",
    FAILED_BACK: "failback to preferred owners moves",
}
_MORE_ROOM = "To avoid it, shut down VMs that you can spare for the night, or add {}."


class PlacementFindings(FindingMaker):
    """Reports the consequences of where the VMs run during and after the night."""

    def broken_rules_and_overloads(self) -> Iterator[NightFinding]:
        """Report the placement rules that are broken, and the nodes that run short of memory or processors."""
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
        when = self._periods_text([worst.spell])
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
        return self._with_period(finding, [trouble.spell for trouble in troubles])

    def misplaced(self) -> Iterator[NightFinding]:
        """Report the VMs that run outside their site, or on a node that isn't a preferred owner."""
        for kind, spells in self._watch.misplaced.items():
            remaining = {vm: spell for vm, spell in spells.items() if spell.since_ns is not None}
            reported = remaining or spells
            if not reported:
                continue
            if kind is Misplacement.OTHER_SITE:
                where = plural(len(reported), "runs outside its site", "run outside their site")
            else:
                where = plural(len(reported), "isn't on a preferred owner", "aren't on a preferred owner")
            text = f"{vm_names(self._cluster, list(reported))} {where} {self._periods_text(reported.values())}."
            # A preferred owner is expected to be unavailable during its own maintenance.
            rating = Rating.WARNING if remaining or kind is Misplacement.OTHER_SITE else Rating.IN_PROGRESS
            owners = {self._cluster.vms[vm].owner for vm in reported}
            ways = (*self._gentler(), *self._leaving_out(owners)) if rating.is_trouble else ()
            advice = (
                f"Move {it_or_them(reported)} back afterward." if remaining else "To avoid it, add a node to that site."
            )
            subject = f"{kind.value} afterward" if remaining else kind.value
            finding = NightFinding(FindingKind.RULE, rating, text, ways, vms=tuple(sorted(reported)), subject=subject)
            yield self._with_period(replace(finding, advice=advice), reported.values())

    def lost_reserve(self) -> Iterator[NightFinding]:
        """Report that the cluster has lost its reserve, because VMs haven't moved back."""
        night = self._night
        if not night.is_completed or all(vm_night.first_node == vm_night.last_node for vm_night in night.vms):
            return
        statements = worsened(self._cluster, self._after).about(Aspect.N_MINUS_1, Aspect.SITES)
        sentences = {f"{statement.aspect.value} {statement.subject}": statement.sentence for statement in statements}
        if not sentences and (loss := find_added_losses(Margins(self._cluster), Margins(self._after))):
            sentences[loss.code] = loss.sentence
        ways = tuple(self._moving_back())
        advice = "Balance the load when maintenance is done."
        for subject, sentence in sentences.items():
            text = f"Afterward, {sentence[:1].lower()}{sentence[1:]}"
            yield NightFinding(FindingKind.RULE, Rating.WARNING, text, ways, subject=subject, advice=advice)

    def not_moved_back(self) -> Iterator[NightFinding]:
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
        off = Alternative("Turn off load balancing", replace(choices, turns_off_balancing=True), effect)
        for code, vms in by_code.items():
            first = by_priority(cluster, vms)[0]
            is_one = len(vms) == 1
            text = f"{vm_names(cluster, vms)} end on other nodes than before"
            if is_one:
                now, before = (node_name(cluster, state.vms[first].owner) for state in (self._after, cluster))
                text = f"{cluster.vms[first].name} ends on {now} instead of {before}"
            if code in _MOVED_BY:
                text += f", because {_MOVED_BY[code]} {it_or_them(vms)} during maintenance."
            elif code == NOT_BACK:
                example = "" if is_one else "For example, "
                text += f". {example}{strayed[first].message}"
            else:
                text += "."
            ways = (off,) if can_turn_off and code in (BALANCED, NOT_BACK) else ()
            subject = f"elsewhere {code}".rstrip()
            yield NightFinding(FindingKind.NOTE, Rating.IN_PROGRESS, text, ways, vms=tuple(vms), subject=subject)
