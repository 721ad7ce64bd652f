"""The pages on what kind of lab it is, its domain and its nodes."""

from __future__ import annotations

from msgspec.structs import replace
from PySide6.QtCore import Signal

from hvgui.cluster.processor_models import PROCESSOR_MODELS
from hvgui.cluster.profiles import PROFILES
from hvgui.exchange.lab_plan import ARTICLE, LARGER, MOST_NODES, MOST_SITES, LabPlan, Part, mixed
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import choice, number, options, quantity, text, tick
from hvgui.gui.kit.quantity_field import SIZE
from hvgui.gui.kit.server_fields import virtualisation
from hvgui.gui.kit.server_labels import processor_titles, server_words
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr
from hvgui.gui.new_lab.plan_page import PlanPage
from hvgui.requests.processors import MOST_SOCKETS

FIRST_PLAN = replace(LARGER, machines=mixed(40))
"""The wizard's initial plan: the newest release, with a typical mix of VMs."""


class LabKindPage(PlanPage):
    """Selects a lab of any size or the two-node test lab, and its platform and name."""

    preset_wanted = Signal(object)
    """Emitted with a LabPlan that all pages should show."""

    def __init__(self) -> None:
        article = tr("Two-node &test lab with an iSCSI SAN and a file server that streams video")
        kinds = (Choice("larger", tr("Cl&uster of any size")), Choice("article", article))
        self.kind = options("lab", "", "larger", kinds)
        super().__init__(
            tr("Test lab"),
            tr("Create a simulated cluster. Every page has suitable default values, so you can finish at any time."),
            "kind of lab",
            Part.CLUSTER,
            (
                self.kind,
                text("cluster name", tr("&Cluster name"), "", sets="cluster"),
                choice(
                    "platform",
                    tr("&Platform"),
                    ARTICLE.profile,
                    {name: _platform(name) for name in reversed(PROFILES)},
                    sets="profile",
                ),
            ),
        )
        self.kind.changed.connect(self._preset)

    def _preset(self) -> None:
        self.preset_wanted.emit(ARTICLE if self.kind.value == "article" else FIRST_PLAN)


def _platform(name: str) -> str:
    limits = PROFILES[name].limits
    title = PROFILES[name].title
    return tr("{name}: up to {nodes} nodes, {vms} VMs", name=title, nodes=limits.nodes, vms=f"{limits.vms:,}")


class DomainPage(PlanPage):
    """A failover cluster needs a domain, and a domain needs a controller that does not need the cluster."""

    def __init__(self) -> None:
        self.joins = tick("joins a domain", tr("&Join the nodes to a domain"), True)
        controller = tr("Include a domain &controller")
        as_vm = tr("&Run the domain controller as a VM on the first node")
        self.controller = tick("domain controller", controller, True, sets="domain_controller", gray=self._why_none)
        super().__init__(
            tr("Domain"),
            tr(
                "A failover cluster requires a domain. The domain controller must be running before the cluster starts."
                " It is therefore a separate computer, or a VM that isn't clustered."
            ),
            "domain",
            Part.DOMAIN,
            (
                self.joins,
                text("domain name", tr("&Domain"), "", sets="domain", gray=self._why_none),
                self.controller,
                tick("controller is vm", as_vm, False, sets="controller_is_vm", gray=self._why_no_vm),
            ),
        )

    def _why_none(self) -> str:
        return "" if self.joins.value else tr("The nodes aren't joined to a domain.")

    def _why_no_vm(self) -> str:
        return self._why_none() or ("" if self.controller.value else tr("There is no domain controller in the lab."))

    def show_record(self, record: LabPlan) -> None:
        with self.filling():
            self.joins.value = bool(record.domain)
        super().show_record(record)

    def applied_to(self, record: LabPlan) -> LabPlan:
        return super().applied_to(record) if self.joins.value else replace(record, domain="", domain_controller=False)


class NodesPage(PlanPage):
    """Sets the number of servers and their hardware."""

    def __init__(self) -> None:
        self._profile = ARTICLE.profile
        self.processor = choice("processor", tr("&Processor"), ARTICLE.processor, processor_titles(), sets="processor")
        self.sockets = number("sockets", tr("&Sockets"), 1, (1, MOST_SOCKETS), sets="sockets")
        self.memory = quantity("node memory", tr("&Memory per node"), 0, SIZE, sets="memory_bytes")
        super().__init__(
            tr("Nodes"),
            tr("All nodes have the same hardware, as recommended for failover clusters."),
            "nodes",
            Part.NODES,
            (
                number("node count", tr("Number of no&des"), 1, (1, MOST_NODES), sets="nodes"),
                text("node prefix", tr("Name prefi&x"), "", sets="node_prefix"),
                number("site count", tr("S&ites"), 1, (1, MOST_SITES), sets="sites", gray=self._why_one_site),
                *(self.processor, self.sockets, self.memory),
                virtualisation(self.processor),
                Words(self._meaning, name="nodes in words"),
            ),
        )

    def follow(self, plan: LabPlan) -> None:
        if self._profile != plan.profile:
            self._profile = plan.profile
            self.refresh()

    def _why_one_site(self) -> str:
        profile = PROFILES[self._profile]
        if profile.failures.preferred_site:
            return ""
        return tr("Windows Server {release} doesn't support sites.", release=profile.title)

    def _meaning(self) -> str:
        """Describe the result of the choices."""
        model = PROCESSOR_MODELS[self.processor.value]
        logical = model.processor(self.sockets.value).logical
        return server_words(logical, int(self.memory.value), slat=model.slat, virtualises=model.virtualises)
