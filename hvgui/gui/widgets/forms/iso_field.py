"""The button Browse beside a field for the path of an ISO file."""

from pathlib import PureWindowsPath
from typing import TYPE_CHECKING

from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import push_button
from hvgui.gui.widgets.file_dialogs import ask_file
from hvgui.gui.widgets.forms.fields import Field

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


def offer_browsing_for_iso(field: Field[str], bridge: Bridge) -> None:
    """Add the button if this computer is followed. Its paths mean nothing to a lab, or to another host."""
    if not bridge.is_this_computer:
        return

    def enter(path: str) -> None:
        field.value = str(PureWindowsPath(path))  # Qt's paths have forward slashes.

    def browse() -> None:
        ask_file(field, tr("Select an image file"), (tr("Image files (*.iso)"),), enter, name="image file")

    field.put_after(push_button(tr("&Browse..."), "browse for image", browse))
