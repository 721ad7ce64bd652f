"""The pages for the memory and the GPUs of nodes."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.host_reserve import HOST_RESERVE_FORMULA
from hvgui.cluster.rules.knowledge.assumed_figures import (
    with_mark,
)
from hvgui.cluster.rules.knowledge.corrected_records import with_node_memory
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.labels.releases import gpu_text
from hvgui.gui.model.labels.sources import ONLY_THE_LAB
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.settings.setting import Setting
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import check_box, number, quantity, text
from hvgui.gui.widgets.forms.quantity_field import MEMORY, larger_size
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.correct_hardware import CorrectNodeMemory
from hvgui.requests.nodes.servicing import AddNodeMemory, SetNodeMemory
from hvgui.requests.vms.gpus import MAX_GPUS, MAX_PARTITIONS, SetGpus

_USUAL_GPU = "NVIDIA A2"
"""Offered for a node that has no GPU yet."""


class NodeMemoryPage(SettingsPage[Node]):
    """The memory of nodes and their host reserve. Memory can be added while a node is on, but not removed."""

    object_name = "node memory page"
    facts = (Input.NODE_MEMORY, Input.HOST_RESERVE)
    topics = (Topic.NODE, Topic.NODE_MEMORY)
    has_forecast = True

    @staticmethod
    def summary(cluster: Cluster, node: Node) -> str:
        """Return the installed memory."""
        return with_mark(format_bytes(node.memory_bytes), cluster, node, Input.NODE_MEMORY)

    def build(self) -> None:
        self.memory = self.setting(
            quantity("node memory", tr("&Memory"), None, MEMORY, codes=("size", "memory")),
            tr("memory"),
            lambda node: float(node.memory_bytes),
            note=self._next_size,
            write=format_bytes,
        )
        self.reserve = self.setting(
            quantity("host reserve", tr("&Reserved for the host"), None, MEMORY),
            tr("host reserve"),
            lambda node: float(node.root_reserve_bytes),
            note=tr("If it isn't known, it's assumed to be {formula}.", formula=HOST_RESERVE_FORMULA),
            write=format_bytes,
            topic=Topic.HOST_RESERVE,
        )
        self.corrects = check_box(
            "only correct",
            tr("Only &correct the lab, without a change to the server"),
            self.subject.correcting is not None,
            tip=tr(ONLY_THE_LAB),
        )
        self.at_once = check_box(
            "at once",
            tr("&Leave the server running to add memory (only possible in the lab)"),
            True,
            shown=lambda: not self.corrects.value and any(node.has_power for node in self.records),
            tip=tr("A server has to be shut down before it gets more memory. The lab can skip that step."),
        )
        self.card("", self.memory, self.reserve, Explanation(self._left_for_vms, name="left for vms", role=""))
        # These aren't values of the node, so they don't count as changes.
        self.add_rows((self.corrects, self.at_once))
        if self.subject.correcting is Input.HOST_RESERVE:
            self.begins_at = self.reserve.field

    def _next_size(self) -> str:
        largest_bytes = max(node.memory_bytes for node in self.records)
        next_bytes = min(larger_size(largest_bytes), self.cluster.profile.limits.host_memory_bytes)
        if next_bytes <= largest_bytes or self.is_unread():
            return ""
        return tr("The next usual size is {size}.", size=format_bytes(next_bytes))

    def _entered_bytes(self, setting: Setting[float]) -> int:
        """Return 0, which a correction leaves as it is, if the user hasn't changed the value."""
        if not setting.is_changed:
            return 0
        if setting.field.value <= 0:
            raise ValueError(tr("the {value} must be more than 0", value=setting.change_name))
        return int(setting.field.value)

    def _left_for_vms(self) -> str:
        if self.unread_values():
            return ""
        after = with_node_memory(self.first, self._entered_bytes(self.memory), self._entered_bytes(self.reserve))
        size = format_bytes(max(0, after.memory_for_vms_bytes))
        text = tr("That leaves {size} of {node} for virtual machines.", size=size, node=after.name)
        if not self.reserve.is_changed and after.root_reserve_bytes != self.first.root_reserve_bytes:
            text += " " + tr("The assumed reserve becomes {size}.", size=format_bytes(after.root_reserve_bytes))
        return text

    def fill_from(self, request: Request) -> None:
        if isinstance(request, AddNodeMemory):
            self.memory.field.value = float(request.memory_bytes)

    def requests_for(self, node: Node) -> Iterator[Request]:
        memory_bytes = self._entered_bytes(self.memory)
        reserve_bytes = self._entered_bytes(self.reserve)
        if self.corrects.value:
            yield CorrectNodeMemory(node.id, memory_bytes, reserve_bytes)
            return
        if self.memory.changes(node):
            is_added = self.at_once.value and node.has_power and memory_bytes > node.memory_bytes
            if is_added:
                yield AddNodeMemory(node.id, memory_bytes)
            else:
                yield SetNodeMemory(node.id, memory_bytes)
        if reserve_bytes:
            yield CorrectNodeMemory(node.id, 0, reserve_bytes)


class GpusPage(SettingsPage[Node]):
    """The GPUs that nodes provide to VMs."""

    object_name = "node gpus"
    facts = (OptionalSetting.GPUS,)
    topics = (Topic.NODE, Topic.NODE_DEVICES)

    @staticmethod
    def summary(_cluster: Cluster, node: Node) -> str:
        """Describe the GPUs."""
        return gpu_text(node)

    def build(self) -> None:
        self.count = self.setting(
            number("gpu count", tr("&Number per node"), 0, (0, MAX_GPUS), least=tr("none"), codes=("count",)),
            tr("number of GPUs"),
            lambda node: node.gpu_count,
            write=str,
        )
        self.model = self.setting(
            text("gpu name", tr("&Make and model"), "", disabled_reason=self._why_none, codes=("name",)),
            tr("GPU model"),
            lambda node: node.gpu_name or self._model_for_first_gpus(),
        )
        partitions = number(
            "gpu partitions",
            tr("&Partitions per GPU"),
            0,
            (0, MAX_PARTITIONS),
            least=tr("none"),
            disabled_reason=self._why_none,
            codes=("partitions", "no-devices"),
        )
        self.partitions = self.setting(
            partitions,
            tr("GPU partitions"),
            lambda node: node.gpu_partitions,
            note=tr("Without partitions, each VM gets an entire GPU."),
        )
        self.explain(tr("After a failure, a VM with a GPU starts on a node that has one available."))
        self.card("", self.count, self.model, self.partitions)

    def _model_for_first_gpus(self) -> str:
        return next((node.gpu_name for node in self.records if node.gpu_name), _USUAL_GPU)

    def _why_none(self) -> str:
        if any(map(self.count.of, self.records)):
            return ""
        return tr("Enter the number of GPUs first.")

    def requests_for(self, node: Node) -> Iterator[SetGpus]:
        count = self.count.of(node)
        if (count or node.gpu_count) and any(setting.changes(node) for setting in self.settings):
            yield SetGpus(node.id, count, self.model.of(node), self.partitions.of(node))
