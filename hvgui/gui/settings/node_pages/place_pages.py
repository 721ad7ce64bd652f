"""The pages for where nodes stand, and whether they vote."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.gui.model.labels.failover import place_of
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import check_box, text
from hvgui.requests.failover.fault_domains import SetFaultDomain
from hvgui.requests.failover.quorum import SetNodeVote


class SiteAndRackPage(SettingsPage[Node]):
    """The fault domains of nodes."""

    object_name = "fault domain"
    topics = (Topic.FAULT_DOMAINS,)

    @staticmethod
    def summary(_cluster: Cluster, node: Node) -> str:
        """Name the place."""
        return place_of(node)

    def build(self) -> None:
        none = tr("none")
        self.site = self.setting(text("site", tr("&Site"), "", example=none), tr("site"), lambda node: node.site)
        self.rack = self.setting(text("rack", tr("&Rack"), "", example=none), tr("rack"), lambda node: node.rack)
        self.chassis = self.setting(
            text("chassis", tr("&Chassis"), "", example=none), tr("chassis"), lambda node: node.chassis
        )
        self.explain(tr("Nodes in the same place fail together. What if simulates the loss of each place."))
        self.card("", self.site, self.rack, self.chassis)

    def requests_for(self, node: Node) -> Iterator[SetFaultDomain]:
        yield SetFaultDomain(node.id, self.site.of(node), self.rack.of(node), self.chassis.of(node))


class VotePage(SettingsPage[Node]):
    """Removes or restores the quorum votes of nodes."""

    object_name = "node vote"
    topics = (Topic.VOTES,)

    @staticmethod
    def summary(_cluster: Cluster, node: Node) -> str:
        """Say whether the node has a vote."""
        return tr("Yes") if node.may_vote else tr("No")

    def build(self) -> None:
        self.votes = self.setting(
            check_box("node votes", tr("Has a quorum &vote"), True), tr("quorum vote"), lambda node: node.may_vote
        )
        about = tr("The failure of a node without a vote never stops the cluster. That suits a recovery site.")
        self.explain(about)
        self.card("", self.votes)

    def requests_for(self, node: Node) -> Iterator[SetNodeVote]:
        if self.votes.changes(node):
            yield SetNodeVote(node.id, self.votes.of(node))
