"""Themes: light, dark and high contrast palettes, and the style sheet on top of Fusion.

The system's color scheme and contrast preference apply unless the user has selected a scheme.
"""

from dataclasses import dataclass
from string import Template

from PySide6.QtCore import QObject, Qt, Signal
from PySide6.QtGui import QColor, QFont, QFontInfo, QGuiApplication, QPalette
from PySide6.QtWidgets import QApplication, QWidget

from hvgui.cluster.results.tones import Tone
from hvgui.gui.style.settings import remember, remembered_number, remembered_text
from hvgui.shipped import shipped_file

CHOICES = ("system", "light", "dark", "contrast")
TEXT_PERCENTS = (100, 115, 130, 150, 175)
"""The sizes of text, relative to the system's."""

LIST_MARGINS = (16, 0, 16, 12)
"""Left, top, right and bottom of the card of a list. The status line leaves the room above it."""

_SYSTEM_SCHEMES = {
    "system": Qt.ColorScheme.Unknown,
    "light": Qt.ColorScheme.Light,
    "dark": Qt.ColorScheme.Dark,
    "contrast": Qt.ColorScheme.Dark,
}

_SHEET = Template("""
QSplitter::handle { background: $window; }
QSplitter::handle:horizontal { border-left: 1px solid $border; }
QSplitter::handle:vertical { border-top: 1px solid $border; }
QSplitter::handle:hover { background: $accent; }
QToolTip, RichTip { background: $raised; color: $text; border: 1px solid $border; padding: 4px 6px; }

QMenuBar { background: $window; padding: 1px 4px; border-bottom: 1px solid $border; }
QMenuBar::item { padding: 8px 8px 7px 8px; border-radius: 4px; background: transparent; }
QMenuBar::item:selected { background: $selected; color: $on_selected; }
QMenu { background: $base; border: 1px solid $border; padding: 4px; }
QMenu::item { padding: 5px 26px 5px 10px; border-radius: 4px; }
QMenu::icon { padding-left: 6px; }
QMenu::item:selected { background: $selected; color: $on_selected; }
QMenu::item:disabled { color: $muted; }
QMenu::item:disabled:selected { background: $alternate; color: $muted; }
QMenu::separator { height: 1px; background: $border; margin: 4px 8px; }

QToolBar { background: $window; border: none; border-bottom: 1px solid $border; padding: 3px 6px; spacing: 3px; }
QToolBar::separator { width: 1px; background: $border; margin: 5px 5px; }
QToolButton { padding: 4px; border: 1px solid transparent; border-radius: 5px; }
QToolButton:hover { background: $raised; border-color: $border; }
QToolButton:pressed, QToolButton:checked { background: $selected; color: $on_selected; border-color: $accent; }
QToolButton:focus { border-color: $accent; }
QToolButton[role="choice"] { color: $accent; font-weight: 600; }
QToolButton::menu-indicator { image: none; }

QTreeView, QTableView, QListView, QPlainTextEdit, QTextBrowser { background: $base; border: none; }
QWidget#validation QTreeView, QTreeView#survival { background: transparent; }
QDialog QTreeView, QDialog QListView { border: 1px solid $border; border-radius: 5px; }
QListView[role="cards"], QTreeView[role="vms"], QTreeView[role="vms"] QHeaderView {
    background: transparent; border: none; }
QScrollBar:vertical { background: $base; width: 11px; margin: 0; }
QScrollBar:horizontal { background: $base; height: 11px; margin: 0; }
QScrollBar::handle { background: $border; border-radius: 4px; margin: 2px; }
QScrollBar::handle:vertical { min-height: 28px; }
QScrollBar::handle:horizontal { min-width: 28px; }
QScrollBar::handle:hover { background: $muted; }
QScrollBar::add-line, QScrollBar::sub-line { width: 0; height: 0; }
QScrollBar::add-page, QScrollBar::sub-page { background: none; }
QHeaderView { background: $raised; }
QHeaderView::section { background: $raised; border: none; border-bottom: 1px solid $border;
    padding: 5px 8px; font-weight: 600; }
QHeaderView::up-arrow, QHeaderView::down-arrow { subcontrol-position: top center; top: -2px;
    width: 12px; height: 12px; }
QHeaderView::up-arrow { image: url($arrow_up); }
QHeaderView::down-arrow { image: url($arrow); }
QHeaderView::section:hover { background: $selected; color: $on_selected; }
QTreeView[role="list"] { background: $card; margin: $list_margins; padding: 3px 4px 4px 4px; }
QTreeView[role="list"] QHeaderView, QScrollBar[role="list"] { background: $card; }
QTreeView[role="panel list"], QTreeView[role="panel list"] QHeaderView { background: $card; }
QTreeView[role="list"] QHeaderView::section, QTreeView[role="panel list"] QHeaderView::section { padding: 6px 0 7px 0; }

QTabWidget::pane { border: none; border-top: 1px solid $border; top: -1px; }
QTabWidget::tab-bar { left: 8px; }
QTabBar::tab { padding: 9px 12px 8px 12px; border: none; border-bottom: 2px solid transparent; color: $muted; }
QTabBar::tab:selected { color: $text; border-bottom-color: $accent; font-weight: 600; }
QTabBar::tab:hover { color: $text; }
QTabBar::tab:focus { background: $selected; color: $on_selected; }

QLineEdit, QComboBox { background: $base; border: 1px solid $field_edge; border-radius: 5px;
    padding: 3px 7px; min-height: 20px; }
QAbstractSpinBox { background: $base; border: 1px solid $field_edge; border-radius: 5px;
    min-height: 22px; }
QAbstractSpinBox::up-button, QAbstractSpinBox::down-button { subcontrol-origin: border; width: 20px; border: none; }
QAbstractSpinBox::up-button { subcontrol-position: top right; }
QAbstractSpinBox::down-button { subcontrol-position: bottom right; }
QAbstractSpinBox::up-arrow { image: url($arrow_up); width: 10px; height: 10px; }
QAbstractSpinBox::down-arrow { image: url($arrow); width: 10px; height: 10px; }
QAbstractSpinBox::up-button:hover, QAbstractSpinBox::down-button:hover { background: $selected; }
QAbstractSpinBox[role="plain"]::up-button, QAbstractSpinBox[role="plain"]::down-button {
    subcontrol-position: top right; width: 0; height: 0; }
QAbstractSpinBox[role="plain"]::up-arrow, QAbstractSpinBox[role="plain"]::down-arrow { image: none; }
QLineEdit:focus, QComboBox:focus, QAbstractSpinBox:focus { border-color: $accent; }
QLineEdit[tone="bad"], QComboBox[tone="bad"], QAbstractSpinBox[tone="bad"] { border-color: $bad; }
QLineEdit:disabled, QComboBox:disabled, QAbstractSpinBox:disabled { background: $window; border-color: $border;
    color: $muted; }
QPlainTextEdit[role="field"] { background: $base; border: 1px solid $field_edge; border-radius: 5px; padding: 2px 4px; }
QPlainTextEdit[role="code"] { background: $window; border: 1px solid $border; border-radius: 5px; padding: 4px; }
QPlainTextEdit[role="code"]:focus, QPlainTextEdit[role="field"]:focus { border-color: $accent; }
QPlainTextEdit[role="field"]:disabled { background: $window; border-color: $border; color: $muted; }
QCheckBox:disabled, QRadioButton:disabled, QLabel:disabled { color: $muted; }
QPushButton { background: $raised; border: 1px solid $border; border-radius: 5px; padding: 6px 14px; }
QPushButton:hover { border-color: $accent; }
QPushButton:focus { border-color: $accent; }
QPushButton:pressed, QPushButton:checked { background: $selected; color: $on_selected; border-color: $accent; }
QPushButton:default, QPushButton[role="main"] { background: $accent; color: $on_accent; border-color: $accent;
    font-weight: 600; }
QPushButton[role="option"] { background: $base; text-align: left; padding: 5px 10px; }
QPushButton[role="option"]:checked { background: $selected; font-weight: 600; }
QPushButton[role="option"]:focus { border-color: $text; }
QPushButton[role="find"] { background: $base; color: $muted; border-color: $field_edge; text-align: left;
    padding: 4px 10px; }
QComboBox { padding-right: 2px; }
QComboBox::drop-down, QDateTimeEdit::drop-down { subcontrol-origin: padding; subcontrol-position: center right;
    width: 20px; border: none; }
QCheckBox::indicator, QRadioButton::indicator { width: 13px; height: 13px; background: $base;
    border: 1px solid $muted; }
QCheckBox::indicator { border-radius: 3px; }
QRadioButton::indicator { border-radius: 6px; }
QCheckBox::indicator:checked { background: $accent; border-color: $accent; image: url($tick); }
QRadioButton::indicator:checked { border-color: $accent; background: qradialgradient(cx: 0.5, cy: 0.5, radius: 0.5,
    fx: 0.5, fy: 0.5, stop: 0 $accent, stop: 0.55 $accent, stop: 0.65 $base, stop: 1 $base); }
QCheckBox::indicator:focus, QRadioButton::indicator:focus { border-color: $accent; }
QCheckBox::indicator:indeterminate { background: $muted; border-color: $accent; }
QCheckBox::indicator:disabled, QRadioButton::indicator:disabled { border-color: $border; background: $window; }
QCheckBox::indicator:checked:disabled { border-color: $muted; background: $muted; }
QRadioButton::indicator:checked:disabled { border-color: $muted; background: qradialgradient(cx: 0.5, cy: 0.5,
    radius: 0.5, fx: 0.5, fy: 0.5, stop: 0 $muted, stop: 0.55 $muted, stop: 0.65 $window, stop: 1 $window); }
QTreeView[role="ticks"]::item { padding: 3px 5px; }
QTreeView[role="ticks"]::item:selected { background: $selected; color: $on_selected; }
QTreeView[role="ticks"]::item:disabled { color: $muted; }
QTreeView[role="ticks"]::indicator, QListView[role="ticks"]::indicator { width: 12px; height: 12px; background: $base;
    border: 1px solid $muted; border-radius: 3px; }
QTreeView[role="ticks"]::indicator:checked, QListView[role="ticks"]::indicator:checked { background: $accent;
    border-color: $accent; image: url($tick); }
QTreeView[role="ticks"]::indicator:indeterminate, QListView[role="ticks"]::indicator:indeterminate {
    background: $muted; border-color: $muted; image: url($dash); }
QComboBox::down-arrow { image: url($arrow); width: 12px; height: 12px; }
QComboBox::down-arrow:disabled, QAbstractSpinBox::down-arrow:disabled, QAbstractSpinBox::down-arrow:off {
    image: url($arrow_off); }
QAbstractSpinBox::up-arrow:disabled, QAbstractSpinBox::up-arrow:off { image: url($arrow_up_off); }
QAbstractSpinBox[role="plain"]::up-arrow:disabled, QAbstractSpinBox[role="plain"]::down-arrow:disabled,
QAbstractSpinBox[role="plain"]::up-arrow:off, QAbstractSpinBox[role="plain"]::down-arrow:off { image: none; }
QComboBox { combobox-popup: 0; }
QComboBoxPrivateContainer { border: none; }
QComboBox QAbstractItemView { background: $base; border: 1px solid $field_edge; outline: none; padding: 3px;
    selection-background-color: $selected; selection-color: $on_selected; }
QComboBox QAbstractItemView::item { min-height: 22px; padding: 0 4px; }
QPushButton:disabled { color: $muted; background: $window; border-color: $border; }
QProgressBar { border: 1px solid $border; border-radius: 4px; background: $base; text-align: center; }
QProgressBar::chunk { background: $accent; border-radius: 3px; }

QLabel[role="title"] { font-size: ${name_points}pt; font-weight: 600; }
QLabel[role="program"] { font-size: ${program_points}pt; font-weight: 600; }
QPushButton[role="link"] { background: transparent; color: $accent; border: 1px solid transparent; padding: 2px 0;
    min-width: 0; min-height: 18px; }
QPushButton[role="link"]#alike, QFrame[role="answer"] QPushButton[role="link"] { padding: 0; min-height: 0; }
QPushButton[role="link"]:hover { text-decoration: underline; }
QPushButton[role="link"]:focus { border-color: $accent; }
QPushButton[role="link"][tone="good"] { color: $good; }
QPushButton[role="link"][tone="warning"] { color: $warning; }
QPushButton[role="link"][tone="bad"] { color: $bad; }
QPushButton[role="link"][tone="muted"], QPushButton[role="link"]:disabled { color: $muted; }
QPushButton[role="fold"] { background: transparent; border: 1px solid transparent; border-radius: 0; padding: 6px 11px;
    text-align: left; }
QPushButton[role="fold"]:hover { background: $blue_band; }
QPushButton[role="fold"]:focus { border-color: $accent; }
QPushButton[role="main"]:focus { border-color: $text; }
QPushButton[role~="source"] { background: transparent; color: $muted; border: 1px solid transparent;
    border-radius: 7px; padding: 0 6px; font-size: ${tag_points}pt; }
QPushButton[role~="source"][tone="warning"] { background: $amber_band; color: $warning; }
QPushButton[role="source link"]:hover, QPushButton[role="source link"]:focus { border-color: $accent; }
QFrame[role="strip"] { background: $blue_band; border: none; border-bottom: 1px solid $border; }
QFrame[role="column"] { background: $blue_band; border: none; border-right: 1px solid $border; }
QLabel[role="lead"] { font-size: ${clock_points}pt; }
QFrame[role="following"] { background: #0b5d5b; border: none; }
QFrame[role="following"][practice="true"] { background: #5c3a9e; }
QFrame[role="following"] QLabel, QFrame[role="following"] QLabel[role="new"] { color: #ffffff; border-color: #ffffff; }
QFrame[role="following"] QPushButton { background: transparent; color: #ffffff; border-color: transparent;
    padding: 2px 8px; min-height: 0; }
QFrame[role="following"] QPushButton:hover, QFrame[role="following"] QPushButton:focus { border-color: #ffffff; }
QFrame[role="strip"] QPushButton, QPushButton[role="side"] { padding: 3px 14px; min-height: 0; }
QPushButton[role="split left"] { border-top-right-radius: 0; border-bottom-right-radius: 0; }
QPushButton[role="split right"] { border-top-left-radius: 0; border-bottom-left-radius: 0; padding: 6px; min-width: 0; }
QPushButton[role="beside links"] { padding: 2px 14px; min-height: 18px; }
QLabel[role="strong"] { font-weight: 600; }
QLabel[role="new"] { color: $accent; font-size: ${tag_points}pt; font-weight: 600; border: 1px solid $accent;
    border-radius: 4px; padding: 0 3px; }
QLabel[role="small"] { color: $muted; font-size: ${tag_points}pt; }
QLabel[role="heading"] { font-size: ${clock_points}pt; font-weight: 600; }
QLabel[role="section"] { font-weight: 600; }
QLabel[role="group"] { color: $muted; font-weight: 600; }
QLabel[role="figure"], QLabel[role="headline"] { font-size: ${figure_points}pt; font-weight: 600; }
QLabel[role="clock"] { font-size: ${clock_points}pt; font-weight: 600; padding: 0 6px; }
QLabel[role="reason"] { color: $muted; }
QWidget[role="common reason"] { background: $blue_band; border-radius: 4px; }
QWidget[role="common reason"] QLabel { color: $text; }
QLabel[tone="text"] { color: $text; }
QLabel[tone="muted"] { color: $muted; }
QLabel[tone="good"] { color: $good; }
QLabel[tone="warning"] { color: $warning; }
QLabel[tone="bad"] { color: $bad; }
QFrame[role="aside"] { background: $base; border: none; border-left: 1px solid $border; }
QFrame[role="bottom row"] { border: none; border-top: 1px solid $border; }
QToolButton[role="section"], QToolButton[role="section"]:checked { background: transparent; color: $accent;
    border-color: transparent; padding: 3px 4px 3px 0; }
QToolButton[role="section"]:hover, QToolButton[role="section"]:focus { border-color: $accent; }
QFrame[role="tile"] { background: $card; border: 1px solid $border; border-radius: 6px; }
QFrame[role="card"] { background: $base; border: 1px solid $border; border-radius: 6px; }
QFrame[role="notice"] { background: $raised; border: 1px solid $border; border-left: 4px solid $warning;
    border-radius: 5px; }
QFrame[role="notice"][tone="good"] { border-left-color: $good; }
QFrame[role="notice"][tone="muted"] { border-left-color: $muted; }
QFrame[role="notice"][tone="bad"] { border-left-color: $bad; }
QFrame[role="notice"][tone="accent"] { border-left-color: $accent; }
QFrame[role="answer"] { background: $blue_band; border: none; border-radius: 8px; }
QFrame[role="answer"][unknown="true"] { background: $window; border: 1px solid $border; }
QFrame[role="answer"][tone="good"] { background: $green_band; }
QFrame[role="answer"][tone="warning"] { background: $amber_band; }
QFrame[role="answer"][tone="bad"] { background: $red_band; }
QFrame[role="status line"] { background: $card; border: 1px solid $border; border-radius: 6px; }
QFrame[role="status line"][tone="accent"] { background: $blue_band; border-color: $accent; }
QFrame[role="status line"][tone="good"] { background: $green_band; border-color: $good; }
QFrame[role="status line"][tone="warning"] { background: $amber_band; border-color: $warning; }
QFrame[role="status line"][tone="bad"] { background: $red_band; border-color: $bad; }
QFrame[role="status line"] QPushButton[role="main"] { padding: 2px 15px; min-height: 0; min-width: 0; }
QFrame[role="status line"] QToolButton { padding: 2px 4px; }
QFrame[role="status details"] { background: $base; border: 1px solid $field_edge; border-radius: 0; }
QToolButton[role="command"] { background: $raised; border: 1px solid $border; padding: 6px 3px 6px 11px; }
QToolButton[role="command"][opens="true"] { padding: 6px 11px 6px 8px; }
QToolButton[role="command"][drops="true"] { padding: 3px 26px 3px 9px; }
QToolButton[role="command"][drops="true"]::menu-indicator { image: url($arrow); width: 12px; height: 12px;
    subcontrol-origin: padding; subcontrol-position: center right; right: 8px; }
QToolButton[role="command"]:hover, QToolButton[role="command"]:focus { border-color: $accent; }
QToolButton[role="command"]:disabled { color: $muted; background: $window; }
QWidget[role="time row"] { border-top: 1px solid $border; }
QScrollArea { border: none; background: transparent; }
QSlider:horizontal { min-height: 22px; }
QSlider::groove:horizontal { height: 6px; background: $border; border-radius: 3px; }
QSlider::sub-page:horizontal { background: $accent; border-radius: 3px; }
QSlider::handle:horizontal { width: 16px; margin: -7px 0; background: $base; border: 2px solid $accent;
    border-radius: 10px; }
QSlider::handle:horizontal:hover { background: $selected; }
QSlider::handle:horizontal:focus { background: $accent; }
QSlider::sub-page:horizontal:disabled { background: $field_edge; }
QSlider::handle:horizontal:disabled { background: $window; border-color: $field_edge; }
""")


