"""The model of the tree, with two columns (name and state), sorting and filtering.

Every row in the tree has an integer key (`objects.tree_key`). As in the tables, Qt holds the shape of the tree, so that
it lays out thousands of rows without calling Python. Only rows that aren't VMs have an item, and no item has data.

An index points to the item of its parent, so an old index would crash Qt if that item were deleted. Items with children
are therefore kept, and used again for a later shape.
"""

from collections.abc import Callable, Container, Iterable, Iterator
from contextlib import contextmanager

from PySide6.QtCore import (
    QByteArray,
    QMimeData,
    QModelIndex,
    QObject,
    QPersistentModelIndex,
    QSignalBlocker,
    Qt,
    Signal,
)
from PySide6.QtGui import QStandardItem, QStandardItemModel

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.fault_domains import places
from hvgui.cluster.rules.network.switches import NetworkOutages
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.labels.vms import BRANCHES
from hvgui.gui.model.objects import (
    Kind,
    Ref,
    exists,
    is_on_node,
    key_in_search,
    node_ref,
    place_ref,
    ref_of,
    storage_of_host,
    tree_key,
    vm_ref,
)
from hvgui.gui.model.tree import Branches, Inventory
from hvgui.gui.model.tree_text import cell_icon, cell_text, in_place_of_state, tool_tip
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.cells import Cell

Index = QModelIndex | QPersistentModelIndex
FOLDERS_MIME = "application/x-hvgui-folders"
"""Numbers of dragged folders, separated by commas."""
VMS_MIME = "application/x-hvgui-vms"
"""IDs of dragged VMs, separated by commas."""
MAX_MOVES = 8
"""If more VMs have moved, the tree is built again, which is quicker than finding their places."""

_DISPLAY = int(Qt.ItemDataRole.DisplayRole)
_TOOL_TIP = int(Qt.ItemDataRole.ToolTipRole)
_ACCESSIBLE = int(Qt.ItemDataRole.AccessibleTextRole)
_FLAGS = Qt.ItemFlag.ItemIsEnabled | Qt.ItemFlag.ItemIsSelectable
_FLAGS_BY_KIND = {
    Kind.NODE: _FLAGS | Qt.ItemFlag.ItemIsDropEnabled,
    Kind.VOLUME: _FLAGS | Qt.ItemFlag.ItemIsDropEnabled,
    Kind.SERVICES: _FLAGS | Qt.ItemFlag.ItemIsDropEnabled,
    Kind.FOLDER: _FLAGS | Qt.ItemFlag.ItemIsDropEnabled | Qt.ItemFlag.ItemIsDragEnabled,
}
_MAX_SINGLE_VMS = 500
"""If more VMs have changed, repainting all rows is quicker than finding theirs."""
_HARDWARE_KINDS = (Kind.STORAGE, Kind.SAN, Kind.POOL, Kind.VOLUMES, Kind.NETWORKS, Kind.NETWORK, Kind.SWITCHES)
_ROOT = tree_key(Ref(Kind.CLUSTER))


