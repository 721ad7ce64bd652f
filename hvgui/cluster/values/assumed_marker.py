"""The one mark of a figure that is assumed, or that rests on something assumed: `60 GB (assumed)`.

It belongs to the text alone. Sorting, JSON and the API keep their plain numbers. Where there is no room for the word,
a painter draws `60 GB?`, while the tooltip and the text for screen readers keep it.
"""

MARK = " (assumed)"
SHORT_MARK = "?"
BOOT_NOTE = "The time that a guest takes to boot is assumed."


def marked(text: str, is_assumed: bool = True) -> str:
    """Return a figure, with the mark if it's assumed.

    A sentence gets it before its period. A blank or a dash claims nothing, and gets none.
    """
    if not is_assumed or text in ("", "–"):
        return text
    period = "." if text.endswith(".") else ""
    return text.removesuffix(period).removesuffix(MARK) + MARK + period


def with_boot_mark(text: str, has_boot: bool = True) -> str:
    """Return a downtime or its label, with the mark if it includes a boot, which nobody has timed."""
    return f"{text} (boot assumed)" if has_boot else text


def with_short_marks(text: str) -> str:
    """Return a text for a place that is too narrow for its marks."""
    return text.replace(MARK, SHORT_MARK)
