"""Qt draws without a screen on every system."""

from hvgui.cli.window import draw_off_screen


def test_font_folder_is_set_on_windows() -> None:
    variables = {"SYSTEMROOT": "D:\\Windows"}
    draw_off_screen(variables, "win32")
    assert variables["QT_QPA_PLATFORM"] == "offscreen"
    assert variables["QT_QPA_FONTDIR"] == "D:\\Windows\\Fonts"


def test_configured_font_folder_is_kept() -> None:
    variables = {"QT_QPA_FONTDIR": "E:\\fonts"}
    draw_off_screen(variables, "win32")
    assert variables["QT_QPA_FONTDIR"] == "E:\\fonts"


def test_other_systems_need_no_font_folder() -> None:
    variables: dict[str, str] = {}
    draw_off_screen(variables, "linux")
    assert variables == {"QT_QPA_PLATFORM": "offscreen"}
