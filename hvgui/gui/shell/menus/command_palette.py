"""The command palette (Ctrl+K): a popup with a search field and the list of what it finds.

`palette_model.py` finds the entries. If nothing is selected that a command acts on, the palette asks for the object.
"""

from __future__ import annotations

import enum
import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cached_property, partial
from itertools import islice
from operator import itemgetter
from typing import TYPE_CHECKING

from PySide6.QtCore import QAbstractListModel, QEvent, QModelIndex, QObject, QPersistentModelIndex, QPoint, QSize, Qt
from PySide6.QtGui import QColor, QHideEvent, QIcon, QKeyEvent
from PySide6.QtWidgets import QFrame, QLineEdit, QListView, QWidget

from hvgui.cluster.rules.pool_health import drive_name
from hvgui.cluster.rules.quorum import places
from hvgui.cluster.rules.switches import every_switch
from hvgui.cluster.rules.vm_lookup import namesakes_in
from hvgui.gui.commands.command import Command, CommandPage, MenuEntry, chosen, missing_feature_reason, verdict
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.fact_search import fact_found_by
from hvgui.gui.model.folders import SearchFilter
from hvgui.gui.model.objects import Kind, Ref, drive_ref, exists, node_ref, place_ref, san_ref, switch_ref, vm_ref
from hvgui.gui.model.scheduling import Slices
from hvgui.gui.model.tree_text import cell_icon
from hvgui.gui.model.vm_facts import VM_FACTS
from hvgui.gui.shell.help.guide import GuideSearch
from hvgui.gui.shell.help.spelling import Vocabulary
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.gui.shell.menus.command_registry import CommandRegistry
from hvgui.gui.shell.menus.keywords import KEYWORDS
from hvgui.gui.style.icons import icon
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, vbox, with_name
from hvgui.requests.core.problems import capitalized

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.gui.model.folders import Folders

Index = QModelIndex | QPersistentModelIndex
_WIDTH = 620
_HEIGHT = 420
_MIN_LETTERS = 2
_OPENS_A_LAB = frozenset({"file.sample", "file.recent"})
"""Commands whose entries open another lab immediately."""
_GROUP_NAMES = {
    Kind.SERVICES: ("Virtual machines", "Roles", "Services and applications"),
    Kind.EVENTS: ("Cluster Events", "What happened", "outage", "outages", "incident", "incidents", "downtime"),
}
"""The name in the tree, and then those of Failover Cluster Manager and other words for it."""
_MOVES = {
    int(Qt.Key.Key_Down): 1,
    int(Qt.Key.Key_Up): -1,
    int(Qt.Key.Key_PageDown): 10,
    int(Qt.Key.Key_PageUp): -10,
}

_IS_EXACT = re.compile(r"\d\.\d|\w:\S|^vlan ?\d", re.IGNORECASE)
_WORD = re.compile(r"\w+")

_RUN_BONUS = 4
_WORD_START_BONUS = 6
_TEXT_START_BONUS = 8
_FEW_LETTERS = 2
_FEW_VMS = 200
"""With more VMs, finding the choices of all commands at once would hold the window."""

MAX_FOUND = 20
_MAX_LISTED = 200
_MAX_PAGES = 4
_MIN_GUIDE_LETTERS = 3
_RANK_OF_CORRECTED = 3.25
_RANK_OF_HEADING = 3.75
_RANK_OF_MENTION = 5.0
"""Where these stand among the values of `Closeness`: matches after a typo was corrected, pages of the guide with the
words in a heading, and other pages."""


@dataclass(frozen=True)
class Entry:
    """One entry of the palette."""

    title: str
    command: Command
    choice: MenuEntry | None
    reason: str
    shortcut: str
    name: str = ""
    """The title without its menu, for exact matches."""
    lacks_object: bool = False
    """Whether no object is selected that the command acts on."""
    found_as: str = ""
    """The synonym that matched the search."""
    page: CommandPage | None = None
    is_missing: bool = False
    """Whether the lab's release or kind of storage doesn't have it."""

    @property
    def synonyms(self) -> tuple[str, ...]:
        """Other words for it. The title as it is written counts, because later releases reword it: snapshot."""
        if self.page is not None:
            return (self.page.title, *self.page.words)
        keywords = KEYWORDS.get(self.command.id, ())
        if self.choice:
            return keywords
        return (*keywords, self.command.title.rstrip("."))


