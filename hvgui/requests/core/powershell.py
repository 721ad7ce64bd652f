"""Parts of the PowerShell that requests are written in: literals, comments, and commands that find objects.

Rules that every command keeps:

- A name is one literal, and never a pattern: `-Name` of most cmdlets reads `[1]`, `*` and `?` as wildcards. Find
  the object with `get`, or write `quoted_pattern`.
- A command of the Hyper-V module says on which host it works, and means a VM by its ID.
- The Hyper-V module came with Windows Server 2012. Where 2008 R2 has no way of its own, a comment describes the step
  in Hyper-V Manager.
- What is piped into a command that changes something is exactly one object, and so is what `$name = Get-...` finds. A
  runbook stops otherwise. For any number of objects, write `ForEach-Object` or `@(...)`.
- Only what differs from the lab's cluster is written, and a list is changed, never replaced: the real cluster may have
  changed since it was read. If nothing differs, the text is `NOTHING`. For unread values, see `entered_values.py`.
- Files are touched on a node, not on the computer that runs the command.
- What a lab can't know is asked for with `asked`. A runbook makes a mandatory parameter of it.
- The size of a disk, volume or partition is rounded up with `whole_megabytes`.
- Commands with paths go through `with_folders_asked`, which does that for the paths that the lab doesn't know.
- Names that Windows translates, such as those of integration services and core groups, aren't used.
"""

import re
from collections.abc import Iterable, Mapping

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage import Slot
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB, one_line
from hvgui.cluster.values.windows_paths import is_on_share
from hvgui.requests.core.problems import name_or

_TEXT_OR_LINE_BREAK = re.compile(
    r"['\u2018-\u201b][^'\u2018-\u201b]*['\u2018-\u201b]?"  # a quoted name
    r"|(?<![^ \n])#[^\n]*"  # a comment, in which a quote opens nothing
    r"|\n"
)
_SINGLE_QUOTES = re.compile("['\u2018\u2019\u201a\u201b]")
"""PowerShell treats typographic quotes as ordinary ones (about_Quoting_Rules)."""
_QUOTES = "'\u2018\u2019\u201a\u201b"
LITERAL_OR_COMMENT = re.compile(f"[{_QUOTES}](?:[^{_QUOTES}]|[{_QUOTES}]{{2}})*[{_QUOTES}]|(?<!\\S)#.*")
"""String literals and comments contain names, which must never be mistaken for code."""
_PATTERN = re.compile(r"[*?\[\]`]")
_AS_DISK_PATTERN = r"-replace '(?<=^\\\\.*)`', '``' -replace '\[', '[[]'"
_GUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)
_MERGE_HOURS = 12
REMOVE_FILE = "Remove-Item -LiteralPath $args[0] -ErrorAction Stop"
HAS_FILE = "Test-Path -LiteralPath $args[0]"
"""Commands on a file or folder; see `with_path`."""
TIMED = "  # This writes the disks."
NOTHING = "# Nothing changes."
"""The text of a request that asks for what the cluster already has."""


# Text


def quoted(text: str) -> str:
    """Return a PowerShell string literal with exactly this text. In single quotes, only a quote needs to be doubled."""
    return "'" + _SINGLE_QUOTES.sub(r"\g<0>\g<0>", text) + "'"


def quoted_pattern(name: str) -> str:
    """Return the literal for a parameter that reads wildcards, such as `-SwitchName`. It only matches this name."""
    return quoted(_PATTERN.sub(r"`\g<0>", name))


def disk_pattern(expression: str, known_paths: Iterable[str]) -> str:
    """Return the path of an existing disk as an argument of Get-VHD, Resize-VHD or `New-VHD -ParentPath`.

    Hyper-V's module reads brackets as a pattern, which the documentation doesn't say. On a share, it also knows
    backticks. `known_paths`: what the lab expects of `expression`.
    """
    if any(_PATTERN.search(path) for path in known_paths):
        return f"({expression} {_AS_DISK_PATTERN})"
    return expression


def timed(command: str) -> str:
    """Return a line that writes disks. A script times all from the first such line to the last, to learn the speed."""
    return f"{command}{TIMED}"


def unquoted(literal: str) -> str:
    """Return the text of a literal that `quoted` has made."""
    return re.sub(f"([{_QUOTES}])\\1", r"\1", literal[1:-1])


def quoted_list(texts: Iterable[str]) -> str:
    """Return several texts as a list that a PowerShell parameter accepts."""
    return ", ".join(quoted(text) for text in texts)


def comment(text: str) -> str:
    """Return a PowerShell comment. Line breaks in names are removed, because they would end it."""
    return f"# {one_line(text)}"


