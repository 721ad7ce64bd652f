"""The line below a form that changes several objects at once."""

from __future__ import annotations

from collections.abc import Sequence

from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr


def about_several(chosen: Sequence[int]) -> tuple[Words, ...]:
    """Explain that the fields show the first object's values when several are selected.

    The requests then use `Field.or_own`.
    """
    words = tr("The fields show the values of the first one. Values that you don't change stay as they are.")
    return (Words(words),) if len(chosen) > 1 else ()
