"""Heartbeats: how often nodes call each other, and how many lost calls mean that one is dead."""

from __future__ import annotations

from functools import partial

from msgspec.structs import replace

from hvgui.cluster.heartbeat import Distance, HeartbeatSettings, ranges_of
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.fields import Field, number
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr
from hvgui.gui.model.heartbeat_labels import detection_range
from hvgui.requests.quorum import SetHeartbeat

_SETTINGS = (
    "same_subnet_delay_ms",
    "same_subnet_threshold",
    "cross_subnet_delay_ms",
    "cross_subnet_threshold",
    "cross_site_delay_ms",
    "cross_site_threshold",
)
"""In the order of the fields."""


def heartbeat_settings(context: CommandContext) -> RequestPage:
    """Return the page with the heartbeat properties. Cross-site ones appear only if the nodes have sites."""
    profile, beat = context.cluster.profile, context.cluster.heartbeat
    ranges = ranges_of(profile)
    cross = ranges.cross_delay_ms
    fields = [
        _delay("same delay", tr("Delay, same subnet"), ranges.delay_ms, beat.same_subnet_delay_ms),
        _calls("same threshold", tr("Threshold, same subnet"), ranges.threshold, beat.same_subnet_threshold),
        _delay("cross delay", tr("Delay, across subnets"), cross, beat.cross_subnet_delay_ms),
        _calls("cross threshold", tr("Threshold, across subnets"), ranges.threshold, beat.cross_subnet_threshold),
    ]

    if any(node.site for node in context.cluster.nodes.values()):
        fields.append(_delay("site delay", tr("Delay, across sites"), cross, beat.cross_site_delay_ms))
        fields.append(
            _calls("site threshold", tr("Threshold, across sites"), ranges.threshold, beat.cross_site_threshold)
        )

    def settings() -> HeartbeatSettings:
        values = dict(zip(_SETTINGS, (field.value for field in fields), strict=False))
        return replace(beat, **values)

    def noticed(distance: Distance) -> str:
        return tr("A failed node is detected after {range}.", range=detection_range(settings(), distance))

    accepted = tr(
        "Windows Server {profile} supports delays of {low} to {high} ms ({cross} ms across subnets) and "
        "thresholds of {few} to {many}.",
        profile=profile.title,
        low=ranges.delay_ms[0],
        high=f"{ranges.delay_ms[1]:,}",
        cross=f"{cross[1]:,}",
        few=ranges.threshold[0],
        many=ranges.threshold[1],
    )
    about = tr(
        "Nodes send heartbeats to each other on every cluster network. A node that misses this many "
        "heartbeats in a row is considered down. Lower values detect failures sooner, but also react to short "
        "network interruptions."
    )
    return RequestPage(
        context,
        tr("Heartbeat settings"),
        (
            *fields[:2],
            Words(partial(noticed, Distance.SAME_SUBNET), name="noticed"),
            *fields[2:4],
            Words(partial(noticed, Distance.CROSS_SUBNET), name="cross noticed"),
            *((*fields[4:], Words(partial(noticed, Distance.CROSS_SITE), name="site noticed")) if fields[4:] else ()),
            Words(accepted),
        ),
        lambda: (SetHeartbeat(heartbeat=settings()),),
        name="heartbeat settings",
        verb=tr("Save"),
        about=about,
    )


def _delay(name: str, caption: str, span: tuple[int, int], value: int) -> Field[int]:
    return number(name, caption, value, _widened(span, value), step=50, unit=tr("ms"))


def _calls(name: str, caption: str, span: tuple[int, int], value: int) -> Field[int]:
    return number(name, caption, value, _widened(span, value))


def _widened(span: tuple[int, int], value: int) -> tuple[int, int]:
    """Widen the range to keep a value from another platform until it is edited.

    The check explains what is wrong with it.
    """
    return min(span[0], value), max(span[1], value)
