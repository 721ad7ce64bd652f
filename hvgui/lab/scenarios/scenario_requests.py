"""Reads the `[[request]]` tables of a scenario."""

from __future__ import annotations

from typing import Any

import msgspec

from hvgui.cluster.clients import Clients
from hvgui.cluster.ids import LunId, VmId
from hvgui.cluster.load import Load
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.records import ClusterRecord
from hvgui.cluster.storage import Lun
from hvgui.cluster.units import nanoseconds
from hvgui.lab.scenarios.scenario_balance import read_load_watch
from hvgui.lab.scenarios.scenario_cluster import link_speed
from hvgui.lab.scenarios.scenario_copies import COPY_READERS, with_machine_of
from hvgui.lab.scenarios.scenario_failover import FAILOVER_READERS
from hvgui.lab.scenarios.scenario_fields import key_of, read_field
from hvgui.lab.scenarios.scenario_guests import read_clients, read_load
from hvgui.lab.scenarios.scenario_names import matching, the_one
from hvgui.lab.scenarios.scenario_resources import RESOURCE_READERS, Reader
from hvgui.lab.scenarios.scenario_servers import SERVER_READERS, with_server_of
from hvgui.lab.scenarios.scenario_snapshots import NamedSnapshot, by_name, snapshot_number
from hvgui.lab.scenarios.scenario_storage import STORAGE_READERS, with_lun_of
from hvgui.lab.scenarios.scenario_table import Table
from hvgui.requests.cancelling import CancelRequest
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.request import Request


class CancelOf(msgspec.Struct, frozen=True):
    """Cancels the task that a VM has at a given time."""

    vm: VmId


class TimedRequest(msgspec.Struct, frozen=True):
    """A request with the time at which it's made."""

    at_ns: int
    do: str
    request: Request | CancelOf | NamedSnapshot
    made: tuple[VirtualMachine | Lun, ...] = ()
    """The VMs and LUNs of the request that earlier ones create, with the IDs that they get if all of these succeed."""


def read_requests(root: Table, record: ClusterRecord) -> tuple[TimedRequest, ...]:
    """Return all requests by time. Later ones can name VMs, servers and LUNs that earlier ones create.

    Raises ScenarioError for unknown objects.
    """
    found: list[TimedRequest] = []
    vms, luns = {vm.id for vm in record.vms}, {lun.id for lun in record.luns}
    by_moment = sorted(((_moment(table), table) for table in root.tables("request")), key=lambda pair: pair[0])
    for at_ns, table in by_moment:
        for timed in requests_of(table, record, at_ns):
            lun: LunId | None = getattr(timed.request, "lun", None)
            made = (
                *(vm for vm in record.vms if vm.id not in vms and vm.id in vms_of(timed.request)),
                *(one for one in record.luns if one.id not in luns and one.id == lun),
            )
            found.append(msgspec.structs.replace(timed, made=made))
            record = with_server_of(with_machine_of(record, timed.request), timed.request)
            record = with_lun_of(record, timed.request)
    return tuple(found)


def vms_of(request: Request | CancelOf | NamedSnapshot) -> tuple[VmId, ...]:
    """Return the VMs that a request names."""
    vm: VmId | None = getattr(request, "vm", None)
    several: tuple[VmId, ...] = getattr(request, "vms", None) or ()
    return several if vm is None else (vm, *several)


def _moment(table: Table) -> int:
    return nanoseconds(table.duration("at") or 0.0)


def requests_of(table: Table, record: ClusterRecord, at_ns: int = 0) -> list[TimedRequest]:
    """Return the requests of one table, one for each matching VM. Raises ScenarioError."""
    names = {name: name for name in REQUEST_TYPES}
    do = table.needed("do", table.choice("do", names))
    kind = REQUEST_TYPES[do]
    if issubclass(kind, CancelRequest):
        vms = _vms(table, record)
        made: list[Request | CancelOf | NamedSnapshot] = [CancelOf(vm.id) for vm in vms]
    elif _is_about_vm(kind, table):
        made = [by_name(_made(kind, table, record, vm), table) for vm in _vms(table, record)]
    else:
        made = [_made(kind, table, record, None)]
    table.close()
    return [TimedRequest(at_ns, do, request) for request in made]


def _is_about_vm(kind: type[Request], table: Table) -> bool:
    """The preferred site can be that of a VM or, without one, of the cluster."""
    return any(field.name == "vm" and (field.required or table.has("vm")) for field in msgspec.structs.fields(kind))


def _vms(table: Table, record: ClusterRecord) -> tuple[VirtualMachine, ...]:
    """Return the VMs that `vm` matches. With `from`, only those on that node when the rehearsal begins."""
    name = table.needed("vm", table.text("vm"))
    found = matching(table, "vm", name, "VM", record.vms)
    source = table.text("from")
    if source is None:
        return found
    node = the_one(table, "from", source, "node", record.nodes)
    there = tuple(vm for vm in found if vm.owner == node.id)
    if not there:
        raise table.error(f"none of these virtual machines is on {node.name} at the start of the rehearsal.", "from")
    return there


def _made(kind: type[Request], table: Table, record: ClusterRecord, vm: VirtualMachine | None) -> Request:
    values: dict[str, Any] = {} if vm is None else {"vm": vm.id}
    for field in msgspec.structs.fields(kind):
        if field.name == "vm":
            continue
        reader = READERS.get(field.name)
        value = reader(table, record, vm) if reader else read_field(table, field.name, field.type, record)
        if value is None and vm is not None and field.name in _STAYING:
            value = getattr(vm, _STAYING[field.name])
        if value is not None or field.required:
            values[field.name] = table.needed(key_of(field.name), value)
    return kind(**values)


def _queues(table: Table, record: ClusterRecord, _vm: VirtualMachine | None) -> bool:
    """Return whether a migration waits when the nodes are busy: if it says so, or by default if Windows has a queue."""
    asked = table.flag("queue")
    return record.profile.features.queues_live_migrations if asked is None else asked


_STAYING = {
    "anti_affinity": "anti_affinity",
    "compatibility": "processor_compatibility",
    "minimum_features": "minimum_features",
    "priority": "priority",
    "start_delay_seconds": "start_delay_seconds",
    "vcpus": "vcpus",
}
"""Settings that keep the VM's current value if they are omitted, by request field."""
READERS: dict[str, Reader] = {
    "bytes_per_second": lambda table, _record, _vm: link_speed(table),
    "clients": lambda table, _record, vm: read_clients(table, Clients() if vm is None else vm.clients),
    "load": lambda table, _record, vm: read_load(table, Load() if vm is None else vm.load),
    "queue": _queues,
    "load_watch": lambda table, _record, _vm: read_load_watch(table),
    "snapshot": lambda table, _record, _vm: snapshot_number(table),
    **COPY_READERS,
    **FAILOVER_READERS,
    **RESOURCE_READERS,
    **SERVER_READERS,
    **STORAGE_READERS,
}
"""Readers for request fields that need special handling. All other fields are read by their type."""
