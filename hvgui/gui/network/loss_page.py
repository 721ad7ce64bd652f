"""Heartbeats that get lost: which share, and how long it takes on average until a node is removed for it."""

from __future__ import annotations

from hvgui.cluster.heartbeat import HeartbeatSettings, waiting_heartbeats
from hvgui.cluster.units import format_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.fields import decimal
from hvgui.gui.kit.first_names import first_names
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.wording import ref_name
from hvgui.requests.network_faults import SetHeartbeatLoss

_HALF = 0.5
_YEAR_SECONDS = 366 * 86_400


def heartbeat_loss(refs: tuple[Ref, ...], context: CommandContext) -> RequestPage:
    """Return the page that sets the heartbeat loss of networks or links."""
    cluster, first = context.cluster, refs[0]
    now = cluster.links[first.link] if first.kind is Kind.LINK else cluster.networks[first.network]
    lost = now.heartbeat_loss or _HALF
    loss = decimal("heartbeat loss", tr("Lost heartbeats"), lost, (0.0, 100.0), factor=0.01, unit="%")
    return RequestPage(
        context,
        tr("Simulate heartbeat loss"),
        (loss, Words(lambda: _meaning(cluster.heartbeat, loss.value), name="meaning")),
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
