"""The page that replaces a node's processors."""

from __future__ import annotations

from hvgui.cluster.releases.processors import PROCESSOR_MODELS, Processor, ProcessorModel
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import check_box, number
from hvgui.gui.widgets.forms.lists import ListedRow, row_choice
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.gui.widgets.server_hardware import processor_titles
from hvgui.requests.nodes.corrections import CorrectNodeProcessors
from hvgui.requests.nodes.servers import MAX_SOCKETS, ReplaceProcessors

_INSTALLED = ""
"""The key of a node's own model if the catalog doesn't have it, as with most imported clusters."""


def node_processors(node: NodeId, context: CommandContext, *, corrects: bool = False) -> RequestPage:
    """Return the dialog for one node. `corrects`: it says which processors the real node has, and replaces nothing."""
    record = context.cluster.nodes[node]
    now = record.processor
    present = next((key for key, known in PROCESSOR_MODELS.items() if _is_model(now, known)), _INSTALLED)
    listed = processor_titles(None if corrects else context.cluster.profile, present)
    offered = {_INSTALLED: _as_model(now)} if present == _INSTALLED else {}
    offered |= {key: PROCESSOR_MODELS[key] for key in listed}
    models = row_choice(
        "processor models",
        tr("Processor models"),
        (tr("Model"), tr("Generation"), tr("Year"), tr("Cores"), tr("SLAT")),
        {key: _row(model) for key, model in offered.items()},
        present,
    )
    sockets = number("sockets", tr("&Sockets"), now.sockets, (1, max(MAX_SOCKETS, now.sockets)))
    proposed = [now.sockets]

    def model() -> ProcessorModel:
        return offered[present if models.value is None else models.value]

    def propose() -> None:
        """Suggest the usual number of sockets for the model, unless the user has entered one."""
        if sockets.value == proposed[0]:
            sockets.value = proposed[0] = model().sockets

    def no_slat() -> str:
        return "" if model().slat else tr("The {model} doesn't support it.", model=model().name)

    slat = check_box("uses slat", tr("&Use Second Level Address Translation"), now.slat, disabled_reason=no_slat)
    models.changed.connect(propose)
    about = tr(
        "{node} has {sockets} × {model}. Processors can only be replaced while no VM runs on the node.",
        node=record.name,
        sockets=now.sockets,
        model=now.model,
    )
    request = CorrectNodeProcessors if corrects else ReplaceProcessors
    if corrects:
        about = tr("Select the processors that {node} really has. This corrects only the lab.", node=record.name)
    return RequestPage(
        context,
        tr("Correct the processors of {node}" if corrects else "Replace the processors of {node}", node=record.name),
        (models, sockets, slat, Explanation(lambda: _cost(model(), sockets.value, uses_slat=slat.value), name="cost")),
        lambda: (request(node, model=model().key, sockets=sockets.value, uses_slat=slat.value),),
        name="node processors",
        verb=tr("Save" if corrects else "Replace"),
        about=about,
    )


def _is_model(processor: Processor, model: ProcessorModel) -> bool:
    cores = (processor.cores_per_socket, processor.threads_per_core)
    return processor.model == model.name and cores == (model.cores_per_socket, model.threads_per_core)


def _as_model(installed: Processor) -> ProcessorModel:
    """Describe the installed processors as a model, whose year isn't known."""
    return ProcessorModel(
        key=_INSTALLED,
        name=installed.model,
        vendor=installed.vendor,
        year=0,
        generation=tr("Installed"),
        sockets=installed.sockets,
        cores_per_socket=installed.cores_per_socket,
        threads_per_core=installed.threads_per_core,
        features=installed.features,
        slat=installed.supports_slat,
    )


def _row(model: ProcessorModel) -> ListedRow:
    cores = str(model.cores_per_socket) + (f" × {model.threads_per_core}" if model.threads_per_core > 1 else "")
    slat = tr("No") if not model.slat else {"Intel": "EPT", "AMD": "NPT (RVI)"}.get(model.vendor, tr("Yes"))
    reason = "" if model.virtualises else tr("This model has no hardware virtualization, which Hyper-V requires.")
    return ListedRow((model.name, model.generation, str(model.year or ""), cores, slat), reason)


def _cost(model: ProcessorModel, sockets: int, *, uses_slat: bool) -> str:
    """Describe the cost of address translation."""
    logical = sockets * model.cores_per_socket * model.threads_per_core
    price = (
        tr("about 2 % of processor time")
        if model.slat and uses_slat
        else tr("about 10 % of processor time and 1 MB per VM")
    )
    return tr("{logical} logical processors. Address translation uses {price}.", logical=logical, price=price)
