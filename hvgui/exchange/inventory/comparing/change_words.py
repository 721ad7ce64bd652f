"""Describes in words how one fact of an object differs between two readings. The facts are those of `facts.py`."""

from collections import Counter
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from hvgui.cluster.labels import label
from hvgui.cluster.records.balancing import BalancerLevel, BalancerMode
from hvgui.cluster.records.failover import UNTIL_CLEARED_SECONDS
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.storage_pool import DriveState, Health
from hvgui.cluster.records.vm_settings import CheckpointType, MoveType, StartAction, StartDevice, StopAction
from hvgui.cluster.records.vms import Failback, Priority, VmState
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.values.names import count_of, list_names
from hvgui.cluster.values.units import format_bytes, format_link_speed, format_seconds

_Facts = Mapping[str, Any]
_MAX_NAMED = 6
_WITNESSES = {
    QuorumModel.NODE_MAJORITY: "no witness",
    QuorumModel.NODE_AND_DISK: "a disk witness",
    QuorumModel.NODE_AND_SHARE: "a file share witness",
    QuorumModel.NODE_AND_CLOUD: "a cloud witness",
    QuorumModel.DISK_ONLY: "a quorum disk",
}
_TRANSPORTS = {Transport.TCP_IP: "over TCP/IP", Transport.COMPRESSION: "with compression", Transport.SMB: "over SMB"}
_NETWORK_ROLES = {0: "no cluster use", 1: "cluster use only", 3: "cluster and client use"}


class ChangeWords(NamedTuple):
    """A change as two cells of a table, and as the rest of a sentence that begins with its object."""

    before: str
    now: str
    predicate: str = ""
    """Empty: the usual one for its kind of change."""
    summary: str = ""
    """A few words with `{name}` for the object. Empty: the predicate is short enough."""


def change_words(fact: str, old: _Facts, new: _Facts) -> ChangeWords:
    """Describe how a fact differs between the old and the new facts of an object."""
    if fact in _SPECIAL:
        return _SPECIAL[fact](old, new)
    if fact in _IS_PHRASES:
        before = _IS_PHRASES[fact](old[fact])
        now = _IS_PHRASES[fact](new[fact])
        return ChangeWords(before, now, f"is {now} instead of {before}")
    if fact in _FLAG_PHRASES:
        state = _FLAG_PHRASES[fact]
        if new[fact]:
            return ChangeWords(f"not {state}", state, f"is now {state}")
        return ChangeWords(state, f"not {state}", f"is no longer {state}")
    return ChangeWords(_HAS_PHRASES[fact](old[fact]), _HAS_PHRASES[fact](new[fact]))


def _listed(noun: str, if_empty: str = "") -> Callable[[tuple[str, ...]], str]:
    """Return the function that words a list of names, such as "the preferred owners HV1 and HV2"."""
    plural = f"{noun}es" if noun.endswith(("ch", "ss")) else f"{noun}s"

    def describe(names: tuple[str, ...]) -> str:
        if not names:
            return if_empty or f"no {noun}"
        subject = noun if len(names) == 1 else plural
        return f"the {subject} {list_names(names, _MAX_NAMED)}"

    return describe


def _witness(value: tuple[str, str]) -> str:
    model, name = value
    witness = _WITNESSES[QuorumModel(model)]
    return f"{witness} ({name})" if name else witness


def _gpus(value: tuple[str, str]) -> str:
    count, partitions = map(int, value)
    gpus = count_of(count, "GPU")
    if partitions:
        return f"{gpus} with {count_of(partitions, 'partition')} each"
    return gpus


def _dynamic_memory(limits: tuple[str, ...]) -> str:
    if not limits:
        return "static memory"
    span = " to ".join(format_bytes(int(limit)) for limit in limits)
    return f"Dynamic Memory of {span}"


def _failback(value: tuple[str, str, str]) -> str:
    kind, first_hour, last_hour = value
    return {
        Failback.PREVENT: "no failback",
        Failback.IMMEDIATELY: "immediate failback",
        Failback.BETWEEN_HOURS: f"failback from {first_hour}:00 to {last_hour}:00",
    }[Failback(kind)]


def _preferred_site(site: str) -> str:
    return f"the preferred site {site}" if site else "no preferred site"


def _quarantine(seconds: int) -> str:
    if seconds == UNTIL_CLEARED_SECONDS:
        return "a quarantine until it's cleared"
    return f"a quarantine of {format_seconds(seconds)}"


def _drives(value: tuple[str, str, str]) -> str:
    count, size_bytes, media = value
    drives = count_of(int(count), f"{media} drive".strip())
    return f"{drives} with {format_bytes(int(size_bytes))}"


