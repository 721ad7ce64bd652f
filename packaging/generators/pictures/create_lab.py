"""The picture of Create lab."""

from hvgui.gui.features.new_lab.create_lab.dialog import CreateLabDialog
from pictures.scene import Scene


class CreateLabScene(Scene):
    """The dialog with its defaults."""

    PICTURES = ("create-lab",)

    def play(self) -> None:
        """Take the picture."""
        self._app.window.show()
        dialog = self._open("file.create-lab", CreateLabDialog)
        dialog.resize(1130, 620)
        self._wait(lambda: dialog.preview is not None)
        self._settle(500)
        self._take("create-lab", dialog)
        dialog.close()
