"""The scales of Migrate's two sliders."""

from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.values.units import format_link_speed, format_rate
from hvgui.gui.jobs.experiment.tracks import ConditionScale
from hvgui.gui.widgets.forms.quantity_field import LINK_SPEED, RATE
from hvgui.lab.forecasts.experiments.conditions import Notice

_TIPS = {
    None: "At {value}, the migration hasn't been tried yet.",
    Notice.NO: "At {value}, clients wouldn't notice.",
    Notice.MAYBE: "At {value}, clients might notice.",
    Notice.YES: "At {value}, clients would notice.",
    Notice.UNKNOWN: "At {value}, it isn't known whether clients would notice.",
}


LINK_SPEEDS = ConditionScale("link_bytes_per_second", GIGABIT / 10, 3, format_link_speed, LINK_SPEED.read, _TIPS)
MEMORY_WRITES = ConditionScale("write_bytes_per_second", 1e6, 4, format_rate, RATE.read, _TIPS)
SCALES = (LINK_SPEEDS, MEMORY_WRITES)