def _switches(names: tuple[str, ...]) -> str:
    if set(names) <= {"none"}:
        return "no network connection"
    return _listed("virtual switch")(names)


_HAS_PHRASES: dict[str, Callable[[Any], str]] = {
    "name": str,
    "node": str,
    "stored on": lambda volumes: list_names(volumes, _MAX_NAMED) or "other storage",
    "release": lambda name: f"the functional level {name}",
    "witness": _witness,
    "heartbeats": lambda value: f"a limit of {value[0]} missed heartbeats of {value[1]} ms",
    "balancer": lambda mode: f"load balancing {label(BalancerMode(mode))}",
    "logical processors": lambda count: f"{count} logical processors",
    "processor model": str,
    "windows": str,
    "vote": lambda has: "a vote" if has else "no vote",
    "live migrations": lambda count: count_of(count, "simultaneous live migration"),
    "gpus": _gpus,
    "numa nodes": lambda count: count_of(count, "NUMA node"),
    "dvd drives": lambda count: count_of(count, "DVD drive"),
    "scsi controllers": lambda count: count_of(count, "SCSI controller"),
    "boot order": lambda devices: f"the boot order '{', '.join(label(StartDevice(device)) for device in devices)}'",
    "guest system": lambda system: f"the guest system {system}",
    "size": lambda size: f"a size of {format_bytes(size)}",
    "resiliency": lambda kind: f"the resiliency {kind}",
    "drives": _drives,
    "role": _NETWORK_ROLES.__getitem__,
    "speed": format_link_speed,
    "members": _listed("VM"),
    "processors": lambda count: count_of(count, "processor"),
    "dynamic memory": _dynamic_memory,
    "disks": lambda value: f"{count_of(int(value[0]), 'disk')}, {format_bytes(int(value[1]))}",
    "adapters": lambda count: count_of(count, "network adapter"),
    "switches": _switches,
    "iso": lambda path: f"the ISO {path}" if path else "an empty DVD drive",
    "devices": lambda count: count_of(count, "assigned device"),
    "version": lambda version: f"configuration version {version}",
    "priority": lambda value: f"the priority {Priority(value).name.replace('_', ' ').title()}",
    "preferred owners": _listed("preferred owner"),
    "possible owners": _listed("possible owner", "all nodes as possible owners"),
    "anti-affinity": _listed("anti-affinity class"),
    "transport": lambda transport: f"live migration {_TRANSPORTS[Transport(transport)]}",
    "parallel migrations": lambda count: f"{count_of(count, 'simultaneous live migration')} per node",
    "storage migrations": lambda count: f"{count_of(count, 'simultaneous storage migration')} per node",
    "smb limit": lambda percent: (
        f"an SMB bandwidth limit of {percent} %" if float(percent) else "no SMB bandwidth limit"
    ),
    "move threshold": lambda priority: f"a move type threshold of {priority}",
    "migration networks": _listed("live migration network", "all networks for live migration"),
    "balancer level": lambda level: f"{label(BalancerLevel(level))} aggressiveness of load balancing",
    "resiliency level": lambda level: f"the resiliency level '{level}'",
    "resiliency period": lambda seconds: f"a resiliency period of {format_seconds(seconds)}",
    "quarantine threshold": lambda count: f"a quarantine threshold of {count_of(count, 'failure')}",
    "quarantine duration": _quarantine,
    "preferred site": _preferred_site,
    "enforced anti-affinity": lambda is_enforced: f"{'enforced' if is_enforced else 'soft'} anti-affinity",
    "memory buffer": lambda percent: f"a memory buffer of {percent} %",
    "memory weight": lambda weight: f"a memory weight of {weight:,}",
    "processor weight": lambda weight: f"a processor weight of {weight:,}",
    "processor reserve": lambda percent: f"a processor reserve of {percent} %",
    "processor limit": lambda percent: f"a processor limit of {percent} %",
    "start action": lambda action: f"the start action '{label(StartAction(action))}'",
    "start delay": lambda seconds: f"a start delay of {format_seconds(seconds)}",
    "stop action": lambda action: f"the stop action '{label(StopAction(action))}'",
    "checkpoint type": lambda kind: (
        f"the checkpoint type '{label(CheckpointType(kind))}'" if kind else "the default checkpoint type"
    ),
    "services off": _listed("disabled integration service"),
    "failover threshold": lambda most: (
        f"a limit of {count_of(int(most), 'failure')}" if most else "the default limit of failures"
    ),
    "failover period": lambda hours: f"a failover period of {hours} h",
    "failback": _failback,
    "move type": lambda move_type: f"the move type '{label(MoveType(move_type))}'",
    "vm preferred site": _preferred_site,
    "vm resiliency period": lambda seconds: (
        f"a resiliency period of {format_seconds(seconds)}" if seconds else "the cluster's resiliency period"
    ),
    "storage pause": lambda seconds: (
        f"a storage pause of up to {format_seconds(int(seconds))}" if seconds else "the default storage pause"
    ),
}
"""For facts that fit "HV01 has ...": the function that describes a value."""
_IS_PHRASES: dict[str, Callable[[Any], str]] = {
    "node state": lambda state: label(NodeState(state)),
    "vm state": lambda state: label(VmState(state)),
    "volume state": lambda state: label(VolumeState(state)),
    "health": lambda state: label(Health(state)),
    "place": lambda place: f"in {place or 'no fault domain'}",
    "up": lambda is_up: "up" if is_up else "down",
}
"""For facts that fit "HV01 is ...": the function that describes a value."""
_FLAG_PHRASES = {
    "clustered": "clustered",
    "storage maintenance": "in storage maintenance mode",
    "partitioned": "partitioned",
    "enabled": "enabled",
    "domain controller": "a domain controller",
    "compatibility": "in processor compatibility mode",
    "no migration network": "without a network for live migration",
    "numa spanning": "set to span NUMA nodes",
    "nesting": "set up for nested virtualization",
    "automatic checkpoints": "set to take automatic checkpoints",
}
"""For yes-or-no facts: the words for yes."""


