"""Shows names as plain text, even if Qt would read them as HTML or as a mnemonic.

Qt renders a label, tooltip or message box as HTML if its text looks like HTML. `ApplicationStyle` turns this off for
all of them, so new labels need no special handling. If you want HTML, call `setTextFormat(RichText)` or show a
`RichTip`, and pass every value through `html.escape`.

In menus, buttons, tabs, dock and group titles a `&` underlines the next letter and disappears. Names in those texts go
through `escape_mnemonic`.
"""

import re

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLabel

_MNEMONIC = re.compile(r"&(.?)", re.DOTALL)


def draw_as_text(label: QLabel) -> None:
    """Make a label show plain text unless its format was set explicitly."""
    if label.textFormat() is Qt.TextFormat.AutoText:
        label.setTextFormat(Qt.TextFormat.PlainText)


def shortened(text: str, max_length: int) -> str:
    """Return a text with at most so many characters, ending in an ellipsis if some are left out."""
    if len(text) <= max_length:
        return text
    return f"{text[: max_length - 1].rstrip()}…"


def escape_mnemonic(name: str) -> str:
    """Escape a name for a menu entry, button, tab or title, where `R&D` would lose its `&`."""
    return name.replace("&", "&&")


def without_mnemonic(caption: str) -> str:
    """Return a caption as displayed: `&File` becomes `File`, and `R&&D` becomes `R&D`."""
    return _MNEMONIC.sub(r"\1", caption)
