"""The dialog that changes a guest's simulated load: processor, memory, disk and network over time."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import Steps
from hvgui.gui.model.labels.states import LOAD_CURVES
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import Field, choice, decimal
from hvgui.gui.widgets.forms.form_page import in_columns, multiple_objects_note
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.requests.vms.memory_and_processors import SetLoad


@dataclass(frozen=True)
class LoadQuantity:
    """One kind of load. `factor` converts its unit to that of the curve."""

    id: str
    caption: str
    unit: str
    most: float
    factor: float
    decimals: int = 0


QUANTITIES = (
    LoadQuantity("cpu", "Processor", "%", 100.0, 0.01),
    LoadQuantity("memory", "Memory demand", "%", 400.0, 0.01),
    LoadQuantity("disk_iops", "Disk", "IOPS", 1_000_000.0, 1.0),
    LoadQuantity("disk_growth_bytes_per_second", "Disk growth", "MB/s", 10_000.0, 1e6, 3),
    LoadQuantity("network_bytes_per_second", "Network", "Mbit/s", 100_000.0, 125_000.0, 1),
)


class CurveFields:
    """The fields for one load curve."""

    def __init__(self, quantity: LoadQuantity, curve: LoadCurve) -> None:
        what = tr(quantity.caption)
        shapes = {
            kind: tr(words)
            for kind, words in LOAD_CURVES.items()
            if kind is not CurveKind.RECORDED or curve.kind is kind
        }
        spoken = tr("{what}: pattern", what=what)
        self.shape = choice(f"{quantity.id} shape", "", curve.kind, shapes, spoken=spoken)
        spoken = tr("{what}: average", what=what)
        self.level = self._amount(quantity, "level", what, curve.level, spoken, (CurveKind.RECORDED,))
        spoken = tr("{what}: variation", what=what)
        steady = (CurveKind.CONSTANT, CurveKind.RECORDED)
        self.swing = self._amount(quantity, "swing", "±", curve.swing, spoken, steady)
        self.row = (self.level, self.shape, self.swing)

    def _amount(
        self,
        quantity: LoadQuantity,
        name: str,
        caption: str,
        value: float,
        spoken: str,
        without: tuple[CurveKind, ...],
    ) -> Field[float]:
        """Return a number field, which some patterns don't use."""
        return decimal(
            f"{quantity.id} {name}",
            caption,
            value,
            (0.0, quantity.most),
            decimals=quantity.decimals,
            factor=quantity.factor,
            unit=quantity.unit,
            spoken=spoken,
            disabled_reason=lambda: tr("This pattern doesn't use this value.") if self.shape.value in without else "",
        )

    def edits(self) -> dict[str, Any]:
        """Return the values that the user has changed, by their names in a curve."""
        fields: dict[str, Field[Any]] = {"kind": self.shape, "level": self.level, "swing": self.swing}
        return {name: field.value for name, field in fields.items() if field.is_edited}


def vm_load(vms: tuple[VmId, ...], context: CommandContext) -> Steps:
    """Build the dialog for one VM or several."""
    first = context.cluster.vms[vms[0]]
    curves = {one.id: CurveFields(one, getattr(first.load, one.id)) for one in QUANTITIES}
    yield None
    columns = in_columns(fields.row for fields in curves.values())
    yield None

    def requests() -> tuple[SetLoad, ...]:
        # The fields are read once, for what may be thousands of VMs. Values that weren't edited are kept.
        edited = [(name, edits) for name, fields in curves.items() if (edits := fields.edits())]
        made = []
        for vm in filter(None, map(context.cluster.vms.get, vms)):
            load = vm.load
            for name, edits in edited:
                load = replace(load, **{name: replace(getattr(load, name), **edits)})
            made.append(SetLoad(vm.id, load))
        return tuple(made)

    about = tr(
        "Sets the simulated load of {name}. The rate of memory writes depends on the processor time that it gets.",
        name=first.name,
    )
    if len(vms) > 1:
        about = tr("Sets the simulated load of {count} virtual machines.", count=f"{len(vms):,}")
    return RequestPage(
        context,
        tr("Change load"),
        (columns, *multiple_objects_note(vms)),
        requests,
        name="vm load",
        verb=tr("Save"),
        about=about,
        vms=vms,
    )
