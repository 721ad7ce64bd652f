"""Selects the scenarios and nodes to simulate, and estimates how long the analysis takes.

Draining takes much longer than a crash, because it is followed until the last VM has moved. So each kind of scenario
has its own factor compared to the recorded times.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.forms.fields import Field, check_box, choice, number
from hvgui.gui.widgets.forms.form_page import FieldRow, FormPage
from hvgui.lab.what_if.analysis import crashes_of, drive_cases, fault_domain_cases, up_nodes
from hvgui.lab.what_if.background import MAX_WORKERS

_MIN_PERCENT, _MAX_PERCENT = 1, 900

_BEGIN_SECONDS, _BEGIN_SECONDS_A_VM = 1.5, 2e-4
"""Time until the worker processes have started and received the lab."""
_MIN_SECONDS = 0.004
_CRASH_SECONDS_A_VM, _LOAD_SECONDS_A_VM = 5e-5, 6e-5
"""Seconds per VM in the cluster (recorded with 2 to 64 nodes and 4 to 8,000 VMs, see the tests)."""
_DRAIN_SECONDS_A_VM = 0.018
"""Seconds per VM on a node."""

Paces = Mapping[WhatIfKind, float]
_PACED = (WhatIfKind.CRASH, WhatIfKind.DRAIN, WhatIfKind.LOAD)


class ChoiceForm(FormPage):
    """Unavailable options are gray and have the reason as a tooltip."""

    def __init__(self, cluster: Cluster, wanted: FailureChoice) -> None:
        self._cluster = cluster
        self.nodes = choice("nodes", tr("&Nodes"), wanted.node, _offered(cluster), spoken=tr("Nodes to simulate"))
        tip = tr("Simulates the failure of each node.")
        self.crashes = check_box(
            "crashes", tr("&Failure"), wanted.crashes, tip=tip, disabled_reason=lambda: self._lacks(1)
        )
        tip = tr("Simulates the simultaneous failure of each pair of nodes.")
        few = tr("At least two nodes must be up.")
        self.pairs = check_box(
            "pairs", tr("Failure of &pairs"), wanted.pairs, tip=tip, disabled_reason=lambda: self._lacks(2, few)
        )
        tip = tr("Simulates the failure of each site, rack and chassis with all its nodes and storage.")
        self.places = check_box(
            "places", tr("Failure of &sites and racks"), wanted.places, tip=tip, disabled_reason=self._lacks_places
        )
        tip = tr("Simulates the failure of a drive of each node. With pairs, also that of a node and a drive.")
        self.drives = check_box("drives", tr("Dri&ves"), wanted.drives, tip=tip, disabled_reason=lambda: self._lacks(1))
        tip = tr("Simulates draining each node.")
        alone = tr("No other node is up to host the virtual machines.")
        self.drains = check_box(
            "drains", tr("&Drain"), wanted.drains, tip=tip, disabled_reason=lambda: self._lacks(2, alone)
        )
        tip, has_load = tr("Increases the load of all guests."), wanted.load_percent is not None
        self.load = check_box("load", tr("&Higher load"), has_load, tip=tip, disabled_reason=lambda: self._lacks(1))
        self.percent = number(
            "percent",
            "",
            wanted.load_percent or 10,
            (_MIN_PERCENT, _MAX_PERCENT),
            unit="%",
            spoken=tr("Additional load"),
            disabled_reason=lambda: "" if self._is_wanted(self.load) else tr("Select Higher load first."),
        )
        of_pool = (self.drives,) if cluster.pool.exists else ()
        ticks = (self.crashes, self.pairs, self.places, *of_pool, self.drains, self.load, self.percent)
        super().__init__(tr("What if"), "", "what is tried", (FieldRow(self.nodes, *ticks),))

    def _lacks(self, needed: int, why: str = "") -> str:
        return "" if len(up_nodes(self._cluster)) >= needed else why or tr("No nodes are up.")

    def _lacks_places(self) -> str:
        return "" if fault_domain_cases(self._cluster) else tr("No node or storage system has a site or rack.")

    def show_cluster(self, cluster: Cluster) -> None:
        """Update the nodes after a change."""
        self._cluster = cluster
        self.nodes.offer(_offered(cluster))
        self.recheck()

    def choose(self, wanted: FailureChoice) -> None:
        """Select other options."""
        with self.filling():
            self.crashes.value, self.pairs.value, self.drains.value = wanted.crashes, wanted.pairs, wanted.drains
            self.places.value, self.drives.value = wanted.places, wanted.drives
            self.load.value = wanted.load_percent is not None
            self.percent.value = wanted.load_percent or self.percent.value
            self.nodes.value = wanted.node
        self.recheck()

    @property
    def choice(self) -> FailureChoice:
        """Return the selected and available options."""
        return FailureChoice(
            self._is_wanted(self.crashes),
            self._is_wanted(self.pairs),
            self._is_wanted(self.drains),
            self.percent.value if self._is_wanted(self.load) else None,
            self.nodes.value,
            self._is_wanted(self.places),
            self._is_wanted(self.drives),
        )

    def _is_wanted(self, box: Field[bool]) -> bool:
        """Return whether an option is selected and available. The whole form is disabled during an analysis."""
        return box.value and not box.details["disabled_reason"]()

    def estimate(self, paces: Paces) -> str:
        """Describe the number of scenarios, the duration, and excluded nodes."""
        cases = self.choice.cases(self._cluster)
        said = self.why_not() or tr(
            "{trials}, {time}.",
            trials=counted(len(cases), "{count} scenario", "{count} scenarios"),
            time=rough_duration(expected_seconds(cases, self._cluster, paces)),
        )
        return f"{said} {self._down}".strip()

    def why_not(self) -> str:
        """Return why nothing can be simulated, or an empty string."""
        if self.choice.cases(self._cluster):
            return ""
        if not up_nodes(self._cluster):
            return tr("No nodes are up.")
        return tr("Select at least one type of scenario.")

    @property
    def _down(self) -> str:
        down = [node.name for node in self._cluster.nodes.values() if not node.is_up]
        return (
            tr("Excluded because they aren't up: {nodes}.", nodes=list_names(down, 4, commas_only=True)) if down else ""
        )


def _offered(cluster: Cluster) -> dict[NodeId | None, str]:
    up = up_nodes(cluster)
    every: dict[NodeId | None, str] = {
        None: counted(len(up), "the only node that is up", "all {count} nodes that are up")
    }
    return every | {node: cluster.nodes[node].name for node in up}


@dataclass(frozen=True)
class FailureChoice:
    """The selected options."""

    crashes: bool = True
    pairs: bool = True
    drains: bool = True
    load_percent: int | None = 10
    """The additional load, or None."""
    node: NodeId | None = None
    """The node that scenarios must involve, or None for all nodes."""
    places: bool = True
    """Whether sites and racks fail, if the cluster has any."""
    drives: bool = True
    """Whether drives fail, if the cluster has a pool."""

    def cases(self, cluster: Cluster) -> tuple[WhatIfCase, ...]:
        """Return the scenarios for nodes that are up."""
        nodes = up_nodes(cluster)
        found: list[WhatIfCase] = []
        if self.crashes:
            found += crashes_of(nodes, 1)
        if self.pairs:
            found += crashes_of(nodes, 2)
        if self.places:
            found += fault_domain_cases(cluster)
        if self.drives:
            found += drive_cases(cluster, with_nodes=self.pairs)
        if self.drains:
            found += [WhatIfCase(WhatIfKind.DRAIN, (node,)) for node in nodes]
        if self.node is not None:
            found = [case for case in found if self.node in case.nodes]
        if self.load_percent is not None:
            found.append(WhatIfCase(WhatIfKind.LOAD, load_factor=1.0 + self.load_percent / 100.0))
        return tuple(found)


def rough_duration(seconds: float) -> str:
    """Describe an estimated duration."""
    if seconds < 5.0:
        return tr("a few seconds")
    step = 5.0 if seconds < 60.0 else 30.0 if seconds < 600.0 else 60.0
    return tr("about {time}", time=format_seconds(max(step, round(seconds / step) * step)))


def _pace_of(case: WhatIfCase) -> WhatIfKind:
    """Return the kind whose speed factor applies to a trial.

    Losing a site, a rack or a drive counts as a crash.
    """
    return WhatIfKind.CRASH if case.kind.is_loss or case.drive else case.kind


def trial_seconds(case: WhatIfCase, cluster: Cluster) -> float:
    """Return the recorded time for such a scenario."""
    vms = len(cluster.vms)
    if case.kind is WhatIfKind.DRAIN:
        return _MIN_SECONDS + _DRAIN_SECONDS_A_VM * vms / max(1, len(cluster.nodes))
    return _MIN_SECONDS + vms * (_CRASH_SECONDS_A_VM if case.kind.is_loss else _LOAD_SECONDS_A_VM)


def work_seconds(cases: Iterable[WhatIfCase], cluster: Cluster, paces: Paces) -> float:
    """Return the total time of these scenarios on one processor."""
    return sum(trial_seconds(case, cluster) * paces.get(_pace_of(case), 1.0) for case in cases)


def expected_seconds(cases: Iterable[WhatIfCase], cluster: Cluster, paces: Paces, workers: int = 0) -> float:
    """Return the expected duration of an analysis. `workers` is 0 for the default number."""
    workers = workers or max(1, min(MAX_WORKERS, os.cpu_count() or 1))
    begin = _BEGIN_SECONDS + _BEGIN_SECONDS_A_VM * len(cluster.vms)
    return begin + work_seconds(cases, cluster, paces) / workers


def measured_paces(took: Iterable[tuple[WhatIfCase, float]], cluster: Cluster) -> dict[WhatIfKind, float]:
    """Return the factor for each kind of scenario from the measured times."""
    here: dict[WhatIfKind, float] = {}
    there: dict[WhatIfKind, float] = {}
    for case, seconds in took:
        kind = _pace_of(case)
        here[kind] = here.get(kind, 0.0) + seconds
        there[kind] = there.get(kind, 0.0) + trial_seconds(case, cluster)
    return {kind: here[kind] / there[kind] for kind in here}


def known_paces(measured: Paces, remembered: Paces) -> dict[WhatIfKind, float]:
    """Return measured factors, then remembered ones. For other kinds, the average of the known factors is used."""
    known = {**remembered, **measured}
    usual = sum(known.values()) / len(known) if known else 1.0
    return {kind: known.get(kind, usual) for kind in _PACED}
