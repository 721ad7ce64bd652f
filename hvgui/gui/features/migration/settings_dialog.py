"""Live migration settings: transport, simultaneous migrations, and how a drain moves VMs of low priority."""

from __future__ import annotations

from collections.abc import Callable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.releases.profiles import Transport, capabilities
from hvgui.cluster.rules.live_migration import (
    live_migration_default,
    move_type_threshold,
    storage_migration_limit,
    transport_of,
)
from hvgui.cluster.values.ids import NetworkId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, choice, number, options
from hvgui.gui.widgets.forms.lists import network_check_list
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.requests.checks.migration_checks import usual_networks
from hvgui.requests.migration.settings import MAX_AT_ONCE, MAX_PRIORITY, SetMigrationSettings

_Order = tuple[NetworkId, ...]


def migration_settings(context: CommandContext) -> RequestPage:
    """Return the page with the settings that Hyper-V hosts and the cluster share."""
    cluster = context.cluster
    transport = _transport(cluster)
    at_once = (1, MAX_AT_ONCE)
    live = number("live at once", tr("&Live migrations per node"), live_migration_default(cluster), at_once)
    storage = number("storage at once", tr("St&orage migrations per node"), storage_migration_limit(cluster), at_once)
    limit = _smb_limit(cluster, transport)
    threshold = choice(
        "quick below",
        tr("Quick-migrate when &draining"),
        move_type_threshold(cluster),
        _thresholds(move_type_threshold(cluster)),
        tip=tr("These VMs are saved, moved and restored, so clients may lose their connections."),
    )
    networks, changed_networks = _networks(cluster)
    numbers = (live, storage, limit, threshold)
    before, shown = transport.value, tuple(field.value for field in numbers)

    def request() -> SetMigrationSettings:
        """Return the request. Unchanged settings are left alone, because hosts may have their own values."""
        changed = [field.value if field.value != was else None for field, was in zip(numbers, shown, strict=True)]
        at_once, stored, percent, priority = changed
        part = None if percent is None else percent / 100.0
        means = transport.value if transport.value is not before else None
        return SetMigrationSettings(means, at_once, stored, part, priority, changed_networks())

    return RequestPage(
        context,
        tr("Migration settings"),
        (
            Label(tr("Live migration transport"), role="section"),
            transport,
            limit,
            live,
            storage,
            threshold,
            Label(tr("Networks for live migration, in this order"), role="section"),
            networks,
        ),
        lambda: (request(),),
        name="migration settings",
        verb=tr("Save"),
        shows_commands=True,
    )


def _transport(cluster: Cluster) -> Field[Transport]:
    transports = (
        Choice(Transport.TCP_IP, tr("&TCP/IP"), tr("Sends uncompressed memory over one connection")),
        Choice(Transport.COMPRESSION, tr("&Compression"), tr("Sends less data, but uses more processor time")),
        Choice(Transport.SMB, tr("&SMB"), tr("Supports RDMA adapters and has its own bandwidth limit")),
    )
    return options("migration transport", "", transport_of(cluster), transports)


def _smb_limit(cluster: Cluster, transport: Field[Transport]) -> Field[int]:
    asked = cluster.migration.smb_limit_share
    share = capabilities(cluster.profile).smb_limit_share if asked is None else asked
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
    shown = chosen or order
    if cluster.migration.excludes_all_networks:
        shown = ()
    field = network_check_list("migration networks", tr("Networks for live migration"), listed, shown)

    def changed() -> _Order | None:
        if field.value in (shown, chosen):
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
    return usual if now in usual else usual | {now: tr("VMs with a priority below {priority}", priority=f"{now:,}")}
