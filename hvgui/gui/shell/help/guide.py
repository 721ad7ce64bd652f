"""The user guide: shows the pages of resources/guide with their pictures, and searches them.

Each folder is a part of the guide, and its name is the part's title. The numbers of folders and files give the order.
"""

import re
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from PySide6.QtCore import QEvent, QModelIndex, QObject, Qt, QUrl
from PySide6.QtGui import (
    QDesktopServices,
    QImage,
    QKeySequence,
    QMouseEvent,
    QResizeEvent,
    QShortcut,
    QTextCharFormat,
    QTextCursor,
    QTextDocument,
)
from PySide6.QtWidgets import (
    QDialog,
    QTextBrowser,
    QTreeWidgetItem,
    QWidget,
)

from hvgui.cluster.results.tones import Ink
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.shell.help.spelling import Vocabulary
from hvgui.gui.style.accessibility import KeepsFocus
from hvgui.gui.style.screen_fit import shrink_to_screen
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, enable_unless, filter_field, hbox, push_button, vbox, with_name
from hvgui.gui.widgets.forms.lists import tree_listing
from hvgui.shipped import shipped_file

_SUFFIX = ".md"
_MARGIN = 24
_LIST_FRAME = 24
"""Space for the scroll bar and the frame beside the titles."""
_RELOAD_MS = 30
_ABOVE_HEADING = 18
_IN_TEXT = 1
_IN_HEADING = 2
_IN_TITLE = 3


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
        self._reload_timer = timer("guide page", self, self._reload, _RELOAD_MS)
        # A scroll bar that appears and disappears would change the width, and with it the pictures.
        self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOn)

    def read(self, path: Path) -> None:
        """Show a page."""
        self.path = path
        self._heading = ""
        # Otherwise the page would start with the character format at the cursor of the previous page.
        self.clear()
        self.setCurrentCharFormat(QTextCharFormat())
        # Qt doesn't show code in bold, which is how required keys are marked.
        text = re.sub(r"\*\*`(\w+)`\*\*", r"**\1**", path.read_text(encoding="utf-8"))
        # Qt would join two blocks of code that follow each other, so the first ends with an empty line.
        self.setMarkdown(text.replace("\n```\n\n```", "\n\n```\n\n```"))
        self._adjust_blocks()

    def _adjust_blocks(self) -> None:
        """Leave space above headings, and wrap long lines of code instead of cutting them off."""
        edit = QTextCursor(self.document())
        edit.beginEditBlock()
        block = self.document().begin().next()
        while block.isValid():
            style = block.blockFormat()
            if style.headingLevel() or style.nonBreakableLines():
                if style.headingLevel():
                    style.setTopMargin(_ABOVE_HEADING)
                style.setNonBreakableLines(False)
                QTextCursor(block).setBlockFormat(style)
            block = block.next()
        edit.endEditBlock()

    def go_to(self, heading: str) -> None:
        """Scroll to a heading, given as its text or its anchor, or to the top if the page doesn't have it."""
        block = self.document().begin()
        anchor = anchor_of(heading)
        while block.isValid() and not (block.blockFormat().headingLevel() and anchor_of(block.text()) == anchor):
            block = block.next()
        top = self.document().documentLayout().blockBoundingRect(block).top() if block.isValid() else 0
        # The scroll bar knows its range only when all of the page has been laid out.
        self.document().documentLayout().blockBoundingRect(self.document().lastBlock())
        self.verticalScrollBar().setValue(round(top))
        self._heading = heading if self._reload_timer.isActive() else ""

    def loadResource(self, kind: int, name: QUrl | str) -> object:
        if kind != QTextDocument.ResourceType.ImageResource.value or self.path is None:
            return super().loadResource(kind, name)
        file = name if isinstance(name, str) else name.path()
        image = QImage(str(self.path.parent / file))
        room = max(1, round((self.viewport().width() - _MARGIN) * self.devicePixelRatioF()))
        if image.width() > room:
            image = image.scaledToWidth(room, Qt.TransformationMode.SmoothTransformation)
        image.setDevicePixelRatio(self.devicePixelRatioF())
        return image

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Rescale the pictures after a short delay, because the page may be in the middle of a layout."""
        super().resizeEvent(event)
        if event.oldSize().width() != event.size().width() and self.path is not None:
            self._reload_timer.start()

    def _reload(self) -> None:
        """Show the page again at the same position."""
        bar = self.verticalScrollBar()
        share = bar.value() / max(1, bar.maximum())
        heading = self._heading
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
    if all(word in title for word in words):
        level = _IN_TITLE
    elif any(line.startswith("#") and all(word in line for word in words) for line in lines):
        level = _IN_HEADING
    else:
        level = _IN_TEXT
    written = re.sub(r"<!-- (.+?) -->.*?<!-- end of \1 -->", "", page, flags=re.DOTALL)
    return level, sum(written.count(word) for word in words) / len(page)


@dataclass(frozen=True)
class GuideHit:
    """A page that a search has found."""

    page: GuideEntry
    heading: str
    """The first heading with all the words. Empty if the title has them, or no heading does."""
    is_about_it: bool
    """Whether the title or a heading has the words."""

    @property
    def topic(self) -> str:
        """What `GuideWindow.read` takes."""
        return f"{self.page.name}#{self.heading}"


class GuideSearch:
    """Searches the guide. It reads the pages at the first search."""

    @cached_property
    def _texts(self) -> dict[GuideEntry, str]:
        return {page: page.path.read_text(encoding="utf-8") for page in guide_pages()}

    @cached_property
    def vocabulary(self) -> Vocabulary:
        """All words of the guide."""
        return Vocabulary(self._texts.values())

    def find(self, typed: str) -> list[GuideHit]:
        """Return the pages that contain all the words, the best first."""
        words = typed.casefold().split()
        if not words:
            return []
        rated = [(_match(text.casefold(), words), page) for page, text in self._texts.items()]
        hits = []
        for (level, _), page in sorted(rated, key=lambda pair: pair[0], reverse=True):
            if level:
                heading = self._heading(page, words) if level == _IN_HEADING else ""
                hits.append(GuideHit(page, heading, is_about_it=level >= _IN_HEADING))
        return hits

    def _heading(self, page: GuideEntry, words: list[str]) -> str:
        headings = re.findall(r"^##+ (.+)", self._texts[page], flags=re.MULTILINE)
        return next((heading for heading in headings if all(word in heading.casefold() for word in words)), "")


class GuideWindow(KeepsFocus, QDialog):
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
        self._search = filter_field("guide search", tr("Search the guide"), self)
        self._text = with_name(GuidePage(self), "guide text", tr("Page"))
        self._text.setOpenLinks(False)
        self._index = GuideSearch()
        self._wanted = ""
        """The search with its typos corrected."""
        self._visited: list[tuple[Path, int]] = []
        """The pages that Back returns to, each with how far it was scrolled."""
        self._is_turning = False
        """Whether the window is selecting a page itself, which isn't a step for Back."""
        self._back = push_button(tr("Back"), "guide back", self.go_back, self)
        self._search_note = WrappedLabel(parent=self, tone=Ink.MUTED, name="guide found")
        self._search_note.setFixedWidth(self._tree.width())
        self._search_note.hide()
        left = vbox(hbox(self._back, (self._search, 1)), self._search_note, (self._tree, 1))
        self.setLayout(hbox(left, (self._text, 1)))
        self._tree.currentItemChanged.connect(self._show_page)
        self._tree.itemClicked.connect(self._toggle)
        self._search.textChanged.connect(self._filter)
        self._search.returnPressed.connect(self._find_next)
        self._text.anchorClicked.connect(self._follow)
        QShortcut(QKeySequence.StandardKey.Find, self, self._search.setFocus)
        QShortcut(QKeySequence("Alt+Left"), self, self.go_back)
        for part in (self, self._text.viewport(), self._tree.viewport(), self._search):
            part.installEventFilter(self)
        self.resize(1080, 720)
        shrink_to_screen(self)
        self.read(self._pages[0].name)
        self._search.setFocus()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Go back with the mouse's Back button."""
        if isinstance(event, QMouseEvent) and event.button() == Qt.MouseButton.BackButton:
            if event.type() is QEvent.Type.MouseButtonRelease:
                self.go_back()
            return True
        return super().eventFilter(watched, event)

    def go_back(self) -> None:
        """Return to the place that was shown before the last link, click or search."""
        if self._visited:
            path, position = self._visited.pop()
            self._turn_to(path, "")
            self._text.verticalScrollBar().setValue(position)
            self._enable_back()

    def _remember_place(self) -> None:
        if self._text.path is not None:
            place = (self._text.path, self._text.verticalScrollBar().value())
            if self._visited[-1:] != [place]:
                self._visited.append(place)
        self._enable_back()

    def _enable_back(self) -> None:
        reason = "" if self._visited else tr("No previous page.")
        enable_unless(self._back, reason, tr("Returns to the previous page (Alt+Left)."))

    def _part(self, title: str) -> QTreeWidgetItem:
        """Return the heading of a part, which is created when it's first needed."""
        if title not in self._parts:
            item = self._parts[title] = QTreeWidgetItem(self._tree, [title])
            font = item.font(0)
            font.setBold(True)
            item.setFont(0, font)
        return self._parts[title]

    def read(self, topic: str, words: str = "", *, is_first: bool = False) -> None:
        """Show `page` or `page#heading`, or keep the current page.

        Without a heading, `words` are looked for. `is_first`: the window has just opened, so there is nothing to go
        back to.
        """
        name, _, heading = topic.partition("#")
        for page in self._pages:
            if page.name == name:
                if not is_first:
                    self._remember_place()
                self._turn_to(page.path, heading)
                if words and not heading:
                    self._find(words)

    def _turn_to(self, path: Path, heading: str) -> None:
        """Show a page of the guide or another bundled text, and end the search."""
        self._search.clear()
        item = next((item for page, item in zip(self._pages, self._items, strict=True) if page.path == path), None)
        if item is None:
            self._tree.setCurrentIndex(QModelIndex())  # so that a click on the previous page returns to it
            self._text.read(path)
        else:
            self._tree.collapseAll()
            self._select(item)
        self._text.go_to(heading)

    def _select(self, item: QTreeWidgetItem) -> None:
        self._is_turning = True
        self._tree.setCurrentItem(item)
        self._is_turning = False
        self._tree.scrollToItem(item)  # This also expands its part.

    def _toggle(self, item: QTreeWidgetItem) -> None:
        item.setExpanded(not item.isExpanded())

    def _show_page(self, item: QTreeWidgetItem | None) -> None:
        if item is not None and item.parent() is not None:
            if not self._is_turning:
                self._remember_place()
            self._text.read(self._pages[self._items.index(item)].path)
            self._find_next()

    def _filter(self, text: str) -> None:
        """Show only the pages that contain all the words, and open the best match."""
        typed = text.strip()
        if typed and not self._wanted:
            self._remember_place()
        hits = self._index.find(typed)
        self._wanted = typed if hits or not typed else self._index.vocabulary.corrected(typed)
        hits = hits or self._index.find(self._wanted)
        words = self._wanted.split()
        if typed and not hits:
            self._search_note.setText(tr("No page contains '{typed}'. Try fewer or other words.", typed=typed))
        elif self._wanted != typed:
            self._search_note.setText(tr("Pages with '{words}':", words=self._wanted))
        else:
            self._search_note.setText("")
        self._search_note.setVisible(bool(self._search_note.text()))
        matches = {hit.page for hit in hits} if typed else set(self._pages)
        # Hiding the current item makes the tree select another one.
        self._is_turning = True
        for page, item in zip(self._pages, self._items, strict=True):
            item.setHidden(page not in matches)
        for title, part in self._parts.items():
            part.setHidden(all(page.part != title for page in matches))
            part.setExpanded(bool(words))
        self._is_turning = False
        if hits:
            self._select(self._items[self._pages.index(hits[0].page)])
        elif not words:
            self._tree.scrollTo(self._tree.currentIndex())
        # Typing searches from the beginning. Enter finds the next match.
        self._text.moveCursor(QTextCursor.MoveOperation.Start)
        self._find_next()

    def _find_next(self) -> None:
        """Select the next occurrence of the search phrase, or of its first word if the phrase isn't found."""
        self._find(self._wanted)

    def _find(self, typed: str) -> None:
        for wanted in dict.fromkeys((typed, *typed.split()[:1])):
            if self._text.find(wanted):
                return
            self._text.moveCursor(QTextCursor.MoveOperation.Start)
            if self._text.find(wanted):
                return

    def _follow(self, url: QUrl) -> None:
        """Open a guide page or another bundled text, or open a website in the system's browser."""
        if url.isRelative() and self._text.path is not None:
            path = self._text.path
            if url.path():
                path = (path.parent / url.path()).resolve()
            if path.suffix == _SUFFIX and path.is_file():
                self._remember_place()
                self._turn_to(path, url.fragment())
        elif url.scheme() in ("http", "https"):
            QDesktopServices.openUrl(url)
