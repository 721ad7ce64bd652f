"""Folders, saved searches and the search filter for VMs in the tree.

Folders and saved searches belong to the lab, not to the cluster: they are stored in its file and are the same on every
branch and at every moment. VMs are identified by their unique IDs.
"""

import re
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Protocol

import msgspec
from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.fact_search import fact_found_by, fits_fact, may_find_fact
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.vm_facts import VM_FACTS
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.cluster.records.vms import VirtualMachine
    from hvgui.gui.model.cluster_view import ClusterView, Refresh

LONGEST_NAME = 80
MAX_SEARCHES = 500
"""Maximum number of saved searches, limited by the keys of the tree."""

FIELDS = ("name", "node", "state", "site", "tag")
"""The fields in the order of `ClusterView.haystack`."""
_TERM = re.compile(rf'(?<!\S)({"|".join((*FIELDS, *VM_FACTS))}):(?:"([^"]*)"?|(\S*))', re.IGNORECASE)


class TreeFolder(msgspec.Struct, frozen=True, omit_defaults=True):
    """A folder. Each VM is in at most one folder."""

    number: int
    name: str
    above: int = 0
    """The parent folder, or 0 for the top level."""
    vms: tuple[str, ...] = ()
    """Unique IDs of VMs, including those on other branches of the lab."""


class SavedSearch(msgspec.Struct, frozen=True, omit_defaults=True):
    """A filter with a name."""

    number: int
    name: str
    text: str


class TreeArrangement(msgspec.Struct, frozen=True, omit_defaults=True):
    """Folders and searches as stored in the lab file."""

    folders: tuple[TreeFolder, ...] = ()
    searches: tuple[SavedSearch, ...] = ()


class ArrangementKeeper(Protocol):
    """The part of the session that stores folders and searches."""

    @property
    def arrangement(self) -> str:
        """Return the stored folders and searches."""

    def keep_arrangement(self, text: str) -> None:
        """Store other folders and searches."""


