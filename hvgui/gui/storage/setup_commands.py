"""Commands that change the setup of storage, including mistakes that validation finds."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId, NodeId, SanId
from hvgui.cluster.units import format_seconds
from hvgui.gui.commands.command import Command, MenuEntry
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.menus import LUN, SAN, STORAGE_MENU
from hvgui.gui.commands.request_commands import entry
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Ref
from hvgui.requests.fabric_setup import (
    PresentLun,
    SetReservations,
    SetSanLatency,
    SetSanNetwork,
)
from hvgui.requests.request import Request

_SAN_SECONDS = (0.0002, 0.0005, 0.002, 0.01, 0.05, 0.2, 1.5)


def _san_latencies(context: CommandContext) -> tuple[MenuEntry, ...]:
    sans = [SanId(ref.number) for ref in context.chosen(SAN)]
    present = {context.cluster.sans[san].latency_seconds for san in sans}
    return tuple(
        entry(
            context,
            format_seconds(seconds),
            [SetSanLatency(san, seconds) for san in sans],
            checked=present == {seconds},
        )
        for seconds in _SAN_SECONDS
        if sans
    )


def _san_networks(context: CommandContext) -> tuple[MenuEntry, ...]:
    """Return entries for the cluster's networks, and for a dedicated iSCSI network."""
    sans = [SanId(ref.number) for ref in context.chosen(SAN)]
    present = {context.cluster.sans[san].network for san in sans}
    ways = [(None, tr("A dedicated network")), *((one.id, one.name) for one in context.cluster.networks.values())]
    return tuple(
        entry(context, name, [SetSanNetwork(san, network) for san in sans], checked=present == {network})
        for network, name in ways
        if sans
    )


def _reservations(cluster: Cluster, ref: Ref) -> Request | None:
    san = cluster.sans[SanId(ref.number)]
    return SetReservations(san=san.id, supported=not san.persistent_reservations)


def _reservations_title(context: CommandContext) -> str:
    refs = context.chosen(SAN) if context.has_lab else ()
    on = any(context.cluster.sans[SanId(ref.number)].persistent_reservations for ref in refs)
    return tr("Turn off persistent reservations") if on else tr("Turn on persistent reservations")


def _nodes(context: CommandContext) -> tuple[MenuEntry, ...]:
    """Return an entry for each node, checked if the LUN is presented to it, and one for all nodes."""
    refs = context.chosen(LUN)
    if not refs:
        return ()
    lun = context.cluster.luns[LunId(refs[0].number)]
    everybody = entry(context, tr("All nodes"), [PresentLun(lun.id)], checked=lun.paths is None)
    ticked = [
        entry(context, node.name, [PresentLun(lun.id, _toggled(context.cluster, lun.paths, node.id))], checked=_sees)
        for node in context.cluster.nodes.values()
        for _sees in [lun.paths is None or node.id in lun.paths]
    ]
    return (everybody, *ticked)


def _toggled(cluster: Cluster, paths: tuple[NodeId, ...] | None, node: NodeId) -> tuple[NodeId, ...]:
    now = set(cluster.nodes) if paths is None else set(paths)
    return tuple(sorted(now ^ {node}))


COMMANDS = (
    Command(
        "lun.present",
        "Present to",
        STORAGE_MENU,
        LUN,
        "network",
        choices=_nodes,
        explanation="Selects the nodes that can see this LUN (LUN masking).",
    ),
    Command(
        "san.latency",
        "Set latency",
        STORAGE_MENU,
        SAN,
        "hourglass",
        choices=_san_latencies,
        explanation="Sets how long an operation takes on an idle storage system.",
    ),
    Command(
        "san.network",
        "Connect over",
        STORAGE_MENU,
        SAN,
        "network",
        choices=_san_networks,
        explanation="The network that iSCSI uses. On a shared one, migrations and disks slow each other down.",
    ),
    Command(
        "san.reservations",
        "Turn off persistent reservations",
        STORAGE_MENU,
        SAN,
        "lock",
        request=_reservations,
        naming=_reservations_title,
        explanation="Failover clusters require SCSI-3 persistent reservations. Validation tests for them.",
    ),
)