@dataclass(frozen=True)
class ObjectEntry:
    """An object of the cluster. Enter selects it."""

    title: str
    ref: Ref
    drawing: tuple[str, str]
    reason: str = ""
    shortcut: str = ""


@dataclass(frozen=True)
class GuideLink:
    """A page of the guide. Enter opens it."""

    title: str
    topic: str
    words: str
    drawing: tuple[str, str] = ("help", "accent")
    reason: str = ""
    shortcut: str = ""


Row = Entry | ObjectEntry | GuideLink
Ranked = tuple[tuple[float, ...], Row]


class PaletteModel(QAbstractListModel):
    """The entries that match the search, the best first, unavailable ones last."""

    def __init__(self, entries: tuple[Entry, ...], view: ClusterView | None, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.guide: GuideSearch | None = None
        """Set if the guide is searched too."""
        self._view = view
        self._finder = ObjectFinder(view.cluster, view.folders) if view is not None else None
        self._all: tuple[Entry, ...] = ()
        self._vocabulary: Vocabulary | None = None
        self.offer(entries)
        self.asks_for: Entry | None = None
        """The command whose object is being searched for."""
        self._shown: list[Row] = []
        self.search("")

    def search(self, wanted: str) -> None:
        """Search for a text."""
        wanted = wanted.removesuffix("...")  # A command may be typed as its menu shows it.
        if self.asks_for is not None and self._view is not None and self._finder is not None:
            view = self._view
            objects = self._finder.of_kinds(self.asks_for.command.on, wanted)
            self._show(
                [ObjectEntry(name, ref, cell_icon(view, ref)) for name, ref in objects if exists(view.cluster, ref)]
            )
            return
        matches = self._matches(wanted)
        pages = self._pages(wanted)
        # An address or a number that differs a little is another one, and no typo.
        is_found = _IS_EXACT.search(wanted) or any(rank[0] < Closeness.LETTERS for rank, _ in matches)
        meant = wanted if is_found else self._corrected(wanted)
        if meant.casefold() != wanted.casefold():
            close = [
                ((_RANK_OF_CORRECTED, *rank), row) for rank, row in self._matches(meant) if rank[0] < Closeness.LETTERS
            ]
            titles = {row.title for _, row in close}
            matches = [*close, *(pair for pair in matches if pair[1].title not in titles)]
            pages = pages or self._pages(meant)
        self._show([row for _, row in sorted((*matches, *pages), key=itemgetter(0))])

    def _matches(self, wanted: str) -> list[Ranked]:
        return [
            *self._objects(wanted),
            *self._vms_by_facts(wanted),
            *self._groups(wanted),
            *filter(None, (_matched(wanted, entry) for entry in self._all)),
        ]

    def _corrected(self, wanted: str) -> str:
        """Return the search with typos corrected to the words of commands and objects, or else of the guide."""
        if self._vocabulary is None:
            synonyms = (word for entry in self._all for word in entry.synonyms)
            names = self._finder.names if self._finder is not None else ()
            self._vocabulary = Vocabulary((*(entry.title for entry in self._all), *synonyms, *names))
        meant = self._vocabulary.corrected(wanted)
        if self.guide is None or meant != wanted.casefold():
            return meant
        return self.guide.vocabulary.corrected(wanted)

    def _pages(self, wanted: str) -> list[Ranked]:
        if self.guide is None or len(wanted.strip()) < _MIN_GUIDE_LETTERS:
            return []
        rows: list[Ranked] = []
        for index, hit in enumerate(self.guide.find(wanted)[:_MAX_PAGES]):
            title = tr("Guide: {page}", page=": ".join(filter(None, (hit.page.title, hit.heading))))
            if hit.is_about_it:
                rows.append(((_RANK_OF_HEADING, index), GuideLink(title, hit.topic, "")))
            else:
                rows.append(((_RANK_OF_MENTION, index), GuideLink(title, hit.topic, wanted.strip())))
        return rows

    def offer(self, entries: tuple[Entry, ...]) -> None:
        """Search only these entries from now on."""
        self._vocabulary = None
        kinds = self._finder.kinds if self._finder is not None else frozenset()
        offered = []
        for entry in entries:
            # The palette asks for the object, so the lack of a selection is no reason against it.
            can_ask = entry.lacks_object and entry.command.on & kinds
            offered.append(replace(entry, reason="") if can_ask else entry)
        self._all = tuple(offered)

    def _show(self, rows: list[Row]) -> None:
        self.beginResetModel()
        self._shown = rows
        self.endResetModel()

    def _objects(self, wanted: str) -> list[Ranked]:
        """Find objects if there are at least two letters. They come before commands that match equally well."""
        if self._view is None or self._finder is None or len(wanted.strip()) < _MIN_LETTERS:
            return []
        view = self._view
        rows: list[Ranked] = []
        for index, (name, ref) in enumerate(self._finder.find(wanted)):
            if exists(view.cluster, ref):
                entry = ObjectEntry(tr("Go to {name}", name=name), ref, cell_icon(view, ref))
                rows.append(((closeness(wanted, name) - 0.5, False, index), entry))
        return rows

    def _vms_by_facts(self, wanted: str) -> list[Ranked]:
        """Find VMs by an address, a VLAN, a guest system or the terms of the filter, and show what has matched."""
        view = self._view
        search = SearchFilter.read(wanted)
        if view is None or len(wanted.strip()) < _MIN_LETTERS:
            return []
        vms = list(view.cluster.vms.values())
        if not search.terms:
            vms = [vm for vm in vms if fact_found_by(vm, search.anywhere)]
        # 10.0.0.1 comes before 10.0.0.12.
        vms.sort(key=lambda vm: search.anywhere not in (vm.reported.addresses or ()))
        rows: list[Ranked] = []
        for vm in islice((vm for vm in vms if search.fits_vm(view, vm.id)), MAX_FOUND):
            fields = {fact_found_by(vm, search.anywhere), *(field for field, _ in search.terms)}
            facts = (f"{tr(fact.title)}: {fact.of(view, vm).text}" for key, fact in VM_FACTS.items() if key in fields)
            ref = vm_ref(vm.id)
            title = tr("Go to {name}", name=view.vm_label(vm))
            entry = ObjectEntry(title, ref, cell_icon(view, ref), shortcut="; ".join(facts))
            rows.append(((Closeness.WORDS + 0.5, False, len(rows)), entry))
        return rows

    def _groups(self, wanted: str) -> Iterator[Ranked]:
        """Find the tree's groups by any of their names."""
        if self._view is None or len(wanted.strip()) < _MIN_LETTERS:
            return
        for kind, names in _GROUP_NAMES.items():
            match = matching_synonym(wanted, names)
            if match is None:
                continue
            close, name = match
            title = tr("Go to {name}", name=tr(names[0]))
            if name != names[0]:
                title = f"{title} ({name})"
            rank = float(close)
            if close is not Closeness.SAME:
                rank += 0.5  # After the commands that match equally well.
            yield (rank,), ObjectEntry(title, Ref(kind), cell_icon(self._view, Ref(kind)))

    def entry(self, row: int) -> Row | None:
        """Return the entry in a row."""
        return self._shown[row] if 0 <= row < len(self._shown) else None

    def rowCount(self, parent: Index = QModelIndex()) -> int:  # noqa: B008  Qt's signature
        return 0 if parent.isValid() else len(self._shown)

    def data(self, index: Index, role: int = int(Qt.ItemDataRole.DisplayRole)) -> object:
        entry = self.entry(index.row())
        if entry is None:
            return None
        if role == Qt.ItemDataRole.DisplayRole:
            further = entry.reason or entry.shortcut
            title = entry.title
            if isinstance(entry, Entry) and entry.found_as:
                title = f"{title} ({entry.found_as})"
            return f"{title}    –  {further}" if further else title
        if role == Qt.ItemDataRole.DecorationRole:
            return _icon_of(entry)
        if role == Qt.ItemDataRole.ForegroundRole:
            return QColor(colors().muted) if entry.reason else None
        if role == Qt.ItemDataRole.ToolTipRole:
            return entry.reason or entry.title
        return None


def _icon_of(entry: Row) -> QIcon:
    if not isinstance(entry, Entry):
        return icon(*entry.drawing)
    name = entry.command.icon
    if entry.choice is not None and entry.choice.checked is not None:
        name = "circle-check" if entry.choice.checked else "circle"
    if name:
        return icon(name, "muted" if entry.reason else "text")
    return QIcon()


def _matched(wanted: str, entry: Entry) -> tuple[tuple[float, ...], Entry] | None:
    """Return a command with its sort key, or None if it doesn't match.

    An exact match comes first, even before an object of that name. Of equal matches, those for the selection come
    first. Pages of dialogs, and what the release lacks, are only found by searching.
    """
    readiness = 2 if entry.reason else int(entry.lacks_object)
    if not wanted.strip():
        if entry.page is not None or entry.is_missing:
            return None
        return ((0, readiness, 0), entry)
    close = closeness(wanted, entry.name, entry.title)
    rating = score(wanted, entry.title)
    other = matching_synonym(wanted, entry.synonyms) if len(wanted.strip()) >= _MIN_LETTERS else None
    if other is not None and other[0] < close:
        # Rank it after titles that match equally well.
        found_as = other[1] if close > Closeness.WORDS else ""
        return (other[0] + 0.25, readiness, 0), replace(entry, found_as=found_as)
    is_unlikely = rating is None or (close is Closeness.LETTERS and not is_plausible(wanted, rating))
    if close > Closeness.WORDS and is_unlikely:
        return None
    rank = -1 if close is Closeness.SAME else close
    return (rank, readiness, -(rating or 0.0)), entry


class CommandPalette(QFrame):
    """A pop-up over the window. It closes after a command, on Escape, or when the user clicks elsewhere."""

    def __init__(self, registry: CommandRegistry, parent: QWidget, only: tuple[Command, ...] = ()) -> None:
        """`only`: the commands to list for a menu, in place of all commands and objects."""
        super().__init__(parent, Qt.WindowType.Popup)
        self._registry = registry
        with_name(self, "palette", tr("Command palette"))
        self.setProperty("role", "card")
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self._is_list = bool(only)
        self._listing = Slices("list choices", self, steps=1)
        context = registry.context
        if only:
            self._model = PaletteModel(listed_entries(only, registry), None, self)
        elif context.has_lab and len(context.cluster.vms) > _FEW_VMS:
            self._model = PaletteModel(entries(registry, with_choices=False), context.cluster_view, self)
            self._listing.begin(self._add_choices(), at_once=False)
        else:
            self._model = PaletteModel(entries(registry), context.cluster_view, self)
        self._model.guide = None if only else GuideSearch()
        self._question = tr(only[0].title) if len(only) == 1 else tr("Find a command")
        self._line = with_name(QLineEdit(self), "palette line", tr("Command"))
        self._list = with_name(QListView(self, uniformItemSizes=True, spacing=1), "palette list", tr("Commands"))
        self._list.setIconSize(QSize(16, 16))
        self._list.setModel(self._model)
        self._list.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        self._list.setFrameShape(QFrame.Shape.NoFrame)
        self._list.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self._message = WrappedLabel(parent=self, name="palette words")
        self._about = WrappedLabel(parent=self, name="palette about")
        hint = Label(tr("↑ ↓ to select, Enter to run, Esc to close"), self, role="muted")
        parts = (self._line, self._message, (self._list, 1), self._about, hint)
        self.setLayout(vbox(*parts, margins=(10, 10, 10, 8), spacing=8))
        self._line.textChanged.connect(self._search)
        self._list.clicked.connect(self._run)
        self._list.selectionModel().currentChanged.connect(self._explain)
        self._line.installEventFilter(self)
        self._ask_for(None)

    def open_over(self, window: QWidget) -> None:
        """Open at the top of the window."""
        width = min(_WIDTH, window.width() - 40)
        self.resize(width, min(_HEIGHT, window.height() - 80))
        self.move(window.mapToGlobal(QPoint((window.width() - width) // 2, 60)))
        self.show()
        self._line.setFocus()

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop listing."""
        self._listing.stop()
        super().hideEvent(event)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Move through the list with the arrow keys while the focus is in the search box."""
        if event.type() is QEvent.Type.KeyPress and isinstance(event, QKeyEvent):
            if event.key() in _MOVES:
                self._select(self._list.currentIndex().row() + _MOVES[event.key()])
                return True
            if event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
                self._run()
                return True
            if event.key() == Qt.Key.Key_Backspace and not self._line.text():
                self._ask_for(None)
        return super().eventFilter(watched, event)

    def _add_choices(self) -> Iterator[None]:
        """List one submenu per step, because rating the nodes of a large cluster takes a while."""
        listed: list[Entry] = []
        for command in COMMANDS:
            listed += entries_of(command, self._registry)
            if command.choices is not None:
                yield
        self._model.offer(tuple(listed))
        if self._model.asks_for is None:
            row = self._list.currentIndex().row()
            selected = self._model.entry(row) if row > 0 else None
            self._search(self._line.text())
            self._select(
                next((index for index in range(self._model.rowCount()) if self._model.entry(index) == selected), 0)
            )

    def _search(self, wanted: str) -> None:
        self._model.search(wanted)
        self._select(0)
        self._explain()
        command = self._model.asks_for
        message = ""
        if not self._model.rowCount():
            message = tr("Nothing matches '{typed}'. Try fewer letters or another word.", typed=wanted.strip())
        elif command is not None:
            message = tr("{command}: select the object. Backspace goes back.", command=command.name)
        self._show_message(message)

    def _explain(self, *_: object) -> None:
        """Show the selected entry's full reason or explanation, which doesn't fit in its row."""
        entry = self._model.entry(self._list.currentIndex().row())
        text = ""
        if isinstance(entry, Entry):
            choice_explanation = entry.choice.explanation if entry.choice is not None else ""
            text = entry.reason or choice_explanation or tr(entry.command.explanation)
        self._about.setText(text)

    def _show_message(self, text: str) -> None:
        self._message.setText(text)
        self._message.setVisible(bool(text))

    def _ask_for(self, command: Entry | None) -> None:
        """List the objects that a command acts on, or everything again."""
        self._model.asks_for = command
        question = self._question if self._is_list else tr("Find a command, an object or a page of the guide")
        self._line.setPlaceholderText(question if command is None else tr("Find by name"))
        self._line.clear()
        self._search("")

    def _select(self, row: int) -> None:
        row = max(0, min(row, self._model.rowCount() - 1))
        self._list.setCurrentIndex(self._model.index(row, 0))

    def _run(self) -> None:
        entry = self._model.entry(self._list.currentIndex().row())
        if entry is None or entry.reason:
            return
        if isinstance(entry, Entry) and entry.lacks_object:
            self._ask_for(entry)
        elif isinstance(entry, ObjectEntry) and self._model.asks_for is not None:
            self._run_on(self._model.asks_for, entry.ref)
        else:
            self._carry_out(entry)

    def _run_on(self, entry: Entry, ref: Ref) -> None:
        """Select an object, and run the command, list its submenu, or say why the object doesn't allow it."""
        registry = self._registry
        command = entry.command
        self._listing.stop()
        registry.context.window.reveal(ref)
        # The tree reports its selection only in the next turn of the event loop.
        registry.context.refs = (ref,)
        registry.refresh()
        availability = verdict(command, registry.context)
        if not availability.enabled:
            self._show_message(availability.reason)
        elif command.choices is None:
            self._carry_out(entry)
        else:
            self._model.offer(entries_of(command, registry))
            self._model.guide = None
            self._ask_for(None)

    def _carry_out(self, entry: Row) -> None:
        registry = self._registry
        self.close()
        if isinstance(entry, ObjectEntry):
            registry.context.window.reveal(entry.ref)
        elif isinstance(entry, GuideLink):
            registry.context.window.read_guide(entry.topic, entry.words)
        elif entry.choice is not None and entry.command.id in _OPENS_A_LAB and registry.context.has_lab:
            self._ask(entry.choice)
        elif entry.choice is not None:
            entry.choice.run(registry.context)
            registry.refresh()
        else:
            registry.give(entry.command, entry.page.id if entry.page is not None else "")

    def _ask(self, choice: MenuEntry) -> None:
        """Ask before a palette entry replaces the open lab."""
        from hvgui.gui.widgets.question import QuestionDialog  # noqa: PLC0415  the start page doesn't need it

        context = self._registry.context
        now = context.bridge.name if context.bridge is not None else ""
        question = QuestionDialog(
            context.parent,
            tr("Do you want to open {lab} instead of {now}?", lab=choice.title, now=now),
            name="replace lab",
            verb=tr("Open"),
            title=tr("Open another lab"),
            note=tr("{now} will be closed. All changes are saved in its file.", now=now),
            on_accept=partial(choice.run, context),
        )
        question.buttons.main.setObjectName("open the other lab")
        question.open()


def entries(registry: CommandRegistry, *, with_choices: bool = True) -> tuple[Entry, ...]:
    """Return all commands with the reason if unavailable, and the submenu entries of the available ones."""
    registry.checker.renew()
    commands = (command for command in COMMANDS if with_choices or command.choices is None)
    return tuple(entry for command in commands for entry in entries_of(command, registry))


def listed_entries(commands: tuple[Command, ...], registry: CommandRegistry) -> tuple[Entry, ...]:
    """Return the entries of some commands without the name of their menu, which the user has just opened."""
    listed = [entry for command in commands for entry in entries_of(command, registry)]
    if len(commands) == 1:
        return tuple(replace(entry, title=entry.name) for entry in listed)
    return tuple(replace(entry, title=entry.title.partition(": ")[2]) for entry in listed)


def entries_of(command: Command, registry: CommandRegistry) -> tuple[Entry, ...]:
    """Return the entry of a command and those of its pages, or those of its choices."""
    context = registry.context
    availability = registry.checker.verdict(command)
    name = command.named(context).rstrip(".")
    title = f"{without_mnemonic(tr(command.menu))}: {name}"
    if command.choices is not None and availability.enabled:
        return tuple(
            Entry(f"{title}: {choice.title.rstrip('.')}", command, choice, choice.reason, "", choice.title.rstrip("."))
            for choice in command.choices(context)
        )
    is_missing = bool(missing_feature_reason(command, context) or command.why_withheld(context.bridge))
    is_barred = availability.enabled or is_missing or (command.changes_lab and context.past_reason)
    lacks_object = not (is_barred or command.is_global or chosen(command, context))
    keys = command.shortcut.partition(";")[0]
    entry = Entry(title, command, None, availability.reason, keys, name, lacks_object, is_missing=is_missing)
    return (entry, *(_page_entry(entry, page, context) for page in command.pages))


def _page_entry(entry: Entry, page: CommandPage, context: CommandContext) -> Entry:
    entry = replace(entry, title=f"{entry.title}: {tr(page.title)}", name=tr(page.title), shortcut="", page=page)
    why = page.why_missing(context.cluster) if context.has_lab else ""
    return replace(entry, reason=why, lacks_object=False) if why else entry


class Closeness(enum.IntEnum):
    """Kinds of matches. Better ones come first, whatever their score."""

    SAME = 0
    BEGINS = 1
    """The name begins with the text."""
    WORDS = 2
    """Every word of the text begins a word of the title."""
    WITHIN = 3
    LETTERS = 4
    """The letters only occur in this order: `lm` for Live migrate."""


def closeness(wanted: str, name: str, title: str = "") -> Closeness:
    """Return how closely a name matches the text. `title` is the name with its menu."""
    wanted, name, title = (" ".join(text.casefold().split()) for text in (wanted, name, title or name))
    if wanted == name:
        return Closeness.SAME
    if name.startswith(wanted):
        return Closeness.BEGINS
    words = _WORD.findall(title)
    if all(any(word.startswith(typed) for word in words) for typed in wanted.split()):
        return Closeness.WORDS
    return Closeness.WITHIN if wanted in title else Closeness.LETTERS


def score(wanted: str, text: str) -> float | None:
    """Return a score, higher for better matches, or None if not all letters occur in this order.

    Spaces only separate words. Matching is tried from every occurrence of the first letter, and the best result counts.
    """
    letters = "".join(wanted.casefold().split())
    haystack = text.casefold()
    if not letters:
        return 0.0
    starts = [index for index, letter in enumerate(haystack) if letter == letters[0]]
    attempts = (_score_from(start, letters, haystack) for start in starts)
    scores = [attempt for attempt in attempts if attempt is not None]
    if not scores:
        return None
    return max(scores) - len(haystack) / 100


def is_plausible(wanted: str, rating: float) -> bool:
    """Return whether a scattered match is likely to be intended: only a few letters, or the initials of words.

    Long titles contain the letters of almost any word somewhere.
    """
    letters = len("".join(wanted.split()))
    return letters <= _FEW_LETTERS or rating >= (1 + _RUN_BONUS) * letters


def _score_from(start: int, letters: str, haystack: str) -> float | None:
    total = 0.0
    before = -2
    place = start
    for letter in letters:
        place = haystack.find(letter, max(place, before + 1))
        if place < 0:
            return None
        total += 1
        if place == before + 1:
            total += _RUN_BONUS
        if place == 0:
            total += _TEXT_START_BONUS
        elif not haystack[place - 1].isalnum():
            total += _WORD_START_BONUS
        before = place
    return total


def matching_synonym(wanted: str, synonyms: tuple[str, ...]) -> tuple[Closeness, str] | None:
    """Return the synonym that best matches the text, or None if none starts with it."""
    wanted = wanted.replace("-", " ")
    matches = ((closeness(wanted, word.replace("-", " ")), word) for word in {*synonyms, *map(tr, synonyms)})
    return min(((close, word) for close, word in matches if close <= Closeness.WORDS), default=None)


class ObjectFinder:
    """Stores all names, so that thousands of them can be searched on every keystroke."""

    def __init__(self, cluster: Cluster, folders: Folders) -> None:
        objects = [(node.name, node_ref(node.id)) for node in cluster.nodes.values()]
        objects += [(volume.name, Ref(Kind.VOLUME, volume.id)) for volume in cluster.volumes.values()]
        objects += [(lun.name, Ref(Kind.LUN, lun.id)) for lun in cluster.luns.values()]
        objects += [(san.name, san_ref(cluster, san.id)) for san in cluster.sans.values()]
        objects += [(network.name, Ref(Kind.NETWORK, network.id)) for network in cluster.networks.values()]
        objects += [(switch.name, switch_ref(switch.name)) for switch in every_switch(cluster)]
        objects.append((cluster.name, Ref(Kind.CLUSTER)))
        objects += [(folder.name, Ref(Kind.FOLDER, folder.number)) for folder in folders.folders.values()]
        objects += [(search.name, Ref(Kind.SEARCH, search.number)) for search in folders.searches.values()]
        objects += [(place.name, place_ref(place)) for place in places(cluster)]
        self._names = [(name.casefold(), name, ref) for name, ref in objects]
        """For each object but the VMs: its name in lowercase, its name as it's shown, and its Ref."""
        # Commands can act on drives, but `find` leaves them out, because they have no page to open.
        drives = ((drive_name(cluster, drive.key), drive_ref(drive.key)) for drive in cluster.pool.drives)
        self._names += [(name.casefold(), capitalized(name), ref) for name, ref in drives]
        self._cluster = cluster
        kinds = {ref.kind for _, _, ref in self._names}
        if cluster.vms:
            kinds.add(Kind.VM)
        self.kinds = frozenset(kinds)
        """The kinds that have at least one object."""

    @cached_property
    def _vm_names(self) -> list[tuple[str, str, Ref]]:
        """Read at the first search, so that the palette opens without them."""
        labels = namesakes_in(self._cluster)
        return [(vm.name.casefold(), labels.get(vm.id, vm.name), vm_ref(vm.id)) for vm in self._cluster.vms.values()]

    @property
    def names(self) -> list[str]:
        """The names of all objects."""
        return [name for _, name, _ in (*self._vm_names, *self._names)]

    def find(self, wanted: str) -> list[tuple[str, Ref]]:
        """Return objects whose name contains the text: exact matches first, then those that begin with it."""
        if wanted.strip():
            return self.of_kinds(self.kinds - {Kind.DRIVE}, wanted)[:MAX_FOUND]
        return []

    def of_kinds(self, kinds: frozenset[Kind], wanted: str = "") -> list[tuple[str, Ref]]:
        """Return the first objects of these kinds whose name contains the text, in the order of `find`."""
        wanted = wanted.strip().casefold()
        everything = (*self._vm_names, *self._names)
        matches = [(key, name, ref) for key, name, ref in everything if ref.kind in kinds and wanted in key]
        matches.sort(key=lambda match: (match[0] != wanted, not match[0].startswith(wanted), match[0]))
        return [(name, ref) for _, name, ref in matches[:_MAX_LISTED]]
