"""A path is taken as Windows' users paste it."""

from hvgui.gui.widgets.forms.fields import path_text


def test_quotes_of_copy_as_path_are_ignored(qtbot) -> None:
    field = path_text("image", "Image")
    qtbot.addWidget(field.control)

    field.control.setText('"D:\\Setup discs\\server 2025.iso" ')

    assert field.value == "D:\\Setup discs\\server 2025.iso"
