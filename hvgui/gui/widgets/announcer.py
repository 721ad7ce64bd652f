"""Has screen readers speak news, and a new answer once, and not with each frame in which its figures change."""

import re

from PySide6 import QtGui
from PySide6.QtCore import QTimer
from PySide6.QtWidgets import QWidget

from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.style.translate import counted

SETTLE_MS = 700
"""An answer that lasts less long, such as one between two keys, isn't spoken."""
_GATHER_MS = 200
_MAX_SPOKEN_NEWS = 3
_QUANTITIES = re.compile(r"(?<![\w-])(?:\d[\d.,:]*(?:\s(?:%|[kKMGTP]?B(?:/s)?|ms|s|min|h|d)(?!\w))?\s?)+")
"""Such as `1 min 05 s`. A number in a name is none."""


def is_screen_reader_on() -> bool:
    """Return whether a program listens to what is announced."""
    return QtGui.QAccessible.isActive()


def announce(widget: QWidget, text: str) -> None:
    """Have a text spoken once the screen reader has finished what it is saying."""
    QtGui.QAccessible.updateAccessibility(QtGui.QAccessibleAnnouncementEvent(widget, text))


class Announcer:
    """Speaks the answers of one widget. Without a screen reader, it does nothing."""

    def __init__(self, widget: QWidget) -> None:
        self._widget = widget
        self._timer: QTimer | None = None
        self._text = ""
        self._gist: object = None
        self._spoken_gist: object = None

    def follow(self, headline: str, kind: object, text: str) -> None:
        """Note what is shown. It's new if its `kind`, such as its rating, or more than the numbers of its headline is.

        `text` is all that is spoken.
        """
        if not is_screen_reader_on():
            return
        if self._timer is None:
            self._timer = timer("announce answer", self._widget, self._speak, SETTLE_MS)
        gist = (kind, _QUANTITIES.sub("", headline))
        has_changed = gist != self._gist
        self._gist = gist
        self._text = text
        if gist == self._spoken_gist:
            self._timer.stop()
        elif has_changed or not self._timer.isActive():
            self._timer.start()

    def expect_new_answer(self) -> None:
        """Speak the next answer even if only its numbers differ, because the user has asked something else."""
        self._gist = self._spoken_gist = None

    def _speak(self) -> None:
        # A job's dialog and the window behind it may have the same news.
        if self._widget.isVisible() and self._widget.isActiveWindow():
            self._spoken_gist = self._gist
            if self._text:
                announce(self._widget, self._text)


class NewsAnnouncer:
    """Speaks things that have happened, whichever window is active. Of many at once, it speaks the first few."""

    def __init__(self, widget: QWidget) -> None:
        self._widget = widget
        self._timer: QTimer | None = None
        self._unspoken: dict[str, None] = {}

    def add(self, text: str) -> None:
        """Have a text spoken, if a screen reader is listening."""
        if not text or not is_screen_reader_on():
            return
        if self._timer is None:
            self._timer = timer("announce news", self._widget, self._speak, _GATHER_MS)
        self._unspoken[text] = None
        if not self._timer.isActive():
            self._timer.start()

    def _speak(self) -> None:
        texts = list(self._unspoken)[:_MAX_SPOKEN_NEWS]
        if more := len(self._unspoken) - len(texts):
            texts.append(counted(more, "and {count} similar message", "and {count} similar messages"))
        self._unspoken = {}
        announce(self._widget, "\n".join(texts))
