"""What one types about the links of nodes to networks: their speed, and the address of one."""

from __future__ import annotations

from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.fields import quantity, text
from hvgui.gui.kit.first_names import first_names
from hvgui.gui.kit.quantity_field import LINK_SPEED
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Ref
from hvgui.gui.model.wording import ref_name
from hvgui.requests.fabric_setup import SetAddress
from hvgui.requests.faults import SetLinkSpeed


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
