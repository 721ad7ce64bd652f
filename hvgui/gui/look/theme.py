"""Light, dark and high contrast: palettes of our own on the Fusion style, the same on every system.

The system's color scheme and contrast preference apply unless the user has selected a scheme.
"""

from __future__ import annotations

from dataclasses import dataclass

from PySide6.QtCore import QObject, Qt, Signal
from PySide6.QtGui import QColor, QFontInfo, QGuiApplication, QPalette
from PySide6.QtWidgets import QApplication

from hvgui.gui.look.settings import remember, remembered_text
from hvgui.gui.look.style_sheet import style_sheet

CHOICES = ("system", "light", "dark", "contrast")


@dataclass(frozen=True)
class Colours:
    """The colors of one scheme, as `#rrggbb`."""

    name: str
    window: str
    base: str
    alternate: str
    raised: str
    """Buttons, headers and tool bars."""
    border: str
    field_edge: str
    """The border of text fields and drop-down lists."""
    text: str
    muted: str
    accent: str
    on_accent: str
    selected: str
    """The background of a selected row."""
    on_selected: str
    good: str
    warning: str
    bad: str
    blue_band: str
    """The background for progress. The other bands are for success, warnings and errors."""
    green_band: str
    amber_band: str
    red_band: str
    is_dark: bool


LIGHT = Colours(
    name="light",
    window="#f4f5f7",
    base="#ffffff",
    alternate="#f8f9fb",
    raised="#fbfbfc",
    border="#d5d9e0",
    field_edge="#7f8999",
    text="#1c2230",
    muted="#5f6a7d",
    accent="#1f5fbf",
    on_accent="#ffffff",
    selected="#d6e4fa",
    on_selected="#10203a",
    good="#187a45",
    warning="#a35a00",
    bad="#bb2525",
    blue_band="#eef4fd",
    green_band="#edf6f1",
    amber_band="#fcf4e8",
    red_band="#fbefef",
    is_dark=False,
)
DARK = Colours(
    name="dark",
    window="#1e2126",
    base="#16181c",
    alternate="#1a1d21",
    raised="#262a30",
    border="#383e47",
    field_edge="#6d7786",
    text="#e3e6eb",
    muted="#9aa4b4",
    accent="#74aaf7",
    on_accent="#0e1a2b",
    selected="#2a4166",
    on_selected="#f2f6fc",
    good="#57c78c",
    warning="#e8ac4a",
    bad="#f47b74",
    blue_band="#1d2939",
    green_band="#1b2b23",
    amber_band="#30281a",
    red_band="#33201f",
    is_dark=True,
)
CONTRAST = Colours(
    name="contrast",
    window="#000000",
    base="#000000",
    alternate="#000000",
    raised="#000000",
    border="#ffffff",
    field_edge="#ffffff",
    text="#ffffff",
    muted="#ffffff",
    accent="#ffff00",
    on_accent="#000000",
    selected="#00407a",
    on_selected="#ffffff",
    good="#3ff23f",
    warning="#ffd000",
    bad="#ff9a9a",
    blue_band="#000000",
    green_band="#000000",
    amber_band="#000000",
    red_band="#000000",
    is_dark=True,
)
_SYSTEM_SCHEMES = {
    "system": Qt.ColorScheme.Unknown,
    "light": Qt.ColorScheme.Light,
    "dark": Qt.ColorScheme.Dark,
    "contrast": Qt.ColorScheme.Dark,
}
_SCHEMES = {colours.name: colours for colours in (LIGHT, DARK, CONTRAST)}


class Theme(QObject):
    """Applies the selected scheme to the application and signals when it changes."""

    changed = Signal(object)
    """Emitted with the new `Colours`."""

    def __init__(self, application: QApplication) -> None:
        super().__init__(application)
        self._application = application
        self.choice = "system"
        self.colours = LIGHT
        hints = application.styleHints()
        hints.colorSchemeChanged.connect(self._system_changed)
        hints.accessibility().contrastPreferenceChanged.connect(self._system_changed)

    def choose(self, choice: str) -> None:
        """Apply `system`, `light`, `dark` or `contrast`, and remember the choice."""
        remember("theme", choice)
        self.apply(choice)

    def apply_remembered(self) -> None:
        """Apply the last choice, or the system's scheme on the first start."""
        self.apply(remembered_text("theme", "system"))

    def apply(self, choice: str) -> None:
        """Apply a scheme without remembering it. An unknown choice counts as `system`."""
        self.choice = choice if choice in CHOICES else "system"
        # Title bars and native dialogs follow this if the desktop allows it.
        self._application.styleHints().setColorScheme(_SYSTEM_SCHEMES[self.choice])
        colours = _SCHEMES.get(self.choice) or _system_colours()
        self.colours = colours
        _remember_current(colours)
        self._application.setPalette(palette(colours))
        sheet = style_sheet(colours, QFontInfo(self._application.font()).pointSizeF())
        if sheet != self._application.styleSheet():
            # Replacing a style sheet directly would reapply it to each widget once per ancestor.
            self._application.setStyleSheet("")
            self._application.setStyleSheet(sheet)
        self.changed.emit(colours)

    def _system_changed(self) -> None:
        if self.choice == "system":
            self.apply("system")


_current = [LIGHT]


def colours() -> Colours:
    """Return the current colors, for icons, graphs and delegates."""
    return _current[0]


def _remember_current(new: Colours) -> None:
    _current[0] = new


def _system_colours() -> Colours:
    hints = QGuiApplication.styleHints()
    if hints.accessibility().contrastPreference() is Qt.ContrastPreference.HighContrast:
        return CONTRAST
    return DARK if hints.colorScheme() is Qt.ColorScheme.Dark else LIGHT


def palette(colours: Colours) -> QPalette:
    """Return the scheme as a Qt palette."""
    roles = QPalette.ColorRole
    made = QPalette(QColor(colours.raised), QColor(colours.window))
    for role, colour in (
        (roles.Window, colours.window),
        (roles.WindowText, colours.text),
        (roles.Base, colours.base),
        (roles.AlternateBase, colours.alternate),
        (roles.Text, colours.text),
        (roles.Button, colours.raised),
        (roles.ButtonText, colours.text),
        (roles.BrightText, colours.bad),
        (roles.ToolTipBase, colours.raised),
        (roles.ToolTipText, colours.text),
        (roles.PlaceholderText, colours.muted),
        (roles.Highlight, colours.selected),
        (roles.HighlightedText, colours.on_selected),
        (roles.Accent, colours.accent),
        (roles.Link, colours.accent),
        (roles.LinkVisited, colours.accent),
        (roles.Mid, colours.border),
        (roles.Midlight, colours.border),
    ):
        made.setColor(role, QColor(colour))
    for role in (roles.WindowText, roles.Text, roles.ButtonText):
        made.setColor(QPalette.ColorGroup.Disabled, role, _faded(colours))
    return made


def _faded(colours: Colours) -> QColor:
    text, ground, share = QColor(colours.text), QColor(colours.base), 0.45
    mixed = [
        round(share * one + (1 - share) * other)
        for one, other in (
            (text.red(), ground.red()),
            (text.green(), ground.green()),
            (text.blue(), ground.blue()),
        )
    ]
    return QColor(*mixed)
