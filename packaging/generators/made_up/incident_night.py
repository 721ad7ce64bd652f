"""Windows' logs of a night in which several things go wrong in the inherited cluster. The events are made up."""

from collections import defaultdict
from datetime import datetime, timedelta

from made_up.cluster import Host, Json, MadeUpCluster, Vm

_PREFIX = "Microsoft-Windows-"
_CLUSTER = f"{_PREFIX}FailoverClustering"
_WORKER = f"{_PREFIX}Hyper-V-Worker"
_VMMS = f"{_PREFIX}Hyper-V-VMMS"
_LOGS = ("System", f"{_CLUSTER}/Operational", f"{_WORKER}-Admin", f"{_VMMS}-Admin")
_JOINED = 1062
_CRITICAL = 1
_ERROR = 2
_WARNING = 3
_INFORMATION = 4
_FILE_IN_USE = ("%%2147942432", "0x80070020")


class _NodeLogs:
    def __init__(self, cluster: MadeUpCluster) -> None:
        self._cluster = cluster
        self._events: dict[tuple[str, str], list[Json]] = defaultdict(list)

    def add(self, moment: datetime, host: Host, provider: str, number: int, level: int, *fields: str) -> None:
        log = "System"
        if provider in (_WORKER, _VMMS):
            log = f"{provider}-Admin"
        elif provider == _CLUSTER and number == _JOINED:
            log = f"{provider}/Operational"
        event = {"TimeCreated": moment.isoformat(), "ProviderName": provider, "Id": number, "Version": 0}
        self._events[host.name, log].append(event | {"Level": level, "Properties": list(fields)})

    def add_of_vm(self, moment: datetime, vm: Vm, provider: str, number: int, level: int, *fields: str) -> None:
        self.add(moment, vm.host, provider, number, level, vm.name, vm.guid.upper(), *fields)

    def section(self) -> list[Json]:
        return [self._excerpt(host, log) for host in self._cluster.hosts for log in _LOGS]

    def _excerpt(self, host: Host, log: str) -> Json:
        events = sorted(self._events[host.name, log], key=lambda event: event["TimeCreated"])
        return {
            "ComputerName": host.name,
            "LogName": log,
            "CompleteFrom": (self._cluster.collected - timedelta(days=1)).isoformat(),
            "CompleteUntil": self._cluster.collected.isoformat(),
            "LastRecordId": len(events),
            "IsCut": False,
            "ClockOffsetSeconds": 0,
            "Events": [{"RecordId": number} | event for number, event in enumerate(events, start=1)],
        }


def incident_logs(cluster: MadeUpCluster) -> list[Json]:
    """Return the section `incidentLogs` for the night before the reading. One VM is left turned off."""
    midnight = cluster.collected.replace(hour=0, minute=0)
    vms = {vm.name: vm for vm in cluster.vms}
    logs = _NodeLogs(cluster)
    vms["TEST2"].state = "Off"
    logs.add_of_vm(midnight - timedelta(minutes=110), vms["TEST2"], _WORKER, 18502, _INFORMATION)
    for attempt in range(8):
        moment = midnight + timedelta(minutes=15 * attempt - 25)
        logs.add_of_vm(moment, vms["FILES2"], _VMMS, 19100, _ERROR, *_FILE_IN_USE)
    for crash in range(24):
        moment = midnight + timedelta(minutes=20 + 6 * crash, seconds=7 * crash)
        logs.add_of_vm(moment, vms["BUILD2"], _WORKER, 18590, _CRITICAL, "0x7b", "0", "0", "0", "0", "")
        logs.add_of_vm(moment + timedelta(seconds=25), vms["BUILD2"], _WORKER, 18514, _INFORMATION)
    _add_crash(logs, cluster, cluster.hosts[2], midnight + timedelta(hours=3, minutes=12, seconds=20))
    refused = midnight + timedelta(hours=4, minutes=40)
    logs.add(refused, cluster.hosts[0], _CLUSTER, 1196, _ERROR, "Cluster Name", "DNS operation refused.")
    payroll = vms["PAYROLL"]
    logs.add_of_vm(midnight + timedelta(hours=6, minutes=55), payroll, _VMMS, 21024, _ERROR, payroll.host.name)
    return logs.section()


def _add_crash(logs: _NodeLogs, cluster: MadeUpCluster, host: Host, missed: datetime) -> None:
    """The node is back before its isolation ends, so its VMs start there again."""

    def after(seconds: int) -> datetime:
        return missed + timedelta(seconds=seconds)

    vms = sorted(cluster.running_on(host), key=lambda vm: (-vm.priority, vm.name))
    roles = ", ".join(vm.name for vm in vms if vm.is_clustered)
    for survivor in cluster.hosts:
        if survivor is not host:
            logs.add(missed, survivor, _CLUSTER, 1135, _CRITICAL, host.name)
            logs.add(missed, survivor, _CLUSTER, 1673, _WARNING, host.name)
            logs.add(missed, survivor, _CLUSTER, 1681, _WARNING, host.name, roles)
            logs.add(after(215), survivor, _CLUSTER, 1680, _INFORMATION, host.name)
    logs.add(after(170), host, f"{_PREFIX}Kernel-General", 12, _INFORMATION)
    logs.add(after(174), host, f"{_PREFIX}Kernel-Power", 41, _CRITICAL, "307", *"000000")
    logs.add(after(215), host, _CLUSTER, 1062, _INFORMATION, cluster.name)
    for number, vm in enumerate(vms):
        logs.add_of_vm(after(230 + 4 * number), vm, _WORKER, 18500, _INFORMATION)
