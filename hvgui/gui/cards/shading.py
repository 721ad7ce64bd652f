"""How the load of a VM and the fullness of a volume become their colors on cards."""

from __future__ import annotations

from typing import Any

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.storage import Volume
from hvgui.gui.cards.card_style import NO_SHADE, RAMP_SHADES
from hvgui.requests.verdicts.storage_statements import fullness


def ramp_shades(shares: NDArray[np.floating[Any]]) -> NDArray[np.uint8]:
    """Return the shade for each share from 0 to 1. What wasn't measured has none."""
    steps = np.clip(shares * RAMP_SHADES, 0, RAMP_SHADES - 1)
    return np.asarray(np.nan_to_num(steps, nan=NO_SHADE), dtype=np.uint8)


def fullness_tone(volume: Volume) -> str:
    """Return `warning` for a volume that is nearly full, `bad` for a full one, or an empty string."""
    rating = fullness(volume)
    return rating.value if rating.is_trouble else ""
