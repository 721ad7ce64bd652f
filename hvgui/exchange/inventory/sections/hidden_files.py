"""Reads and writes the sizes of a disk's own files for which the lab has no record.

A backup can leave a VM on the file of a checkpoint that isn't listed. The VM's own disk is then hidden below that
file. Copies and moves take the hidden files along, so their sizes are added to the lowest file that has a record.
"""

from msgspec.structs import replace

from hvgui.cluster.records.protection import CHECKPOINT_FILES, DiskChain
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.file_users import disk_files
from hvgui.cluster.rules.vms.protection import chain_below
from hvgui.exchange.inventory.format.powershell_json import Value, as_list
from hvgui.exchange.inventory.sections.checkpoint_files import ParentFiles


def with_hidden_sizes(vm: VirtualMachine, parents: ParentFiles) -> VirtualMachine:
    """Return a VM whose lowest files include the hidden ones."""
    chains = tuple(_with_sizes(vm, chain, parents) for chain in vm.protection.chains)
    if chains == vm.protection.chains:
        return vm
    vm = replace(vm, protection=replace(vm.protection, chains=chains))

    def enlarged(file: VirtualDisk) -> VirtualDisk:
        chain = chain_below(vm, file)
        return file if chain is None else replace(file, file_bytes=file.file_bytes + chain.hidden_bytes)

    checkpoints = tuple(replace(state, disks=tuple(map(enlarged, state.disks))) for state in vm.snapshots)
    return replace(vm, disks=tuple(map(enlarged, vm.disks)), snapshots=checkpoints)


def _with_sizes(vm: VirtualMachine, chain: DiskChain, parents: ParentFiles) -> DiskChain:
    lowest = [file for file in disk_files(vm) if chain_below(vm, file) == chain]
    # A sum would hide that the size of the lowest file itself wasn't read.
    if len(lowest) != 1 or not lowest[0].file_bytes:
        return chain
    sizes = []
    child = lowest[0].path
    for path in parents.paths_below(child):
        if not child.lower().endswith(CHECKPOINT_FILES):
            break  # The rest are base images.
        sizes.append((path, parents.file_bytes(path)))
        child = path
    return replace(chain, hidden_sizes=tuple(sizes)) if any(size_bytes for _, size_bytes in sizes) else chain


def with_sizes_as_read(table: dict[str, Value], vm: VirtualMachine, file: VirtualDisk) -> dict[str, Value]:
    """Return the entry of a file in inventory format, with the hidden files apart again."""
    chain = next((chain for chain in vm.protection.chains if chain.slot == file.slot and chain.hidden_sizes), None)
    if chain is None:
        return table
    is_lowest = chain_below(vm, file) == chain
    hidden = {path.lower(): size_bytes for path, size_bytes in chain.hidden_sizes}
    paths = as_list(table.get("ParentPaths", table.get("ParentPath")))
    if is_lowest and not paths:
        paths = [path for path, _ in chain.hidden_sizes]
        table = table | {"ParentPaths": paths}
    written = dict(zip(paths, as_list(table.get("ParentFileSizes")), strict=False))
    sizes: list[Value] = [hidden.get(str(path).lower()) or written.get(path) for path in paths]
    own_bytes = max(0, file.file_bytes - chain.hidden_bytes) if is_lowest else file.file_bytes
    return table | {"FileSize": own_bytes, "ParentFileSizes": sizes}
