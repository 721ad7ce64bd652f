"""The folded choices about the servers: their names and processors, and their domain and sites."""

from typing import Any

from msgspec.structs import replace

from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.exchange.building.lab_plan import (
    MAX_SITES,
    LabPlan,
)
from hvgui.gui.features.new_lab.create_lab.proposals import (
    FIRST_PLAN,
)
from hvgui.gui.features.new_lab.create_lab.section import PlanSection
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    Explanation,
)
from hvgui.gui.widgets.forms.fields import Field, check_box, choice, number, text
from hvgui.gui.widgets.server_hardware import processor_titles, server_text, virtualization_field
from hvgui.requests.nodes.servers import MAX_SOCKETS


class ServersSection(PlanSection):
    """The names and processors of the nodes. All have the same hardware, as recommended for failover clusters."""

    def __init__(self) -> None:
        self.processor = choice(
            "processor", tr("Processor"), FIRST_PLAN.processor, processor_titles(), sets="processor"
        )
        self.sockets = number("sockets", tr("Sockets"), 1, (1, MAX_SOCKETS), sets="sockets")
        rows = (
            text("node prefix", tr("Name prefix"), "", sets="node_prefix"),
            self.processor,
            self.sockets,
            virtualization_field(self.processor, tr("Enable hardware virtualization")),
            Explanation(self._meaning, name="nodes in words"),
        )
        super().__init__(tr("Servers"), "servers", rows)

    def follow(self, plan: LabPlan) -> None:
        self.processor.offer(processor_titles(PROFILES[plan.profile], plan.processor))
        super().follow(plan)

    def show_record(self, record: LabPlan) -> None:
        """Offer the processors of a plan's release before its own is selected."""
        self.follow(record)
        super().show_record(record)

    def _meaning(self) -> str:
        model = PROCESSOR_MODELS[self.plan.processor]
        logical = model.processor(self.plan.sockets).logical
        return server_text(logical, self.plan.memory_bytes, slat=model.slat, virtualises=model.virtualises)


class DomainSection(PlanSection):
    """The domain, its controller and the sites. A cluster needs a controller that runs without the cluster."""

    def __init__(self) -> None:
        self.joins = check_box("joins a domain", tr("Join the nodes to a domain"), True)
        self.controller = check_box(
            "domain controller",
            tr("Include a domain controller"),
            True,
            sets="domain_controller",
            tip=tr("It must run before the cluster starts, so it's a separate computer or a VM that isn't clustered."),
            disabled_reason=self._why_no_domain,
        )
        as_vm = tr("Run it as a VM on the first node")
        rows = (
            self.joins,
            text("domain name", tr("Domain"), "", sets="domain", disabled_reason=self._why_no_domain),
            self.controller,
            check_box("controller is vm", as_vm, False, sets="controller_is_vm", disabled_reason=self._why_no_vm),
            number("site count", tr("Sites"), 1, (1, MAX_SITES), sets="sites", disabled_reason=self._why_one_site),
        )
        super().__init__(tr("Domain and sites"), "domain", rows)

    def _why_no_domain(self) -> str:
        if self.joins.value:
            return ""
        return tr("The nodes aren't joined to a domain.")

    def _why_no_vm(self) -> str:
        if self.controller.value:
            return self._why_no_domain()
        return tr("There is no domain controller in the lab.")

    def _why_one_site(self) -> str:
        profile = PROFILES[self.plan.profile]
        # Sites that are left over from a later release are a mistake, which must stay correctable.
        if profile.failures.preferred_site or self.plan.sites > 1:
            return ""
        return tr("Windows Server {release} doesn't support sites.", release=profile.title)

    def show_record(self, record: LabPlan) -> None:
        with self.filling():
            self.joins.value = bool(record.domain)
        super().show_record(record)

    def applied_to(self, record: LabPlan) -> LabPlan:
        plan = super().applied_to(record)
        if not self.joins.value:
            plan = replace(plan, domain="", domain_controller=False)
        return replace(plan, controller_is_vm=plan.has_controller_vm)

    def problem_fields(self) -> dict[str, Field[Any]]:
        fields = self.setting_fields()
        if not self.joins.value:
            fields["domain"] = self.joins
        return fields
