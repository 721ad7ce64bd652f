"""Readable colors, icons tinted to match the theme, settings that tolerate a wrong type, and translatable text."""

import shutil
from pathlib import Path

import pytest
from PySide6.QtCore import QCoreApplication, QTranslator
from PySide6.QtGui import QColor, QImage
from PySide6.QtWidgets import QApplication, QCheckBox
from pytestqt.qtbot import QtBot

from hvgui.cluster.results.rating import Rating
from hvgui.gui.style import theme as themes
from hvgui.gui.style.icons import forget_icons, icon
from hvgui.gui.style.settings import (
    recent_files,
    remember,
    remember_file,
    remembered_bytes,
    remembered_flag,
    remembered_list,
    remembered_number,
    remembered_text,
)
from hvgui.gui.style.theme import CONTRAST, DARK, LIGHT, Colors, Theme
from hvgui.gui.style.translate import counted, tr
from hvgui.shipped import shipped_file


def _luminance(colour: str) -> float:
    """Relative luminance of WCAG 2.1."""
    parts = [QColor(colour).redF(), QColor(colour).greenF(), QColor(colour).blueF()]
    linear = [part / 12.92 if part <= 0.03928 else ((part + 0.055) / 1.055) ** 2.4 for part in parts]
    return 0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2]


def _contrast(one: str, other: str) -> float:
    low, high = sorted((_luminance(one), _luminance(other)))
    return (high + 0.05) / (low + 0.05)


@pytest.mark.parametrize("scheme", [LIGHT, DARK, CONTRAST], ids=lambda scheme: scheme.name)
def test_all_text_has_enough_contrast(scheme: Colors) -> None:
    """WCAG requires 4.5 to 1, and 7 to 1 in high contrast."""
    least = 7.0 if scheme is CONTRAST else 4.5
    for ground in (scheme.window, scheme.base, scheme.alternate, scheme.raised):
        for text in (scheme.text, scheme.muted, scheme.accent, scheme.good, scheme.warning, scheme.bad):
            assert _contrast(text, ground) >= least, (text, ground)
    for band in (scheme.blue_band, scheme.green_band, scheme.amber_band, scheme.red_band):
        assert _contrast(scheme.text, band) >= 7.0
    assert _contrast(scheme.field_edge, scheme.base) >= 3.0
    assert _contrast(scheme.on_selected, scheme.selected) >= least
    assert _contrast(scheme.on_accent, scheme.accent) >= 4.5


def test_icons_take_the_colours_of_the_scheme(qapp: QApplication) -> None:
    theme = Theme(qapp)
    for scheme in (LIGHT, DARK):
        theme.apply(scheme.name)
        forget_icons()
        picture = icon("filled-circle", Rating.GOOD).pixmap(24, 24).toImage()
        assert picture.pixelColor(12, 12).name() == scheme.good
    theme.apply("light")
    forget_icons()
    with pytest.raises(FileNotFoundError, match="no-such-icon"):
        icon("no-such-icon")


def test_invalid_scheme_falls_back_to_the_system_scheme(qapp: QApplication) -> None:
    theme = Theme(qapp)
    theme.apply("purple")
    assert theme.choice == "system"


def test_settings_keep_their_types() -> None:
    remember("flag", True)
    remember("number", 12.5)
    remember("words", ["a"])
    assert remembered_flag("flag") is True
    assert remembered_number("number") == 12.5
    assert remembered_list("words") == ["a"]
    assert remembered_text("missing", "default") == "default"
    assert remembered_bytes("missing").isEmpty()
    remember("words", [])
    assert remembered_list("words") == []


def test_recent_files_are_limited_to_eight_newest_first() -> None:
    for number in range(12):
        remember_file(f"/labs/{number}.hvlab")
    remember_file("/labs/9.hvlab")
    assert recent_files()[:3] == ["/labs/9.hvlab", "/labs/11.hvlab", "/labs/10.hvlab"]
    assert len(recent_files()) == 8


class _Dutch(QTranslator):
    def translate(self, context: str, text: str, disambiguation: str | None = None, n: int = -1) -> str:  # type: ignore[override]
        words = {"{count} VM running": "{count} VM draait", "{count} VMs running": "{count} VM's draaien"}
        return words.get(text, "") if context == "hvgui" else ""


def test_translation_can_be_installed(qapp: QApplication) -> None:
    dutch = _Dutch()
    QCoreApplication.installTranslator(dutch)
    assert counted(1, "{count} VM running", "{count} VMs running") == "1 VM draait"
    assert counted(25, "{count} VM running", "{count} VMs running") == "25 VM's draaien"
    QCoreApplication.removeTranslator(dutch)
    assert tr("{name} is off", name="WEB1") == "WEB1 is off"


@pytest.mark.parametrize("folder", ["Program Files (x86)", "O'Brien", "Jürgen 文件; {new}"])
def test_icons_of_the_style_sheet_are_found_wherever_hvgui_is_installed(
    qtbot: QtBot, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, folder: str
) -> None:
    def checked_box() -> QImage:
        box = QCheckBox(checked=True)
        qtbot.addWidget(box)
        box.setStyleSheet(themes.style_sheet(LIGHT))
        return box.grab().toImage()

    usual = checked_box()
    shutil.copytree(shipped_file("icons"), tmp_path / folder / "icons")
    monkeypatch.setattr(themes, "shipped_file", lambda name: tmp_path / folder / name)
    assert checked_box() == usual
