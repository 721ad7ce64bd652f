"""Adds the step that restores the settings which a maintenance plan changes only for its night.

The script saves the values that the real cluster had, because the lab may only have assumed them. An ejected disc isn't
inserted again, because its file is on a node that the VM may have left.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.runbook.core.plan import RunbookStep, constant_assignments, with_roles_by_id
from hvgui.exchange.runbook.core.request_registry import RequestRegistry
from hvgui.exchange.runbook.core.step_parts import role_ids
from hvgui.exchange.runbook.guards import common_guards
from hvgui.requests.balancing.load_balancing import SetAutoBalancer
from hvgui.requests.core.powershell import commands_of, get_vm_resource, quoted
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetMoveType
from hvgui.requests.migration.settings import SetMigrationSettings, host_settings, smb_limit_of
from hvgui.requests.storage.pool import SetRepairSpeed

SET_BACK_TITLE = "Set back the settings of the night"


class _NightSetting(NamedTuple):
    name: str
    reading: str
    """The expression for the setting's present value."""
    command: str
    """The command that sets it to `$Value`."""


_SETTINGS = RequestRegistry[[Cluster], _NightSetting]()


def with_settings_set_back(
    steps: Sequence[RunbookStep], requests: Sequence[Request], cluster: Cluster
) -> list[RunbookStep]:
    """Return the steps of a plan, with a last one that sets back what its requests change for the night."""
    # VMs can have the same name, and their steps the same title.
    by_title = defaultdict[str, list[_NightSetting]](list)
    for request in requests:
        by_title[request.title(cluster)] += _SETTINGS.of(request, cluster)
    new_steps = []
    changed = list[_NightSetting]()
    for step in steps:
        settings = by_title.pop(step.title, [])
        changed += settings
        new_steps.append(replace(step, run=(*(_call("Save", setting) for setting in settings), *step.run)))
    if changed:
        run = tuple(f"{_call('Restore', setting)} {{ {setting.command} }}" for setting in changed)
        new_steps.append(RunbookStep(SET_BACK_TITLE, run, after=tuple(_call("Assert", setting) for setting in changed)))
    roles = role_ids(cluster, (request.named_vm for request in requests))
    return [with_roles_by_id(step, roles) for step in new_steps]


def _call(verb: str, setting: _NightSetting) -> str:
    return f"{verb}-Setting {quoted(setting.name)} {setting.reading}"


@_SETTINGS.register(SetMigrationSettings, SetAutoBalancer)
def _cluster_settings(request: Request, cluster: Cluster) -> Iterator[_NightSetting]:
    for lookup, name, _ in constant_assignments(commands_of(request.statements(cluster))):
        yield _NightSetting(name, f"{lookup}.{name}", f"{lookup}.{name} = $Value")


@_SETTINGS.register(SetMigrationSettings)
def _host_settings(request: SetMigrationSettings, cluster: Cluster) -> Iterator[_NightSetting]:
    members = cluster.member_nodes
    for node in members:
        host = quoted(node.name)
        for name in host_settings(cluster, request):
            reading = f"(Get-VMHost -ComputerName {host}).{name}"
            yield _NightSetting(f"{name} of {node.name}", reading, f"Set-VMHost -ComputerName {host} -{name} $Value")
        if smb_limit_of(cluster, node.id, request.smb_limit_share) is not None:
            limits = f"Get-SmbBandwidthLimit -CimSession {host} | Where-Object {{ $_.Category -eq 'LiveMigration' }}"
            limit = f"SmbBandwidthLimit -CimSession {host} -Category LiveMigration"
            command = f"if ($Value) {{ Set-{limit} -BytesPerSecond $Value }} else {{ Remove-{limit} -Confirm:$false }}"
            yield _NightSetting(f"The SMB limit of {node.name}", f"([long] ({limits}).BytesPerSecond)", command)


@_SETTINGS.register(SetMigrationSettings)
def _move_type_threshold(request: SetMigrationSettings, _cluster: Cluster) -> Iterator[_NightSetting]:
    if request.move_type_threshold is not None:
        yield _cluster_parameter("MoveTypeThreshold", common_guards.VM_TYPE, "MoveTypeThreshold")


@_SETTINGS.register(SetMoveType)
def _move_type(request: SetMoveType, cluster: Cluster) -> Iterator[_NightSetting]:
    name = f"DefaultMoveType of {cluster.vms[request.vm].role_name}"
    yield _cluster_parameter(name, get_vm_resource(cluster, request.vm), "DefaultMoveType")


def _cluster_parameter(name: str, lookup: str, parameter: str) -> _NightSetting:
    command = f"{lookup} | Set-ClusterParameter -Multiple @{{ {parameter} = $Value }}"
    return _NightSetting(name, common_guards.parameter_of(lookup, parameter), command)


@_SETTINGS.register(SetRepairSpeed)
def _pool_settings(_request: SetRepairSpeed, _cluster: Cluster) -> Iterator[_NightSetting]:
    name = "VirtualDiskRepairQueueDepth"
    command = f"{common_guards.SUBSYSTEM} | Set-StorageSubSystem -CimSession $Cluster -{name} $Value"
    yield _NightSetting(name, f"({common_guards.SUBSYSTEM}).{name}", command)
