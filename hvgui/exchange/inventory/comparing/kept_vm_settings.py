"""Copies the settings of a lab's VMs to a newer reading that lacks them, as `records/vm_fields.py` declares it."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cached_property, partial
from itertools import starmap
from operator import attrgetter
from typing import Any, NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import AbsentSetting, OptionalSetting
from hvgui.cluster.records.sources import Source
from hvgui.cluster.records.vm_fields import VM_FIELDS, FieldKind, Kept
from hvgui.cluster.records.vm_settings import GuestMemory, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState, with_discs
from hvgui.cluster.rules.knowledge.unread_settings import setting_source
from hvgui.cluster.rules.release_change import vm_on_release
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId

_KEPT_BY_PATH = {
    f"{name}.{kept.part}" if kept.part else name: kept for name, field in VM_FIELDS.items() for kept in field.kept
}
_WITH_DEFAULTS = VirtualMachine(VmId(0), "", "", NodeId(0), VmState.OFF, 1, GuestMemory(MemorySettings(0)))
_MAXIMUM = "memory.settings.maximum_bytes"
"""The only kept value for which a reading doesn't assume a fixed default."""


class MatchedObjects(NamedTuple):
    """The objects of a lab that are in a newer reading too."""

    lab_vms: Mapping[VmId, VirtualMachine]
    """By their IDs in the newer reading."""
    node_ids: dict[NodeId, NodeId]
    network_ids: dict[NetworkId, NetworkId]
    """The newer IDs by those of the lab."""


