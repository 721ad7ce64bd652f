"""Says in a sentence whether a VM gets the memory that it needs, and what stands in the way if it doesn't."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.rules.dynamic_memory import (
    MemoryStatus,
    is_dynamic,
    memory_status,
    pressure,
    target_bytes,
    why_it_stands,
)
from hvgui.cluster.rules.gaps import doubt_on_free_memory, gap_clause, is_assumed_off
from hvgui.cluster.rules.sources import origin_of
from hvgui.cluster.values.units import MIB, format_bytes, format_seconds
from hvgui.gui.model.labels.states import MEMORY_STATES
from hvgui.gui.model.labels.vms import shows_unmonitored, vm_state
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.checks.storage_checks import memory_file_room

Verdict = tuple[str, str]
"""A sentence and its tone."""

_NOT_READ = (Source.ASSUMED, Source.ESTIMATED)
_FULL_BYTES = 16 * MIB
"""A node with less than this available has nothing to give."""
_SAME_SHARE = 0.06
"""Fluctuations in demand below this share are ignored."""
_MAX_NAMED = 2


@dataclass(frozen=True, eq=False)
class MemoryPath:
    """The memory of a VM now (the first value) and in each second of the forecast."""

    assigned_bytes: Column
    demand_bytes: Column
    node_free_bytes: Column
    moves_to: str = ""
    """The node that the VM migrates to, for example by load balancing. The values end there."""


def verdict(
    cluster: Cluster, vm: VirtualMachine, path: MemoryPath, *, is_draft: bool = False, sees_balloon: bool = True
) -> Verdict:
    """Judge a VM's memory. `vm` has the settings of the forecast; `is_draft`: they haven't been applied yet."""
    names = {"vm": vm.name, "node": cluster.nodes[vm.owner].name}
    if not vm.assigned_bytes and shows_unmonitored(cluster, vm):
        return tr("{vm} is unmonitored, because {node} is isolated. Its memory isn't known.", **names), "warning"
    if not vm.assigned_bytes:
        text = "{vm} is {state}, so it has no memory. It will start with {size}."
        startup = format_bytes(vm.memory.settings.startup_bytes)
        if vm.state.holds_memory or vm.memory_bytes != vm.memory.settings.startup_bytes:
            text = "{vm} is {state}, so it has no memory."
        return tr(text, vm=vm.name, state=vm_state(vm).lower(), size=startup), "accent"
    if not is_dynamic(cluster, vm):
        return _static(cluster, vm, path, names)
    if why := why_it_stands(cluster, vm):
        return why, "accent" if vm.guest.integration_components else "warning"
    room, wanted = memory_file_room(cluster, vm), target_bytes(float(path.demand_bytes.max()), vm.memory.settings)
    if room is not None and wanted > vm.assigned_bytes + room[1] + _FULL_BYTES:
        text = "{vm} can't get more than {size}, because {place} has no room for its memory file. Free some space."
        most = vm.assigned_bytes + room[1]
        tone = "bad" if path.demand_bytes.max() > most else "warning"
        return tr(text, size=_size(most), place=room[0], **names), tone
    # Each VM's share is rounded down to whole MB, so a full node with many VMs has more left over.
    full_bytes = max(_FULL_BYTES, cluster.vm_count_on(vm.owner) * MIB)
    words, tone = _shortage(vm, path, names, full_bytes, is_draft=is_draft) or _enough(
        vm, path, names, is_draft=is_draft, sees_balloon=sees_balloon
    )
    status = memory_status(path.demand_bytes[0], path.assigned_bytes[0], vm.memory.settings.buffer_percent)
    if tone == "good" and status is MemoryStatus.WARNING:  # It isn't good yet, and the line below the graph says so.
        tone, words = "accent", words if is_draft else f"{tr('The guest is short of memory for now.')} {words}"
    if path.moves_to:
        words += " " + tr("Then it will migrate to {node}.", node=path.moves_to)
    return words, tone


def with_doubt(found: Verdict, cluster: Cluster, vm: VirtualMachine, *, is_demand_given: bool) -> Verdict:
    """Return a verdict that says which of its figures is only a default, and that isn't good then.

    `is_demand_given`: the demand was measured just now, or the user has chosen it.
    """

    def source_of(what: Input) -> Source | None:
        return None if (origin := origin_of(cluster, what, vm)) is None else origin.source

    words, tone = found
    if source_of(Input.VM_MEMORY) is Source.ASSUMED:
        doubt = tr("The memory of {vm} wasn't read, so these sizes are assumed.", vm=vm.name)
    elif is_assumed_off(cluster, vm):
        doubt = tr("Its state wasn't read, so it may be running.")
    elif vm.assigned_bytes and (gap := doubt_on_free_memory(cluster, vm.owner)):
        doubt = tr("The node's free memory is assumed, because {reason}.", reason=gap_clause(cluster, gap))
    elif vm.assigned_bytes and not is_demand_given and source_of(Input.MEMORY_DEMAND) in _NOT_READ:
        is_estimate = source_of(Input.MEMORY_DEMAND) is Source.ESTIMATED
        doubt = tr("The demand is an estimate." if is_estimate else "The demand wasn't read, so it is assumed.")
        return f"{words} {doubt}", "accent" if tone == "good" else tone
    else:
        return found
    return f"{words} {doubt}", "bad" if tone == "bad" else "warning"


def _static(cluster: Cluster, vm: VirtualMachine, path: MemoryPath, names: dict[str, str]) -> Verdict:
    size = vm.memory.settings.startup_bytes
    if size != vm.assigned_bytes:
        text = "{vm} will have {size} of static memory, and {node} will have {free} available."
        return tr(text, size=format_bytes(size), free=_size(path.node_free_bytes[-1]), **names), "good"
    # The measured demand of static memory never exceeds what the guest has.
    needed = vm.load.memory.usual * size
    text, tone = "{vm} has static memory: it holds {size}, and its guest uses {demand}.", "accent"
    if needed > size:
        text, tone = "{vm} has static memory: its guest needs {demand} and can't get more than {size}.", "warning"
    words = tr(text, size=format_bytes(size), demand=_size(needed if needed > size else path.demand_bytes[0]), **names)
    if cluster.profile.features.dynamic_memory:
        words += " " + tr("Enable Dynamic Memory to let it follow the demand.")
    return words, tone


def _shortage(
    vm: VirtualMachine, path: MemoryPath, names: dict[str, str], full_bytes: int, *, is_draft: bool
) -> Verdict | None:
    """Return what keeps the VM from its demand or its buffer, or None if nothing does."""
    assigned, demand, settings = path.assigned_bytes, path.demand_bytes, vm.memory.settings
    # A VM that is still receiving memory isn't held back.
    rises = np.diff(assigned) > 0
    rests = ~np.append(rises, rises[-1:]) if len(rises) else np.ones(1, dtype=np.bool_)
    is_full = rests & (path.node_free_bytes < full_bytes) & (assigned < settings.most_bytes - MIB)
    wanted = demand * (1 + settings.buffer_percent / 100)
    gets = np.where(is_full, assigned, np.minimum(wanted, settings.most_bytes))
    if len(assigned) > 1:
        # The first value was measured before any change.
        gets[0] = wanted[0]
    lacks = demand - gets if (demand - gets > MIB).any() else wanted - gets
    worst = int(np.argmax(lacks))
    if lacks[worst] <= MIB:
        return None
    is_now = not is_draft and _is_same(assigned[0], gets[worst]) and _is_same(demand[0], demand[worst])
    sizes = {"size": _size(gets[worst]), "demand": _size(demand[worst]), **names}
    if is_full[worst]:
        text = "{node} will run out of memory: {vm} will get {size} for a demand of {demand}."
        if is_now:
            text = "{node} is out of memory: {vm} has {size} for a demand of {demand}."
        remedy = "" if path.moves_to else tr("Raise its weight, or move a VM to another node.")
    else:
        text = "{vm} will stop at its maximum of {size} with a demand of {demand}."
        if is_now:
            text = "{vm} is at its maximum of {size} with a demand of {demand}."
        remedy = tr("Raise the maximum.")
    is_paging = demand[worst] - gets[worst] > MIB
    if is_paging:
        result = tr("Its guest is short of memory.") if is_now else tr("Its guest will be short of memory.")
    else:
        result = tr("That leaves less than its buffer.") if is_now else tr("That will leave less than its buffer.")
    return f"{tr(text, **sizes)} {result} {remedy}".strip(), "bad" if is_paging else "warning"


def _enough(
    vm: VirtualMachine, path: MemoryPath, names: dict[str, str], *, is_draft: bool, sees_balloon: bool
) -> Verdict:
    assigned, free = path.assigned_bytes, path.node_free_bytes
    now, last, peak = assigned[0], assigned[-1], assigned.max()
    target = target_bytes(float(path.demand_bytes[-1]), vm.memory.settings)
    sizes = {"demand": _size(path.demand_bytes[-1]), **names}
    if last < target and not _is_same(last, target) and len(assigned) > 1 and last > assigned[-2]:
        # The forecast doesn't show whether the node has the rest.
        text = "{vm} will still be growing in a minute: by then it will have {size} of the {target} that it needs."
        return tr(text, size=_size(last), target=_size(target), **sizes), "accent"
    if not _is_same(peak, now):
        text = "{vm} will get what it needs. At its peak it will take {size}, and {node} will have {free} available."
        return tr(text, size=_size(peak), free=_size(free.min()), **sizes), "good"
    if last < now and not _is_same(last, now):
        text = "{vm} will keep what it needs. The balloon will take back {size}, and {node} will have {free} available."
        if not sees_balloon:
            text = "{vm} will keep what it needs and give back {size}. {node} will have {free} available."
        return tr(text, size=_size(now - last), free=_size(free[-1]), **sizes), "good"
    if path.demand_bytes[-1] > last + MIB:
        text = "{vm} is receiving memory: it has {size} for a demand of {demand}."
        return tr(text, size=_size(now), **sizes), "accent"
    if is_draft:
        text = "{vm} will have what it needs: {size} for a demand of {demand}. {node} will have {free} available."
        return tr(text, size=_size(last), free=_size(free.min()), **sizes), "good"
    text = "{vm} has what it needs: {size} for a demand of {demand}. {node} has {free} available."
    return tr(text, size=_size(now), free=_size(free[0]), demand=_size(path.demand_bytes[0]), **names), "good"


def restart_verdict(vm: VirtualMachine, path: MemoryPath, off_seconds: float, *, knows_clients: bool = True) -> Verdict:
    """Say what a restart costs, and how much memory the VM will have after it."""
    parts = [tr("{vm} will restart, which takes about {time}.", vm=vm.name, time=format_seconds(off_seconds))]
    if not knows_clients:
        parts.append(tr("Its clients will be disconnected."))
    elif connections := vm.clients.connections:
        parts.append(
            counted(connections, "{count} client will be disconnected.", "{count} clients will be disconnected.")
        )
    size, demand = _size(path.assigned_bytes[-1]), _size(path.demand_bytes[-1])
    if vm.memory.settings.dynamic:
        parts.append(tr("Then it will hold {size} for a demand of {demand}.", size=size, demand=demand))
    else:
        parts.append(tr("Then it will have {size} of static memory.", size=size))
    return " ".join(parts), "warning"


def memory_state_text(cluster: Cluster, vm: VirtualMachine, demand_bytes: float) -> str:
    """Return target, pressure and status, as Hyper-V reports them for Dynamic Memory."""
    if not vm.assigned_bytes or not is_dynamic(cluster, vm):
        return tr("Target, pressure and status apply to a running VM with Dynamic Memory.")
    settings = vm.memory.settings
    return tr(
        "Target {target} (demand plus buffer, within the limits), pressure {pressure}, status {status}.",
        target=format_bytes(target_bytes(demand_bytes, settings)),
        pressure=f"{pressure(demand_bytes, vm.assigned_bytes):.0f}",
        status=tr(MEMORY_STATES[memory_status(demand_bytes, vm.assigned_bytes, settings.buffer_percent)]),
    )


def migrations_text(changes_bytes: dict[str, float], targets: dict[str, str]) -> str:
    """Say which VMs, by name, migrate before the end of the forecast, and which gain and lose the most memory."""
    parts = [tr("{vm} will migrate to {node}", vm=vm, node=node) for vm, node in targets.items()]
    parts += (
        tr("{vm} will gain {size}" if change > 0 else "{vm} will lose {size}", vm=vm, size=_size(abs(change)))
        for vm, change in sorted(changes_bytes.items(), key=lambda one: -abs(one[1]))
        if abs(change) >= MIB and vm not in targets
    )
    if len(parts) > _MAX_NAMED:
        parts[_MAX_NAMED:] = [tr("and {count} more", count=len(parts) - _MAX_NAMED)]
    return (
        tr("Forecast: {moves}.", moves=", ".join(parts)) if parts else tr("Forecast: no VM will gain or lose memory.")
    )


def _is_same(one: float, other: float) -> bool:
    return bool(abs(one - other) <= _SAME_SHARE * max(one, other))


def _size(size_bytes: float) -> str:
    """Format a size in whole MB, which is how memory moves. A line never breaks before the unit."""
    words = format_bytes(round(size_bytes / MIB) * MIB) if size_bytes >= MIB else "0 MB"
    return words.replace(" ", "\N{NO-BREAK SPACE}")
