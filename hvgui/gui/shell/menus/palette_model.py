"""Finds the commands, objects and pages of the guide that match a search in the command palette, and ranks them.

A rank is a tuple that sorts the best match first. It begins with a `MatchKind`, to which a fraction is added to place
one kind of entry before or after the others that match equally well.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import islice
from operator import itemgetter
from typing import TYPE_CHECKING

from PySide6.QtCore import QAbstractListModel, QModelIndex, QObject, QPersistentModelIndex, Qt
from PySide6.QtGui import QColor, QIcon

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.rules.fault_domains import places
from hvgui.cluster.rules.network.switches import every_switch
from hvgui.cluster.rules.storage.pool_health import drive_name
from hvgui.cluster.rules.vms.vm_lookup import namesakes_in
from hvgui.gui.commands.command import Command, CommandPage, MenuEntry
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.fact_search import fact_found_by
from hvgui.gui.model.folders import SearchFilter
from hvgui.gui.model.objects import Kind, Ref, drive_ref, exists, node_ref, place_ref, san_ref, switch_ref, vm_ref
from hvgui.gui.model.tree import is_group_shown
from hvgui.gui.model.tree_text import cell_icon
from hvgui.gui.model.vm_facts import VM_FACTS
from hvgui.gui.shell.help.guide import GuideSearch
from hvgui.gui.shell.help.spelling import Vocabulary
from hvgui.gui.shell.menus.absent_features import ABSENT_FEATURES, GUIDE_TOPIC
from hvgui.gui.shell.menus.keywords import EVERYDAY_WORDS, KEYWORDS
from hvgui.gui.shell.menus.microsoft_words import cmdlets_of, labels_of
from hvgui.gui.shell.menus.text_matching import (
    MatchKind,
    closeness,
    is_plausible,
    matching_cmdlet,
    matching_synonym,
    score,
)
from hvgui.gui.shell.menus.typed_orders import readings_of, split_destination
from hvgui.gui.shell.menus.word_ranking import has_whole_name, rate_names, stems_of
from hvgui.gui.style.icons import icon
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import capitalized

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.gui.model.folders import Folders

Index = QModelIndex | QPersistentModelIndex
_MIN_LETTERS = 2
_GROUP_NAMES = {
    Kind.SERVICES: ("Virtual machines", "Roles", "Services and applications"),
    Kind.NODES: ("Nodes",),
    Kind.VOLUMES: ("Cluster Shared Volumes",),
    Kind.NETWORKS: ("Networks",),
    Kind.SWITCHES: ("Virtual switches",),
    Kind.EVENTS: (
        *("Cluster Events", "Show Critical Events", "Recent Cluster Events", "View all events", "What happened"),
        *("outage", "outages", "incident", "incidents", "downtime"),
    ),
}
"""The name in the tree, and then those of Failover Cluster Manager and other words for it."""
_GROUP_CMDLETS = {
    Kind.SERVICES: ("Get-VM", "Get-ClusterGroup"),
    Kind.NODES: ("Get-ClusterNode", "Get-VMHost"),
    Kind.VOLUMES: ("Get-ClusterSharedVolume",),
    Kind.NETWORKS: ("Get-ClusterNetwork",),
    Kind.SWITCHES: ("Get-VMSwitch",),
    Kind.EVENTS: ("Get-ClusterLog", "Get-WinEvent"),
}
"""The cmdlets that list what a group shows."""
MIGRATION_KINDS = {
    "vm.live-migrate-ask": TaskKind.LIVE_MIGRATION,
    "vm.quick-migrate": TaskKind.QUICK_MIGRATION,
    "vm.move": TaskKind.MOVE,
}
"""The commands that can be typed with the node to go to."""
_PROPOSED_KINDS = {"file.import-vm": frozenset({Kind.VM}), "failure.simulate": frozenset({Kind.NODE})}
"""The commands that need no selection, but propose a selected object of these kinds."""
_IS_EXACT = re.compile(r"\d\.\d|\w:\S|^vlan ?\d", re.IGNORECASE)
_MENU_DECORATION = re.compile(r"^\s*More Actions\s*>\s*|(?:\.\.\.|…)$", re.IGNORECASE)
"""A command may be typed as a menu shows it, also one of Failover Cluster Manager."""
MAX_FOUND = 20
_MAX_LISTED = 200
_MAX_PAGES = 4
_MAX_ORDERS = 8
_MIN_GUIDE_LETTERS = 3
_RANK_OF_ORDER = 2.75
_RANK_OF_CORRECTED = 3.25
_RANK_OF_NAMED_GUESS = 3.5
_RANK_OF_HEADING = 3.75
_RANK_OF_GUESS = 3.9
_RANK_OF_MENTION = 5.0
"""Where these stand among the values of `MatchKind`: commands with their object, matches after a typo was corrected,
guesses for a named object, pages of the guide with the words in a heading, other guesses, and other pages."""
_MIN_WORDS_TO_GUESS = 2
_MAX_NAME_WORDS = 4
_WEIGHT_OF_NAME = 2.0
"""A named object counts like a name of a command that was typed in full."""
_DESTINATION_KINDS = {
    **dict.fromkeys(MIGRATION_KINDS, Kind.NODE),
    **dict.fromkeys(("vm.move-storage", "vm.add-disk", "file.import-vm"), Kind.VOLUME),
}
"""What the dialog of a command takes over besides its VM."""
_PLACE_WORDS = {Kind.NODE: "migrate", Kind.VOLUME: "move volume"}
"""The words that are meant if a VM is followed by such an object, and no other command is named."""
_MOVES = frozenset({*MIGRATION_KINDS, "vm.move-storage"})
_KINDS_WITH_OWN_NAMES = frozenset({Kind.VM, Kind.NODE, Kind.VOLUME, Kind.LUN, Kind.SAN})
_GUESSES_BEFORE_OBJECT = 2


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
    target: Ref | None = None
    """The object that was typed with the command, and takes the place of the selection."""
    destination: Ref | None = None
    """The node that was typed with a migration, or the volume that was typed for a VM's files."""
    is_guess: bool = False
    """Whether the entry only matches some of the typed words. One of the others may be a name, or a `not`."""

    @property
    def kinds(self) -> frozenset[Kind]:
        """The kinds of objects that it acts on, or proposes in its dialog."""
        return self.command.on or _PROPOSED_KINDS.get(self.key, frozenset())

    @property
    def opens_dialog(self) -> bool:
        """Whether nothing happens until the user has confirmed it there."""
        return self.choice is None and (self.page is not None or "..." in self.command.title)

    def to_destination(self, name: str, ref: Ref) -> Entry:
        """Return the entry with the node or the volume that was typed with it."""
        template = "{command} on {place}" if self.key == "vm.add-disk" else "{command} to {place}"
        return replace(self, title=tr(template, command=self.title, place=name), destination=ref)

    def on_object(self, name: str, ref: Ref) -> Entry:
        """Return the entry for an object that takes the place of the selection."""
        return replace(self, title=f"{name}: {self.title.partition(': ')[2]}", shortcut="", target=ref)

    @property
    def key(self) -> str:
        """The ID of its command, or `command#page`."""
        return self.command.id if self.page is None else f"{self.command.id}#{self.page.id}"

    @property
    def synonyms(self) -> tuple[str, ...]:
        """Other words for it. The title as it is written counts, because later releases reword it: snapshot."""
        if self.page is not None:
            return (self.page.title, *self.page.words, *labels_of(self.key))
        keywords = KEYWORDS.get(self.command.id, ())
        if self.choice and self.command.id == "view.theme":
            return (*keywords, f"{self.name} mode")
        if self.choice:
            return keywords
        return (*keywords, *labels_of(self.key), self.command.title.rstrip("."))

    @property
    def all_names(self) -> tuple[str, ...]:
        """The words of a page or a choice belong to it alone, and those of its command to all of them."""
        if self.choice is None:
            return (self.name, *self.synonyms, *EVERYDAY_WORDS.get(self.key, ()))
        return (f"{self.name} {self.command.title}", self.name)


