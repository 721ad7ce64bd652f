"""Resiliency page: how long a VM waits for its node and its storage, and its preferred site."""

from collections.abc import Iterator
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting, Topic
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.settings.vm_pages.vm_page import VmPage
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import Field, choice, quantity
from hvgui.gui.widgets.forms.quantity_field import DURATION
from hvgui.requests.checks.nodes.site_checks import sites_of
from hvgui.requests.checks.storage.storage_checks import pauses_without_storage, storage_pause_seconds
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import SetPreferredSite
from hvgui.requests.failover.resiliency import SetVmResiliency, isolation_problems


class VmResiliencyPage(VmPage):
    """The resiliency settings of a VM.

    Only changed values are sent, so that a runbook doesn't write the others to the real VM.
    """

    object_name = "vm resiliency"
    facts = (OptionalSetting.ISOLATION_WAIT, OptionalSetting.STORAGE_WAIT)
    topics = (Topic.ROLES,)

    @staticmethod
    def summary(cluster: Cluster, vm: VirtualMachine) -> str:
        """Say how long the VM waits for an isolated node."""
        seconds = vm.resiliency_seconds or cluster.resiliency.default_period_seconds
        return tr("Waits {time} for its node", time=format_seconds(seconds))

    def build(self) -> None:
        self.period = self.setting(
            quantity("period", tr("For an isolated &node"), None, DURATION, empty=tr("cluster default")),
            tr("wait for an isolated node"),
            lambda vm: vm.resiliency_seconds,
            note=tr("Then the VM starts on another node."),
        )
        self.pause = self.setting(
            quantity("pause", tr("For s&torage"), None, DURATION, empty=tr("don't wait")),
            tr("wait for storage"),
            self._pause_seconds,
            note=tr("The VM is paused while it can't access its disks."),
            topic=Topic.NODE,
        )
        sites = {"": tr("Cluster default")} | {site: site for site in sites_of(self.cluster)}
        self.site = self.setting(
            choice("site", tr("Preferred s&ite"), "", sites),
            tr("preferred site"),
            lambda vm: vm.preferred_site,
            note=tr("After a failure, the VM starts in this site first."),
        )
        self.card(tr("How long it waits"), self.period, self.pause)
        self.card(tr("Site"), self.site)

    def why_locked(self) -> str:
        return next(map(str, isolation_problems(self.cluster)), "")

    def _pause_seconds(self, vm: VirtualMachine) -> float:
        if pauses_without_storage(self.cluster, vm):
            return storage_pause_seconds(self.cluster, vm)
        return 0.0

    def keys_of_fields(self) -> dict[Field[Any], str]:
        return {self.period.field: "resiliency", self.pause.field: "storage_pause"}

    def requests_for(self, vm: VirtualMachine) -> Iterator[Request]:
        period_seconds = self.period.of(vm) if self.period.changes(vm) else None
        pause_seconds = self.pause.of(vm) if self.pause.changes(vm) else None
        if period_seconds is not None or pause_seconds is not None:
            yield SetVmResiliency(vm.id, period_seconds, pause_seconds)
        if self.site.changes(vm):
            yield SetPreferredSite(self.site.of(vm), vm.id)
