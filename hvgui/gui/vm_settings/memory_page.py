"""Memory page: static and Dynamic Memory settings, a forecast of their effect, and a demand to test them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np
from msgspec.structs import replace
from PySide6.QtCore import QTimer
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import TEST_LAB
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.vms.memory.answer import forecast_answer
from hvgui.gui.features.vms.memory.draft import DraftedMemory, draft_of
from hvgui.gui.features.vms.memory.edits import MemoryEdits
from hvgui.gui.features.vms.memory.graphs import MemoryGraphs
from hvgui.gui.features.vms.memory.outlook import MemoryOutlook
from hvgui.gui.features.vms.memory.simulated_demand import SimulatedDemand
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine, LiveChart
from hvgui.gui.model.live_preview import LivePreview
from hvgui.gui.style.translate import tr
from hvgui.gui.vm_settings.page import SettingsPage
from hvgui.gui.vm_settings.setting import SelectedVms, Setting
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import vbox
from hvgui.gui.widgets.forms.fields import check_box, memory_size, number
from hvgui.gui.widgets.forms.quantity_field import format_megabytes
from hvgui.requests.checks.memory_checks import (
    BUFFER_PERCENT,
    MIN_BYTES,
    WEIGHT,
    resizes_while_running,
    why_not_resized,
)
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.vms.memory_and_processors import SetMemory

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_REDRAW_MS = 200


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

    def __init__(self, subject: SelectedVms) -> None:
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
        box = check_box(
            "dynamic",
            tr("Enable &Dynamic Memory"),
            False,
            disabled_reason=lambda: fixed() if profile.features.dynamic_memory else lacks,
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
            number("buffer", tr("Memory &buffer"), 20, BUFFER_PERCENT, unit="%", disabled_reason=self._static),
            tr("memory buffer"),
            lambda vm: vm.memory.settings.buffer_percent,
            note=lambda: self._static() or tr("Extra memory reserved for sudden demand."),
            write=lambda value: f"{value} %",
        )
        self.weight = Setting(
            number("weight", tr("Memory &weight"), 5000, WEIGHT, unit=tr("of 10,000"), disabled_reason=self._static),
            tr("memory weight"),
            lambda vm: vm.memory.settings.weight,
            note=lambda: (
                self._static() or tr("If the node runs low on memory, VMs with a lower weight lose memory first.")
            ),
            write=lambda value: f"{value:,}",
        )

    def _size(
        self, name: str, caption: str, part: str, disabled_reason: Callable[[], str], running: Callable[[], str]
    ) -> Setting[int]:
        """Declare a memory size. `part` is its name in the settings; `running` explains it while the VM
        runs."""
        return Setting(
            memory_size(name, caption, MIN_BYTES, disabled_reason=disabled_reason),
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

    def show_request_problems(self, problems: Sequence[Problem]) -> None:
        """Show the problems. The forecast uses only settings that can be saved."""
        super().show_request_problems(problems)
        if self.forecast is not None and self.subject.records:
            can_be = not blockers(tuple(problems)) and not self.unread()
            self.forecast.show_settings(self.wanted(self.subject.first) if can_be else None)

    def rest(self) -> None:
        if self.forecast is not None:
            self.forecast.rest()


class MemoryForecast(QWidget):
    """Shows what the settings on the page do to one VM and its node."""

    def __init__(self, vm: VmId, context: CommandContext, bridge: Bridge) -> None:
        super().__init__()
        self._vm, self._bridge = vm, bridge
        self._settings: MemorySettings | None = bridge.cluster.vms[vm].memory.settings
        self._forecast = LivePreview(bridge, self)
        self._outlook = MemoryOutlook(bridge, self._forecast, (vm,))
        self.graphs = MemoryGraphs(self._outlook, tr("Save"))
        self.trial = SimulatedDemand(self._outlook, context)
        self.graphs.column.insertWidget(1, self.trial)
        self.answer = AnswerView(self, "verdict", self.graphs)
        self.pressure = LiveChart(tr("Pressure"), Quantity.SHARE, min_plot_height=80)
        self.setLayout(vbox(self.answer, self.pressure, margins=0, spacing=12))
        self._timer = QTimer(self)
        self._timer.setObjectName("redraw memory forecast")
        self._timer.setSingleShot(True)
        self._timer.setInterval(_REDRAW_MS)
        self._timer.timeout.connect(self.redraw)
        for signal in (self._forecast.changed, self.trial.dragged, bridge.frame_arrived):
            signal.connect(self._redraw_soon)

    def show_settings(self, settings: MemorySettings | None) -> None:
        """Forecast these settings, or None if those on the page can't be saved."""
        self._settings = settings
        self._redraw_soon()

    def _redraw_soon(self, *_: object) -> None:
        if self.isVisible() and not self._timer.isActive():
            self._timer.start()

    def redraw(self) -> None:
        """Update the verdict and the graphs."""
        vm, settings = self._bridge.cluster.vms.get(self._vm), self._settings
        if vm is None or not self.isVisible():
            self._forecast.ask(None)
            return
        changes = []
        if settings is not None and settings != vm.memory.settings:
            changes.append(DraftedMemory(SetMemory(vm.id, settings)))
        self._outlook.consider(draft_of(changes, MemoryEdits()))
        self._forecast.ask(self._outlook.question())
        self.graphs.redraw()
        self.trial.refresh()
        if settings is None:
            brief = Brief(tr("The graphs show the saved settings, because these can't be saved."), Rating.IN_PROGRESS)
        else:
            brief = forecast_answer(self._outlook, [])
        if brief != self.answer.brief:
            self.answer.show_brief(brief)
        chart = self.graphs.chart
        (times, assigned), (_, demand) = (one.measured for one in chart.curves[:2])
        share = np.divide(demand, assigned, out=np.zeros(len(times)), where=assigned > 0)
        curve = Curve(tr("Demand relative to assigned memory"), ColorRole.SECOND, (times, share), filled=True)
        self.pressure.show_curves((curve,), chart.now_seconds, limits=(LimitLine(1.0, tr("Just enough")),))

    def showEvent(self, event: QShowEvent) -> None:
        super().showEvent(event)
        self.redraw()

    def rest(self) -> None:
        """Stop all work."""
        self._timer.stop()
        self._forecast.ask(None)
        self.trial.rest()