_CONTRAST = Template("""
QPushButton:disabled, QToolButton:disabled { color: $muted; border: 1px dashed $border; }
QSlider::groove:horizontal { height: 4px; background: $border; }
QSlider::handle:horizontal { width: 12px; margin: -6px 0; background: $text; border: 1px solid $text; }
QSlider::handle:horizontal:disabled { background: $window; }
QSlider::handle:horizontal:focus { background: $accent; border-color: $accent; }
QLineEdit:disabled, QComboBox:disabled, QAbstractSpinBox:disabled { border: 1px dashed $border; }
QFrame[role="answer"] { border: 1px solid $border; }
""")
"""Extra rules for high contrast, where shades of gray aren't available."""


_BODY_POINTS = 9.0
"""The system font size on which the larger sizes are based."""
_SIZES = {"program_points": 18, "name_points": 12, "figure_points": 11, "clock_points": 10, "tag_points": 8}
HEADLINE_SCALE = _SIZES["figure_points"] / _BODY_POINTS
"""How much larger than ordinary text the headline of an answer is."""


@dataclass(frozen=True)
class Colors:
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

    def of(self, tone: Tone) -> str:
        """Return the color of a tone."""
        color: str = getattr(self, tone.value)
        return color


LIGHT = Colors(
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
DARK = Colors(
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
CONTRAST = Colors(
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

_SCHEMES = {scheme.name: scheme for scheme in (LIGHT, DARK, CONTRAST)}


class Theme(QObject):
    """Applies the selected scheme to the application and signals when it changes."""

    changed = Signal(object)
    """Emitted with the new `Colors`."""

    def __init__(self, application: QApplication) -> None:
        super().__init__(application)
        self._application = application
        self.choice = "system"
        self.scheme = LIGHT
        self.text_percent = 100
        self._system_font = application.font()
        hints = application.styleHints()
        hints.colorSchemeChanged.connect(self._on_system_changed)
        hints.accessibility().contrastPreferenceChanged.connect(self._on_system_changed)

    def choose(self, choice: str) -> None:
        """Apply `system`, `light`, `dark` or `contrast`, and remember the choice."""
        remember("theme", choice)
        self.apply(choice)

    def apply_remembered(self) -> None:
        """Apply the last choice, or the system's scheme on the first start."""
        percent = remembered_number("text percent", 100)
        self._scale_font(round(percent) if percent in TEXT_PERCENTS else 100)
        self.apply(remembered_text("theme", "system"))

    def next_text_percent(self, steps: int) -> int:
        """Return the next larger (1) or smaller (-1) size of text, or the current one if there is none."""
        index = TEXT_PERCENTS.index(self.text_percent) + steps
        if 0 <= index < len(TEXT_PERCENTS):
            return TEXT_PERCENTS[index]
        return self.text_percent

    def choose_text_percent(self, percent: int) -> None:
        """Apply one of `TEXT_PERCENTS`, and remember it."""
        remember("text percent", percent)
        if percent != self.text_percent:
            self._scale_font(percent)
            self.apply(self.choice)

    def _scale_font(self, percent: int) -> None:
        if percent == self.text_percent:
            return
        self.text_percent = percent
        font = QFont(self._system_font)
        if percent != 100:
            font.setPointSizeF(QFontInfo(font).pointSizeF() * percent / 100)
        self._application.setFont(font)

    def apply(self, choice: str) -> None:
        """Apply a scheme without remembering it. An unknown choice counts as `system`."""
        self.choice = choice if choice in CHOICES else "system"
        # Title bars and native dialogs follow this if the desktop allows it.
        self._application.styleHints().setColorScheme(_SYSTEM_SCHEMES[self.choice])
        scheme = _SCHEMES.get(self.choice) or _system_scheme()
        self.scheme = scheme
        _current[0] = scheme
        self._application.setPalette(palette(scheme))
        sheet = style_sheet(scheme, QFontInfo(self._application.font()).pointSizeF())
        if sheet != self._application.styleSheet():
            # Replacing a style sheet directly would reapply it to each widget once per ancestor.
            self._application.setStyleSheet("")
            self._application.setStyleSheet(sheet)
        self.changed.emit(scheme)

    def _on_system_changed(self) -> None:
        if self.choice == "system":
            self.apply("system")


_current = [LIGHT]


def colors() -> Colors:
    """Return the current colors, for icons, graphs and delegates."""
    return _current[0]


def _system_scheme() -> Colors:
    hints = QGuiApplication.styleHints()
    if hints.accessibility().contrastPreference() is Qt.ContrastPreference.HighContrast:
        return CONTRAST
    return DARK if hints.colorScheme() is Qt.ColorScheme.Dark else LIGHT


def palette(scheme: Colors) -> QPalette:
    """Return the scheme as a Qt palette."""
    roles = QPalette.ColorRole
    result = QPalette(QColor(scheme.raised), QColor(scheme.window))
    for role, color in (
        (roles.Window, scheme.window),
        (roles.WindowText, scheme.text),
        (roles.Base, scheme.base),
        (roles.AlternateBase, scheme.alternate),
        (roles.Text, scheme.text),
        (roles.Button, scheme.raised),
        (roles.ButtonText, scheme.text),
        (roles.BrightText, scheme.bad),
        (roles.ToolTipBase, scheme.raised),
        (roles.ToolTipText, scheme.text),
        (roles.PlaceholderText, scheme.muted),
        (roles.Highlight, scheme.selected),
        (roles.HighlightedText, scheme.on_selected),
        (roles.Accent, scheme.accent),
        (roles.Link, scheme.accent),
        (roles.LinkVisited, scheme.accent),
        (roles.Mid, scheme.border),
        (roles.Midlight, scheme.border),
    ):
        result.setColor(role, QColor(color))
    for role in (roles.WindowText, roles.Text, roles.ButtonText):
        result.setColor(QPalette.ColorGroup.Disabled, role, disabled_color(scheme))
    return result


def disabled_color(scheme: Colors) -> QColor:
    """Return the color of disabled text and icons, which lies between those of text and background."""
    text = QColor(scheme.text)
    background = QColor(scheme.base)
    share = 0.45
    channels = (
        (text.red(), background.red()),
        (text.green(), background.green()),
        (text.blue(), background.blue()),
    )
    return QColor(*(round(share * front + (1 - share) * back) for front, back in channels))


def _quoted_icon(name: str) -> str:
    """Return the path of an icon for `url()`. Without quotes, an apostrophe in it spoils the whole sheet."""
    path = shipped_file(f"icons/{name}.svg").as_posix()
    escaped = path.replace("\\", "\\\\").replace('"', '\\"')
    return f'"{escaped}"'


def style_sheet(scheme: Colors, body_points: float = _BODY_POINTS) -> str:
    """Return the style sheet in the scheme's colors. Larger fonts scale with the system font."""
    shade = "light" if scheme.is_dark else "dark"
    arrow = _quoted_icon(f"arrow-{shade}")
    arrow_up = _quoted_icon(f"arrow-up-{shade}")
    tick = _quoted_icon(f"tick-on-{shade}")
    dash = _quoted_icon(f"dash-on-{shade}")
    sizes = {name: f"{points * body_points / _BODY_POINTS:.1f}" for name, points in _SIZES.items()}
    card = scheme.window if scheme.is_dark else scheme.base
    list_margins = "{1}px {2}px {3}px {0}px".format(*LIST_MARGINS)
    images = {"arrow": arrow, "arrow_up": arrow_up, "tick": tick, "dash": dash}
    images |= {"arrow_off": _quoted_icon("arrow-off"), "arrow_up_off": _quoted_icon("arrow-up-off")}
    sheet = _SHEET.substitute(vars(scheme), card=card, list_margins=list_margins, **images, **sizes)
    if scheme.name == "contrast":
        return sheet + _CONTRAST.substitute(vars(scheme))
    return sheet


def text_scale(widget: QWidget) -> float:
    """Return how much larger a widget's text is than the one that sizes in pixels were designed for; at least 1."""
    return max(1.0, widget.font().pointSizeF() / _BODY_POINTS)


def set_tone(widget: QWidget, tone: Tone | None) -> None:
    """Set a widget's tone, or remove it."""
    _set_style_property(widget, "tone", tone_property(tone))


def tone_property(tone: Tone | None) -> str:
    """Return a tone as the style sheet spells it. Qt would store an enum without complaint, and match no rule."""
    return "" if tone is None else tone.value


def set_role(widget: QWidget, role: str) -> None:
    """Set a label's role: `section`, `strong`, or none."""
    _set_style_property(widget, "role", role)


def _set_style_property(widget: QWidget, name: str, value: str) -> None:
    if widget.property(name) == value:
        return
    widget.setProperty(name, value)
    widget.style().unpolish(widget)
    widget.style().polish(widget)