class TreeModel(QStandardItemModel):
    """The cluster as a tree that follows `ClusterView`."""

    dropped_on_volume = Signal(object, object)
    """Emitted with VMs and the Ref of the volume that they were dropped on."""
    vms_dropped = Signal(object, object)
    """Emitted with VMs and the node that they were dropped on."""

    def __init__(self, cluster_view: ClusterView, parent: QObject | None = None) -> None:
        super().__init__(0, 2, parent)
        self.dataChanged.disconnect()  # For the same reason as in `TableModel`.
        self.cluster_view = cluster_view
        self._inventory = Inventory(cluster_view)
        self._branches: Branches = self._inventory.branches()
        self._items: dict[int, QStandardItem] = {}
        """The items of the rows that have children, by key."""
        self._spare: list[QStandardItem] = []
        """Items of earlier shapes."""
        self._keys: dict[int, list[int]] = {}
        """The keys of rows, by the internal ID that Qt gives to all rows of one parent."""
        self._add_shape()
        self._unseen: tuple[str, Rating | None] = ("", None)
        self._volume_uses = self._read_volume_uses()
        self._has_outages = bool(NetworkOutages(cluster_view.cluster).nodes)
        cluster_view.refreshed.connect(self.follow)

    # Searching

    def index_of(self, key: int, column: int = 0) -> QModelIndex:
        """Return the index for a key. It is invalid if the row is hidden by the filter or no longer exists."""
        row = self._branches.row_of(key)
        if row is None:
            return QModelIndex()
        parent = self._branches.parent_of(key)
        if parent is None:
            return self._items[_ROOT].index().siblingAtColumn(column)
        # A branch may be left out although its contents match the filter.
        item = self._items.get(parent)
        if item is None:
            return QModelIndex()
        return self.index(row, column, item.index())

    def index_of_ref(self, ref: Ref) -> QModelIndex:
        """Return the index of an object. For VMs, this is the one below Virtual machines."""
        return self.index_of(tree_key(ref))

    def ref_at(self, index: Index) -> Ref | None:
        """Return the object of a row, or None if there is no such row."""
        key = self._key_or_none(index)
        return None if key is None else ref_of(key)

    def _key_or_none(self, index: Index) -> int | None:
        keys = self._keys.get(index.internalId(), ())
        row = index.row()
        return keys[row] if 0 <= row < len(keys) else None

    def key_at(self, index: Index) -> int:
        """Return the key of a row. The index must be valid."""
        return self._keys[index.internalId()][index.row()]

    def rows_below(self, parent: Index, first: int, last: int) -> list[tuple[int, int]]:
        """Return a range of child rows with their keys."""
        return list(enumerate(self.keys_in(parent, first, last), first))

    def keys_in(self, parent: Index, first: int, last: int) -> list[int]:
        """Return the keys of a range of rows."""
        if parent.isValid():
            return self._branches.children(self.key_at(parent))[first : last + 1]
        return [_ROOT]

    def rows_with(self, keys: Container[int]) -> Iterator[tuple[QModelIndex, list[int]]]:
        """See `KeyedRows`."""
        yield QModelIndex(), [0] if _ROOT in keys else []
        for parent, item in self._items.items():
            yield item.index(), [row for row, key in enumerate(self._branches.children(parent)) if key in keys]

    @property
    def filter_text(self) -> str:
        """The text of the filter."""
        return self._inventory.filter_text

    def set_filter(self, text: str) -> None:
        """Show only objects whose name, owner, state or tags match, with their parents."""
        if self._inventory.set_filter(text):
            self._rearrange()

    def show_unseen(self, text: str, tint: Rating | None) -> None:
        """Show the number of unseen events beside Cluster Events."""
        if (text, tint) != self._unseen:
            self._unseen = (text, tint)
            self._notify_row(tree_key(Ref(Kind.EVENTS)))

    @property
    def vms_shown(self) -> int:
        """Number of VMs that match the filter."""
        return self._inventory.vms_shown

    @property
    def finds_anything(self) -> bool:
        """Whether any object other than groups matches the filter."""
        return any(self._branches.children(group) for group in self._branches.children(_ROOT))

    # QAbstractItemModel

    def headerData(self, section: int, orientation: Qt.Orientation, role: int = _DISPLAY) -> object:
        if orientation is Qt.Orientation.Horizontal and role == _DISPLAY:
            return (tr("Name"), tr("State"))[section] if section in (0, 1) else None
        return None

    def data(self, index: Index, role: int = _DISPLAY) -> object:
        """Return the texts for screen readers and tooltips. Painting uses `row_cells` instead."""
        if role not in (_DISPLAY, _TOOL_TIP, _ACCESSIBLE):
            return None
        ref = self.ref_at(index)
        if ref is None or not exists(self.cluster_view.cluster, ref):
            return None
        if role == _TOOL_TIP:
            return tool_tip(self.cluster_view, ref)
        if role == _ACCESSIBLE and index.column() == 0:
            # The tree paints both in one cell.
            return ", ".join(filter(None, (self._text(ref, 0), self._text(ref, 1))))
        return self._text(ref, index.column())

    def row_cells(self, index: Index) -> tuple[Cell, Cell] | None:
        """Return name and state of a row, or None if the index is no longer valid."""
        cluster_view = self.cluster_view
        ref = self.ref_at(index)
        if ref is None or not exists(cluster_view.cluster, ref):
            return None
        drawing, tint = cell_icon(cluster_view, ref)
        name = Cell(cell_text(cluster_view, ref, 0), icon(drawing, tint))
        if ref.kind is Kind.EVENTS:
            return name, Cell(self._unseen[0], tint=self._unseen[1])
        if healthy := in_place_of_state(cluster_view, ref):
            return name, Cell(healthy[0], tint=healthy[1])
        return name, Cell(self._text(ref, 1), tint=tint if tint in (Rating.WARNING, Rating.BAD) else Ink.MUTED)

    def _text(self, ref: Ref, column: int) -> str:
        """Return name or state. With a filter, groups show the number of matches."""
        if column == 1 and ref.kind is Kind.EVENTS:
            return self._unseen[0]
        if column == 1 and ref.kind is Kind.SERVICES and self.filter_text:
            return f"{self.vms_shown:,}"
        text = cell_text(self.cluster_view, ref, column)
        if column == 1 and not text and ref.kind in BRANCHES:
            return f"{len(self._branches.children(tree_key(ref))):,}"
        return text

    # Drag and drop

    def mimeTypes(self) -> list[str]:
        return [VMS_MIME, FOLDERS_MIME]

    def supportedDropActions(self) -> Qt.DropAction:
        return Qt.DropAction.MoveAction | Qt.DropAction.CopyAction

    def canDropMimeData(self, data: QMimeData, action: Qt.DropAction, row: int, column: int, parent: Index) -> bool:
        """Allow VMs on nodes, on other volumes and in other folders, and folders in other folders."""
        if self._vms_to_move_to_volume(data, parent):
            return True
        if self._node_at(parent) is not None:
            return bool(vms_of_mime(data))
        folder = self._folder_at(parent)
        return folder is not None and bool(
            self._vms_to_put_in_folder(data, folder) or _folders_of_mime(data) - {folder}
        )

    def dropMimeData(self, data: QMimeData, action: Qt.DropAction, row: int, column: int, parent: Index) -> bool:
        """Report that VMs were dropped on a node or a volume. A dialog then asks how to migrate them."""
        if moving := self._vms_to_move_to_volume(data, parent):
            self.dropped_on_volume.emit(moving, self.ref_at(parent))
        node = self._node_at(parent)
        vms = vms_of_mime(data)
        if node is not None and vms:
            self.vms_dropped.emit(vms, node)
        folder = self._folder_at(parent)
        if folder is not None:
            folders = self.cluster_view.folders
            if vms:
                folders.put(self._vms_to_put_in_folder(data, folder), folder)
            for number in _folders_of_mime(data):
                folders.put_folder(number, folder)
        return False

    def _vms_to_move_to_volume(self, data: QMimeData, index: Index) -> tuple[VmId, ...]:
        """Return the dragged VMs that have disks elsewhere, if the row is a volume."""
        ref = self.ref_at(index)
        if ref is None or ref.kind is not Kind.VOLUME:
            return ()
        vms = filter(None, map(self.cluster_view.cluster.vms.get, vms_of_mime(data)))
        return tuple(vm.id for vm in vms if any(disk.volume != ref.number for disk in vm.disks))

    def _folder_at(self, index: Index) -> int | None:
        """Return the folder of a row, or 0 for Virtual machines, which contains VMs without a folder.

        A VM's row stands for the folder that contains it.
        """
        ref = self.ref_at(index)
        if ref is not None and ref.kind is Kind.VM:
            ref = self.ref_at(index.parent())
        if ref is None or ref.kind not in (Kind.FOLDER, Kind.SERVICES):
            return None
        return ref.number

    def _vms_to_put_in_folder(self, data: QMimeData, folder: int) -> list[VirtualMachine]:
        """Return the dragged VMs that aren't in this folder yet."""
        vms = self.cluster_view.cluster.vms
        folder_of = self.cluster_view.folders.folder_of
        return [vms[vm] for vm in vms_of_mime(data) if vm in vms and folder_of(vms[vm]) != folder]

    def dragged_over(self, data: QMimeData, index: Index) -> tuple[tuple[VmId, ...], NodeId | None]:
        """Return the dragged VMs and the node under the pointer, or None."""
        return vms_of_mime(data), self._node_at(index)

    def _node_at(self, index: Index) -> NodeId | None:
        ref = self.ref_at(index)
        if ref is None:
            return None
        if ref.kind is Kind.VM and is_on_node(self.key_at(index)):
            vm = self.cluster_view.cluster.vms.get(ref.vm)
            return vm.owner if vm is not None else None
        return ref.node if ref.kind is Kind.NODE else None

    # Updates

    def follow(self, refresh: Refresh) -> None:
        """Apply a refresh: moves as one change of layout, other changes as ranges."""
        moved = None if refresh.replaced else self._inventory.moved(refresh)
        if refresh.replaced and self._inventory.names_hold:
            self._rearrange()
        elif refresh.removed_vms or moved is None or len(moved) > MAX_MOVES:
            self._inventory.forget_order()
            self._rearrange()
        elif moved:
            self._move(moved)
        if refresh.things and self._inventory.things_differ():
            self._rearrange()
        if self._inventory.searches_differ():
            self._rearrange()
        if self.filter_text and self._inventory.filter_differs(refresh):
            self._rearrange()
        self._notify_changed(refresh)

    def _move(self, vms: list[VmId]) -> None:
        """Move VMs from the rows of their previous owners to the new ones."""
        moves = []
        for vm in vms:
            key = tree_key(vm_ref(vm), on_node=True)
            source = self._branches.parent_of(key)
            target = tree_key(node_ref(self.cluster_view.cluster.vms[vm].owner))
            self._inventory.note_owner(vm)
            if source is not None and source != target:
                moves.append((vm, key, source, target))
        if any(target not in self._items for *_, target in moves):
            self._rearrange()
        elif moves:
            with self._changing_layout() as follow_rows:
                for vm, key, source, target in moves:
                    place = self._inventory.place_on(self._branches.children(target), vm)
                    self._branches.move(key, source, target, place)
                    self._items[target].setRowCount(self._items[target].rowCount() + 1)
                follow_rows()
                for _, _, source, _ in moves:
                    self._items[source].setRowCount(self._items[source].rowCount() - 1)

    def _rearrange(self) -> None:
        """Rebuild the tree."""
        branches = self._inventory.branches()
        if branches == self._branches:
            return
        with self._changing_layout() as follow_rows:
            old_items = self._items
            old_branches = self._branches
            self._branches = branches
            self._add_shape()
            follow_rows()
            self.takeRow(0)
            self._recycle_items(old_items, old_branches)

    @contextmanager
    def _changing_layout(self) -> Iterator[Callable[[], None]]:
        """Let the shape be changed.

        Call the yielded function while both the old and the new rows exist: it moves the selection and the expanded
        rows.
        """
        self.layoutAboutToBeChanged.emit()
        before = self.persistentIndexList()
        cells = [(self._key_or_none(index), index.column()) for index in before]

        def follow_rows() -> None:
            after = [QModelIndex() if key is None else self.index_of(key, column) for key, column in cells]
            self.changePersistentIndexList(before, after)

        with QSignalBlocker(self):
            yield follow_rows
        self.layoutChanged.emit()

    def _recycle_items(self, items: dict[int, QStandardItem], branches: Branches) -> None:
        """Detach the items of a shape that is no longer in the model, and keep them for a later shape."""
        for key, item in items.items():
            if (parent := branches.parent_of(key)) is not None:
                items[parent].takeChild(item.row())
        for item in items.values():
            item.setRowCount(0)
        self._spare += items.values()

    def _add_shape(self) -> None:
        """Append the cluster's row with everything below it."""
        self._items = {}
        root = self._item(_ROOT)
        self.appendRow(root)
        self._keys = {root.index().internalId(): [_ROOT]}
        for key, item in self._items.items():
            self._keys[self.index(0, 0, item.index()).internalId()] = self._branches.children(key)

    def _item(self, key: int) -> QStandardItem:
        """Return the item of a row with those below it. Qt lets rows without an item, the VMs, be dragged."""
        children = self._branches.children(key)
        columns = 2 if children else 0
        item = self._spare.pop() if children and self._spare else QStandardItem(0, columns)
        item.setRowCount(len(children))
        item.setFlags(_FLAGS_BY_KIND.get(ref_of(key).kind, _FLAGS))
        if children:
            self._items[key] = item
        for row, child in enumerate(children):
            if ref_of(child).kind is Kind.VM:  # They come last.
                break
            item.setChild(row, self._item(child))
        return item

    def _read_volume_uses(self) -> dict[VolumeId, int]:
        """Return how many thousandths of each volume are used. Finer changes aren't worth a repaint."""
        volumes = self.cluster_view.cluster.volumes.values()
        return {volume.id: 1000 * volume.used_bytes // max(1, volume.size_bytes) for volume in volumes}

    def _keys_of_changed_volumes(self) -> list[int]:
        """Return the keys of the volumes whose use has changed. A refresh doesn't list them: use is a measurement."""
        uses_before = self._volume_uses
        self._volume_uses = self._read_volume_uses()
        changed = self._volume_uses.items() - uses_before.items()
        return [tree_key(Ref(Kind.VOLUME, volume)) for volume, _ in changed]

    def _keys_of_drives(self) -> list[int]:
        """Return the keys of a standalone host's few drives, whose free space a refresh doesn't list either."""
        cluster = self.cluster_view.cluster
        return list(map(tree_key, storage_of_host(cluster))) if cluster.is_standalone else []

    def _may_change_networks(self, refresh: Refresh) -> bool:
        """Return whether VMs may have lost a network or have it back, which doesn't change their own records."""
        had_outages = self._has_outages
        self._has_outages = bool(NetworkOutages(self.cluster_view.cluster).nodes)
        return (had_outages or self._has_outages) and (refresh.things or bool(refresh.nodes))

    def _notify_changed(self, refresh: Refresh) -> None:
        keys = self._keys_of_changed_volumes() + self._keys_of_drives()
        if self._may_change_networks(refresh) or refresh.replaced or len(refresh.vms) > _MAX_SINGLE_VMS:
            self._notify_all()
            return
        keys += [tree_key(vm_ref(vm)) for vm in refresh.vms]
        keys += [tree_key(vm_ref(vm), on_node=True) for vm in refresh.vms]
        keys += [tree_key(node_ref(node)) for node in refresh.nodes]
        if refresh.nodes or refresh.things:
            keys += [tree_key(place_ref(place)) for place in places(self.cluster_view.cluster)]
        keys += [key_in_search(vm, search) for search in self.cluster_view.folders.searches for vm in refresh.vms]
        spans: dict[int, tuple[int, int]] = {}
        for key in keys:
            row = self._branches.row_of(key)
            parent = self._branches.parent_of(key)
            if row is None or parent is None:
                continue
            low, high = spans.get(parent, (row, row))
            spans[parent] = (min(low, row), max(high, row))
        if refresh.things:
            parents = (key for key in self._branches.parents() if ref_of(key).kind in _HARDWARE_KINDS)
            spans.update(self._whole_spans(parents))
        if spans:
            spans.update(self._whole_spans([_ROOT]))
        if refresh.things or refresh.nodes:
            # The root counts a cluster's recommendations, and has a standalone host's state.
            self._notify_row(_ROOT)
        self._notify_spans(spans)

    def _notify_all(self) -> None:
        self._notify_row(_ROOT)
        self._notify_spans(self._whole_spans(self._branches.parents()))

    def _notify_row(self, key: int) -> None:
        index = self.index_of(key)
        self.dataChanged.emit(index, index.siblingAtColumn(1))

    def _notify_spans(self, spans: dict[int, tuple[int, int]]) -> None:
        for parent, (low, high) in spans.items():
            parent_index = self.index_of(parent)
            if parent_index.isValid():
                self.dataChanged.emit(self.index(low, 0, parent_index), self.index(high, 1, parent_index))

    def _whole_spans(self, parents: Iterable[int]) -> dict[int, tuple[int, int]]:
        """Return the first and the last row below each of these parents that has any."""
        return {key: (0, len(children) - 1) for key in parents if (children := self._branches.children(key))}


def vms_as_mime(vms: tuple[VmId, ...]) -> QMimeData:
    """Return VMs as data for dragging."""
    data = QMimeData()
    data.setData(VMS_MIME, QByteArray(",".join(str(vm) for vm in vms).encode()))
    return data


def refs_as_mime(refs: Iterable[Ref]) -> QMimeData:
    """Return VMs and folders as data for dragging."""
    unique = dict.fromkeys(refs)
    data = vms_as_mime(tuple(ref.vm for ref in unique if ref.kind is Kind.VM))
    folders = ",".join(str(ref.number) for ref in unique if ref.kind is Kind.FOLDER)
    if folders:
        data.setData(FOLDERS_MIME, QByteArray(folders.encode()))
    return data


def _numbers_of_mime(data: QMimeData, mime_type: str) -> list[int]:
    text = bytes(data.data(mime_type).data()).decode("ascii", "replace")
    return [int(number) for number in text.split(",") if number.isdecimal()]


def _folders_of_mime(data: QMimeData) -> set[int]:
    return set(_numbers_of_mime(data, FOLDERS_MIME))


def vms_of_mime(data: QMimeData) -> tuple[VmId, ...]:
    """Return the dragged VMs, or none if the data isn't valid."""
    return tuple(map(VmId, _numbers_of_mime(data, VMS_MIME)))
