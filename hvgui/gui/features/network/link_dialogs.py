"""Dialogs for the speed and address of links, and for heartbeat loss."""

from __future__ import annotations

from hvgui.cluster.records.quorum import HeartbeatSettings, waiting_heartbeats
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import decimal, quantity, text
from hvgui.gui.widgets.forms.quantity_field import LINK_SPEED
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.requests.network.cluster_networks import SetAddress, SetHeartbeatLoss, SetLinkSpeed

_HALF = 0.5
_YEAR_SECONDS = 366 * 86_400


def link_speed(links: tuple[Ref, ...], context: CommandContext) -> RequestPage:
    """Return the page that sets the speed of one or more links."""
    names = first_names([ref_name(context.cluster, ref) for ref in links])
    speed = quantity("link speed", tr("Speed"), context.cluster.links[links[0].link].bytes_per_second, LINK_SPEED)
    return RequestPage(
        context,
        tr("Set speed"),
        (speed,),
        lambda: tuple(SetLinkSpeed(ref.node, ref.network, speed.value) for ref in links),
        name="link speed page",
        verb=tr("Set speed"),
        about=tr("Nominal speed per direction: {links}", links=names),
    )


def link_address(link: Ref, context: CommandContext) -> RequestPage:
    """Return the page that sets the address of a link."""
    address = text("link address", tr("Address"), context.cluster.links[link.link].address, example="10.0.0.21")
    return RequestPage(
        context,
        tr("Set address"),
        (address,),
        lambda: (SetAddress(link.node, link.network, address.value),),
        name="link address page",
        verb=tr("Set address"),
        about=tr("IPv4 address of {link}. Leave it empty to remove the address.", link=ref_name(context.cluster, link)),
    )


def heartbeat_loss(refs: tuple[Ref, ...], context: CommandContext) -> RequestPage:
    """Return the page that sets the heartbeat loss of networks or links."""
    cluster, first = context.cluster, refs[0]
    now = cluster.links[first.link] if first.kind is Kind.LINK else cluster.networks[first.network]
    lost = now.heartbeat_loss or _HALF
    loss = decimal("heartbeat loss", tr("Lost heartbeats"), lost, (0.0, 100.0), factor=0.01, unit="%")
    return RequestPage(
        context,
        tr("Simulate heartbeat loss"),
        (loss, Explanation(lambda: _meaning(cluster.heartbeat, loss.value), name="meaning")),
        lambda: tuple(
            SetHeartbeatLoss(ref.network, loss.value, ref.node if ref.kind is Kind.LINK else None) for ref in refs
        ),
        name="loss",
        verb=tr("Simulate heartbeat loss"),
        about=tr(
            "Simulates a faulty cable, port or driver: {names}",
            names=first_names([ref_name(cluster, ref) for ref in refs]),
        ),
    )


def _meaning(beat: HeartbeatSettings, loss: float) -> str:
    """Describe the effect of the loss if there is no other network."""
    threshold = beat.same_subnet_threshold
    seconds = waiting_heartbeats(loss, threshold, _HALF) * beat.delay_seconds()
    if seconds > _YEAR_SECONDS:
        return tr(
            "A node is removed if it misses {threshold} heartbeats in a row, which practically never happens with "
            "this loss.",
            threshold=threshold,
        )
    return tr(
        "If nodes communicate only over this network, there is a 50 % chance that {threshold} heartbeats in a "
        "row are lost, and a node is removed, within {span}.",
        threshold=threshold,
        span=format_seconds(seconds),
    )