class Folders(QObject):
    """The folders and searches of the open lab."""

    changed = Signal()

    def __init__(self, keeper: ArrangementKeeper, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._keeper = keeper
        self.typed = ""
        """The tree's current filter, which a new saved search starts with."""
        self.folders: dict[int, TreeFolder] = {}
        self.searches: dict[int, SavedSearch] = {}
        self._folder_of: dict[str, int] = {}
        self._load(_read(keeper.arrangement))

    def _load(self, arrangement: TreeArrangement) -> None:
        self.folders = {folder.number: folder for folder in arrangement.folders if folder.number > 0}
        self.searches = {search.number: search for search in arrangement.searches if 0 < search.number <= MAX_SEARCHES}
        for folder in self.folders.values():
            # In a file that was edited by hand, a folder may have a missing parent or contain itself.
            if folder.above and (folder.above not in self.folders or folder.number in self._ancestors(folder.above)):
                self.folders[folder.number] = replace(folder, above=0)
        self._index()

    def _index(self) -> None:
        self._folder_of = {guid: folder.number for folder in self.folders.values() for guid in folder.vms}

    def __bool__(self) -> bool:
        return bool(self.folders or self.searches)

    # Reading

    def folder_of(self, vm: VirtualMachine) -> int:
        """Return the folder that contains a VM, or 0."""
        return self._folder_of.get(vm.guid, 0)

    def name_of(self, ref: Ref) -> str:
        """Return the name of a folder or saved search, or an empty string if it was deleted."""
        entry = (self.folders if ref.kind is Kind.FOLDER else self.searches).get(ref.number)
        return "" if entry is None else entry.name

    def below(self, above: int) -> list[TreeFolder]:
        """Return the direct subfolders of a folder, or those at the top for 0."""
        return [folder for folder in self.folders.values() if folder.above == above]

    def within(self, number: int) -> set[int]:
        """Return a folder and all its subfolders."""
        numbers, unvisited = {number}, [number]
        while unvisited:
            fresh = {folder.number for folder in self.below(unvisited.pop())} - numbers
            numbers |= fresh
            unvisited += fresh
        return numbers

    def path_of(self, number: int) -> str:
        """Return the path of a folder: `Databases / Test`."""
        return " / ".join(reversed(self.names_around(number)))

    def names_around(self, number: int) -> list[str]:
        """Return the names of a folder and its parents, starting with the folder."""
        return [self.folders[ancestor].name for ancestor in self._ancestors(number)]

    def _ancestors(self, number: int) -> Iterator[int]:
        seen: set[int] = set()
        while number in self.folders and number not in seen:
            seen.add(number)
            yield number
            number = self.folders[number].above

    def why_not(self, name: str, ref: Ref, above: int = 0) -> str:
        """Return why a folder or search can't have this name, or an empty text if it can.

        `ref` is the folder or search; number 0 is a new one.
        """
        if not name:
            return tr("Enter a name.")
        siblings: Iterable[TreeFolder | SavedSearch] = self.searches.values()
        if ref.kind is Kind.FOLDER:
            siblings = self.below(above)
        if any(sibling.name.casefold() == name.casefold() and sibling.number != ref.number for sibling in siblings):
            return tr("{name} already exists here. Enter another name.", name=name)
        return ""

    # Changing

    def add_folder(self, name: str, above: int = 0) -> Ref:
        """Create a folder in another folder, or at the top for 0."""
        number = max(self.folders, default=0) + 1
        self.folders[number] = TreeFolder(number, name, above if above in self.folders else 0)
        self._save()
        return Ref(Kind.FOLDER, number)

    def put(self, vms: Iterable[VirtualMachine], number: int) -> None:
        """Move VMs into a folder, or out of all folders for 0."""
        moved = dict.fromkeys(vm.guid for vm in vms)
        for folder in list(self.folders.values()):
            stay = tuple(guid for guid in folder.vms if guid not in moved)
            if folder.number == number:
                stay += tuple(moved)
            self.folders[folder.number] = replace(folder, vms=stay)
        self._save()

    def put_folder(self, number: int, above: int) -> None:
        """Move a folder into another folder, but not into itself."""
        if number in self.folders and above not in self.within(number):
            self.folders[number] = replace(self.folders[number], above=above)
            self._save()

    def save_search(self, name: str, text: str, number: int = 0) -> Ref:
        """Save a search under a name, or change the search with that number."""
        number = number or next(unused for unused in range(1, MAX_SEARCHES + 1) if unused not in self.searches)
        self.searches[number] = SavedSearch(number, name, text)
        self._save()
        return Ref(Kind.SEARCH, number)

    def rename_folder(self, number: int, name: str) -> None:
        """Rename a folder."""
        self.folders[number] = replace(self.folders[number], name=name)
        self._save()

    def remove(self, ref: Ref) -> None:
        """Delete a saved search or a folder. The contents of a folder move to its parent."""
        if ref.kind is Kind.SEARCH:
            self.searches.pop(ref.number, None)
        elif ref.number in self.folders:
            removed = self.folders.pop(ref.number)
            for folder in self.below(removed.number):
                self.folders[folder.number] = replace(folder, above=removed.above)
            if removed.above in self.folders:
                around = self.folders[removed.above]
                self.folders[removed.above] = replace(around, vms=(*around.vms, *removed.vms))
        self._save()

    def _save(self) -> None:
        self._index()
        arrangement = TreeArrangement(tuple(self.folders.values()), tuple(self.searches.values()))
        text = ""
        if self.folders or self.searches:
            text = msgspec.json.encode(arrangement).decode()
        self._keeper.keep_arrangement(text)
        self.changed.emit()


def _read(text: str) -> TreeArrangement:
    """Read the stored folders. Entries that can't be read are ignored."""
    try:
        return msgspec.json.decode(text or "{}", type=TreeArrangement)
    except msgspec.MsgspecError:
        return TreeArrangement()


class GatheredVms:
    """Caches the VMs of each folder and saved search. Returned sets never change: other VMs mean a new set."""

    def __init__(self, cluster_view: ClusterView) -> None:
        self._cluster_view = cluster_view
        self._cache: dict[Ref, frozenset[VmId]] = {}

    def of(self, ref: Ref) -> frozenset[VmId]:
        """Return the VMs in a folder and the folders in it, or those that a saved search finds now."""
        vms = self._cache.get(ref)
        if vms is None:
            vms = self._cache[ref] = self._matching_vms(ref, self._cluster_view.cluster.vms)
        return vms

    def follow(self, refresh: Refresh) -> None:
        """Update after a refresh."""
        if refresh.replaced or refresh.removed_vms:
            self._cache.clear()
        for ref, cached in self._cache.items():
            changed = refresh.vms
            if refresh.metrics and ref.kind is Kind.SEARCH and self._filter_of(ref).is_live:
                changed = set(self._cluster_view.cluster.vms)
            fitting = self._matching_vms(ref, changed)
            if fitting != cached & changed:
                self._cache[ref] = (cached - changed) | fitting

    def _filter_of(self, ref: Ref) -> SearchFilter:
        search = self._cluster_view.folders.searches.get(ref.number)
        return SearchFilter.read(search.text if search is not None else "")

    def forget(self) -> None:
        """Forget the results after folders or searches were changed."""
        self._cache.clear()

    def _matching_vms(self, ref: Ref, among: Iterable[VmId]) -> frozenset[VmId]:
        view = self._cluster_view
        folders = self._cluster_view.folders
        if ref.kind is Kind.SEARCH:
            wanted = self._filter_of(ref)
            if wanted:
                return frozenset(vm for vm in among if wanted.fits_vm(view, vm))
            return frozenset()
        vms = view.cluster.vms
        folder_of = folders.folder_of
        within = folders.within(ref.number)
        return frozenset(vm for vm in among if folder_of(vms[vm]) in within)


class SearchFilter(msgspec.Struct, frozen=True):
    """A parsed filter. All of its terms must match."""

    anywhere: str = ""
    """Words that may match the name, node, state, site or tags, or an address, a VLAN or a guest system."""
    terms: tuple[tuple[str, str], ...] = ()
    """Fields with their text."""

    @classmethod
    def read(cls, text: str) -> SearchFilter:
        """Parse a filter. Incomplete terms are ignored."""
        terms = []
        for match in _TERM.finditer(text):
            field, quoted_value, plain_value = match.groups()
            terms.append((field.casefold(), (quoted_value or plain_value or "").casefold()))
        free_text = text.strip()
        if terms:
            free_text = " ".join(_TERM.sub(" ", text).split())
        return cls(free_text.casefold(), tuple((field, value) for field, value in terms if value))

    def __bool__(self) -> bool:
        return bool(self.anywhere or self.terms)

    @property
    def is_live(self) -> bool:
        """Whether the filter's results change with the measurements."""
        return any(field in VM_FACTS and VM_FACTS[field].is_live for field, _ in self.terms)

    def fits_each(self, view: ClusterView, vms: list[VmId]) -> list[bool]:
        """Return `fits_vm` for each VM. This is quicker for the first letters, which thousands of VMs may match."""
        if self.terms or may_find_fact(self.anywhere):
            return [self.fits_vm(view, vm) for vm in vms]
        return [self.anywhere in haystack for haystack in map(view.haystack, vms)]

    def fits_vm(self, view: ClusterView, vm: VmId) -> bool:
        """Return whether a VM matches."""
        haystack = view.haystack(vm)
        if self.anywhere not in haystack and not fact_found_by(view.cluster, view.cluster.vms[vm], self.anywhere):
            return False
        if not self.terms:
            return True
        name, node, state, site, *tags = haystack.split("\n")
        words = {"name": (name,), "node": (node,), "state": (state,), "site": (site,), "tag": tags}
        for field, text in self.terms:
            if field in VM_FACTS:
                fits = fits_fact(view, view.cluster.vms[vm], field, text)
            else:
                fits = any(text in word for word in words[field])
            if not fits:
                return False
        return True

    def fits_node(self, name: str, state: str, site: str = "") -> bool:
        """Return whether a node itself matches, regardless of its VMs. `site`: its site and rack."""
        name = name.casefold()
        state = state.casefold()
        site = site.casefold()
        if not any(self.anywhere in value for value in (name, state, site)):
            return False
        values = {"name": name, "node": name, "state": state, "site": site}
        return all(text in values.get(field, "") for field, text in self.terms)

    def fits_name(self, name: str) -> bool:
        """Return whether an object that only has a name matches."""
        name = name.casefold()
        return self.anywhere in name and all(field == "name" and text in name for field, text in self.terms)
