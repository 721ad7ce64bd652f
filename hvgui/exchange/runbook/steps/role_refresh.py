"""The command that lets the cluster read a VM's configuration again, after the changes for which it needs that.

Microsoft advises it after changes of hardware. The cmdlets for disks and discs send it by themselves. So does
Move-VMStorage, but that only warns if it can't.
"""

from hvgui.exchange.runbook.core.cmdlet_registry import WrittenLines
from hvgui.exchange.runbook.guards.vm_guards import vm_lookup
from hvgui.requests.core.powershell import has_id, is_2012, quoted

REFRESH = "Update-ClusterVirtualMachineConfiguration"
_NEED_REFRESH = (
    *("Set-VMMemory", "Set-VMProcessor", "Restore-VMSnapshot", "Move-VMStorage"),
    *("Add-VMNetworkAdapter", "Remove-VMNetworkAdapter", "Set-VMNetworkAdapterVlan"),
    *("Connect-VMNetworkAdapter", "Disconnect-VMNetworkAdapter"),
)


def refresh_commands(commands: WrittenLines) -> tuple[str, ...]:
    """Return the command that follows those of a step, if they need it."""
    cluster = commands.cluster
    vm = commands.changed_vm
    if vm is None or not vm.highly_available or not is_2012(cluster) or not commands.has(*_NEED_REFRESH):
        return ()
    vm_id = quoted(vm.guid) if has_id(cluster, vm) else f"({vm_lookup(cluster, vm)}).Id"
    return (f"{REFRESH} -VMId {vm_id}",)
