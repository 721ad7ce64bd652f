"""Finds the VM that an event is about. Hyper-V logs its ID, but the cluster only the name of a role."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.lab.incidents.from_logs.entries import LogEntry
from hvgui.lab.incidents.from_logs.failures import LoggedVm

_DECORATED_NAME = re.compile(r"SCVMM (.+) Resources|(?:SCVMM|Virtual Machine) (.+)")
_LIST_ITEM = re.compile(r"[^,;\r\n]+")
_MAX_COMMAS_IN_NAME = 3
_VM_TYPE = "virtual machine"


class LoggedVms:
    """The VMs of the cluster's record, and those that only the logs know."""

    def __init__(self, worker_entries: Iterable[LogEntry], cluster: Cluster | None) -> None:
        self._by_name: dict[str, LoggedVm] = {}
        self._by_fields: dict[tuple[str, ...], LoggedVm] = {}
        by_guid: dict[str, LoggedVm] = {}
        if cluster is not None:
            for record in cluster.vms.values():
                vm = by_guid[record.guid.lower()] = LoggedVm(record.name, record)
                self._by_name.setdefault(record.name.casefold(), vm)
                if record.highly_available:
                    self._by_name[record.role_name.casefold()] = vm
        for name, logged_guid in dict.fromkeys(entry.event.fields[:2] for entry in worker_entries):
            guid = logged_guid.strip("{}").lower() or name
            vm = self._by_fields[name, logged_guid] = by_guid.setdefault(guid, LoggedVm(name))
            self._by_name.setdefault(name.casefold(), vm)
        self._prefer_logged_namesakes()

    def _prefer_logged_namesakes(self) -> None:
        """A VM may have been replaced by one of its name since. The role of that time is the one with events."""
        logged = set(self._by_fields.values())
        for vm in self._by_fields.values():
            if vm.record is None and self._by_name[vm.name.casefold()] not in logged:
                self._by_name[vm.name.casefold()] = vm

    def of_worker(self, entry: LogEntry) -> LoggedVm:
        """Return the VM of one of Hyper-V's events."""
        return self._by_fields[entry.event.fields[:2]]

    def of_role(self, role: str) -> LoggedVm | None:
        """Return the VM of a role. None: it may be another kind of role."""
        vm = self._by_name.get(role.casefold())
        if vm is None and (match := _DECORATED_NAME.fullmatch(role)):
            return self._by_name.get((match[1] or match[2]).casefold())
        return vm

    def of_failed_resource(self, entry: LogEntry) -> LoggedVm | None:
        """Return the VM of an event 1069. None: the resource isn't a VM, though it may be in a VM's role."""
        resource, role, *others = entry.event.fields
        if others and others[0].casefold() == _VM_TYPE:
            return self.of_role(resource) or self._certain_vm(role)
        has_other_type = bool(others) and others[0][:1].isalpha()
        if has_other_type:
            return None
        return self.of_role(resource)

    def in_list(self, text: str) -> Iterator[LoggedVm]:
        """Return the VMs of an event 1681. How it separates them isn't documented, and names can contain commas."""
        items = list(_LIST_ITEM.finditer(text))
        index = 0
        while index < len(items):
            ends = items[index : index + 1 + _MAX_COMMAS_IN_NAME]
            names = [text[items[index].start() : end.end()].strip(" '\"") for end in ends]
            name = next((name for name in reversed(names) if self.of_role(name)), names[0])
            index += names.index(name) + 1
            if self.of_role(name) is None and all(map(self.of_role, name.split())):
                yield from map(self._certain_vm, name.split())
            else:
                yield self._certain_vm(name)

    def _certain_vm(self, role: str) -> LoggedVm:
        return self.of_role(role) or self._by_name.setdefault(role.casefold(), LoggedVm(role))
