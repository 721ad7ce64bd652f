"""The text for a value that an object doesn't have. A VM's page leaves its row out."""

from hvgui.gui.style.translate import tr


class AbsentText(str):
    """A text that only says that there is no value, unlike a note in which a user has written `None`."""

    __slots__ = ()


def none_text() -> str:
    """Return the word None as an `AbsentText`."""
    return AbsentText(tr("None"))
