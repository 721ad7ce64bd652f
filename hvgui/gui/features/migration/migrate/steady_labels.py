"""Gives the bars, the steps and the shaded blackout of a migration's forecast their steady times."""

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace

from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_forecast_seconds
from hvgui.gui.graphs.painted.pass_chart import PassBar
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.measurements.migration_series import MigrationSeries
from hvgui.gui.model.steady_times import SteadyTimes
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.step_list import ListedStep, StepState

_SAME_TIME_SHARE = 0.1


def label_bars(steady: SteadyTimes, vm: VmId, bars: Sequence[PassBar]) -> Iterator[PassBar]:
    """Yield forecast bars with steady labels. Their values stay exact, for those who copy them."""
    for bar in bars:
        if bar.is_pause:
            seconds = steady.hold_blackout(vm, bar.seconds)
        else:
            seconds = steady.hold((vm, "pass", bar.number), bar.seconds)
        yield replace(bar, rough_text=format_forecast_seconds(seconds))


def label_blackout(steady: SteadyTimes, vm: VmId, band: ShadedBand, forecast: MigrationSeries) -> ShadedBand:
    """Return the area of a forecast blackout with a steady label."""
    seconds = steady.hold_blackout(vm, forecast.blackout_seconds)
    return replace(band, label=tr("blackout {length}", length=format_forecast_seconds(seconds)))


def label_steps(
    steady: SteadyTimes, vm: VmId, steps: Sequence[ListedStep], forecast: MigrationSeries
) -> Iterator[ListedStep]:
    """Yield the steps, with steady times for those that lie ahead."""
    blackout_seconds = forecast.blackout_seconds
    for number, step in enumerate(steps):
        if step.seconds is None or step.state is StepState.DONE:
            yield step
        elif step.seconds < 1 and math.isclose(step.seconds, blackout_seconds, rel_tol=_SAME_TIME_SHARE):
            # Switching over is nearly all of the blackout, so the two mustn't be rounded apart.
            yield replace(step, seconds=steady.hold_blackout(vm, blackout_seconds))
        else:
            yield replace(step, seconds=steady.hold((vm, "step", number), step.seconds))
