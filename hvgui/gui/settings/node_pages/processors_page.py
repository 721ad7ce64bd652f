"""The page that replaces a node's processors."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.releases.processors import PROCESSOR_MODELS, Processor, ProcessorModel
from hvgui.gui.cards.processor_picture import ProcessorPicture, shown_processors
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import check_box, number
from hvgui.gui.widgets.forms.lists import ListedRow, row_choice
from hvgui.gui.widgets.server_hardware import processor_titles
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.correct_hardware import CorrectNodeProcessors
from hvgui.requests.nodes.servers import MAX_SOCKETS, ReplaceProcessors

_LIST_LINES = 9
_INSTALLED = ""
"""The key of a node's own model if the catalog doesn't have it, as with most imported clusters."""


class NodeProcessorsPage(SettingsPage[Node]):
    """Replaces the processors of a node. Opened from a source tag, it corrects which ones the real node has instead."""

    object_name = "node processors"
    facts = (Input.NODE_PROCESSORS,)
    topics = (Topic.NODE, Topic.NODE_PROCESSORS, Topic.PROCESSOR_MODELS)

    @staticmethod
    def summary(_cluster: Cluster, node: Node) -> str:
        """Name the model."""
        return node.processor.model

    @property
    def _corrects(self) -> bool:
        return self.subject.correcting is not None

    def shape(self) -> Processor:
        return self.first.processor

    def build(self) -> None:
        installed = self.first.processor
        known = (key for key, model in PROCESSOR_MODELS.items() if _is_model(installed, model))
        self._present = next(known, _INSTALLED)
        self._offered: dict[str, ProcessorModel] = {}
        if self._present == _INSTALLED:
            self._offered[_INSTALLED] = _as_model(installed)
        release = None if self._corrects else self.cluster.profile
        self._offered |= {key: PROCESSOR_MODELS[key] for key in processor_titles(release, self._present)}
        rows = {key: _row(model) for key, model in self._offered.items()}
        titles = (tr("Model"), tr("Generation"), tr("Year"), tr("Cores"), tr("SLAT"))
        self.models = row_choice("processor models", tr("Processor models"), titles, rows, self._present)
        self.models.control.setMinimumWidth(0)
        self.models.control.setFixedHeight(_LIST_LINES * self.fontMetrics().lineSpacing())
        self.models.changed.connect(self._propose_sockets)
        self.sockets = number("sockets", tr("&Sockets"), installed.sockets, (1, max(MAX_SOCKETS, installed.sockets)))
        self._proposed_sockets = installed.sockets
        self.slat = check_box(
            "uses slat", tr("&Use Second Level Address Translation"), installed.slat, disabled_reason=self._why_no_slat
        )
        self.explain(self._introduction())
        self.picture = ProcessorPicture()
        self.card("", self.picture, self.sockets, self.models, self.slat, Explanation(self._cost, name="cost", role=""))
        self.models.changed.connect(self._draw)
        self.sockets.changed.connect(self._draw)
        self._draw()

    def _draw(self) -> None:
        model = self._model()
        is_entered = self._corrects or model.key != self._present
        taken_from = None if is_entered else self.first
        self.picture.show_processors(shown_processors(self.cluster, model.processor(self.sockets.value), taken_from))

    def _introduction(self) -> str:
        node = self.first
        if self._corrects:
            return tr("Select the processors that {node} really has. This corrects only the lab.", node=node.name)
        if self.is_unread():
            return tr("The processors of {node} weren't read.", node=node.name)
        template = "{node} has {sockets} × {model}. Processors can only be replaced while no VM runs on the node."
        return tr(template, node=node.name, sockets=node.processor.sockets, model=node.processor.model)

    def _model(self) -> ProcessorModel:
        key = self.models.value
        return self._offered[self._present if key is None else key]

    def _propose_sockets(self) -> None:
        """Suggest the usual number of sockets for the model, unless the user has entered one."""
        if not self._is_filling and self.sockets.value == self._proposed_sockets:
            self._proposed_sockets = self._model().sockets
            self.sockets.value = self._proposed_sockets

    def _why_no_slat(self) -> str:
        if self._model().slat:
            return ""
        return tr("The {model} doesn't support it.", model=self._model().name)

    def _cost(self) -> str:
        if self.unread_values():
            return ""
        return _cost(self._model(), uses_slat=self.slat.value)

    def changes(self) -> tuple[str, ...]:
        """Confirming the assumed processors is a correction too."""
        if self._corrects and self.settings:
            return super().changes() or (tr("processors confirmed"),)
        return super().changes()

    def requests_for(self, node: Node) -> Iterator[Request]:
        kind = CorrectNodeProcessors if self._corrects else ReplaceProcessors
        yield kind(node.id, model=self._model().key, sockets=self.sockets.value, uses_slat=self.slat.value)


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
        single_thread_cores=installed.single_thread_cores,
    )


def _row(model: ProcessorModel) -> ListedRow:
    cores = str(model.cores_per_socket)
    if model.threads_per_core > 1:
        cores += f" × {model.threads_per_core}"
    slat = tr("No")
    if model.slat:
        slat = {"Intel": "EPT", "AMD": "NPT (RVI)"}.get(model.vendor, tr("Yes"))
    reason = "" if model.virtualises else tr("This model has no hardware virtualization, which Hyper-V requires.")
    return ListedRow((model.name, model.generation, str(model.year or ""), cores, slat), reason)


def _cost(model: ProcessorModel, *, uses_slat: bool) -> str:
    """Describe the cost of address translation."""
    price = tr("about 10 % of processor time and 1 MB per VM")
    if model.slat and uses_slat:
        price = tr("about 2 % of processor time")
    return tr("Address translation uses {price}.", price=price)