def _used(old: _Facts, new: _Facts) -> ChangeWords:
    growth_bytes = new["used"] - old["used"]
    amount = format_bytes(abs(growth_bytes))
    used = format_bytes(new["used"])
    more_or_less = "more" if growth_bytes > 0 else "less"
    fuller_or_emptier = "fuller" if growth_bytes > 0 else "emptier"
    return ChangeWords(
        f"{format_bytes(old['used'])} used",
        f"{used} used ({amount} {more_or_less})",
        f"is {amount} {fuller_or_emptier}, with {used} of {format_bytes(new['size'])} used",
        f"{{name}} is {amount} {fuller_or_emptier}",
    )


def _memory(old: _Facts, new: _Facts) -> ChangeWords:
    before = format_bytes(old["memory"])
    now = format_bytes(new["memory"])
    return ChangeWords(f"{before} of memory", f"{now} of memory", summary=f"{{name}}: {before} to {now}")


def _drive_state(old: _Facts, new: _Facts) -> ChangeWords:
    was = DriveState(old["drive state"])
    now = DriveState(new["drive state"])
    before = label(was)
    if was is DriveState.OK and old.get("warning"):
        before = old["warning"]
    if now is DriveState.OK:
        return ChangeWords(before, new.get("warning") or label(now), "works again")
    if now is DriveState.FAILED:
        return ChangeWords(before, label(now), "has failed")
    return ChangeWords(before, label(now), "was retired")


def _warning(old: _Facts, new: _Facts) -> ChangeWords:
    before = old["warning"]
    now = new["warning"]
    predicate = f"reports {now}" if now else f"no longer reports {before}"
    return ChangeWords(before or "no warning", now or "no warning", predicate)


def _serial(old: _Facts, new: _Facts) -> ChangeWords:
    state = DriveState(new["drive state"])
    trouble = new.get("warning") if state is DriveState.OK else label(state)
    now = f"serial number {new['serial']}"
    if trouble:
        now += f" ({trouble})"
    return ChangeWords(f"serial number {old['serial']}", now, f"was replaced by the one with {now}")


def _list_change(fact: str, noun: str) -> Callable[[_Facts, _Facts], ChangeWords]:
    """Return the function that words the change of a list. It only names the items that came and went."""

    def names_in(items: Counter[str]) -> str:
        return _listed(noun)(tuple(items.elements())) if items else ""

    def describe(old: _Facts, new: _Facts) -> ChangeWords:
        old_items = Counter[str](old[fact])
        new_items = Counter[str](new[fact])
        removed = names_in(old_items - new_items)
        added = names_in(new_items - old_items)
        if removed and added:
            predicate = f"has {added} instead of {removed}"
        elif added:
            predicate = f"now has {added}"
        else:
            predicate = f"no longer has {removed}"
        return ChangeWords(removed.removeprefix("the "), added.removeprefix("the "), predicate)

    return describe


_SPECIAL: dict[str, Callable[[_Facts, _Facts], ChangeWords]] = {
    "used": _used,
    "memory": _memory,
    "drive state": _drive_state,
    "warning": _warning,
    "serial": _serial,
    "updates": _list_change("updates", "update"),
    "checkpoints": _list_change("checkpoints", "checkpoint"),
}
"""For facts whose description needs other facts too: the function that describes the change."""
