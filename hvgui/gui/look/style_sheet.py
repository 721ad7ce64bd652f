"""Spacing, lines and corners, as a style sheet over Fusion. No rules for items of views: they slow down painting."""

from __future__ import annotations

from string import Template
from typing import TYPE_CHECKING

from hvgui.shipped import shipped_file

if TYPE_CHECKING:
    from hvgui.gui.look.theme import Colours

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
QDialog QTreeView, QDialog QListView { border: 1px solid $border; border-radius: 5px; }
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
QHeaderView::section:hover { background: $selected; color: $on_selected; }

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
QLineEdit:disabled, QComboBox:disabled, QAbstractSpinBox:disabled { background: $window; border-color: $border;
    color: $muted; }
QPlainTextEdit[role="field"] { background: $base; border: 1px solid $field_edge; border-radius: 5px; padding: 2px 4px; }
QPlainTextEdit[role="field"]:focus { border-color: $accent; }
QPlainTextEdit[role="field"]:disabled { background: $window; border-color: $border; color: $muted; }
QCheckBox:disabled, QRadioButton:disabled, QLabel:disabled { color: $muted; }
QPushButton { background: $raised; border: 1px solid $border; border-radius: 5px; padding: 6px 14px; }
QPushButton:hover { border-color: $accent; }
QPushButton:focus { border-color: $accent; }
QPushButton:pressed, QPushButton:checked { background: $selected; color: $on_selected; border-color: $accent; }
QPushButton:default, QPushButton[role="main"] { background: $accent; color: $on_accent; border-color: $accent;
    font-weight: 600; }
QPushButton[role="find"] { background: $base; color: $muted; border-color: $field_edge; text-align: left;
    padding: 4px 10px; }
QComboBox { padding-right: 2px; }
QComboBox::drop-down { subcontrol-origin: padding; subcontrol-position: center right; width: 20px; border: none; }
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
QTreeView[role="ticks"]::indicator, QListView[role="ticks"]::indicator { width: 12px; height: 12px; background: $base;
    border: 1px solid $muted; border-radius: 3px; }
QTreeView[role="ticks"]::indicator:checked, QListView[role="ticks"]::indicator:checked { background: $accent;
    border-color: $accent; image: url($tick); }
QTreeView[role="ticks"]::indicator:indeterminate, QListView[role="ticks"]::indicator:indeterminate {
    background: $muted; border-color: $muted; image: url($dash); }
QComboBox::down-arrow { image: url($arrow); width: 12px; height: 12px; }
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
QPushButton[role="link"]:hover { text-decoration: underline; }
QPushButton[role="link"]:focus { border-color: $accent; }
QFrame[role="strip"] { background: $blue_band; border: none; border-bottom: 1px solid $border; }
QFrame[role="strip"] QPushButton, QPushButton[role="side"] { padding: 3px 14px; min-height: 0; }
QLabel[role="strong"] { font-weight: 600; }
QLabel[role="muted"] { color: $muted; }
QLabel[role="section"] { font-weight: 600; }
QLabel[role="group"] { color: $muted; font-weight: 600; }
QLabel[role="figure"] { font-size: ${figure_points}pt; font-weight: 600; }
QLabel[role="clock"] { font-size: ${clock_points}pt; font-weight: 600; padding: 0 6px; }
QLabel[role="reason"] { color: $muted; }
QWidget[role="common reason"] { background: $blue_band; border-radius: 4px; }
QWidget[role="common reason"] QLabel { color: $text; }
QLabel[tone="muted"] { color: $muted; }
QLabel[tone="good"] { color: $good; }
QLabel[tone="warning"] { color: $warning; }
QLabel[tone="bad"] { color: $bad; }
QFrame[role="aside"] { background: $base; border: none; border-left: 1px solid $border; }
QFrame[role="bottom row"] { border: none; border-top: 1px solid $border; }
QToolButton[role="section"], QToolButton[role="section"]:checked { background: transparent; color: $accent;
    border-color: transparent; padding: 3px 4px 3px 0; }
QToolButton[role="section"]:hover, QToolButton[role="section"]:focus { border-color: $accent; }
QFrame[role="tile"] { background: $base; border: 1px solid $border; border-radius: 6px; }
QFrame[role="card"] { background: $base; border: 1px solid $border; border-radius: 6px; }
QFrame[role="notice"] { background: $raised; border: 1px solid $border; border-left: 4px solid $warning;
    border-radius: 5px; }
QFrame[role="notice"][tone="bad"] { border-left-color: $bad; }
QFrame[role="notice"][tone="info"] { border-left-color: $accent; }
QFrame[role="band"] { background: $raised; border: 1px solid $warning; border-left: 6px solid $warning;
    border-radius: 5px; }
QFrame[role="band"][tone="warning"] QLabel { font-weight: 600; }
QFrame[role="band"][tone="bad"] { border-color: $bad; }
QFrame[role="band"][tone="accent"] { border-color: $accent; }
QFrame[role="band"][tone="good"] { border-color: $good; }
QFrame[role="band"][tone="muted"] { border-color: $muted; }
QFrame[role="object band"] { background: $blue_band; border: 1px solid $accent; border-radius: 6px; }
QFrame[role="object band"][tone="good"] { background: $green_band; border-color: $good; }
QFrame[role="object band"][tone="warning"] { background: $amber_band; border-color: $warning; }
QFrame[role="object band"][tone="bad"] { background: $red_band; border-color: $bad; }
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
""")
"""Extra rules for high contrast, where shades of gray aren't available."""


_BODY_POINTS = 9.0
"""The system font size on which the larger sizes are based."""
_SIZES = {"program_points": 18, "name_points": 12, "figure_points": 11, "clock_points": 10}


def style_sheet(colours: Colours, body_points: float = _BODY_POINTS) -> str:
    """Return the style sheet in the scheme's colors. Larger fonts scale with the system font."""
    arrow = shipped_file(f"icons/arrow-{'light' if colours.is_dark else 'dark'}.svg").as_posix()
    arrow_up = shipped_file(f"icons/arrow-up-{'light' if colours.is_dark else 'dark'}.svg").as_posix()
    tick = shipped_file(f"icons/tick-on-{'light' if colours.is_dark else 'dark'}.svg").as_posix()
    sizes = {name: f"{points * body_points / _BODY_POINTS:.1f}" for name, points in _SIZES.items()}
    dash = shipped_file(f"icons/dash-on-{'light' if colours.is_dark else 'dark'}.svg").as_posix()
    sheet = _SHEET.substitute(vars(colours), arrow=arrow, arrow_up=arrow_up, tick=tick, dash=dash, **sizes)
    return sheet + _CONTRAST.substitute(vars(colours)) if colours.name == "contrast" else sheet
