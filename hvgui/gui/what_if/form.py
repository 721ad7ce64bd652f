"""Selects the scenarios and nodes to simulate, and shows the number and estimated duration."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.gui.kit.fields import Field, choice, number, tick
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.form_rows import Together
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.what_if.choice import FailureChoice, about
from hvgui.gui.what_if.estimate import Paces, expected_seconds
from hvgui.lab.what_if.study import places_of, up_nodes

_LEAST_PERCENT, _MOST_PERCENT = 1, 900
_MOST_NAMED = 4


class ChoiceForm(FormPage):
    """Unavailable options are gray and have the reason as a tooltip."""

    def __init__(self, cluster: Cluster, wanted: FailureChoice) -> None:
        self._cluster = cluster
        self.nodes = choice("nodes", tr("&Nodes"), wanted.node, _offered(cluster), spoken=tr("Nodes to simulate"))
        tip = tr("Simulates the failure of each node.")
        self.crashes = tick("crashes", tr("&Failure"), wanted.crashes, tip=tip, gray=lambda: self._lacks(1))
        tip = tr("Simulates the simultaneous failure of each pair of nodes.")
        few = tr("At least two nodes must be up.")
        self.pairs = tick("pairs", tr("Failure of &pairs"), wanted.pairs, tip=tip, gray=lambda: self._lacks(2, few))
        tip = tr("Simulates the failure of each site, rack and chassis with all its nodes and storage.")
        self.places = tick("places", tr("Failure of &sites and racks"), wanted.places, tip=tip, gray=self._lacks_places)
        tip = tr("Simulates draining each node.")
        alone = tr("No other node is up to host the virtual machines.")
        self.drains = tick("drains", tr("&Drain"), wanted.drains, tip=tip, gray=lambda: self._lacks(2, alone))
        tip, has_load = tr("Increases the load of all guests."), wanted.load_percent is not None
        self.load = tick("load", tr("&Higher load"), has_load, tip=tip, gray=lambda: self._lacks(1))
        self.percent = number(
            "percent",
            "",
            wanted.load_percent or 10,
            (_LEAST_PERCENT, _MOST_PERCENT),
            unit="%",
            spoken=tr("Additional load"),
            gray=lambda: "" if self._is_wanted(self.load) else tr("Select Higher load first."),
        )
        ticks = (self.crashes, self.pairs, self.places, self.drains, self.load, self.percent)
        super().__init__(tr("What if"), "", "what is tried", (Together(self.nodes, *ticks),))

    def _lacks(self, needed: int, why: str = "") -> str:
        return "" if len(up_nodes(self._cluster)) >= needed else why or tr("No nodes are up.")

    def _lacks_places(self) -> str:
        return "" if places_of(self._cluster) else tr("No node or storage system has a site or rack.")

    def show_cluster(self, cluster: Cluster) -> None:
        """Update the nodes after a change."""
        self._cluster = cluster
        self.nodes.offer(_offered(cluster))
        self.recheck()

    def choose(self, wanted: FailureChoice) -> None:
        """Select other options."""
        with self.filling():
            self.crashes.value, self.pairs.value, self.drains.value = wanted.crashes, wanted.pairs, wanted.drains
            self.places.value = wanted.places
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
        )

    def _is_wanted(self, box: Field[bool]) -> bool:
        """Return whether an option is selected and available. The whole form is disabled during an analysis."""
        return box.value and not box.details["gray"]()

    def estimate(self, paces: Paces) -> str:
        """Describe the number of scenarios, the duration, and excluded nodes."""
        cases = self.choice.cases(self._cluster)
        said = self.why_not() or tr(
            "{trials}, {time}.",
            trials=counted(len(cases), "{count} scenario", "{count} scenarios"),
            time=about(expected_seconds(cases, self._cluster, paces)),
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
        names, left = ", ".join(down[:_MOST_NAMED]), len(down) - _MOST_NAMED
        more = tr(" and {count} more", count=left) if left > 0 else ""
        return tr("Excluded because they aren't up: {nodes}.", nodes=f"{names}{more}") if down else ""


def _offered(cluster: Cluster) -> dict[NodeId | None, str]:
    up = up_nodes(cluster)
    every: dict[NodeId | None, str] = {
        None: counted(len(up), "the only node that is up", "all {count} nodes that are up")
    }
    return every | {node: cluster.nodes[node].name for node in up}
