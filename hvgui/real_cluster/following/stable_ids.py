"""Gives the nodes, VMs, volumes and checkpoints of each full reading the IDs that they had before.

The import numbers objects in the order of its file. The window keeps selections, graphs and open dialogs by ID.
"""

import operator
import threading
import types
import typing
from collections.abc import Callable, Mapping
from functools import cache, reduce
from typing import Any

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import AbsentSetting
from hvgui.cluster.records.snapshots import Tree, descendants, shown
from hvgui.cluster.records.sources import InputSources, SharedOrigin
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.sources import subject_of, subjects_with
from hvgui.cluster.rules.knowledge.unread_settings import OF_NODES
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId

_NewIds = Mapping[object, Mapping[int, int]]
"""For each type of ID, the new number of each old one."""
_Renumbering = Callable[[Any, _NewIds], Any]
_KINDS = (NodeId, VmId, VolumeId)


class StableIds:
    """Gives each node, VM and volume an ID that it keeps for the whole session. Any thread may call it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._ids: dict[object, dict[str, int]] = {kind: {} for kind in _KINDS}
        self._checkpoint_numbers: dict[str, dict[str, int]] = {}
        """By the GUIDs of the VM and of its checkpoint."""

    def node(self, name: str) -> NodeId:
        """Return the ID of a node."""
        return NodeId(self._id(NodeId, name))

    def vm(self, guid: str) -> VmId:
        """Return the ID of a VM."""
        return VmId(self._id(VmId, guid))

    def volume(self, name: str) -> VolumeId:
        """Return the ID of a volume."""
        return VolumeId(self._id(VolumeId, name))

    def guid_of(self, vm: VmId) -> str:
        """Return Hyper-V's ID of a VM, in lower case."""
        with self._lock:
            return list(self._ids[VmId])[vm]

    def _id(self, kind: object, key: str) -> int:
        with self._lock:
            ids = self._ids[kind]
            return ids.setdefault(key.casefold(), len(ids))

    def _with_checkpoint_numbers(self, vm: VirtualMachine) -> VirtualMachine:
        """Keep a request on a checkpoint from meaning another one, after somebody has deleted an older one."""
        if not vm.snapshots:
            return vm
        with self._lock:
            known = self._checkpoint_numbers.setdefault(vm.guid.casefold(), {})
            numbers = _number_checkpoints(vm.snapshots, known)
        checkpoints = tuple(
            replace(checkpoint, id=numbers[checkpoint.id], parent=numbers[checkpoint.parent])
            for checkpoint in vm.snapshots
        )
        current = numbers[vm.current_snapshot]
        return replace(vm, snapshots=checkpoints, current_snapshot=current, last_snapshot=max(numbers.values()))

    def renumbered(self, record: ClusterRecord) -> ClusterRecord:
        """Return an imported cluster with these IDs in place of the import's, in all of its records."""
        if any(vm.snapshots for vm in record.vms):
            record = replace(record, vms=tuple(map(self._with_checkpoint_numbers, record.vms)))
        new_ids: _NewIds = {
            NodeId: {node.id: self.node(node.name) for node in record.nodes},
            VmId: {vm.id: self.vm(vm.guid) for vm in record.vms},
            VolumeId: {volume.id: self.volume(volume.share or volume.name) for volume in record.volumes},
        }
        renumber = _renumbering(ClusterRecord)
        if renumber is None or all(old == new for ids in new_ids.values() for old, new in ids.items()):
            return record
        new: ClusterRecord = renumber(record, new_ids)
        return replace(
            new,
            nodes=tuple(sorted(new.nodes, key=lambda node: node.id)),
            vms=tuple(sorted(new.vms, key=lambda vm: vm.id)),
            volumes=tuple(sorted(new.volumes, key=lambda volume: volume.id)),
            links=tuple(sorted(new.links, key=lambda link: link.key)),
            paths=tuple(sorted(new.paths, key=lambda path: path.key)),
            node_drives=tuple(sorted(new.node_drives, key=lambda drive: drive.key)),
            gaps=replace(new.gaps, absent=tuple(_renumbered_setting(entry, new_ids) for entry in new.gaps.absent)),
            sources=InputSources(tuple(_renumbered_origin(shared, record, new) for shared in record.sources.origins)),
        )


def with_ids_of[Struct: msgspec.Struct](other: ClusterRecord, value: Struct, own: ClusterRecord) -> Struct:
    """Translate the IDs in a value from those of the cluster `own` to those of the same objects in `other`.

    An object that `other` lacks gets an ID that nothing has.
    """
    own_keys = _ids_by_name(own)
    other_keys = _ids_by_name(other)
    new_ids: _NewIds = {
        kind: {number: other_keys[kind].get(key, -1) for key, number in own_keys[kind].items()} for kind in _KINDS
    }
    renumber = _renumbering(type(value))
    if renumber is None:
        return value
    return typing.cast("Struct", renumber(value, new_ids))


