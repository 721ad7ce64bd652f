"""Folders, saved searches and the search filter for VMs in the tree.

Folders and saved searches belong to the lab, not to the cluster: they are stored in its file and are the same on every
branch and at every moment. VMs are identified by their unique IDs.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Protocol

import msgspec
from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.fact_search import fact_found_by, fits_fact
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
        self._take(_read(keeper.arrangement))

    def _take(self, arrangement: TreeArrangement) -> None:
        self.folders = {one.number: one for one in arrangement.folders if one.number > 0}
        self.searches = {one.number: one for one in arrangement.searches if 0 < one.number <= MAX_SEARCHES}
        for folder in self.folders.values():
            # In a file that was edited by hand, a folder may have a missing parent or contain itself.
            if folder.above and (folder.above not in self.folders or folder.number in self._way_up(folder.above)):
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
        found = (self.folders if ref.kind is Kind.FOLDER else self.searches).get(ref.number)
        return "" if found is None else found.name

    def below(self, above: int) -> list[TreeFolder]:
        """Return the direct subfolders of a folder, or those at the top for 0."""
        return [folder for folder in self.folders.values() if folder.above == above]

    def within(self, number: int) -> set[int]:
        """Return a folder and all its subfolders."""
        found, to_do = {number}, [number]
        while to_do:
            fresh = {one.number for one in self.below(to_do.pop())} - found
            found |= fresh
            to_do += fresh
        return found

    def path_of(self, number: int) -> str:
        """Return the path of a folder: `Databases / Test`."""
        return " / ".join(reversed(self.names_around(number)))

    def names_around(self, number: int) -> list[str]:
        """Return the names of a folder and its parents, starting with the folder."""
        return [self.folders[one].name for one in self._way_up(number)]

    def _way_up(self, number: int) -> Iterator[int]:
        seen: set[int] = set()
        while number in self.folders and number not in seen:
            seen.add(number)
            yield number
            number = self.folders[number].above

    def why_not(self, name: str, ref: Ref, above: int = 0) -> str:
        """Return why a folder or search can't have this name, or an empty text if it can. `ref` is the folder or
        search; number 0 is a new one."""
        if not name:
            return tr("Enter a name.")
        ones: Iterable[TreeFolder | SavedSearch] = self.searches.values()
        if ref.kind is Kind.FOLDER:
            ones = self.below(above)
        if any(one.name.casefold() == name.casefold() and one.number != ref.number for one in ones):
            return tr("{name} already exists here. Enter another name.", name=name)
        return ""

    # Changing

    def add_folder(self, name: str, above: int = 0) -> Ref:
        """Create a folder in another folder, or at the top for 0."""
        number = max(self.folders, default=0) + 1
        self.folders[number] = TreeFolder(number, name, above if above in self.folders else 0)
        self._keep()
        return Ref(Kind.FOLDER, number)

    def put(self, vms: Iterable[VirtualMachine], number: int) -> None:
        """Move VMs into a folder, or out of all folders for 0."""
        moved = dict.fromkeys(vm.guid for vm in vms)
        for folder in list(self.folders.values()):
            stay = tuple(guid for guid in folder.vms if guid not in moved)
            if folder.number == number:
                stay += tuple(moved)
            self.folders[folder.number] = replace(folder, vms=stay)
        self._keep()

    def put_folder(self, number: int, above: int) -> None:
        """Move a folder into another folder, but not into itself."""
        if number in self.folders and above not in self.within(number):
            self.folders[number] = replace(self.folders[number], above=above)
            self._keep()

    def save_search(self, name: str, text: str, number: int = 0) -> Ref:
        """Save a search under a name, or change the search with that number."""
        number = number or next(one for one in range(1, MAX_SEARCHES + 1) if one not in self.searches)
        self.searches[number] = SavedSearch(number, name, text)
        self._keep()
        return Ref(Kind.SEARCH, number)

    def rename_folder(self, number: int, name: str) -> None:
        """Rename a folder."""
        self.folders[number] = replace(self.folders[number], name=name)
        self._keep()

    def remove(self, ref: Ref) -> None:
        """Delete a saved search or a folder. The contents of a folder move to its parent."""
        if ref.kind is Kind.SEARCH:
            self.searches.pop(ref.number, None)
        elif ref.number in self.folders:
            gone = self.folders.pop(ref.number)
            for folder in self.below(gone.number):
                self.folders[folder.number] = replace(folder, above=gone.above)
            if gone.above in self.folders:
                around = self.folders[gone.above]
                self.folders[gone.above] = replace(around, vms=(*around.vms, *gone.vms))
        self._keep()

    def _keep(self) -> None:
        self._index()
        arrangement = TreeArrangement(tuple(self.folders.values()), tuple(self.searches.values()))
        self._keeper.keep_arrangement(msgspec.json.encode(arrangement).decode() if self else "")
        self.changed.emit()


def _read(text: str) -> TreeArrangement:
    """Read the stored folders. Entries that can't be read are ignored."""
    try:
        return msgspec.json.decode(text or "{}", type=TreeArrangement)
    except msgspec.MsgspecError:
        return TreeArrangement()