@dataclass(frozen=True)
class ObjectEntry:
    """An object of the cluster. Enter selects it."""

    title: str
    ref: Ref
    drawing: Drawing
    reason: str = ""
    shortcut: str = ""


@dataclass(frozen=True)
class GuideLink:
    """A page of the guide. Enter opens it."""

    title: str
    topic: str
    words: str
    drawing: Drawing = ("help", Ink.ACCENT)
    reason: str = ""
    shortcut: str = ""
    explanation: str = ""


Row = Entry | ObjectEntry | GuideLink
Ranked = tuple[tuple[float, ...], Row]


class PaletteModel(QAbstractListModel):
    """The entries that match the search, the best first, unavailable ones last."""

    def __init__(self, entries: tuple[Entry, ...], view: ClusterView | None, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.guide: GuideSearch | None = None
        """Set if the guide is searched too."""
        self.why_unavailable: Callable[[Entry, Ref], str] | None = None
        """Set if commands can be typed with their object. Returns why the object doesn't allow one."""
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
        wanted = _MENU_DECORATION.sub("", wanted)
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
        is_found = _IS_EXACT.search(wanted) or any(rank[0] < MatchKind.LETTERS for rank, _ in matches)
        meant = wanted if is_found else self._corrected(wanted)
        if meant.casefold() != wanted.casefold():
            close = [
                ((_RANK_OF_CORRECTED, *rank), row) for rank, row in self._matches(meant) if rank[0] < MatchKind.LETTERS
            ]
            titles = {row.title for _, row in close}
            matches = [*close, *(pair for pair in matches if pair[1].title not in titles)]
            pages = pages or self._pages(meant)
        if all(rank[0] >= MatchKind.LETTERS for rank, _ in matches):
            guesses = self._guesses(wanted, meant)
            titles = {row.title for _, row in guesses}
            matches = [*guesses, *(pair for pair in matches if pair[1].title not in titles)]
        self._show([row for _, row in sorted((*matches, *pages), key=itemgetter(0))])

    def show_only(self, entry: Entry) -> None:
        """Show one entry, whatever was searched for."""
        self.asks_for = None
        self._show([entry])

    def _guesses(self, wanted: str, meant: str) -> list[Ranked]:
        """Rank the commands and objects that match most words, such as in `put host3 in maintenance mode`."""
        if len(wanted.split()) < _MIN_WORDS_TO_GUESS:
            return []
        objects, other_words = self._take_names(wanted)
        # A corrected typo can be the wrong word, such as `live` for `five`, so the rest has the first say.
        guesses = self._rank_commands(self._meant_stems(other_words, objects), objects)
        if not guesses and meant != wanted:
            guesses = self._rank_commands(self._meant_stems(self._take_names(meant)[1], objects), objects)
        rows: list[Row] = [self._with_destination(entry, wanted, objects) for entry in guesses]
        if self._view is not None:
            pages = (
                ObjectEntry(tr("Go to {name}", name=name), ref, cell_icon(self._view, ref)) for name, ref in objects
            )
            rows[_GUESSES_BEFORE_OBJECT:_GUESSES_BEFORE_OBJECT] = pages
        rank = _RANK_OF_NAMED_GUESS if _has_own_name(objects) else _RANK_OF_GUESS
        return [((rank, index), row) for index, row in enumerate(rows)]

    def _take_names(self, wanted: str) -> tuple[list[tuple[str, Ref]], str]:
        """Return the objects that a sentence names, in its order, and its other words."""
        words = [word.strip("\"',.?!").removesuffix("'s") for word in wanted.casefold().split()]
        if self._finder is None or self._view is None:
            return [], " ".join(words)
        objects: list[tuple[str, Ref]] = []
        others = []
        while words:
            lengths = range(min(len(words), _MAX_NAME_WORDS), 0, -1)
            length = next((length for length in lengths if self._finder.named(" ".join(words[:length]))), 1)
            named = self._finder.named(" ".join(words[:length]))
            objects += [(name, ref) for name, ref in named if exists(self._view.cluster, ref)]
            # A network can be called Cluster or Storage, which are words of commands too.
            if not any(ref.kind in _KINDS_WITH_OWN_NAMES for _, ref in named):
                others += words[:length]
            del words[:length]
        own_names = [(name, ref) for name, ref in objects if ref.kind in _KINDS_WITH_OWN_NAMES]
        return list(dict.fromkeys(own_names or objects)), " ".join(others)

    def _meant_stems(self, words: str, objects: Sequence[tuple[str, Ref]]) -> frozenset[str]:
        """Return the typed stems. `put sql01 on volume2` also means a move, but `add disk to sql01 on volume2` not."""
        typed = stems_of(words)
        if not objects or objects[0][1].kind is not Kind.VM:
            return typed
        on_vms = (entry for entry in self._all if Kind.VM in entry.kinds and entry.page is None)
        if any(has_whole_name(typed, entry.all_names) for entry in on_vms if entry.key not in _MOVES):
            return typed
        return typed.union(*(stems_of(_PLACE_WORDS.get(ref.kind, "")) for _, ref in objects))

    def _rank_commands(self, typed: frozenset[str], objects: Sequence[tuple[str, Ref]]) -> list[Entry]:
        """Return the best commands. One that acts on objects gets a named one, or else asks for it."""
        rated = []
        for entry in self._all:
            rating = rate_names(typed, entry.all_names)
            if not rating or (entry.choice is not None and (entry.kinds or not stems_of(entry.name) & typed)):
                continue
            is_part = entry.page is not None or entry.choice is not None
            guess = replace(entry, is_guess=True)
            suited = [(place, name, ref) for place, (name, ref) in enumerate(objects) if ref.kind in entry.kinds]
            for place, name, ref in suited:
                # The first name is mostly the object, and a later one where it goes.
                rated.append(((-rating - _WEIGHT_OF_NAME / (1 + place), is_part), guess.on_object(name, ref)))
            if not suited and not (entry.command.on and _has_own_name(objects)):
                rated.append(((-rating, is_part), self._without_selection(guess)))
        best = {entry.title: entry for _, entry in sorted(rated, key=itemgetter(0))}
        return [self._with_reason(entry) for entry in islice(best.values(), _MAX_ORDERS)]

    def _without_selection(self, entry: Entry) -> Entry:
        if not entry.command.on or entry.is_missing:
            return entry
        can_ask = self._finder is not None and bool(entry.command.on & self._finder.kinds)
        return replace(entry, lacks_object=True, reason="" if can_ask else tr("Type only the command's name."))

    def _with_reason(self, entry: Entry) -> Entry:
        if entry.target is None or self.why_unavailable is None:
            return entry
        return replace(entry, reason=self.why_unavailable(entry, entry.target))

    def _with_destination(self, entry: Entry, wanted: str, objects: Sequence[tuple[str, Ref]]) -> Entry:
        """Return a migration with the node that follows `to`, or a job on files with the volume that is named."""
        if entry.target is None:
            return entry
        _, destination = split_destination(wanted)
        for name, ref in objects:
            # Any other node that is named may be the one that the VM is on.
            is_meant = ref.kind is not Kind.NODE or name.casefold() in destination.split()
            is_source = f"from {name.casefold()}" in wanted.casefold()
            if ref.kind is _DESTINATION_KINDS.get(entry.key) and is_meant and not is_source:
                return entry.to_destination(name, ref)
        return entry

    def _matches(self, wanted: str) -> list[Ranked]:
        matches = [
            *self._objects(wanted),
            *self._vms_by_facts(wanted),
            *self._groups(wanted),
            *_absent_features(wanted),
            *filter(None, (_matched(wanted, entry) for entry in self._all)),
        ]
        # In `add node`, the last word isn't the beginning of NODE1.
        is_understood = any(rank[0] < _RANK_OF_ORDER for rank, _ in matches)
        return [*matches, *self._orders(wanted, completes_names=not is_understood)]

    def _orders(self, wanted: str, *, completes_names: bool) -> list[Ranked]:
        """Find commands that were typed with their object, such as `migrate sql01`."""
        if self._view is None or self.why_unavailable is None:
            return []
        found = [
            *self._commands_on_objects(wanted, completes_names=completes_names),
            *self._orders_with_destination(wanted),
        ]
        best: dict[str, tuple[tuple[float, ...], Entry]] = {}
        for rank, entry in sorted(found, key=itemgetter(0)):
            best.setdefault(entry.title, (rank, entry))
        rows: list[Ranked] = []
        for rank, entry in islice(best.values(), _MAX_ORDERS):
            if entry.target is not None and exists(self._view.cluster, entry.target):
                reason = self.why_unavailable(entry, entry.target)
                # What can't be done stays in its place, or Enter would run another command than was typed.
                rows.append(((_RANK_OF_ORDER, *rank), replace(entry, reason=reason)))
        return rows

    def _commands_on_objects(self, wanted: str, *, completes_names: bool) -> Iterator[tuple[tuple[float, ...], Entry]]:
        """Yield the matching commands for each object that is named. Whole names come first."""
        if self._finder is None:
            return
        for order in readings_of(wanted):
            objects = self._finder.named(order.name)
            is_completed = not objects
            if is_completed and completes_names and order.is_unfinished:
                objects = self._finder.beginning_with(order.name)[:_MAX_ORDERS]
            kinds = {ref.kind for _, ref in objects}
            for entry in self._all:
                if entry.choice is not None or not entry.kinds & kinds:
                    continue
                # The selection has no say in the order.
                match = _matched(order.command, replace(entry, reason="", lacks_object=False))
                if match is None or match[0][0] >= MatchKind.WITHIN:
                    continue
                rank, matched = match
                for name, ref in objects:
                    if ref.kind in entry.kinds:
                        yield (is_completed, *rank), matched.on_object(name, ref)

    def _orders_with_destination(self, wanted: str) -> Iterator[tuple[tuple[float, ...], Entry]]:
        """Yield the orders of a search that ends with `to` and a node or a volume, or the beginning of its name."""
        order, destination = split_destination(wanted)
        if order == wanted or self._finder is None or self._view is None:
            return
        for rank, entry in self._commands_on_objects(order, completes_names=False):
            kind = _DESTINATION_KINDS.get(entry.key)
            if kind is None or entry.target is None or entry.target.kind is not Kind.VM:
                continue
            vm = self._view.cluster.vms.get(entry.target.vm)
            for name, place in self._finder.of_kinds(frozenset({kind}), destination)[:_MAX_ORDERS]:
                # The VM's own node is only listed if it's named, and the dialog then says so.
                if vm is not None and (place != node_ref(vm.owner) or name.casefold() == destination):
                    yield rank, replace(entry.to_destination(name, place), found_as="")

    def _known_words(self) -> Vocabulary:
        if self._vocabulary is None:
            synonyms = (word for entry in self._all for word in entry.synonyms)
            names = self._finder.names if self._finder is not None else ()
            self._vocabulary = Vocabulary((*(entry.title for entry in self._all), *synonyms, *names))
        return self._vocabulary

    def _corrected(self, wanted: str) -> str:
        """Return the search with typos corrected to the words of commands and objects, or else of the guide."""
        meant = self._known_words().corrected(wanted)
        if self.guide is None or meant != wanted.casefold():
            return meant
        # The guide's examples have names too, and `sql02` mustn't become its `sql01`.
        knows = self._known_words().knows
        return " ".join(word if knows(word) else self.guide.vocabulary.corrected(word) for word in meant.split())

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
            vms = [vm for vm in vms if fact_found_by(view.cluster, vm, search.anywhere)]
        # 10.0.0.1 comes before 10.0.0.12.
        vms.sort(key=lambda vm: search.anywhere not in (vm.reported.addresses or ()))
        rows: list[Ranked] = []
        for vm in islice((vm for vm in vms if search.fits_vm(view, vm.id)), MAX_FOUND):
            fields = {fact_found_by(view.cluster, vm, search.anywhere), *(field for field, _ in search.terms)}
            facts = (f"{tr(fact.title)}: {fact.of(view, vm).text}" for key, fact in VM_FACTS.items() if key in fields)
            ref = vm_ref(vm.id)
            title = tr("Go to {name}", name=view.vm_label(vm))
            entry = ObjectEntry(title, ref, cell_icon(view, ref), shortcut="; ".join(facts))
            rows.append(((MatchKind.WORDS + 0.5, False, len(rows)), entry))
        return rows

    def _groups(self, wanted: str) -> Iterator[Ranked]:
        """Find the tree's groups by any of their names."""
        if self._view is None or len(wanted.strip()) < _MIN_LETTERS:
            return
        for kind, names in _GROUP_NAMES.items():
            match = matching_cmdlet(wanted, _GROUP_CMDLETS[kind]) or matching_synonym(wanted, names)
            if match is None or not is_group_shown(self._view.cluster, kind):
                continue
            close, name = match
            title = tr("Go to {name}", name=tr(names[0]))
            if name != names[0]:
                title = f"{title} ({name})"
            rank = float(close)
            if close is not MatchKind.SAME:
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


def _absent_features(wanted: str) -> Iterator[Ranked]:
    """Find what hvgui doesn't do. It comes after the commands that match equally well."""
    if len(wanted.strip()) < _MIN_GUIDE_LETTERS:
        return
    for feature in ABSENT_FEATURES:
        match = matching_cmdlet(wanted, feature.cmdlets.split()) or matching_synonym(wanted, feature.labels)
        if match is None:
            continue
        # Its labels are full of common words, such as `failover`, so a part of one yields to every command.
        rank = 0.4 if match[0] is MatchKind.SAME else MatchKind.WORDS + 0.6
        yield (
            (rank,),
            GuideLink(tr(feature.title), GUIDE_TOPIC, "", ("info-circle", Ink.MUTED), explanation=tr(feature.advice)),
        )


def _has_own_name(objects: Sequence[tuple[str, Ref]]) -> bool:
    return any(ref.kind in _KINDS_WITH_OWN_NAMES for _, ref in objects)


def _icon_of(entry: Row) -> QIcon:
    if not isinstance(entry, Entry):
        return icon(*entry.drawing)
    name = entry.command.icon
    if entry.choice is not None and entry.choice.checked is not None:
        name = "circle-check" if entry.choice.checked else "circle"
    if name:
        return icon(name, Ink.MUTED if entry.reason else Ink.TEXT)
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
    # `vm pause` names the menu as everybody does, so no word of it is dropped.
    short_title = entry.title.replace(f"{tr('Virtual machine')}:", "VM:", 1)
    close = min(closeness(wanted, entry.name, title) for title in {entry.title, short_title})
    rating = score(wanted, entry.title)
    other = matching_cmdlet(wanted, cmdlets_of(entry.key))
    if other is None and len(wanted.strip()) >= _MIN_LETTERS:
        other = matching_synonym(wanted, entry.synonyms)
    if other is not None and other[0] < close:
        # Rank it after titles that match equally well.
        found_as = other[1] if close > MatchKind.WORDS else ""
        return (other[0] + 0.25, readiness, 0), replace(entry, found_as=found_as)
    is_unlikely = rating is None or (close is MatchKind.LETTERS and not is_plausible(wanted, rating))
    if close > MatchKind.WORDS and is_unlikely:
        return None
    rank = -1 if close is MatchKind.SAME else close
    return (rank, readiness, -(rating or 0.0)), entry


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

    @cached_property
    def _by_name(self) -> dict[str, list[tuple[str, Ref]]]:
        objects: dict[str, list[tuple[str, Ref]]] = {}
        for key, name, ref in (*self._vm_names, *self._names):
            objects.setdefault(key, []).append((name, ref))
        return objects

    def named(self, key: str) -> list[tuple[str, Ref]]:
        """Return the objects that have this name, which is given in lowercase."""
        return self._by_name.get(key, [])

    def beginning_with(self, letters: str) -> list[tuple[str, Ref]]:
        """Return the objects whose names begin with these lowercase letters, in the order of the alphabet."""
        keys = sorted(key for key in self._by_name if key.startswith(letters))
        return [found for key in keys for found in self._by_name[key]]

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