def steps(*commands: str) -> str:
    """Return commands as lines of one text. Empty ones are left out."""
    return "\n".join(command for command in commands if command)


def commands_of(text: str) -> tuple[str, ...]:
    """Split PowerShell into its commands and comments. A line break inside a quoted name doesn't end a command."""
    commands = []
    start = 0
    for found in _TEXT_OR_LINE_BREAK.finditer(text):
        if found[0] == "\n":
            commands.append(text[start : found.start()])
            start = found.end()
    return (*commands, text[start:])


def asked(variable: str, what: str) -> str:
    """Return the command that asks for something that a lab can't know, and keeps the answer in a variable."""
    return f"${variable} = Read-Host -Prompt {quoted(what)}"


def stop_if(condition: str, sentence: str) -> str:
    """Return the command that stops with a sentence if a condition is true."""
    return f"if ({condition}) {{ throw {quoted(sentence)} }}"


def indented(*commands: str) -> tuple[str, ...]:
    """Return commands as the lines of a block."""
    return tuple(f"    {line}" for command in commands if command for line in commands_of(command))


def whole_megabytes(size_bytes: int) -> int:
    """Return a size in bytes, rounded up to whole MB. New-VHD rejects some sizes that aren't."""
    return -(-size_bytes // MIB) * MIB


def truth(value: bool) -> str:
    """Return `$true` or `$false`."""
    return "$true" if value else "$false"


# Changes


def changes(old: Mapping[str, object], new: Mapping[str, object]) -> dict[str, str]:
    """Return the values in `new` that `old` lacks or has otherwise, as they are written in PowerShell."""
    changed = {name: value for name, value in new.items() if name not in old or old[name] != value}
    return {name: truth(value) if isinstance(value, bool) else str(value) for name, value in changed.items()}


def setting(command: str, values: Mapping[str, str]) -> str:
    """Return a command with these values as its parameters, or nothing if there are none."""
    if values:
        return "".join((command, *(f" -{name} {value}" for name, value in values.items())))
    return ""


def assignments(target: str, values: Mapping[str, str]) -> tuple[str, ...]:
    """Return the commands that set properties of an object."""
    return tuple(f"{target}.{name} = {value}" for name, value in values.items())


def names_except(objects: str, names: Iterable[str]) -> str:
    """Return the expression for the names in a real list, without some."""
    return (
        f'@({objects} | ForEach-Object {{ "$_" }} | Where-Object {{ $_ -and @({quoted_list(names)}) -notcontains $_ }})'
    )


# Releases


def is_2012(cluster: Cluster) -> bool:
    """Return whether the platform is Windows Server 2012 or later, which has the Hyper-V module and PowerShell 3."""
    return cluster.profile.features.drain


def is_2016(cluster: Cluster) -> bool:
    """Return whether the platform is Windows Server 2016 or later."""
    return cluster.profile.features.balancing


# Objects by their names


def where_name_is(name: str) -> str:
    """Return the filter for objects with exactly this name, for any release."""
    return f"Where-Object {{ $_.Name -eq {quoted(name)} }}"


def where_id_is(real_id: str) -> str:
    """Return the filter for the checkpoint or the network adapter with this ID."""
    return f"Where-Object {{ $_.Id -eq {quoted(real_id)} }}"


def get(command: str, name: str) -> str:
    """Return the command that gets one object by its name, such as `Get-ClusterGroup -Name 'SQL01'`."""
    if _PATTERN.search(name):
        return f"{command} | {where_name_is(name)}"
    return f"{command} -Name {quoted(name)}"


def on(command: str, getter: str, name: str, more: str = "") -> str:
    """Return a command on one object by its name: `Suspend-ClusterNode -Name 'NODE1' -Drain`.

    If PowerShell would read the name as a pattern, the object is piped into the command from `getter`.
    """
    end = f" {more}" if more else ""
    if _PATTERN.search(name):
        return f"{get(getter, name)} | {command}{end}"
    return f"{command} -Name {quoted(name)}{end}"


def address_of(cluster: Cluster) -> str:
    """Return the cluster's name with its domain, so that it can't lead to another cluster that has the same one."""
    if cluster.domain:
        return f"{cluster.name}.{cluster.domain}"
    return cluster.name


def cim_session(cluster: Cluster) -> str:
    """Return the parameter that makes a command of the Storage module run in the cluster."""
    return f"-CimSession {quoted(cluster.name)}"


def on_drives(cluster: Cluster, cmdlet: str, node: str) -> str:
    """Return a command of the Storage module for the drives of a node, whose name is a literal or a variable."""
    units = f"Get-StorageFaultDomain {cim_session(cluster)} -Type StorageScaleUnit"
    return f"{units} | Where-Object {{ $_.FriendlyName -eq {node} }} | {cmdlet} {cim_session(cluster)}"


def on_node(cluster: Cluster, command: str, node: NodeId, more: str = "") -> str:
    """Return a command of the FailoverClusters module on one node."""
    return on(command, "Get-ClusterNode", _node_name(cluster, node), more)


def on_host(cluster: Cluster, node: NodeId) -> str:
    """Return the parameter that makes a command of the Hyper-V module run on a node."""
    return f"-ComputerName {quoted(_node_name(cluster, node))}"


def _node_name(cluster: Cluster, node: NodeId) -> str:
    return name_or(cluster.nodes.get(node), f"node no. {node}")


# VMs


def has_id(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether commands can find a VM by its ID."""
    return bool(_GUID.fullmatch(vm.guid)) and source_of(cluster, RecordFact.VM_ID, vm).is_known


def get_vm(cluster: Cluster, vm: VmId) -> str:
    """Return the command that gets a VM from its node."""
    machine = cluster.vms.get(vm)
    if machine is None:
        return get("Get-VM", f"VM no. {vm}")
    host = on_host(cluster, machine.owner)
    if has_id(cluster, machine):
        return f"Get-VM -Id {quoted(machine.guid)} {host}"
    return f"Get-VM {host} | {where_name_is(machine.name)}"


def on_vm(cluster: Cluster, vm: VmId, command: str, by_hand: str) -> str:
    """Return a command of the Hyper-V module on one VM. Platforms without this module get the manual step `by_hand`.

    Without a command, it's `NOTHING`.
    """
    if not command:
        return NOTHING
    if is_2012(cluster):
        return f"{get_vm(cluster, vm)} | {command}"
    return in_hyper_v_manager(cluster, vm, by_hand)


def shut_down_guest(cluster: Cluster, vm: VmId, *, force: bool) -> str:
    """Return the command that shuts a guest down. Only the user may choose `force`, which can turn the VM off."""
    cmdlet = "Stop-VM -Force" if force else "Stop-VM"
    return f"{get_vm(cluster, vm)} | {cmdlet}"


def get_checkpoints(vm: str) -> str:
    """Return the command that gets the checkpoints of a VM.

    The VM isn't piped, because PowerShell couldn't distinguish its checkpoints from the one that it is based on.
    """
    return f"Get-VMSnapshot -VM ({vm})"


def in_hyper_v_manager(cluster: Cluster, vm: VmId, step: str) -> str:
    """Return a comment that describes a step in Hyper-V Manager on the VM's node."""
    machine = cluster.vms.get(vm)
    name = name_or(machine, f"VM no. {vm}")
    node = "its node" if machine is None else _node_name(cluster, machine.owner)
    return comment(f"In Hyper-V Manager on {node}, select {name}. {step}")


def vm_by_wmi(cluster: Cluster, vm: VmId, kind: str, key: str) -> str:
    """Return the WMI query that finds a VM, or a part of it, on a node with Windows Server 2008 R2."""
    machine = cluster.vms.get(vm)
    host = "" if machine is None else f" {on_host(cluster, machine.owner)}"
    query = f"Get-WmiObject -Namespace 'root\\virtualization' -Class {quoted(kind)}{host}"
    if machine is not None and has_id(cluster, machine):
        condition = f'{key}="{machine.guid}"'
        return f"({query} -Filter {quoted(condition)})"
    if key != "Name":
        # A part of a VM only has the ID of its VM.
        return (
            f"({query} | Where-Object {{ $_.{key} -eq {vm_by_wmi(cluster, vm, 'Msvm_ComputerSystem', 'Name')}.Name }})"
        )
    name = quoted(name_or(machine, f"VM no. {vm}"))
    return f"({query} | Where-Object {{ $_.ElementName -eq {name} }})"


def role_name(cluster: Cluster, vm: VmId) -> str:
    """Return the name of a VM's role in the cluster. It's the VM's own name, unless the inventory has another one."""
    machine = cluster.vms.get(vm)
    return machine.role_name if machine is not None else f"VM no. {vm}"


def wherever_it_is(cluster: Cluster, vm: VmId, text: str) -> str:
    """Return commands on a VM that ask the cluster for its present node, instead of naming its node in the lab."""
    machine = cluster.vms[vm]
    return text.replace(on_host(cluster, machine.owner), f"-ComputerName ({get_role(cluster, vm)}).OwnerNode")


def on_role(cluster: Cluster, vm: VmId, command: str, more: str = "") -> str:
    """Return a command of the FailoverClusters module on a VM's role."""
    return on(command, "Get-ClusterGroup", role_name(cluster, vm), more)


def get_role(cluster: Cluster, vm: VmId) -> str:
    """Return the command that gets a VM's role."""
    return get("Get-ClusterGroup", role_name(cluster, vm))


def get_vm_resource(cluster: Cluster, vm: VmId, resource_type: str = "Virtual Machine") -> str:
    """Return the command that gets a VM's own resource of its role, whatever its name is."""
    is_wanted = f"$_.ResourceType.Name -eq {quoted(resource_type)}"
    machine = cluster.vms.get(vm)
    if machine is not None and machine.reported.role.is_shared:
        is_wanted += f" -and ($_ | Get-ClusterParameter -Name VmId).Value -eq {quoted(machine.guid)}"
    return f"{get_role(cluster, vm)} | Get-ClusterResource | Where-Object {{ {is_wanted} }}"


def get_drive(vm: str, slot: Slot) -> str:
    """Return the command that gets the hard drive at one place of the VM that `vm` gets."""
    kind, number, location = slot
    place = f"-ControllerType {kind.value} -ControllerNumber {number} -ControllerLocation {location}"
    return f"{vm} | Get-VMHardDiskDrive {place}"


def merged(cluster: Cluster, vm: VmId) -> str:
    """Return the loop that waits until Hyper-V has merged the files of deleted checkpoints."""
    return _until_merged(get_vm(cluster, vm))


def _until_merged(vm: str) -> str:
    """The hours count from the last progress of a merge on the VM's node, which is job 50."""
    jobs = "Get-CimInstance -Namespace 'root\\virtualization\\v2' -ClassName Msvm_ConcreteJob"
    merges = f"{jobs} -ComputerName $merging.ComputerName | Where-Object {{ $_.JobType -eq 50 }}"
    stalled = quoted(f"Hyper-V's merge has made no progress for {_MERGE_HOURS} hours. Nothing was canceled.")
    return steps(
        "$seen = @()",
        "do {",
        *indented(
            "Start-Sleep -Seconds 5",
            f"$merging = {vm}",
            f"$progress = [string] @({merges} | ForEach-Object {{ $_.PercentComplete }})",
            f"if ($seen -notcontains $progress) {{ $seen += $progress; $end = (Get-Date).AddHours({_MERGE_HOURS}) }}",
            f"if ((Get-Date) -gt $end) {{ throw (New-Object TimeoutException {stalled}) }}",
        ),
        "} while ($merging.OperationalStatus -contains 'MergingDisks')",
    )


def without_checkpoints(variable: str) -> str:
    """Return the commands that delete all checkpoints of the VM in a variable, and wait until their files are merged.

    That includes checkpoints that the lab doesn't know.
    """
    get_vm_again = f"Get-VM -Id {variable}.Id -ComputerName {variable}.ComputerName"
    unmerged = f"{get_vm_again} | Get-VMHardDiskDrive | Where-Object {{ $_.Path -like '*.avhd*' }}"
    # One by one, the checkpoints of other branches could be merged too before they are deleted.
    roots = f"Get-VMSnapshot -VM {variable} | Where-Object {{ -not $_.ParentSnapshotName }}"
    return steps(
        f"{roots} | ForEach-Object {{ Remove-VMSnapshot -VMSnapshot $_ -IncludeAllChildSnapshots }}",
        _until_merged(get_vm_again),
        stop_if(unmerged, "Hyper-V hasn't merged the files of all checkpoints. Merge them first."),
    )


# Files


def with_path(host: str, command: str, path: str, *, is_share: bool = False) -> str:
    """Return a command that gets a path as `$args[0]` and runs on a host.

    A node can't pass the account on to a file server, so a file share is reached directly.
    """
    if is_share:
        return f"& {{ {command} }} {path}"
    return f"Invoke-Command -ComputerName {host} -ScriptBlock {{ {command} }} -ArgumentList {path}"


def on_file(cluster: Cluster, node: NodeId | None, command: str, path: str) -> str:
    """Return a command on a file, which gets its path as `$args[0]`. `node`: the only one that has it; None: all do."""
    if node is None and not is_2012(cluster):
        return with_path("", command, quoted(path), is_share=True)  # these commands run on a node anyway
    host = node
    if host is None:
        host = next((other.id for other in cluster.up_nodes), NodeId(0))
    return with_path(quoted(_node_name(cluster, host)), command, quoted(path), is_share=is_on_share(path))


def delete_file(cluster: Cluster, node: NodeId | None, path: str) -> str:
    """Return the command that deletes a file on a node. None: on a volume that every node can access."""
    return on_file(cluster, node, REMOVE_FILE, path)
