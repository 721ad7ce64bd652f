"""Finds the changes that turn one state of a followed cluster into the next, for the window's copy of it."""

from typing import Any

from hvgui.cluster.records.changes import Changes, ClusterRecord, Record, Settings, record_key

_REMOVABLE = ("tasks", "vms", "volumes", "detached_disks", "nodes")
_REMOVED_WITH_NODES = ("links", "paths", "node_drives")
_FIXED = ("name", "domain", "surroundings", "first_day", "shared_volumes_enabled", "is_standalone")


def changes_between(old: ClusterRecord, new: ClusterRecord) -> Changes | None:
    """Return the changes. None: `Changes` can't express them, because a network or a LUN is gone, for example."""
    if any(getattr(old, name) != getattr(new, name) for name in _FIXED):
        return None
    records: list[Record] = []
    removed: dict[str, tuple[Any, ...]] = {}
    for name in ClusterRecord.__struct_fields__:
        before = getattr(old, name)
        after = getattr(new, name)
        if before is after:
            continue
        if isinstance(after, tuple):
            known = {record_key(record)[1]: record for record in before}
            records += (record for record in after if _differs(known.pop(record_key(record)[1], None), record))
            removed[name] = tuple(known)
        elif isinstance(after, Settings) and before != after:
            records.append(after)
    tasks, vms, volumes, disks, nodes = (removed.pop(name, ()) for name in _REMOVABLE)
    removed_parts = (key for name in _REMOVED_WITH_NODES for key in removed.pop(name, ()))
    if any(node not in nodes for node, _ in removed_parts) or any(removed.values()):
        return None
    collected = "" if new.collected == old.collected else new.collected
    return Changes(tuple(records), vms, tasks, volumes, disks, removed_nodes=nodes, collected=collected)


def _differs(before: Record | None, after: Record) -> bool:
    return before is not after and before != after
