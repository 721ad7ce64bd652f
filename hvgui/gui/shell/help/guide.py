"""The user guide: shows the pages of resources/guide with their pictures, and searches them.

Each folder is a part of the guide, and its name is the part's title. The numbers of folders and files give the order.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

from PySide6.QtCore import QModelIndex, Qt, QTimer, QUrl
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
from PySide6.QtWidgets import (
    QDialog,
    QLineEdit,
    QTextBrowser,
    QTreeWidgetItem,
    QWidget,
)

from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, vbox
from hvgui.gui.widgets.forms.lists import tree_listing
from hvgui.shipped import shipped_file

_SUFFIX = ".md"
_MARGIN = 24
_LIST_FRAME = 24
"""Space for the scroll bar and the frame beside the titles."""
_AGAIN_MS = 30
_ABOVE_HEADING = 18


@dataclass(frozen=True)
class GuideEntry:
    """A page in the guide's table of contents."""

    path: Path
    name: str
    """The file's name without number and extension. F1 topics use it, so they don't depend on the order."""
    part: str
    title: str


def guide_pages() -> list[GuideEntry]:
    """Return the pages in reading order. A page's title is its first line."""
    pages = []
    for path in sorted(shipped_file("guide").glob(f"*/*{_SUFFIX}"), key=_position):
        part = path.parent.name.partition("-")[2].replace("-", " ").capitalize()
        title = path.read_text(encoding="utf-8").partition("\n")[0].removeprefix("# ")
        pages.append(GuideEntry(path.resolve(), path.stem.partition("-")[2], part, title))
    return pages


def _position(path: Path) -> tuple[int, int]:
    return int(path.parent.name.partition("-")[0]), int(path.name.partition("-")[0])


def anchor_of(heading: str) -> str:
    """Return the name that links use for a heading, as on GitHub. An anchor is returned unchanged."""
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


