"""What follows a press on a tip's card: requests to the lab, or something shown."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.load_watch import Tip, WatchedResource, WatchMode
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import named
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.requests.load_watch import DismissTip, ImplementTip, SetLoadWatch

_MEMORY, _GRAPHS, _MIGRATION = "memory graphs", "graphs", "migration graphs"
"""Names of tabs in the details pane."""


def answer(what: str, tip: int, context: CommandContext) -> None:
    """Perform an action: `implement`, `dismiss` or `show-...` for a recommendation, or `switch-on` or `settings`."""
    if not context.has_lab:
        return
    if what == "settings":
        named("load_watch.balance_page:balance")(context).open()
    elif what == "switch-on":
        context.submit((SetLoadWatch(replace(context.cluster.load_watch, mode=WatchMode.MANUAL)),))
    elif what == "implement":
        context.submit((ImplementTip(tip=tip),))
    elif what == "dismiss":
        context.submit((DismissTip(tip=tip),))
    else:
        found = context.cluster.tips.with_id(tip)
        if found is not None:
            _show(what, found, context)


def _show(what: str, tip: Tip, context: CommandContext) -> None:
    of_node = _MEMORY if tip.resource is WatchedResource.MEMORY else _GRAPHS
    if what == "show-node":
        context.window.show_tab(node_ref(tip.node), of_node)
    elif what == "show-target" and tip.target is not None:
        context.window.show_tab(node_ref(tip.target), of_node)
    elif tip.vm is not None:
        context.window.show_tab(vm_ref(tip.vm), _MIGRATION if what == "show-migration" else _GRAPHS)
