"""The dialog that changes the memory of nodes."""

from __future__ import annotations

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import check_box, quantity
from hvgui.gui.widgets.forms.quantity_field import MEMORY, larger_size
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.requests.nodes.servicing import AddNodeMemory, NodeMemoryRequest, SetNodeMemory


def node_memory(nodes: tuple[NodeId, ...], context: CommandContext) -> RequestPage:
    """Return the page. More memory can be tried on nodes that are on, and less only on those that are off."""

    def records() -> list[Node]:
        return [context.cluster.nodes[node] for node in nodes if node in context.cluster.nodes]

    now = sorted({node.memory_bytes for node in records()})
    usual_bytes = min(larger_size(now[-1]), context.cluster.profile.limits.host_memory_bytes)
    memory = quantity("node memory", tr("&Memory"), usual_bytes, MEMORY)
    at_once = check_box(
        "at once",
        tr("&Leave out the shutdown"),
        True,
        shown=lambda: any(node.has_power for node in records()),
        tip=tr("A server has to be shut down before it gets more memory. The lab can skip that step."),
    )

    def request(node: Node) -> NodeMemoryRequest:
        is_added = at_once.value and node.has_power and memory.value > node.memory_bytes
        return (AddNodeMemory if is_added else SetNodeMemory)(node.id, int(memory.value))

    def requests() -> tuple[NodeMemoryRequest, ...]:
        return tuple(map(request, [node for node in records() if node.memory_bytes != memory.value] or records()))

    names, sizes = first_names([node.name for node in records()]), ", ".join(dict.fromkeys(map(format_bytes, now)))
    return RequestPage(
        context,
        tr("Change memory"),
        (memory, at_once),
        requests,
        name="change memory",
        verb=tr("Change memory"),
        about=tr("Installed in {nodes}: {sizes}.", nodes=names, sizes=sizes),
        shows_forecast=True,
        shows_commands=True,
    )
