"""Proposes changes to a plan's choices that might remove a finding.

`alternatives.py` simulates them to see which do.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.releases.profiles import Transport, capabilities
from hvgui.cluster.results.maintenance_plan import (
    Alternative,
    MaintenanceChoices,
    NightFinding,
)
from hvgui.cluster.rules.live_migration import live_migration_default, transport_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.lab.maintenance.choices import protected_vms
from hvgui.requests.checks.nodes.drain_checks import is_interrupted_by_settings
from hvgui.requests.checks.nodes.maintenance_checks import held_by_isos
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import node_names

MAX_OF_A_KIND = 3
"""With more nodes or rules than this, their findings are merged into one, and leaving the nodes out isn't proposed."""


class Candidates:
    """Proposes the changes that an administrator would try. Each method yields those that apply to these choices."""

    def __init__(self, cluster: Cluster, choices: MaintenanceChoices) -> None:
        self._cluster = cluster
        self._choices = choices
        self._protected = protected_vms(cluster, choices)

    def for_other_runs(self, finding: NightFinding) -> Iterator[Alternative]:
        """Yield the candidates for a finding that only occurs with other random seeds."""
        if finding.vms:
            yield from self._shorter_blackouts()
        elif self._choices.unmovable is Unmovable.STOP_PLAN:
            yield Alternative("Shut down VMs that can't move", replace(self._choices, unmovable=Unmovable.SHUT_DOWN))
        yield from self._gentler()
        yield from self._leaving_out({self._cluster.vms[vm].owner for vm in finding.vms})

    def _gentler(self) -> Iterator[Alternative]:
        """Return the choices that put fewer VMs, or other ones, on the remaining nodes."""
        choices = self._choices
        if (half := choices.nodes_at_once // 2) > 1:
            yield Alternative(f"Take {half} nodes at once", replace(choices, nodes_at_once=half))
        yield from self._one_at_a_time()
        yield from self._moving_back()
        # If VMs move back, each node finds the cluster in the same state, whatever the order.
        if not choices.moves_back and len(choices.nodes) > 1:
            yield Alternative("Reverse the order", replace(choices, nodes=choices.nodes[::-1]))
        if 1 < choices.nodes_at_once < len(choices.nodes):
            mixed = choices.nodes[::2] + choices.nodes[1::2]
            yield Alternative("Group the nodes differently", replace(choices, nodes=mixed))

    def _leaving_out(self, nodes: Collection[NodeId]) -> Iterator[Alternative]:
        choices = self._choices
        remaining = tuple(node for node in choices.nodes if node not in nodes)
        left_out = [node for node in choices.nodes if node in nodes]
        if not remaining or not 0 < len(left_out) <= MAX_OF_A_KIND:
            return
        other = replace(
            choices,
            nodes=remaining,
            nodes_at_once=min(choices.nodes_at_once, len(remaining)),
            stays_down=tuple(node for node in choices.stays_down if node in remaining),
        )
        if choices.also_fails and choices.also_fails[0] not in remaining:
            other = replace(other, also_fails=())
        names = node_names(self._cluster, left_out)
        which = plural(len(left_out), names, f"{len(left_out)} nodes")
        is_not = plural(len(left_out), "isn't", "aren't")
        done = "upgraded" if choices.is_upgrade else "patched"
        yield Alternative(f"Leave out {which}", other, f"{names} {is_not} {done}.")

    def _allowing(self, vms: Sequence[VmId]) -> Iterator[Alternative]:
        if vms:
            which = plural(len(vms), self._cluster.vms[vms[0]].name, f"{len(vms):,} VMs")
            label = f"Allow interrupting {which}"
            rest = tuple(sorted(self._protected.difference(vms)))
            yield Alternative(label, replace(self._choices, protected_vms=rest, protected_tags=()))

    def _one_at_a_time(self) -> Iterator[Alternative]:
        if self._choices.nodes_at_once > 1:
            yield Alternative("Take one node at a time", replace(self._choices, nodes_at_once=1))

    def _moving_back(self) -> Iterator[Alternative]:
        if not self._choices.moves_back and not self._choices.is_upgrade:
            yield Alternative("Move VMs back", replace(self._choices, moves_back=True))

    def _live_migrating(self, vms: Iterable[VmId]) -> Iterator[Alternative]:
        cluster = self._cluster
        has_settings = capabilities(cluster.profile).functional_level and not self._choices.live_migrates_all
        if has_settings and any(is_interrupted_by_settings(cluster, cluster.vms[vm]) for vm in vms):
            effect = "Drains live-migrate VMs of every priority and move type during this night."
            yield Alternative("Use live migration", replace(self._choices, live_migrates_all=True), effect)

    def _ejecting(self, vms: Iterable[VmId]) -> Iterator[Alternative]:
        held = held_by_isos(self._cluster, self._choices)
        if not self._choices.ejects_isos and not set(held).isdisjoint(vms):
            label = "Eject the ISO" if len(held) == 1 else "Eject the ISOs"
            effect = f"The night begins by emptying the DVD drive of {vm_names(self._cluster, held)}."
            yield Alternative(label, replace(self._choices, ejects_isos=True), effect)

    def _shorter_blackouts(self) -> Iterator[Alternative]:
        cluster, choices = self._cluster, self._choices
        if not capabilities(cluster.profile).functional_level:
            return
        if (choices.simultaneous_migrations or live_migration_default(cluster)) > 1:
            yield Alternative("Migrate one VM at a time", replace(choices, simultaneous_migrations=1))
        for transport, name in ((Transport.SMB, "SMB"), (Transport.COMPRESSION, "compression")):
            if transport is not (choices.transport or transport_of(cluster)):
                yield Alternative(f"Migrate with {name}", replace(choices, transport=transport))
