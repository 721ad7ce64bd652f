"""Starts hvgui, hands it a lab as macOS does on a double-click, prints the window's new title, and closes it.

The only argument is the lab's path. This needs its own process, because the tests' QApplication isn't hvgui's.
"""

import sys

from PySide6.QtCore import QTimer, QUrl
from PySide6.QtGui import QFileOpenEvent

from hvgui.gui.shell.application import QtApplication, run_window
from hvgui.gui.shell.main_window import MainWindow


def main(lab_path: str) -> int:
    application = QtApplication(sys.argv[:1])

    def hand_over_lab() -> None:
        (window,) = (widget for widget in application.topLevelWidgets() if isinstance(widget, MainWindow))

        def report_and_close(title: str) -> None:
            # Closing the lab changes the title again.
            window.windowTitleChanged.disconnect(report_and_close)
            sys.stdout.write(f"{title}\n")
            QTimer.singleShot(0, window.close)

        window.windowTitleChanged.connect(report_and_close)
        application.sendEvent(application, QFileOpenEvent(QUrl.fromLocalFile(lab_path)))

    QTimer.singleShot(0, hand_over_lab)
    return run_window(None)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
