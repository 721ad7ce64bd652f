"""The page that simulates misconfigurations of nodes, and fixes them."""

from collections.abc import Iterator
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.rules.misconfigurations import Misconfiguration, is_misconfigured
from hvgui.gui.features.nodes.commands import MISCONFIGURATIONS
from hvgui.gui.model.labels.releases import is_of_2008
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.settings.setting import Setting
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.forms.fields import check_box
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.failures import MisconfigureNode, SetNodeRight

_EFFECTS = {
    Misconfiguration.DOMAIN: "A node can't join the cluster if it isn't in the same domain as the other nodes.",
    Misconfiguration.VIRTUALISATION: "Hyper-V requires this firmware setting. It takes effect at the next start.",
    Misconfiguration.FIREWALL: "If the firewall blocks heartbeats, the node loses communication with the cluster.",
    Misconfiguration.CLUSTER_SERVICE: "The node doesn't rejoin the cluster by itself after a restart.",
    Misconfiguration.MIGRATION_NETWORK: "Live migrations use the management network, which is often slower.",
}


class MisconfigurationPage(SettingsPage[Node]):
    """A check box for each misconfiguration that the release can have."""

    object_name = "misconfiguration"

    @staticmethod
    def summary(cluster: Cluster, node: Node) -> str:
        """Count the mistakes."""
        count = sum(is_misconfigured(cluster, node, mistake) for mistake in MISCONFIGURATIONS)
        if not count:
            return tr("None")
        return counted(count, "{count} mistake", "{count} mistakes")

    def build(self) -> None:
        self.boxes: dict[Misconfiguration, Setting[bool]] = {}
        for mistake, title in MISCONFIGURATIONS.items():
            has_it = partial(self._has, mistake)
            if _is_possible(mistake, self.cluster) or any(map(has_it, self.records)):
                box = check_box(mistake.value, tr(title), False, tip=tr(_EFFECTS.get(mistake, "")))
                self.boxes[mistake] = self.setting(box, tr(title).lower(), has_it)
        self.explain(tr("Select a check box to simulate the mistake. Clear it to fix the node."))
        self.card(tr("Changes how the node works"), *(box for kind, box in self.boxes.items() if kind in _EFFECTS))
        self.card(
            tr("Only validation reports these"), *(box for kind, box in self.boxes.items() if kind not in _EFFECTS)
        )

    def _has(self, mistake: Misconfiguration, node: Node) -> bool:
        return is_misconfigured(self.cluster, node, mistake)

    def requests_for(self, node: Node) -> Iterator[Request]:
        for mistake, box in self.boxes.items():
            if not box.changes(node):
                continue
            if box.of(node):
                yield MisconfigureNode(node=node.id, wrong=mistake)
            else:
                yield SetNodeRight(node=node.id, wrong=mistake)


def _is_possible(mistake: Misconfiguration, cluster: Cluster) -> bool:
    if mistake is Misconfiguration.SERVICE_PACK:
        return is_of_2008(cluster.profile)
    return mistake is not Misconfiguration.MIGRATION_NETWORK or not is_of_2008(cluster.profile)
