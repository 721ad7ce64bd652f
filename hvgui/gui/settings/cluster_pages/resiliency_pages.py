"""The pages Compute resiliency and Preferred site."""

from collections.abc import Iterator
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import UNTIL_CLEARED_SECONDS, ResiliencyLevel, ResiliencySettings, isolation_end_ns
from hvgui.cluster.records.gaps import OptionalSetting, Topic
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, choice, number, options, quantity
from hvgui.gui.widgets.forms.quantity_field import DURATION, QuantityField
from hvgui.requests.checks.nodes.site_checks import sites_of
from hvgui.requests.failover.fault_domains import SetPreferredSite
from hvgui.requests.failover.resiliency import MAX_ISOLATIONS, SetResiliency, isolation_problems


class ComputeResiliencyPage(SettingsPage[Cluster]):
    """How long VMs stay on an unresponsive node, and when a node is quarantined."""

    object_name = "resiliency settings"
    facts = (OptionalSetting.RESILIENCY,)
    topics = (Topic.HEARTBEATS,)

    @staticmethod
    def summary(cluster: Cluster, _record: Cluster) -> str:
        """Say how long a node is isolated."""
        return tr("Isolates a node for {time}", time=format_seconds(cluster.resiliency.default_period_seconds))

    def why_locked(self) -> str:
        return next(map(str, isolation_problems(self.cluster)), "")

    def shape(self) -> ResiliencySettings:
        return self.cluster.resiliency

    def build(self) -> None:
        now = self._before = self.cluster.resiliency
        self.level = options(
            "level",
            "",
            now.level,
            (
                Choice(ResiliencyLevel.ALWAYS, tr("&Always isolate"), tr("Isolates a node for any reason.")),
                Choice(
                    ResiliencyLevel.SPECIAL_HEARTBEAT,
                    tr("&Only with a known cause"),
                    tr(
                        "Isolates a node if its Cluster service crashes, or if some nodes can still communicate with "
                        "it. VMs of other unresponsive nodes start elsewhere immediately."
                    ),
                ),
            ),
        )
        self.period = quantity("period", tr("Keep VMs on the node for"), now.default_period_seconds, DURATION)
        self.times = number(
            "threshold",
            tr("Failures before quarantine"),
            now.quarantine_threshold,
            (0, MAX_ISOLATIONS),
            least=tr("never"),
        )
        is_limited = now.quarantine_seconds < UNTIL_CLEARED_SECONDS
        self.quarantine = quantity(
            "quarantine",
            tr("Quarantine duration"),
            now.quarantine_seconds if is_limited else 0.0,
            DURATION,
            empty=tr("until it is cleared"),
        )
        line = self.quarantine.control
        if is_limited and isinstance(line, QuantityField):
            line.show_amount(now.quarantine_seconds)  # 0 s isn't the same as an empty field

        about = tr(
            "A node that loses communication with the cluster is isolated first. Its VMs stay with it, because it "
            "might reconnect soon. A node that fails too often within an hour is quarantined."
        )
        self.explain(about)
        self.card(tr("Isolation"), self.level, self.period, Explanation(self._outcome, name="outcome", role=""))
        self.card(tr("Quarantine"), self.times, self.quarantine)

    def _outcome(self) -> str:
        if self.is_unread():
            return ""
        if self.level.value is ResiliencyLevel.ALWAYS:
            return _back_after(self.cluster, self.period.value)
        return _back_after(self.cluster, 0.0)

    def changes(self) -> tuple[str, ...]:
        """An empty duration and 0 s have the same value in their field, but opposite meanings."""
        changes = super().changes()
        if self.settings and not changes and self._settings() != self._before:
            return (tr("quarantine duration"),)
        return changes

    def _settings(self) -> ResiliencySettings:
        quarantine_seconds = self._before.quarantine_seconds
        if self.quarantine.is_edited and self.quarantine.value_while_blank is None:
            quarantine_seconds = _quarantine_seconds(self.quarantine)
        return ResiliencySettings(self.level.value, self.period.value, self.times.value, quarantine_seconds)

    def keys_of_fields(self) -> dict[Field[Any], str]:
        return {
            self.level: "level",
            self.period: "default_period",
            self.times: "quarantine_threshold",
            self.quarantine: "quarantine",
        }

    def requests_for(self, _cluster: Cluster) -> Iterator[SetResiliency]:
        yield SetResiliency(self._settings(), self.entered_keys())


def _quarantine_seconds(field: Field[float]) -> float:
    """Return the duration in the field. An empty field means no time limit."""
    is_empty = isinstance(field.control, QuantityField) and not field.control.text().strip()
    return UNTIL_CLEARED_SECONDS if is_empty else field.value


def _back_after(cluster: Cluster, period_seconds: float) -> str:
    """Describe when the VMs of a failed node begin to start elsewhere."""
    heartbeats = cluster.heartbeat.detection_seconds()
    if not period_seconds:
        return tr(
            "After a node failure, its VMs start on other nodes in about {time}, when its heartbeats have timed out.",
            time=format_seconds(heartbeats),
        )
    return tr(
        "After a node failure, its VMs start on other nodes in about {time}. This includes {heartbeats} of "
        "missed heartbeats and the time above.",
        time=format_seconds(heartbeats + in_seconds(isolation_end_ns(cluster.profile, 0, period_seconds))),
        heartbeats=format_seconds(heartbeats),
    )


class PreferredSitePage(SettingsPage[Cluster]):
    """The site that continues when the cluster is split in half."""

    object_name = "preferred site"
    topics = (Topic.FAULT_DOMAINS,)

    @staticmethod
    def summary(cluster: Cluster, _record: Cluster) -> str:
        """Name the site."""
        return cluster.quorum.preferred_site or tr("None")

    def why_locked(self) -> str:
        if sites_of(self.cluster):
            return ""
        return tr("No node has a site. Assign nodes to sites first.")

    def shape(self) -> object:
        return self.cluster.quorum.preferred_site, sites_of(self.cluster)

    def build(self) -> None:
        sites = {"": tr("None")} | {site: site for site in sites_of(self.cluster)}
        self.site = choice("site", tr("&Preferred site"), self.cluster.quorum.preferred_site, sites)
        about = tr(
            "If the cluster is split in half and neither half can access the witness, the nodes of this site "
            "continue. After a failure, VMs without their own preferred site start in this site first."
        )
        self.explain(about)
        self.card("", self.site)

    def requests_for(self, _cluster: Cluster) -> Iterator[SetPreferredSite]:
        yield SetPreferredSite(self.site.value)
