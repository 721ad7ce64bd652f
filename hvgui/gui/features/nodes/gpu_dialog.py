"""The dialog for the GPUs that nodes provide to VMs."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import number, text
from hvgui.gui.widgets.forms.form_page import multiple_objects_note
from hvgui.gui.widgets.forms.request_page import RequestPage, UnchangedError
from hvgui.requests.vms.gpus import MAX_GPUS, MAX_PARTITIONS, SetGpus

_USUAL = "NVIDIA A2"
"""Offered for a node that has no GPU yet."""


def node_gpus(nodes: tuple[NodeId, ...], context: CommandContext) -> RequestPage:
    """Return the page that sets the GPUs of one or more nodes. Values that aren't changed stay as they are on each."""
    cluster, first = context.cluster, context.cluster.nodes[nodes[0]]

    def records() -> list[Node]:
        return [cluster.nodes[node] for node in nodes if node in cluster.nodes]

    def without_any() -> str:
        has_some = any(count.or_own(one.gpu_count) for one in records())
        return "" if has_some else tr("Enter the number of GPUs first.")

    count = number(
        "gpu count", tr("&Number per node"), first.gpu_count, (0, MAX_GPUS), least=tr("none"), codes=("count",)
    )
    name = text(
        "gpu name", tr("&Make and model"), first.gpu_name or _USUAL, disabled_reason=without_any, codes=("name",)
    )
    partitions = number(
        "gpu partitions",
        tr("&Partitions per GPU"),
        first.gpu_partitions,
        (0, MAX_PARTITIONS),
        least=tr("none"),
        hint=tr("Without partitions, each VM gets an entire GPU."),
        disabled_reason=without_any,
        codes=("partitions", "no-devices"),
    )

    def changes() -> Iterator[SetGpus]:
        for one in records():
            wanted = count.or_own(one.gpu_count)
            # A node that gets its first GPU has no model of its own to keep.
            model = name.or_own(one.gpu_name) if one.gpu_count else name.value
            parts = partitions.or_own(one.gpu_partitions)
            is_same = (wanted, model, parts) == (one.gpu_count, one.gpu_name, one.gpu_partitions)
            if not is_same and (wanted or one.gpu_count):
                yield SetGpus(one.id, wanted, model, parts)

    def requests() -> tuple[SetGpus, ...]:
        found = tuple(changes())
        if not found:
            raise UnchangedError
        return found

    return RequestPage(
        context,
        tr("GPUs for VMs"),
        (count, name, partitions, *multiple_objects_note(nodes)),
        requests,
        name="node gpus",
        verb=tr("Save"),
        about=tr(
            "After a failure, a VM with a GPU starts on a node that has one available. Nodes: {names}",
            names=first_names([cluster.nodes[node].name for node in nodes]),
        ),
    )