class GatheredVms:
    """Belongs to a `ClusterView`. Returned sets never change; if the VMs differ, there is a new set."""

    def __init__(self, cluster_view: ClusterView) -> None:
        self._cluster_view = cluster_view
        self._found: dict[Ref, frozenset[VmId]] = {}

    def of(self, ref: Ref) -> frozenset[VmId]:
        """Return the VMs in a folder and the folders in it, or those that a saved search finds now."""
        found = self._found.get(ref)
        if found is None:
            found = self._found[ref] = self._fitting(ref, self._cluster_view.cluster.vms)
        return found

    def follow(self, refresh: Refresh) -> None:
        """Update after a refresh."""
        if refresh.replaced or refresh.removed_vms:
            self._found.clear()
        for ref, found in self._found.items():
            changed = refresh.vms
            if refresh.metrics and ref.kind is Kind.SEARCH and self._filter_of(ref).is_live:
                changed = set(self._cluster_view.cluster.vms)
            fitting = self._fitting(ref, changed)
            if fitting != found & changed:
                self._found[ref] = (found - changed) | fitting

    def _filter_of(self, ref: Ref) -> SearchFilter:
        search = self._cluster_view.folders.searches.get(ref.number)
        return SearchFilter.read(search.text if search is not None else "")

    def forget(self) -> None:
        """Forget the results after folders or searches were changed."""
        self._found.clear()

    def _fitting(self, ref: Ref, among: Iterable[VmId]) -> frozenset[VmId]:
        view, folders = self._cluster_view, self._cluster_view.folders
        if ref.kind is Kind.SEARCH:
            wanted = self._filter_of(ref)
            return frozenset(vm for vm in among if wanted.fits_vm(view, vm)) if wanted else frozenset()
        vms, folder_of, within = view.cluster.vms, folders.folder_of, folders.within(ref.number)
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
        found = [(one[1].casefold(), (one[2] or one[3] or "").casefold()) for one in _TERM.finditer(text)]
        rest = " ".join(_TERM.sub(" ", text).split()) if found else text.strip()
        return cls(rest.casefold(), tuple(one for one in found if one[1]))

    def __bool__(self) -> bool:
        return bool(self.anywhere or self.terms)

    @property
    def is_live(self) -> bool:
        """Whether its results change with the measurements."""
        return any(field in VM_FACTS and VM_FACTS[field].is_live for field, _ in self.terms)

    def fits_vm(self, view: ClusterView, vm: VmId) -> bool:
        """Return whether a VM matches."""
        haystack = view.haystack(vm)
        if self.anywhere not in haystack and not fact_found_by(view.cluster.vms[vm], self.anywhere):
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
        name, state, site = name.casefold(), state.casefold(), site.casefold()
        words = {"name": name, "node": name, "state": state, "site": site}
        return any(self.anywhere in one for one in (name, state, site)) and all(
            text in words.get(field, "") for field, text in self.terms
        )

    def fits_name(self, name: str) -> bool:
        """Return whether an object that only has a name matches."""
        name = name.casefold()
        return self.anywhere in name and all(field == "name" and text in name for field, text in self.terms)
