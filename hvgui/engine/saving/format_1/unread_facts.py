"""Records a gap for each fact that the import of a saved state of format 1 didn't store, or noted in another form."""

import zlib
from collections.abc import Iterator
from typing import Any

import msgspec

_TOPIC_OF_CHECK = {
    "pending restarts": "restarts",
    "services": "services",
    "clocks": "clocks",
    "system drives": "system space",
    "firmware": "firmware",
    "teams": "adapter states",
    "migration ports": "migration ports",
    "mac ranges": "mac ranges",
    "recent errors": "recent errors",
    "network names": "cluster condition",
    "vm operations": "vm operations",
    "checkpoints": "checkpoints",
    "san paths": "san paths",
    "iscsi": "iscsi sessions",
    "volume access": "volume access",
    "health service": "health faults",
    "migration enabled": "migration enabled",
}
"""Up to 0.7, a lab listed the checks that had their facts from every node, in place of gaps for the others."""
_PARTS_OF_NODE_CONDITION = ("restarts", "clocks", "system space", "firmware", "migration ports", "iscsi sessions")
"""Up to 0.7, these were one topic."""
_STORED_SINCE_0_5 = (
    *("virtual tpms", "tpm certificates", "fibre channel", "virtual sans", "configuration owners", "iso files"),
    *("disk chains", "checkpoint events", "backups", "replication", "replica certificates", "adapter connections"),
)
_STORED_SINCE_0_8 = ("node drives", "default folders")
_FIELD_SINCE_0_14 = "restart_in_turn"
"""Every state that 0.14 saved has this field, and no earlier one."""
_GUESSES = ("estimated", "assumed", "failed", "not asked")
_ASSUMED_DISK_BYTES = 60 * 2**30
"""What versions up to 0.7 gave a disk without a size."""
_MAX_STATE_BYTES = 2**28


def record_unread_facts(state: dict[str, Any]) -> None:
    """Give an imported cluster the gaps that today's import would record if it hadn't asked for those facts."""
    cluster = state["cluster"]
    record = cluster.setdefault("gaps", {})
    if not (record.get("is_recorded") or cluster.get("collected") or _has_imported_values(cluster)):
        return
    gaps = record.get("gaps", [])
    unread_topics = []
    if not record.get("is_by_object"):
        checked = {_TOPIC_OF_CHECK[check] for check in record.get("checks", ())}
        unread_topics = [topic for topic in _TOPIC_OF_CHECK.values() if topic not in checked]
        gaps = list(_with_parts_of_conditions(gaps, unread_topics))
        _mark_assumed_disks(cluster)
    if _is_from_inventory(cluster):
        unread_topics += _topics_never_stored(state)
    unasked = ({"topic": topic, "cause": "not asked"} for topic in unread_topics)
    record["gaps"] = [*gaps, *(gap for gap in unasked if gap not in gaps)]


def _has_imported_values(cluster: dict[str, Any]) -> bool:
    return any(shared["input"] != "storage speed" for shared in _origins(cluster))


def _origins(cluster: dict[str, Any]) -> list[dict[str, Any]]:
    return list(cluster.get("sources", {}).get("origins", ()))


def _is_from_inventory(cluster: dict[str, Any]) -> bool:
    """Return whether the cluster was read. One from a table is only a plan, which has no further facts to lack."""
    record = cluster["gaps"]
    is_plan = any(gap["topic"] == "setup" for gap in record.get("gaps", ()))
    return bool(cluster.get("collected") or (record.get("is_recorded") and not is_plan))


def _with_parts_of_conditions(gaps: list[dict[str, Any]], unread_topics: list[str]) -> Iterator[dict[str, Any]]:
    parts = [topic for topic in _PARTS_OF_NODE_CONDITION if topic in unread_topics] or _PARTS_OF_NODE_CONDITION
    for gap in gaps:
        if gap["topic"] == "node condition":
            yield from (gap | {"topic": topic} for topic in parts)
        else:
            yield gap


def _mark_assumed_disks(cluster: dict[str, Any]) -> None:
    """Up to 0.7, only a whole VM was noted to have an assumed disk size."""
    guessed_vms = set()
    for shared in _origins(cluster):
        if shared["input"] == "disk sizes" and shared["origin"]["source"] in _GUESSES:
            imported_sizes = zip(shared["subjects"], shared["values"], strict=True)
            guessed_vms |= {vm for vm, size_bytes in imported_sizes if size_bytes}
    for vm in cluster["vms"]:
        if vm["id"] not in guessed_vms:
            continue
        for holder in (vm, *vm.get("snapshots", ())):
            for disk in holder.get("disks", ()):
                if disk.get("size_bytes") == _ASSUMED_DISK_BYTES:
                    disk["is_size_assumed"] = True


def _topics_never_stored(state: dict[str, Any]) -> Iterator[str]:
    """Yield the facts that the version which made the import had no place for."""
    cluster = state["cluster"]
    record = cluster["gaps"]
    if not record.get("is_recorded"):
        yield from _STORED_SINCE_0_5
    if not record.get("is_by_object"):
        yield from _STORED_SINCE_0_8
        if not any(node.get("numa_nodes") for node in cluster["nodes"]):
            yield "numa nodes"
    if not (record.get("is_by_object") and _FIELD_SINCE_0_14 in _fields_at_import(state)):
        yield "vm folders"


def _fields_at_import(state: dict[str, Any]) -> list[str]:
    """Return the fields of the state that the import saved. A later version may have continued the lab."""
    packed = state["cluster"].get("readings", {}).get("as_read", {}).get("packed")
    if not packed:
        return list(state)
    try:
        as_read = zlib.decompressobj().decompress(packed, _MAX_STATE_BYTES)
        return list(msgspec.msgpack.decode(as_read, type=dict[str, msgspec.Raw]))
    except zlib.error, msgspec.DecodeError:
        return []  # The lab itself is still usable.