def _ids_by_name(record: ClusterRecord) -> dict[object, dict[str, int]]:
    return {
        NodeId: {node.name.casefold(): node.id for node in record.nodes},
        VmId: {vm.guid.casefold(): vm.id for vm in record.vms},
        VolumeId: {(volume.share or volume.name).casefold(): volume.id for volume in record.volumes},
    }


def _renumbered_setting(entry: AbsentSetting, new_ids: _NewIds) -> AbsentSetting:
    """Return an absent setting with new IDs. Like an origin, it has them as plain numbers."""
    numbers = new_ids[NodeId if entry.setting in OF_NODES else VmId]
    return replace(entry, subjects=tuple(sorted(numbers[subject] for subject in entry.subjects)))


def _renumbered_origin(shared: SharedOrigin, old: ClusterRecord, new: ClusterRecord) -> SharedOrigin:
    """Return an origin with new IDs. It has them as plain numbers, so `_renumbering` can't find them by type."""
    pairs = zip(subjects_with(old, shared.input), subjects_with(new, shared.input), strict=True)
    numbers = {subject_of(before): subject_of(after) for before, after in pairs}
    values = sorted(zip((numbers[subject] for subject in shared.subjects), shared.values, strict=True))
    return replace(shared, subjects=tuple(number for number, _ in values), values=tuple(value for _, value in values))


@cache
def _renumbering(annotation: Any) -> _Renumbering | None:
    """Return the function that renumbers a value of this type. None: such a value has no IDs."""
    if annotation in _KINDS:
        return lambda value, new_ids: new_ids[annotation].get(value, value)
    if isinstance(annotation, type) and issubclass(annotation, msgspec.Struct):
        hints = typing.get_type_hints(annotation)
        fields = {name: renumber for name in annotation.__struct_fields__ if (renumber := _renumbering(hints[name]))}
        return _struct_renumbering(fields) if fields else None
    return _container_renumbering(annotation)


def _container_renumbering(annotation: Any) -> _Renumbering | None:
    origin = typing.get_origin(annotation)
    arguments = typing.get_args(annotation)
    renumberings = [_renumbering(argument) for argument in arguments]
    if not any(renumberings):
        return None
    parts = [renumber or _unchanged for renumber in renumberings]
    first = parts[0]
    is_union = origin in (typing.Union, types.UnionType)
    if is_union and msgspec.UnsetType in arguments:
        others = (argument for argument in arguments if argument is not msgspec.UnsetType)
        if_set = _renumbering(reduce(operator.or_, others)) or _unchanged
        return lambda value, new_ids: value if value is msgspec.UNSET else if_set(value, new_ids)
    if origin is tuple and arguments[-1] is Ellipsis:
        return lambda values, new_ids: tuple(first(value, new_ids) for value in values)
    if origin is tuple:
        return lambda values, new_ids: tuple(part(value, new_ids) for part, value in zip(parts, values, strict=True))
    if is_union and arguments[1:] == (type(None),):
        return lambda value, new_ids: None if value is None else first(value, new_ids)
    if is_union and all(isinstance(argument, type) for argument in arguments):
        by_type = dict(zip(arguments, parts, strict=True))
        return lambda value, new_ids: by_type[type(value)](value, new_ids)
    raise TypeError(f"can't renumber the IDs in {annotation}")


def _unchanged(value: Any, _new_ids: _NewIds) -> Any:
    return value


def _struct_renumbering(fields: Mapping[str, _Renumbering]) -> _Renumbering:
    def renumber(value: Any, new_ids: _NewIds) -> Any:
        changes = {name: renumber_field(getattr(value, name), new_ids) for name, renumber_field in fields.items()}
        return replace(value, **changes)

    return renumber


def _number_checkpoints(tree: Tree, known: dict[str, int]) -> dict[int, int]:
    """Return the lasting number of each checkpoint by its ID in the tree, and add new ones to `known`."""
    numbers = {0: 0}
    keys = {checkpoint.id: checkpoint.guid or str(checkpoint.id) for checkpoint in shown(tree)}
    for checkpoint in tree:
        highest = max((*known.values(), *numbers.values()))
        if not checkpoint.is_deleted:
            numbers[checkpoint.id] = known.setdefault(keys[checkpoint.id], highest + 1)
            continue
        # Hyper-V has no ID for it anymore. Any number will do that is between its parent's and its children's.
        in_use = {*numbers.values(), *map(known.get, keys.values())}
        number = min(set(range(numbers[checkpoint.parent] + 1, highest + 2)) - in_use)
        numbers[checkpoint.id] = number
        for later in shown(descendants(tree, checkpoint.id)):
            if known.get(keys[later.id], number) < number:
                del known[keys[later.id]]
    return numbers
