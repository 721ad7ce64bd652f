"""Dialogs for the settings of networks and links."""

from __future__ import annotations

from collections.abc import Iterator

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.network import NetworkRole
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.network import ROLE_TEXTS
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import choice, quantity, text
from hvgui.gui.widgets.forms.form_page import multiple_objects_note
from hvgui.gui.widgets.forms.quantity_field import LATENCY, LINK_SPEED
from hvgui.gui.widgets.forms.request_page import RequestPage, changes
from hvgui.requests.core.request import Request
from hvgui.requests.network.cluster_networks import (
    SetAddress,
    SetLinkLatency,
    SetLinkSpeed,
    SetNetworkRole,
)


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


def network_settings(refs: tuple[Ref, ...], context: CommandContext) -> RequestPage:
    """Return the settings of networks with all their links, or of single links."""
    cluster = context.cluster
    networks = [cluster.networks[ref.network] for ref in refs if ref.kind is Kind.NETWORK]
    whole, single = {network.id for network in networks}, {ref.link for ref in refs if ref.kind is Kind.LINK}
    links = [link for key, link in cluster.links.items() if link.network in whole or key in single]
    role = choice("network role", tr("&Role"), cluster.networks[refs[0].network].role, _roles())
    first = links[0] if links else None
    speed = quantity("link speed", tr("&Speed"), first.bytes_per_second if first else None, LINK_SPEED)
    latency = quantity("link latency", tr("&Latency"), first.latency_seconds if first else None, LATENCY)
    address = text("link address", tr("IPv4 &address"), first.address if first else "", example=tr("none"))

    def requests() -> Iterator[Request]:
        yield from (SetNetworkRole(one.id, role.value) for one in networks if role.or_own(one.role) is not one.role)
        for link in links:
            if speed.is_edited:
                yield SetLinkSpeed(link.node, link.network, speed.value)
            if latency.or_own(link.latency_seconds) != link.latency_seconds:
                yield SetLinkLatency(link.node, link.network, latency.value)
            if address.or_own(link.address) != link.address:
                yield SetAddress(link.node, link.network, address.value)

    rows: list[QWidget] = [role] if networks else []
    rows += [speed, latency] if links else []
    rows += [address] if len(links) == 1 else multiple_objects_note(range(len(refs)))
    return RequestPage(
        context,
        tr("Settings for {name}", name=first_names([ref_name(cluster, ref) for ref in refs])),
        rows,
        lambda: changes(requests()),
        name="network settings",
        verb=tr("Save"),
        about=tr("A speed or latency that you enter applies to the link of every node.") if networks else "",
    )


def _roles() -> dict[NetworkRole, str]:
    roles = (NetworkRole.CLUSTER_AND_CLIENT, NetworkRole.CLUSTER_ONLY, NetworkRole.NONE)
    return {role: tr(ROLE_TEXTS[role]) for role in roles}
