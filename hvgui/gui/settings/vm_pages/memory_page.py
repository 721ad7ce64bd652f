"""Memory page: shows a VM's memory, and leads to Dynamic Memory, which has the only form for it."""

from collections.abc import Iterator
from typing import Any

from msgspec.structs import replace
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.dynamic_memory import SHORTAGE_RATING
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.features.vms.commands import DYNAMIC_MEMORY_COMMANDS
from hvgui.gui.model.labels.sources import SourceMark
from hvgui.gui.settings.vm_pages.vm_page import CommandButtons, VmPage
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation, TextWithTone, hbox, push_button, spring
from hvgui.gui.widgets.forms.fields import Field, memory_size
from hvgui.requests.checks.memory.memory_checks import MIN_BYTES
from hvgui.requests.checks.memory.memory_shortage import (
    find_shortage,
)
from hvgui.requests.vms.memory_and_processors import SetMemory


class MemoryPage(VmPage):
    """Shows the memory of VMs. In a release without Dynamic Memory, it has the field for their size."""

    object_name = "vm memory"
    topics = (Topic.NODE, Topic.VM_MEMORY)

    @staticmethod
    def summary(cluster: Cluster, vm: VirtualMachine) -> str:
        """Describe how much memory the VM may have."""
        settings = vm.memory.settings
        text = tr("Static, {size}", size=format_bytes(settings.startup_bytes))
        if settings.dynamic:
            least = format_bytes(settings.least_bytes)
            most = format_bytes(settings.most_bytes)
            text = tr("Dynamic, {least} to {most}", least=least, most=most)
        if source_of(cluster, Input.VM_MEMORY, vm).is_stand_in:
            return tr("{memory} (assumed)", memory=text)
        return text

    def shape(self) -> object:
        return self._needs_correction()

    def _needs_correction(self) -> bool:
        """Return whether the page is about one VM of a lab, whose real memory was neither read nor entered."""
        if len(self.records) != 1 or self.subject.context.is_following:
            return False
        return not source_of(self.cluster, Topic.VM_MEMORY, self.first).is_known

    def _add_correction_card(self) -> None:
        text = tr("The memory of this VM wasn't read. A change below is only a trial, and doesn't say what it has.")
        button = push_button(tr("&Enter the real memory..."), "correct memory", self._correct)
        row = QWidget()
        row.setLayout(hbox(button, spring(), margins=0))
        self.card("", Explanation(text, role=""), row)

    def _correct(self) -> None:
        mark = SourceMark(Input.VM_MEMORY, Source.ASSUMED, self.subject.refs, "", "")
        self.subject.context.window.correct_input(mark)

    def build(self) -> None:
        if self._needs_correction():
            self._add_correction_card()
        if self.cluster.profile.features.dynamic_memory:
            values = Explanation(self._values, name="memory values", role="")
            shortage = Explanation(self._describe_shortage, name="memory shortage", role="")
            self.card("", values, shortage, CommandButtons(self.subject, DYNAMIC_MEMORY_COMMANDS))
            self.explain(tr("Dynamic Memory changes static memory too, and shows what that does to the node."))
            return
        self.startup = self.setting(
            memory_size("startup", tr("&Memory"), MIN_BYTES, disabled_reason=self.fixed),
            tr("memory"),
            lambda vm: vm.memory.settings.startup_bytes,
            write=format_bytes,
        )
        self.off(self.startup)

    def _values(self) -> str:
        if self.is_unread():
            return tr("The memory settings weren't read.")
        settings = self.first.memory.settings
        if any(vm.memory.settings != settings for vm in self.records):
            return tr("The virtual machines have different memory settings.")
        if not settings.dynamic:
            return self.summary(self.cluster, self.first)
        lines = [
            self.summary(self.cluster, self.first),
            tr("Startup memory: {size}", size=format_bytes(settings.startup_bytes)),
            tr("Weight: {weight} of 10,000", weight=f"{settings.weight:,}"),
        ]
        if not self.subject.is_unread((Topic.MEMORY_BUFFERS,)):
            lines.append(tr("Buffer: {percent} %", percent=settings.buffer_percent))
        return "\n".join(lines)

    def _describe_shortage(self) -> TextWithTone:
        """Describe the first VM whose limit is below its peak demand."""
        bridge = self.subject.context.bridge
        now_seconds = 0.0 if bridge is None else in_seconds(bridge.time_ns)
        for vm in self.records:
            if shortage := find_shortage(self.cluster, vm, vm.memory.settings, now_seconds):
                return str(shortage.as_warning()), SHORTAGE_RATING
        return ""

    def keys_of_fields(self) -> dict[Field[Any], str]:
        return {setting.field: "memory.startup" for setting in self.settings}

    def requests_for(self, vm: VirtualMachine) -> Iterator[SetMemory]:
        yield SetMemory(vm.id, replace(vm.memory.settings, startup_bytes=self.startup.of(vm)), self.entered_keys())
