"""Memory page: a VM's memory settings, a forecast of their effect, and a simulated demand to test them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.memory import MemorySettings
from hvgui.cluster.profiles import TEST_LAB
from hvgui.cluster.units import format_bytes
from hvgui.gui.kit.fields import memory_size, number, tick
from hvgui.gui.kit.quantity_field import format_megabytes
from hvgui.gui.look.translate import tr
from hvgui.gui.vm_settings.chosen_vms import ChosenVms
from hvgui.gui.vm_settings.memory_forecast import MemoryForecast
from hvgui.gui.vm_settings.page import SettingsPage
from hvgui.gui.vm_settings.setting import Setting
from hvgui.requests.memory import BUFFER_PERCENT, LEAST_BYTES, WEIGHT, SetMemory, resizes_while_running, why_not_resized
from hvgui.requests.problems import Problem, blockers


def memory_line(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe how much memory the VM may have."""
    del cluster
    settings = vm.memory.settings
    if not settings.dynamic:
        return tr("Static, {size}", size=format_bytes(settings.startup_bytes))
    least, most = format_bytes(settings.least_bytes), format_bytes(settings.most_bytes)
    return tr("Dynamic, {least} to {most}", least=least, most=most)


class MemoryPage(SettingsPage):
    """Sizes are in MB, as in Hyper-V Manager."""

    def __init__(self, subject: ChosenVms) -> None:
        super().__init__(subject, tr("Memory"), "vm memory")
        self.forecast: MemoryForecast | None = None
        self._declare()
        if subject.cluster.profile.features.resizes_running_memory:
            self.now(self.startup, self.minimum, self.maximum, self.buffer, self.weight)
            self.off(self.dynamic)
        elif subject.cluster.profile.features.minimum_memory:
            self.now(self.minimum, self.maximum, self.buffer, self.weight)
            self.off(self.dynamic, self.startup)
        else:
            self.now(self.buffer, self.weight)
            self.off(self.dynamic, self.startup, self.minimum, self.maximum)
        if subject.is_one and subject.context.bridge is not None:
            self.forecast = MemoryForecast(subject.first.id, subject.context, subject.context.bridge)
            self.card(tr("Forecast"), self.forecast)

    def _declare(self) -> None:
        profile, fixed = self.subject.cluster.profile, self.subject.fixed
        lacks = tr("Windows Server {profile} doesn't support Dynamic Memory.", profile=profile.title)
        box = tick(
            "dynamic",
            tr("Enable &Dynamic Memory"),
            False,
            gray=lambda: fixed() if profile.features.dynamic_memory else lacks,
        )
        released = tr("Since Service Pack 1") if profile.name == TEST_LAB else ""
        self.dynamic = Setting(box, tr("dynamic memory"), lambda vm: vm.memory.settings.dynamic, note=released)
        can_move = profile.features.minimum_memory
        self.startup = self._size("startup", tr("&Startup memory"), "startup_bytes", self._fixed_size, self._fixed_size)
        lowered = tr("This value can only be lowered while the VM is running.")
        self.minimum = self._size(
            "minimum",
            tr("Mi&nimum memory"),
            "least_bytes",
            lambda: self._static() or ("" if can_move else fixed()),
            lambda: (self._static() or lowered) if can_move else "",
        )
        raised = tr("This value can only be raised while the VM is running.") if can_move else ""
        self.maximum = self._size(
            "maximum",
            tr("Ma&ximum memory"),
            "most_bytes",
            lambda: self._static() or ("" if can_move else fixed()),
            lambda: (self._static() or raised) if can_move else "",
        )
        self.buffer = Setting(
            number("buffer", tr("Memory &buffer"), 20, BUFFER_PERCENT, unit="%", gray=self._static),
            tr("memory buffer"),
            lambda vm: vm.memory.settings.buffer_percent,
            note=lambda: self._static() or tr("Extra memory reserved for sudden demand."),
            write=lambda value: f"{value} %",
        )
        self.weight = Setting(
            number("weight", tr("Memory &weight"), 5000, WEIGHT, unit=tr("of 10,000"), gray=self._static),
            tr("memory weight"),
            lambda vm: vm.memory.settings.weight,
            note=lambda: (
                self._static() or tr("If the node runs low on memory, VMs with a lower weight lose memory first.")
            ),
            write=lambda value: f"{value:,}",
        )

    def _size(
        self, name: str, caption: str, part: str, gray: Callable[[], str], running: Callable[[], str]
    ) -> Setting[int]:
        """Declare a memory size. `part` is its name in the settings; `running` explains it while the VM
        runs."""
        return Setting(
            memory_size(name, caption, LEAST_BYTES, gray=gray),
            caption.replace("&", "").lower(),
            lambda vm: int(getattr(vm.memory.settings, part)),
            note=lambda: running() if self.subject.fixed() else "",
            write=format_megabytes,
        )

    def _fixed_size(self) -> str:
        """Return why the size can't change while the VMs are running, or an empty string if it can."""
        cluster = self.subject.cluster
        if all(resizes_while_running(cluster, vm) for vm in self.subject.records) and not self._is_dynamic():
            return ""
        running = (vm for vm in self.subject.records if vm.is_running and not vm.memory.settings.dynamic)
        why = next((found for vm in running if (found := why_not_resized(cluster, vm))), None)
        return self.subject.fixed() if why is None else why.message

    def _is_dynamic(self) -> bool:
        """Whether dynamic memory has been turned on in the form."""
        return bool(self.dynamic.of(self.subject.first))

    def _static(self) -> str:
        return "" if self.dynamic.of(self.subject.first) else tr("Enable Dynamic Memory first.")

    def wanted(self, vm: VirtualMachine) -> MemorySettings:
        """Return the settings for the VM. Values that weren't changed keep their exact size."""
        sizes = {"startup_bytes": self.startup, "minimum_bytes": self.minimum, "maximum_bytes": self.maximum}
        # An entered 0 is an error. It doesn't mean "same as the startup memory".
        changed: dict[str, Any] = {name: max(1, one.field.value) for name, one in sizes.items() if one.is_changed}
        return replace(
            vm.memory.settings,
            dynamic=self.dynamic.of(vm),
            buffer_percent=self.buffer.of(vm),
            weight=self.weight.of(vm),
            **changed,
        )

    def asks(self, vm: VirtualMachine) -> Iterator[SetMemory]:
        yield SetMemory(vm.id, self.wanted(vm))

    def judged(self, problems: Sequence[Problem]) -> None:
        """Show the problems. The forecast uses only settings that can be saved."""
        super().judged(problems)
        if self.forecast is not None and self.subject.records:
            can_be = not blockers(tuple(problems)) and not self.unread()
            self.forecast.show_settings(self.wanted(self.subject.first) if can_be else None)

    def rest(self) -> None:
        if self.forecast is not None:
            self.forecast.rest()
