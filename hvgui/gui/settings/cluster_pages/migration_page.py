"""Live migration settings: transport, simultaneous migrations, and how a drain moves VMs of low priority."""

from collections.abc import Callable, Iterator
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting, Topic
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.releases.profiles import Transport, capabilities
from hvgui.cluster.rules.knowledge.facts import unread_names
from hvgui.cluster.rules.live_migration import (
    live_migration_default,
    move_type_threshold,
    storage_migration_limit,
    transport_of,
)
from hvgui.cluster.values.ids import NetworkId
from hvgui.cluster.values.names import list_names
from hvgui.gui.commands.request_commands import why_not
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, choice, number, options
from hvgui.gui.widgets.forms.lists import network_check_list
from hvgui.requests.checks.migration.migration_networks import usual_networks
from hvgui.requests.migration.settings import MAX_AT_ONCE, MAX_PRIORITY, SetMigrationSettings

_Order = tuple[NetworkId, ...]


class MigrationSettingsPage(SettingsPage[Cluster]):
    """The settings that Hyper-V hosts and the cluster share."""

    object_name = "migration settings"
    facts = (OptionalSetting.TRANSPORT,)
    topics = (Topic.MIGRATION_SETTINGS,)

    @staticmethod
    def summary(cluster: Cluster, _record: Cluster) -> str:
        """Say how many live migrations run at once."""
        return tr("{count} at a time per node", count=live_migration_default(cluster))

    @classmethod
    def is_wholly_unread(cls, cluster: Cluster, _record: object) -> bool:
        """The page shows the settings of the nodes that were read."""
        return all(unread_names(cluster, cls.topics, node) for node in cluster.member_nodes)

    def unread_facts(self) -> list[str]:
        members = self.cluster.member_nodes
        unread = [node.name for node in members if unread_names(self.cluster, self.topics, node)]
        if 0 < len(unread) < len(members):
            return [tr("the live migration settings of {nodes}", nodes=list_names(unread, 3))]
        return super().unread_facts()

    def why_locked(self) -> str:
        return why_not(SetMigrationSettings())(self.subject.context)

    def shape(self) -> object:
        return self.cluster.migration, len(self.cluster.networks)

    def build(self) -> None:
        cluster = self.cluster
        at_once = (1, MAX_AT_ONCE)
        self.transport = _transport(cluster)
        self.limit = _smb_limit(cluster, self.transport)
        self.live = number("live at once", tr("&Live migrations"), live_migration_default(cluster), at_once)
        self.storage = number("storage at once", tr("St&orage migrations"), storage_migration_limit(cluster), at_once)
        self.threshold = choice(
            "quick below",
            tr("Quick-migrate when &draining"),
            move_type_threshold(cluster),
            _thresholds(move_type_threshold(cluster)),
            tip=tr("These VMs are saved, moved and restored, so clients may lose their connections."),
        )
        networks, self._changed_networks = _networks(cluster)
        self.card(tr("Live migration transport"), self.transport, self.limit)
        self.card(tr("Simultaneous migrations per node"), self.live, self.storage)
        self.card(tr("Networks for live migration, in this order"), networks)
        self.card(tr("Drains"), self.threshold)

    def keys_of_fields(self) -> dict[Field[Any], str]:
        return {self.transport: "transport"}

    def requests_for(self, _cluster: Cluster) -> Iterator[SetMigrationSettings]:
        """Unchanged settings are left alone, because hosts may have their own values."""
        limit_share = None
        if (limit_percent := self.changed_value(self.limit)) is not None:
            limit_share = limit_percent / 100.0
        yield SetMigrationSettings(
            self.changed_value(self.transport),
            self.changed_value(self.live),
            self.changed_value(self.storage),
            limit_share,
            self.changed_value(self.threshold),
            self._changed_networks(),
        )


def _transport(cluster: Cluster) -> Field[Transport]:
    transports = (
        Choice(Transport.TCP_IP, tr("&TCP/IP"), tr("Sends uncompressed memory over one connection")),
        Choice(Transport.COMPRESSION, tr("&Compression"), tr("Sends less data, but uses more processor time")),
        Choice(Transport.SMB, tr("&SMB"), tr("Supports RDMA adapters and has its own bandwidth limit")),
    )
    return options("migration transport", "", transport_of(cluster), transports)


def _smb_limit(cluster: Cluster, transport: Field[Transport]) -> Field[int]:
    chosen_share = cluster.migration.smb_limit_share
    share = capabilities(cluster.profile).smb_limit_share if chosen_share is None else chosen_share
    return number(
        "smb limit",
        tr("&Bandwidth limit for SMB"),
        round(100 * share),
        (0, 100),
        unit=tr("% of a node's links"),
        least=tr("None"),
        disabled_reason=lambda: (
            "" if transport.value is Transport.SMB else tr("Only live migration over SMB uses this limit.")
        ),
    )


def _networks(cluster: Cluster) -> tuple[Field[_Order], Callable[[], _Order | None]]:
    """Return the field for the network order, and a function that returns the new order or None if unchanged."""
    usual = usual_networks(cluster)
    chosen = tuple(network_id for network_id in cluster.migration.networks if network_id in cluster.networks)
    listed = [
        *(cluster.networks[network_id] for network_id in chosen),
        *(network for network in usual if network.id not in chosen),
    ]
    order = tuple(network.id for network in usual)
    checked = chosen or order
    if cluster.migration.excludes_all_networks:
        checked = ()
    field = network_check_list("migration networks", tr("Networks for live migration"), cluster, listed, checked)

    def changed() -> _Order | None:
        if field.value in (checked, chosen):
            return None
        return () if field.value == order else field.value

    return field, changed


def _thresholds(now: int) -> dict[int, str]:
    """Return the usual thresholds, plus any other value that a scenario or PowerShell has set."""
    usual = {
        0: tr("No VMs"),
        int(Priority.MEDIUM): tr("VMs with low priority"),
        int(Priority.HIGH): tr("VMs with low or medium priority"),
        MAX_PRIORITY: tr("All VMs"),
    }
    if now in usual:
        return usual
    return usual | {now: tr("VMs with a priority below {priority}", priority=f"{now:,}")}
