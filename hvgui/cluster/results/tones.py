"""The colors of texts, icons and marks: a `Rating`, or an `Ink` that rates nothing."""

import enum

from hvgui.cluster.results.rating import Rating


class Ink(enum.Enum):
    """A color that doesn't say how serious something is. The values are the names of the colors in a theme."""

    TEXT = "text"
    MUTED = "muted"
    """Captions, hints, and what is at rest. What isn't known has the same color, but is `Rating.UNKNOWN`."""
    ACCENT = "accent"
    """Links, selections, series and plain information."""
    BASE = "base"
    """The background, for what is drawn on another color."""
    BORDER = "border"
    GREEN_BAND = "green_band"
    """This and the next two are pale backgrounds."""
    AMBER_BAND = "amber_band"
    RED_BAND = "red_band"


Tone = Rating | Ink
Drawing = tuple[str, Tone]
"""The name and the tint of an icon."""
