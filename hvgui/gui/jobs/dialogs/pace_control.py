"""The one control for how fast a job runs in a lab: Skip ahead, with a menu for slow motion and for waits."""

from PySide6.QtCore import Qt
from PySide6.QtGui import QAction
from PySide6.QtWidgets import QMenu, QWidget

from hvgui.gui.jobs.backends.speed_up import is_speed_up_wanted
from hvgui.gui.style.icons import icon
from hvgui.gui.style.theme import set_role
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, push_button

_HEIGHT = 32


class PaceControl(QWidget):
    """A split button. Before the job runs, only its menu is there, and only if it has slow motion."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.skip = push_button("", "skip ahead", parent=self)
        self.menu = QMenu(self)
        self.menu.setToolTipsVisible(True)
        self.speed_up = self._add_choice(
            "Speed up &waits", "Runs the clock faster while little changes, unless you have selected a speed."
        )
        self.slow_motion = self._add_choice(
            "&Slow motion", "Slows down the simulation from shortly before the blackout until the VM runs again."
        )
        self.menu_button = push_button("", "pace menu", self._open_menu, self)
        self.menu_button.setIcon(icon("chevron-down"))
        self.menu_button.setLayoutDirection(Qt.LayoutDirection.RightToLeft)  # The arrow follows the text.
        self.menu_button.setAccessibleName(tr("Speed of the job"))
        self.menu_button.setToolTip(tr("Selects how fast the lab's clock runs during the job."))
        for button in (self.skip, self.menu_button):
            button.setMinimumHeight(_HEIGHT)
        self.setLayout(hbox(self.skip, self.menu_button, margins=0, spacing=0))
        self.slow_motion.toggled.connect(self.refresh)

    def _add_choice(self, text: str, tip: str) -> QAction:
        action = self.menu.addAction(tr(text))
        action.setCheckable(True)
        action.setToolTip(tr(tip))
        action.setVisible(False)
        return action

    def _open_menu(self) -> None:
        self.speed_up.setChecked(is_speed_up_wanted())  # Another dialog may have changed it.
        self.menu.popup(self.mapToGlobal(self.rect().bottomLeft()))

    def refresh(self) -> None:
        """Follow its button Skip ahead, and the choices that its menu has."""
        can_skip = not self.skip.isHidden()
        has_menu = self.slow_motion.isVisible() or (can_skip and self.speed_up.isVisible())
        text = ""
        if not can_skip:
            text = tr("Slow motion" if self.slow_motion.isChecked() else "&Speed")
        self.menu_button.setText(text)
        self.menu_button.setVisible(has_menu)
        set_role(self.skip, "split left" if has_menu else "")
        set_role(self.menu_button, "split right" if can_skip else "")
        self.setVisible(can_skip or has_menu)
