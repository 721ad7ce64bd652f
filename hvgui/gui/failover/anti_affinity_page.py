"""The dialog on anti-affinity classes: whether they are kept at any price."""

from __future__ import annotations

from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import options
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.look.translate import tr
from hvgui.requests.affinity import SetAntiAffinity


def anti_affinity(context: CommandContext) -> RequestPage:
    """Return the page that sets what happens when the only remaining node hosts a VM of the same class."""
    enforced = options(
        "enforced",
        "",
        context.cluster.affinity.enforces_classes,
        (
            Choice(False, tr("Keep VMs apart if &possible"), tr("If no other node is left, they run on the same one.")),
            Choice(True, tr("&Always keep VMs apart"), tr("If no other node is left, the second VM stays offline.")),
        ),
    )
    return RequestPage(
        context,
        tr("Anti-affinity"),
        (enforced,),
        lambda: (SetAntiAffinity(enforced.value),),
        name="anti-affinity",
        verb=tr("Save"),
        shows_commands=True,
        about=tr(
            "VMs with the same anti-affinity class run on different nodes. The classes of a VM are in its properties."
        ),
    )
