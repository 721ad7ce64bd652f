"""The highest memory demand in a VM's history. The collector keeps it as `Peak`, because hourly means hide it."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.inventory.history.measurements import Measurements, Series, Values

_LEAST_PRESSURE_PERCENT = 2.0
_SAME_SIZE_SHARE = 0.99
"""The collector rounds its values to three digits."""


class CollectedPeak(NamedTuple):
    """The highest pressure times the most assigned memory."""

    size_bytes: float
    is_upper_bound: bool
    """Whether the assigned memory has changed, so that the two peaks needn't have coincided."""


def full_pressure_of(pressures: Values) -> float:
    """Return the pressure of a guest that needs all it has. Microsoft documents a ratio, but counts in percent."""
    return 1.0 if pressures.max() < _LEAST_PRESSURE_PERCENT else 100.0


def find_collected_peak(vm: VirtualMachine, measured: Measurements) -> CollectedPeak | None:
    """Return the peak of a guest's demand. None: its history has none."""
    pressure = measured.history_of("VM.Memory.Pressure", vm.guid)
    pressure_peak = _peak_of(pressure)
    if not pressure_peak:
        return None
    pressures = _known_values(pressure)
    if not pressures.any():
        return None
    share = pressure_peak / full_pressure_of(pressures)
    assigned = measured.history_of("VM.Memory.Assigned", vm.guid)
    sizes = _known_values(assigned)
    if not sizes.any():
        return None if vm.memory.settings.dynamic else CollectedPeak(share * vm.memory_bytes, is_upper_bound=False)
    most_bytes = max(_peak_of(assigned), float(sizes.max()))
    is_smaller = (sizes > 0.0) & (sizes < _SAME_SIZE_SHARE * most_bytes)
    if not vm.memory.settings.dynamic:
        # The mean of an hour with a restart is smaller too. Only a size that lasts shows that the VM was resized.
        is_smaller = is_smaller[1:] & (sizes[1:] == sizes[:-1])
    return CollectedPeak(share * most_bytes, is_upper_bound=bool(is_smaller.any()))


def _peak_of(history: Sequence[Series]) -> float:
    return max((series.peak or 0.0 for series in history), default=0.0)


def _known_values(history: Sequence[Series]) -> Values:
    values = np.concatenate([np.zeros(0), *(series.values for series in history)])
    known: Values = values[~np.isnan(values)]
    return known
