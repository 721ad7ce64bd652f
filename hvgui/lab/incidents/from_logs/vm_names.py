"""Finds the VM that an event is about. Hyper-V logs its ID, but the cluster only the name of a role."""

import re
from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.lab.incidents.from_logs.entries import LogEntry, node_key
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning
from hvgui.lab.incidents.from_logs.failures import LoggedVm

_DECORATED_NAME = re.compile(r"SCVMM (.+) Resources|(?:SCVMM|Virtual Machine) (.+)")
_CONFIGURATION_NAME = re.compile(r"Virtual Machine Configuration (.+)|SCVMM (.+) Configuration")
_LIST_ITEM = re.compile(r"[^,;\r\n]+")
_MAX_COMMAS_IN_NAME = 3
_MAY_NAME_A_ROLE = (
    *(EventMeaning.UNKNOWN_FORM, EventMeaning.ROUTINE, EventMeaning.CONTEXT),
    *(
        EventMeaning.ROLE_FAILED,
        EventMeaning.ROLE_GIVEN_UP,
        EventMeaning.ROLE_ONLINE,
        EventMeaning.ROLE_MOVED,
        EventMeaning.ROLE_STATE,
    ),
)
_VM_TYPES = ("virtual machine", "virtual machine configuration")
_OF_HYPER_V = "Microsoft-Windows-Hyper-V"
"""How the providers of Hyper-V begin. Each virtual device has one of its own, such as Hyper-V-SynthStor."""


class LoggedVms:
    """The VMs of the cluster's record, and those that only the logs know."""

    def __init__(self, worker_entries: Iterable[LogEntry], cluster: Cluster | None) -> None:
        self._by_name: dict[str, LoggedVm] = {}
        self._by_fields: dict[tuple[str, ...], LoggedVm] = {}
        self._by_guid: dict[str, LoggedVm] = {}
        if cluster is not None:
            for record in cluster.vms.values():
                vm = self._by_guid[record.guid.lower()] = LoggedVm(record.name, record)
                if not record.is_running and source_of(cluster, Topic.VM_STATES, record).is_known:
                    vm.read_on = node_key(cluster.nodes[record.owner].name)
                self._by_name.setdefault(record.name.casefold(), vm)
                if record.highly_available:
                    self._by_name[record.role_name.casefold()] = vm
        for name, logged_guid in dict.fromkeys(entry.event.fields[:2] for entry in worker_entries):
            guid = logged_guid.strip("{}").lower() or name
            vm = self._by_fields[name, logged_guid] = self._by_guid.setdefault(guid, LoggedVm(name))
            self._by_name.setdefault(name.casefold(), vm)
        self._prefer_logged_namesakes()

    def _prefer_logged_namesakes(self) -> None:
        # A VM may have been replaced by one of its name since. The role of that time is the one with events.
        logged = set(self._by_fields.values())
        for vm in self._by_fields.values():
            if vm.record is None and self._by_name[vm.name.casefold()] not in logged:
                self._by_name[vm.name.casefold()] = vm

    def every_vm(self) -> set[LoggedVm]:
        """Return the VMs that the cluster has, and those that Hyper-V has logged."""
        return set(self._by_guid.values())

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
        if others and others[0].casefold() in _VM_TYPES:
            return self._of_resource(resource) or self._certain_vm(role or resource)
        has_other_type = bool(others) and others[0][:1].isalpha()
        if has_other_type:
            return None
        return self._of_resource(resource)

    def _of_resource(self, resource: str) -> LoggedVm | None:
        vm = self.of_role(resource)
        if vm is None and (match := _CONFIGURATION_NAME.fullmatch(resource)):
            return self._by_name.get((match[1] or match[2]).casefold())
        return vm

    def of_operation(self, entry: LogEntry) -> LoggedVm:
        """Return the VM of a migration or a merge."""
        return self._of_hyper_v(entry.event.fields) or self._certain_vm(entry.event.fields[0])

    def _of_hyper_v(self, fields: tuple[str, ...]) -> LoggedVm | None:
        for field in fields:
            if vm := self._by_guid.get(field.strip("{}").lower()):
                return vm
        return self._of_resource(fields[0])

    def named_by(self, entry: LogEntry) -> list[LoggedVm]:
        """Return the VMs that any event is about, also one of an unknown form."""
        event = entry.event
        if entry.sign in (EventMeaning.UNMONITORED, EventMeaning.MONITORED):
            return list(self.in_list(event.fields[1]))
        vm = None
        if entry.sign is EventMeaning.RESOURCE_FAILED:
            vm = self.of_failed_resource(entry) or self.of_role(event.fields[1])
        elif event.fields and event.provider.startswith(_OF_HYPER_V):
            vm = self._of_hyper_v(event.fields)
        elif event.fields and event.provider == EventProvider.CLUSTER and entry.sign in _MAY_NAME_A_ROLE:
            vm = self._of_resource(event.fields[0])
        if vm is None:
            return []
        return [vm]

    def in_list(self, text: str) -> Iterator[LoggedVm]:
        """Return the VMs of an event 1681. How it separates them isn't documented, and names can contain commas."""
        items = list(_LIST_ITEM.finditer(text))
        index = 0
        while index < len(items):
            # Join as many of the next items as still give the name of a known VM.
            ends = items[index : index + 1 + _MAX_COMMAS_IN_NAME]
            names = [self._unquoted(text[items[index].start() : end.end()]) for end in ends]
            name = next((name for name in reversed(names) if self.of_role(name)), names[0])
            index += names.index(name) + 1
            if self.of_role(name) is None and all(map(self.of_role, name.split())):
                yield from map(self._certain_vm, name.split())
            else:
                yield self._certain_vm(name)

    def _unquoted(self, item: str) -> str:
        # A quotation mark may be around a name, or a part of it.
        name = item.strip()
        if self.of_role(name) is None and len(name) > 2 and name[0] == name[-1] and name[0] in "'\"":
            return name[1:-1]
        bare = name.strip(" '\"")
        if self.of_role(name) is None and self.of_role(bare) is not None:
            return bare
        return name

    def _certain_vm(self, role: str) -> LoggedVm:
        """Return the VM of a role that is known to be one, and create it if only this event names it."""
        return self.of_role(role) or self._by_name.setdefault(role.casefold(), LoggedVm(role))