class KeptVmSettings:
    """Decides for each setting of each VM whether the lab's value or the reading's counts."""

    def __init__(
        self,
        lab: ClusterRecord,
        newer: ClusterRecord,
        matched: MatchedObjects,
        has_fact: Callable[[str, str, str], bool],
    ) -> None:
        """`has_fact` tells whether the reading has a fact, by the kind and the key of its object and by its name."""
        self._lab_record = lab
        self._newer_record = newer
        self._matched = matched
        self._has_fact = has_fact

    @cached_property
    def _lab(self) -> Cluster:
        return Cluster(self._lab_record)

    @cached_property
    def _newer(self) -> Cluster:
        return Cluster(self._newer_record)

    def carriers(self) -> Iterator[Callable[[ClusterRecord], ClusterRecord]]:
        """Yield a function for each setting, which returns the newer cluster with the lab's values of it."""
        yield from (partial(self._with_setting, path) for path in _KEPT_BY_PATH)
        yield self._with_entered_defaults

    def _with_setting(self, path: str, newer: ClusterRecord) -> ClusterRecord:
        value_of = attrgetter(path)
        vms = []
        for vm in newer.vms:
            old = self._matched.lab_vms.get(vm.id)
            if old is not None and value_of(old) != value_of(vm) and self._is_only_in_lab(path, vm, old):
                vms.append(self._with_lab_value(path, vm, old))
            else:
                vms.append(vm)
        return replace(newer, vms=tuple(vms))

    def _is_only_in_lab(self, path: str, vm: VirtualMachine, old: VirtualMachine) -> bool:
        if self._was_read(_KEPT_BY_PATH[path], vm.id):
            return False
        if path == _MAXIMUM:
            source = setting_source(self._lab, OptionalSetting.MEMORY_LIMITS, old)
            return old.memory.settings.dynamic and source.is_known
        value_of = attrgetter(path)
        return bool(value_of(vm) == value_of(_WITH_DEFAULTS))

    def _was_read(self, kept: Kept, vm_id: VmId) -> bool:
        # Values that were carried over in the meantime would count as entered.
        vm = self._newer.vms[vm_id]
        source = None if kept.setting is None else setting_source(self._newer, kept.setting, vm)
        if source is Source.FAILED:
            return False  # The collector has written what looks like the default.
        if kept.fact:
            # Up to 2008 R2, each VM gets the order of networks that was read of the cluster.
            return self._has_fact("VM", vm.guid, kept.fact) or self._has_fact("cluster", "", kept.fact)
        return source is not None and source.is_known

    def _with_lab_value(self, path: str, vm: VirtualMachine, old: VirtualMachine) -> VirtualMachine:
        """Return a VM with the lab's value, unless that doesn't fit what was read."""
        if path == "dvd":
            return self._with_lab_discs(vm, old)
        value_of = attrgetter(path)
        changed: VirtualMachine = _with_value(vm, path, self._with_new_ids(path, value_of(old)))
        # The lab may have been upgraded to a later release.
        is_supported = value_of(vm_on_release(changed, self._newer_record.profile)) == value_of(changed)
        return changed if is_supported and _can_have(changed, path) else vm

    def _with_lab_discs(self, vm: VirtualMachine, old: VirtualMachine) -> VirtualMachine:
        shared = [disc for disc in old.discs if disc.node is None]
        # A VM that has left the node with the file can't have that disc anymore.
        local = [
            disc for disc in old.discs if disc.node is not None and self._matched.node_ids.get(disc.node) == vm.owner
        ]
        return with_discs(vm, [*shared, *(replace(disc, node=vm.owner) for disc in local)])

    def _with_new_ids(self, path: str, value: Any) -> object:
        if path in ("preferred_owners", "possible_owners"):
            return translated_ids(value, self._matched.node_ids) or getattr(_WITH_DEFAULTS, path)
        if path == "migration_networks":
            return translated_ids(value, self._matched.network_ids)
        return value

    def _with_entered_defaults(self, newer: ClusterRecord) -> ClusterRecord:
        """Note again which values the user has entered although they look unread, such as a default."""
        subjects = {entry.setting: entry.subjects for entry in newer.gaps.entered_defaults}
        for entry in self._lab_record.gaps.entered_defaults:
            if entered := tuple(self._still_entered(entry, newer)):
                subjects[entry.setting] = (*subjects.get(entry.setting, ()), *entered)
        entries = tuple(starmap(AbsentSetting, subjects.items()))
        return replace(newer, gaps=replace(newer.gaps, entered_defaults=entries))

    def _still_entered(self, entry: AbsentSetting, newer: ClusterRecord) -> Iterator[VmId]:
        paths = [path for path, kept in _KEPT_BY_PATH.items() if kept.setting is entry.setting]
        if not paths:
            return  # It's a setting of the cluster or of its nodes.
        values_of = attrgetter(*paths)
        lab_ids = set(entry.subjects)
        for vm in newer.vms:
            old = self._matched.lab_vms.get(vm.id)
            is_same = old is not None and old.id in lab_ids and values_of(old) == values_of(vm)
            if is_same and not setting_source(self._newer, entry.setting, self._newer.vms[vm.id]).is_known:
                yield vm.id


def _can_have(vm: VirtualMachine, path: str) -> bool:
    """Return whether a value that a VM has just got is possible beside its others."""
    field, _, _ = path.partition(".")
    if VM_FIELDS[field].kind is FieldKind.ROLE:
        return vm.highly_available
    if field == "is_template":
        return vm.state is VmState.OFF
    if field == "memory":
        memory = vm.memory.settings
        sizes = (memory.startup_bytes, vm.memory_bytes)
        return memory.dynamic and memory.least_bytes <= min(sizes) and max(sizes) <= memory.most_bytes
    if path in ("automatic.start", "automatic.delay_seconds"):
        return not vm.highly_available  # The cluster starts its VMs.
    return True


def _with_value(record: Any, path: str, value: object) -> Any:
    name, _, inner_path = path.partition(".")
    if inner_path:
        value = _with_value(getattr(record, name), inner_path, value)
    return replace(record, **{name: value})


def translated_ids(ids: Sequence[Any], new_ids: Mapping[Any, Any]) -> tuple[Any, ...]:
    """Return the newer IDs of the lab's objects, without those that are gone."""
    return tuple(new_ids[old] for old in ids if old in new_ids)