class GuidePage(QTextBrowser):
    """A page whose pictures never exceed its width."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.path: Path | None = None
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
        self.path, self._heading = path, ""
        # Otherwise the page would start with the character format at the cursor of the previous page.
        self.clear()
        self.setCurrentCharFormat(QTextCharFormat())
        # Qt doesn't show code in bold, which is how required keys are marked.
        self.setMarkdown(re.sub(r"\*\*`(\w+)`\*\*", r"**\1**", path.read_text(encoding="utf-8")))
        self._adjust_blocks()

    def _adjust_blocks(self) -> None:
        """Leave space above headings, and wrap long lines of code instead of cutting them off."""
        edit = QTextCursor(self.document())
        edit.beginEditBlock()
        block = self.document().begin().next()
        while block.isValid():
            style = block.blockFormat()
            if style.headingLevel() or style.nonBreakableLines():
                style.setTopMargin(_ABOVE_HEADING if style.headingLevel() else style.topMargin())
                style.setNonBreakableLines(False)
                QTextCursor(block).setBlockFormat(style)
            block = block.next()
        edit.endEditBlock()

    def go_to(self, heading: str) -> None:
        """Scroll to a heading, given as its text or its anchor, or to the top if the page doesn't have it."""
        block, anchor = self.document().begin(), anchor_of(heading)
        while block.isValid() and not (block.blockFormat().headingLevel() and anchor_of(block.text()) == anchor):
            block = block.next()
        top = self.document().documentLayout().blockBoundingRect(block).top() if block.isValid() else 0
        # The scroll bar knows its range only when all of the page has been laid out.
        self.document().documentLayout().blockBoundingRect(self.document().lastBlock())
        self.verticalScrollBar().setValue(round(top))
        self._heading = heading if self._again.isActive() else ""

    def loadResource(self, kind: int, name: QUrl | str) -> object:
        if kind != QTextDocument.ResourceType.ImageResource.value or self.path is None:
            return super().loadResource(kind, name)
        image = QImage(str(self.path.parent / (name if isinstance(name, str) else name.path())))
        room = max(1, round((self.viewport().width() - _MARGIN) * self.devicePixelRatioF()))
        if image.width() > room:
            image = image.scaledToWidth(room, Qt.TransformationMode.SmoothTransformation)
        image.setDevicePixelRatio(self.devicePixelRatioF())
        return image

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Rescale the pictures after a short delay, because the page may be in the middle of a layout."""
        super().resizeEvent(event)
        if event.oldSize().width() != event.size().width() and self.path is not None:
            self._again.start()

    def _read_again(self) -> None:
        """Show the page again at the same position."""
        bar = self.verticalScrollBar()
        share, heading = bar.value() / max(1, bar.maximum()), self._heading
        if self.path is not None:
            self.read(self.path)
        bar.setValue(round(share * bar.maximum()))
        if heading:
            self.go_to(heading)


def _match(page: str, words: list[str]) -> tuple[int, float]:
    """Return how well a page matches a search, or 0 if it lacks one of the words.

    Matches in the title count most, then those in a heading, then the frequency of the words relative to the page's
    length. Generated reference tables don't add to the frequency, so the page that explains a subject comes first.
    """
    page = re.sub(r"\]\([^)]*\)", "", page)  # Readers don't see the targets of links.
    if not all(word in page for word in words):
        return 0, 0.0
    title, *lines = page.splitlines()
    in_heading = any(line.startswith("#") and all(word in line for word in words) for line in lines)
    level = 3 if all(word in title for word in words) else 2 if in_heading else 1
    written = re.sub(r"<!-- (.+?) -->.*?<!-- end of \1 -->", "", page, flags=re.DOTALL)
    return level, sum(written.count(word) for word in words) / len(page)


class GuideWindow(QDialog):
    """Shows the parts and their pages as a tree, and the selected page beside it."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("guide")
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self.setWindowFlag(Qt.WindowType.WindowMaximizeButtonHint)
        self.setWindowTitle(tr("User guide"))
        self._pages = guide_pages()
        self._tree = tree_listing("guide pages", tr("Pages"), (), self)
        self._tree.setExpandsOnDoubleClick(False)
        self._parts: dict[str, QTreeWidgetItem] = {}
        self._items = [QTreeWidgetItem(self._part(page.part), [page.title]) for page in self._pages]
        self._tree.expandAll()
        self._tree.setFixedWidth(self._tree.sizeHintForColumn(0) + _LIST_FRAME)
        self._search = QLineEdit(self)
        self._search.setObjectName("guide search")
        self._search.setPlaceholderText(tr("Search the guide"))
        self._search.setAccessibleName(tr("Search the guide"))
        self._search.setClearButtonEnabled(True)
        self._text = GuidePage(self)
        self._text.setObjectName("guide text")
        self._text.setAccessibleName(tr("Page"))
        self._text.setOpenLinks(False)
        left = vbox(self._search, (self._tree, 1))
        self.setLayout(hbox(left, (self._text, 1)))
        self._tree.currentItemChanged.connect(self._show_page)
        self._tree.itemClicked.connect(self._toggle)
        self._search.textChanged.connect(self._filter)
        self._search.returnPressed.connect(self._find_next)
        self._text.anchorClicked.connect(self._follow)
        QShortcut(QKeySequence.StandardKey.Find, self, self._search.setFocus)
        self.resize(1080, 720)
        fit_on_screen(self)
        self.read(self._pages[0].name)

    def _part(self, title: str) -> QTreeWidgetItem:
        """Return the heading of a part, which is created when it's first needed."""
        if title not in self._parts:
            item = self._parts[title] = QTreeWidgetItem(self._tree, [title])
            font = item.font(0)
            font.setBold(True)
            item.setFont(0, font)
        return self._parts[title]

    def read(self, topic: str) -> None:
        """Show `page` or `page#heading`, or keep the current page."""
        name, _, heading = topic.partition("#")
        for page, item in zip(self._pages, self._items, strict=True):
            if page.name == name:
                self._search.clear()
                self._tree.collapseAll()
                self._select(item)
                self._text.go_to(heading)

    def _select(self, item: QTreeWidgetItem) -> None:
        self._tree.setCurrentItem(item)
        self._tree.scrollToItem(item)  # This also expands its part.

    def _toggle(self, item: QTreeWidgetItem) -> None:
        item.setExpanded(not item.isExpanded())

    def _show_page(self, item: QTreeWidgetItem | None) -> None:
        if item is not None and item.parent() is not None:
            self._text.read(self._pages[self._items.index(item)].path)
            self._find_next()

    def _filter(self, text: str) -> None:
        """Show only the pages that contain all the words, and open the best match."""
        words = text.casefold().split()
        found = [_match(page.path.read_text(encoding="utf-8").casefold(), words) for page in self._pages]
        matches = {page for page, (level, _) in zip(self._pages, found, strict=True) if level}
        for page, item in zip(self._pages, self._items, strict=True):
            item.setHidden(page not in matches)
        for title, part in self._parts.items():
            part.setHidden(all(page.part != title for page in matches))
            part.setExpanded(bool(words))
        if words and matches:
            self._select(self._items[found.index(max(found))])
        elif not words:
            self._tree.scrollTo(self._tree.currentIndex())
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
        if url.isRelative() and self._text.path is not None:
            path = (self._text.path.parent / url.path()).resolve() if url.path() else self._text.path
            name = next((page.name for page in self._pages if page.path == path), "")
            if name:
                self.read(f"{name}#{url.fragment()}")
            elif path.suffix == _SUFFIX and path.is_file():
                self._tree.setCurrentIndex(QModelIndex())  # so that a click on the previous page returns to it
                self._text.read(path)
        elif url.scheme() in ("http", "https"):
            QDesktopServices.openUrl(url)
