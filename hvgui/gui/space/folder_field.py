"""The field for the folder of new files on a node's own drive."""

from collections.abc import Callable
from typing import Unpack

from PySide6.QtWidgets import QLineEdit

from hvgui.cluster.rules.storage.new_files import has_placeholder
from hvgui.gui.space.volume_chooser import VolumeChooser
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import Field, FieldOptions
from hvgui.requests.checks.storage.folder_checks import BAD_FOLDER


class FolderField(Field[str]):
    """A field for a folder, which shows the default while it's empty.

    It's hidden and has no value while the files go to shared storage.
    """

    def __init__(
        self,
        name: str,
        caption: str,
        chooser: VolumeChooser,
        default: Callable[[], str | None],
        **details: Unpack[FieldOptions],
    ) -> None:
        """`default` returns the folder that is used if none is entered. None: the place isn't a node's own drive."""
        line = QLineEdit()
        details["shown"] = lambda: default() is not None
        details["codes"] = (BAD_FOLDER,)
        super().__init__(
            name, caption, line, (lambda: line.text().strip(' "'), line.setText), (line.textChanged,), **details
        )
        self._line = line
        self._default = default
        self._chooser = chooser
        line.textChanged.connect(chooser.follow_folder)
        chooser.chosen_changed.connect(self._follow_drive)

    def _follow_drive(self) -> None:
        if self._chooser.has_left_folder:
            self._line.clear()

    @property
    def entered(self) -> str:
        """The folder for a request."""
        if self._default() is None:
            return ""
        return self.value or self._folder_of_drive

    @property
    def _folder_of_drive(self) -> str:
        return self._chooser.chosen_option.folder if self._chooser.options else ""

    def refresh(self) -> None:
        """Refresh the field, and follow the default, which depends on the node."""
        super().refresh()
        default = self._folder_of_drive or self._default() or ""
        if has_placeholder(default):
            default = tr("Not known. Enter a folder.")
        elif default.endswith(":"):
            default += "\\"
        self._line.setPlaceholderText(default)


def own_folder_tip() -> str:
    """Return the tooltip of a field whose folder is for any number of VMs."""
    return tr("A folder on a drive of the node. Each VM gets a folder of its own in it.")
