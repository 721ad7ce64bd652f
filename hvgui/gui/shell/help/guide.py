"""The user guide: shows the pages of resources/guide with their pictures, and searches them."""

from __future__ import annotations

from pathlib import Path

from PySide6.QtCore import Qt, QTimer, QUrl
from PySide6.QtGui import (
    QDesktopServices,
    QImage,
    QKeySequence,
    QResizeEvent,
    QShortcut,
    QTextCharFormat,
    QTextCursor,
    QTextDocument,
)
from PySide6.QtWidgets import QDialog, QHBoxLayout, QLineEdit, QListWidget, QTextBrowser, QVBoxLayout, QWidget

from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.translate import tr
from hvgui.shipped import shipped_file

_SUFFIX = ".md"
_MARGIN = 24
_LIST_FRAME = 24
"""Space for the scroll bar and the frame beside the titles."""
_AGAIN_MS = 30


class GuidePage(QTextBrowser):
    """A page whose pictures never exceed its width."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._path: Path | None = None
        self._heading = ""
        self._again = QTimer(self)
        self._again.setObjectName("guide page")
        self._again.setSingleShot(True)
        self._again.setInterval(_AGAIN_MS)
        self._again.timeout.connect(self._read_again)
        # A scroll bar that appears and disappears would change the width, and with it the pictures.
        self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOn)

    def read(self, path: Path) -> None:
        """Show a page."""
        self._path, self._heading = path, ""
        # Otherwise the page would start with the character format at the cursor of the previous page.
        self.clear()
        self.setCurrentCharFormat(QTextCharFormat())
        self.setMarkdown(path.read_text(encoding="utf-8"))

    def go_to(self, heading: str) -> None:
        """Scroll to a heading, or to the top if the page doesn't have it."""
        block = self.document().begin()
        while block.isValid() and not (block.blockFormat().headingLevel() and block.text() == heading):
            block = block.next()
        top = self.document().documentLayout().blockBoundingRect(block).top() if block.isValid() else 0
        # The scroll bar knows its range only when all of the page has been laid out.
        self.document().documentLayout().blockBoundingRect(self.document().lastBlock())
        self.verticalScrollBar().setValue(round(top))
        self._heading = heading if self._again.isActive() else ""

    def loadResource(self, kind: int, name: QUrl | str) -> object:
        if kind != QTextDocument.ResourceType.ImageResource.value or self._path is None:
            return super().loadResource(kind, name)
        image = QImage(str(self._path.parent / (name if isinstance(name, str) else name.path())))
        room = max(1, round((self.viewport().width() - _MARGIN) * self.devicePixelRatioF()))
        if image.width() > room:
            image = image.scaledToWidth(room, Qt.TransformationMode.SmoothTransformation)
        image.setDevicePixelRatio(self.devicePixelRatioF())
        return image

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Rescale the pictures after a short delay, because the page may be in the middle of a layout."""
        super().resizeEvent(event)
        if event.oldSize().width() != event.size().width() and self._path is not None:
            self._again.start()

    def _read_again(self) -> None:
        """Show the page again at the same position."""
        bar = self.verticalScrollBar()
        share, heading = bar.value() / max(1, bar.maximum()), self._heading
        if self._path is not None:
            self.read(self._path)
        bar.setValue(round(share * bar.maximum()))
        if heading:
            self.go_to(heading)


def _match(page: str, words: list[str]) -> tuple[int, float]:
    """Return how well a page matches a search, or 0 if it lacks one of the words.

    Matches in the title count most, then those in a heading, then the frequency of the words relative to the page's
    length.
    """
    if not all(word in page for word in words):
        return 0, 0.0
    title, *lines = page.splitlines()
    in_heading = any(line.startswith("#") and all(word in line for word in words) for line in lines)
    level = 3 if all(word in title for word in words) else 2 if in_heading else 1
    return level, sum(page.count(word) for word in words) / len(page)


class GuideWindow(QDialog):
    """Lists the pages at the left and shows the selected one."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("guide")
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self.setWindowFlag(Qt.WindowType.WindowMaximizeButtonHint)
        self.setWindowTitle(tr("User guide"))
        self._pages = guide_pages()
        self._list = QListWidget(self)
        self._list.setObjectName("guide pages")
        self._list.setAccessibleName(tr("Pages"))
        self._list.addItems([title for _, title in self._pages])
        self._list.setFixedWidth(self._list.sizeHintForColumn(0) + _LIST_FRAME)
        self._search = QLineEdit(self)
        self._search.setObjectName("guide search")
        self._search.setPlaceholderText(tr("Search the guide"))
        self._search.setAccessibleName(tr("Search the guide"))
        self._search.setClearButtonEnabled(True)
        self._text = GuidePage(self)
        self._text.setObjectName("guide text")
        self._text.setAccessibleName(tr("Page"))
        self._text.setOpenLinks(False)
        left = QVBoxLayout()
        left.addWidget(self._search)
        left.addWidget(self._list, 1)
        row = QHBoxLayout(self)
        row.addLayout(left)
        row.addWidget(self._text, 1)
        self._list.currentRowChanged.connect(self._show_page)
        self._search.textChanged.connect(self._filter)
        self._search.returnPressed.connect(self._find_next)
        self._text.anchorClicked.connect(self._follow)
        QShortcut(QKeySequence.StandardKey.Find, self, self._search.setFocus)
        self.resize(1080, 720)
        fit_on_screen(self)
        self._list.setCurrentRow(0)

    def read(self, topic: str) -> None:
        """Show `page` or `page#heading`, or keep the current page."""
        page, _, heading = topic.partition("#")
        for row, (path, _) in enumerate(self._pages):
            if path.stem == page:
                self._search.clear()
                self._list.setCurrentRow(row)
                self._text.go_to(heading)

    def _show_page(self, row: int) -> None:
        if row >= 0:
            self._text.read(self._pages[row][0])
            self._find_next()

    def _filter(self, text: str) -> None:
        """Show only the pages that contain all the words, and open the best match."""
        words = text.casefold().split()
        found = [_match(path.read_text(encoding="utf-8").casefold(), words) for path, _ in self._pages]
        for row, (level, _) in enumerate(found):
            self._list.item(row).setHidden(level == 0)
        if words and max(found)[0] > 0:
            self._list.setCurrentRow(found.index(max(found)))
        # Typing searches from the beginning. Enter finds the next match.
        self._text.moveCursor(QTextCursor.MoveOperation.Start)
        self._find_next()

    def _find_next(self) -> None:
        """Select the next occurrence of the search phrase, or of its first word if the phrase isn't found."""
        typed = self._search.text().strip()
        for wanted in dict.fromkeys((typed, *typed.split()[:1])):
            if self._text.find(wanted):
                return
            self._text.moveCursor(QTextCursor.MoveOperation.Start)
            if self._text.find(wanted):
                return

    def _follow(self, url: QUrl) -> None:
        """Open a guide page or another bundled text, or open a website in the system's browser."""
        if url.isRelative() and url.fileName().endswith(_SUFFIX):
            path = (self._pages[max(0, self._list.currentRow())][0].parent / url.path()).resolve()
            if any(path == page.resolve() for page, _ in self._pages):
                self.read(path.stem)
            elif path.is_file():
                self._text.read(path)
        elif url.scheme() in ("http", "https"):
            QDesktopServices.openUrl(url)


def guide_pages() -> list[tuple[Path, str]]:
    """Return the file and title of each page in reading order. The title is the first line."""
    files = sorted(shipped_file("guide").glob(f"*{_SUFFIX}"))
    return [(path, path.read_text(encoding="utf-8").partition("\n")[0].removeprefix("# ")) for path in files]
