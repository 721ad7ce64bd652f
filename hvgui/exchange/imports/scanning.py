"""Scans a folder or file for VMs to import and reports their problems, without writing anything."""

import os
from collections.abc import Callable
from functools import partial
from pathlib import Path
from xml.etree.ElementTree import Element

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.units import one_line
from hvgui.exchange.export.plan import DISKS, MACHINES, SNAPSHOTS
from hvgui.exchange.export.writing import is_draft
from hvgui.exchange.files.file_status import path_exists
from hvgui.exchange.findings import Findings
from hvgui.exchange.imports.found_vms import FoundVm, ImportRefusedError, ScanResult, SourceFormat
from hvgui.exchange.imports.hvgui_export import embedded_record, read_exported_vm
from hvgui.exchange.imports.hyper_v import ConfigurationFiles, read_hyper_v_vm
from hvgui.exchange.imports.hyper_v_formats import (
    BINARY,
    UnreadableError,
    configuration_from_exp,
    json_path_beside,
    read_compare_vm_json,
    read_vmcx,
    vmcx_to_json_commands,
)
from hvgui.exchange.imports.hyper_v_formats import configuration_from_json as as_vm_configuration
from hvgui.exchange.imports.kvm import domain_in, proxmox_resources, read_libvirt_vm, read_proxmox_vms
from hvgui.exchange.imports.ovf import is_envelope, read_ovf_from_ova, read_ovf_vms
from hvgui.exchange.imports.source_files import (
    OutsideFolderError,
    file_within,
    folder_entries,
    local_name,
    parse_xml,
    read_xml,
)
from hvgui.exchange.inventory.format.powershell_json import InventoryError, read_json_file
from hvgui.exchange.recognition import (
    HEAD_BYTES,
    FileKind,
    archive_kind,
    disk_kind,
    is_ova_file,
    log_message,
    other_product,
    other_text_message,
    unsupported_file_message,
)
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import describe_disk
from hvgui.requests.core.problems import Problem, warning

MAX_MACHINES = 1_000
"""The maximum number of VMs in a cluster of the platform."""
ScanProgress = Callable[[int], None]
_CONFIGURATIONS = (".xml", ".exp")
_INNER_FOLDERS = (MACHINES.casefold(), DISKS.casefold(), SNAPSHOTS.casefold())
_WHAT_TO_SELECT = "Select the folder of an export, a configuration file (.xml), or an OVF or OVA file."


def scan_for_vms(path: Path, cluster: Cluster | None = None, told: ScanProgress = lambda _: None) -> ScanResult:
    """Read what is at a path: an export folder, a folder of exports, a single configuration or an OVF file.

    An inner folder of an export stands for the whole export.

    With `cluster`, VMs that already exist in it are reported too. `told` is called before each file with the
    number of VMs found so far, and can stop the reading by raising an exception.

    Raises ImportRefusedError if nothing can be imported. Problems with individual parts are in the result.
    """
    path = path.absolute()
    other = unsupported_file_message(path, FileKind.MACHINES, FileKind.DISK, FileKind.INVENTORY)
    if other:
        raise ImportRefusedError(one_line(other))
    try:
        result = _scan_folder(_find_export_around(path) or path, told) if path.is_dir() else _scan_file(path)
    except OSError as error:
        reason = (error.strerror or str(error)).lower()
        raise ImportRefusedError(f"Can't read {one_line(str(path))[:300]}: {reason}.") from None
    if not result.machines and result.problems:
        raise ImportRefusedError(str(result.problems[0]))
    if not result.machines:
        raise ImportRefusedError(f"{path} doesn't contain a virtual machine. {_WHAT_TO_SELECT}")
    return result if cluster is None else _with_id_warnings(result, cluster)


def _find_export_around(path: Path) -> Path | None:
    """Return the folder of the export that an inner folder belongs to. None: it isn't one."""
    path = Path(os.path.normpath(path))
    # People also keep whole exports and OVF files in a folder named Virtual Machines.
    if _vm_files(path):
        return None
    # Saved memory has a folder of its own, one level further down.
    for inner in (path, path.parent):
        if inner.name.casefold() in _INNER_FOLDERS and _configurations_of(inner.parent):
            return inner.parent
    return None


def _scan_file(path: Path) -> ScanResult:
    if not path_exists(path):
        raise ImportRefusedError(f"{path} doesn't exist. {_WHAT_TO_SELECT}")
    # Windows finds the folder however it was typed, but it's recognized by its name.
    respelled = path.parent.parent / MACHINES / path.name
    if path.parent.name.casefold() == MACHINES.casefold() and path_exists(respelled):
        path = respelled
    folder = path.parent.parent if path.parent.name in (MACHINES, SNAPSHOTS) else path.parent
    _refuse_draft(folder)
    return _described_by(path, folder, alone=True)


def _described_by(path: Path, folder: Path, *, alone: bool) -> ScanResult:
    """Return the VMs that a file describes. Raises ImportRefusedError.

    `alone`: the user selected this file, instead of a folder that contains it.
    """
    if path.suffix.lower() == BINARY:
        return _scan_vmcx(path, folder, alone=alone)
    head, tail = _head_and_tail(path)
    _refuse_other_files(path, head, tail)
    if path.suffix.lower() == ".ova" or is_ova_file(head):
        root = parse_xml(read_ovf_from_ova(path), path)
        return ScanResult(str(path), tuple(read_ovf_vms(path, root, archive=True)))
    if head.lstrip(b"\xef\xbb\xbf\xff\xfe\0 \t\r\n")[:1] in (b"{", b"["):
        return _scan_json(path, folder, alone=alone)
    return ScanResult(str(path), tuple(_vms_in_xml(path, folder, alone=alone)))


def _head_and_tail(path: Path) -> tuple[bytes, bytes]:
    """Return the first bytes and the last 512 bytes of a regular file."""
    if not path.is_file():
        return b"", b""
    with path.open("rb") as file:
        head = file.read(HEAD_BYTES)
        file.seek(max(0, path.stat().st_size - 512))
        return head, file.read(512)


def _refuse_other_files(path: Path, head: bytes, tail: bytes) -> None:
    """Refuse a file that doesn't describe a VM, and say what to do with it."""
    name = one_line(path.name)[:200]
    archive = archive_kind(head)
    disk = disk_kind(head, tail)
    other = other_product(head[:4_096])
    if other:
        text = f"{name} is a virtual machine file from {other}."
        raise ImportRefusedError(f"{text} Use that product to export the VM as an OVF file, and import that file.")
    if archive:
        raise ImportRefusedError(f"{name} is {archive}. Extract it, and select the folder.")
    if message := log_message(path, head) or other_text_message(path, head):
        raise ImportRefusedError(message)
    if disk or path.suffix.lower() in (".vhd", ".vhdx"):
        damage = ""
        if path.suffix.lower() == ".vhdx" or disk in ("a VHDX disk", "a VHD disk"):
            try:
                describe_disk(path)
            except VhdError as error:
                reason = str(error).rpartition("can't be used: ")[2]
                damage = f", and is damaged: {one_line(reason)[:300]}"
        text = f"{name} is {disk or 'a disk'}, not a virtual machine{damage}."
        raise ImportRefusedError(f"{text} Add it to a VM, or select the folder of the export.")


def _scan_vmcx(path: Path, folder: Path, *, alone: bool) -> ScanResult:
    """Read a binary configuration, or the JSON file that Hyper-V has made of it."""
    beside = json_path_beside(path)
    if beside.is_file():
        return _scan_json(beside, folder, alone=alone)
    try:
        return ScanResult(str(path), (_read_foreign_vm(path, read_vmcx(path), folder, alone=alone, damaged=False),))
    except UnreadableError:
        text = (
            f"{one_line(path.name)} was exported from Windows Server 2016 or later (.vmcx), and hvgui can't read it. "
            "Hyper-V can read it unless it is damaged."
        )
    how = (
        "On a computer with Hyper-V, run these commands in PowerShell in the file's folder, and open the export again:"
    )
    raise ImportRefusedError(f"{text} {how}", vmcx_to_json_commands(one_line(path.name)))


def _scan_json(path: Path, folder: Path, *, alone: bool) -> ScanResult:
    try:
        value = read_json_file(path, Findings())
    except InventoryError as error:
        raise ImportRefusedError(str(error)) from None
    rows = proxmox_resources(value)
    if rows is not None:
        return read_proxmox_vms(path, rows)
    compared = read_compare_vm_json(value)
    if compared is None:
        text = f"{one_line(path.name)} is a JSON file without virtual machines to import."
        raise ImportRefusedError(f"{text} If it is an inventory, create a lab from it with hvgui inventory.")
    configurations = [as_vm_configuration(vm, path) for vm in compared[:MAX_MACHINES]]
    return ScanResult(
        str(path), tuple(_read_foreign_vm(path, root, folder, alone=alone, damaged=False) for root in configurations)
    )


def _vms_in_xml(path: Path, folder: Path, *, alone: bool) -> list[FoundVm]:
    """Return the VMs that an XML file describes. Raises ImportRefusedError."""
    root = _read_configuration(path)
    if is_envelope(root):
        return read_ovf_vms(path, root)
    domain = domain_in(root)
    if domain is not None:
        return [read_libvirt_vm(path, domain)]
    if local_name(root) != "configuration":
        refusal = f"{one_line(path.name)} is neither a Hyper-V configuration file nor an OVF file"
        raise ImportRefusedError(f"{refusal}. It begins with <{one_line(local_name(root))[:40]}>. {_WHAT_TO_SELECT}")
    text = embedded_record(root)
    if text:
        exported = read_exported_vm(path, root, folder, text, brings_disks=not alone or _is_in_export(path))
        if exported is not None:
            return [exported]
    return [_read_foreign_vm(path, root, folder, alone=alone, damaged=text is not None)]


def _read_configuration(path: Path) -> Element:
    """Return a document's root element. An `.exp` file is converted to the structure of later configurations."""
    root = read_xml(path)
    converted = configuration_from_exp(root) if local_name(root) in ("declarations", "cim") else None
    return root if converted is None else converted


def _read_foreign_vm(path: Path, root: Element, folder: Path, *, alone: bool, damaged: bool) -> FoundVm:
    """Read a Hyper-V configuration. In an export folder, its disks and snapshots are read too.

    `damaged`: the file has a section written by hvgui that can't be read, which is reported as a warning.
    """
    in_export = _is_in_export(path)
    snapshots = _snapshots(folder) if in_export else ()
    has_files = any(folder_entries(folder / DISKS)) or any(folder_entries(folder / SNAPSHOTS))
    files = ConfigurationFiles(
        file=path,
        root=root,
        folder=folder,
        source=SourceFormat.HYPER_V if in_export or not alone else SourceFormat.CONFIGURATION,
        snapshots=snapshots,
        brings_disks=in_export and has_files,
    )
    vm = read_hyper_v_vm(files)
    if not damaged:
        return vm
    text = f"Can't read the hvgui section of {one_line(path.name)}."
    remedy = "Only the Hyper-V configuration is imported, without the workload and memory contents."
    problem = warning("own-part", text, remedy, subject=vm.machine.name)
    return _with_problems(vm, (problem,))


def _is_in_export(path: Path) -> bool:
    return path.parent.name == MACHINES


def _snapshots(folder: Path) -> tuple[tuple[Path, Element], ...]:
    """Read the snapshot configurations. An unreadable one is noticed later, when its disks are unaccounted for."""
    snapshots = []
    for path in folder_entries(folder / SNAPSHOTS):
        if path.suffix.lower() not in (*_CONFIGURATIONS, BINARY):
            continue
        try:
            if file_within(folder, path) is not None:
                root = read_vmcx(path) if path.suffix.lower() == BINARY else _read_configuration(path)
                if local_name(root) == "configuration":
                    snapshots.append((path, root))
        except ImportRefusedError, OutsideFolderError:
            continue
    return tuple(snapshots)


def _refuse_draft(folder: Path) -> None:
    if is_draft(folder):
        text = f"{folder} is incomplete because the export was interrupted."
        raise ImportRefusedError(f"{text} Export the VM again.")


def _scan_folder(path: Path, on_progress: ScanProgress) -> ScanResult:
    _refuse_draft(path)
    machines, problems = _scan_export(path, _vm_files(path) or _loose_configurations(path), on_progress)
    # A folder that is no export itself may hold several.
    entries = [] if machines or problems else folder_entries(path)
    for entry in entries:
        if len(machines) + len(problems) >= MAX_MACHINES:
            break
        if entry.is_dir() and not entry.is_symlink() and not entry.name.startswith("."):
            report = partial(_report_total, on_progress, len(machines))
            more_machines, more_problems = _scan_export(entry, _vm_files(entry), report)
            machines += more_machines
            problems += more_problems
    return ScanResult(str(path), tuple(machines[:MAX_MACHINES]), tuple(problems[:MAX_MACHINES]))


def _report_total(on_progress: ScanProgress, earlier_count: int, count: int) -> None:
    on_progress(earlier_count + count)


def _scan_export(folder: Path, files: list[Path], on_progress: ScanProgress) -> tuple[list[FoundVm], list[Problem]]:
    """Return the VMs in the folder of an export."""
    machines: list[FoundVm] = []
    problems: list[Problem] = []
    for path in files:
        on_progress(len(machines))
        try:
            if file_within(folder, path) is not None:
                result = _described_by(path, folder, alone=False)
                machines += result.machines
                problems += result.problems
        except OutsideFolderError as error:
            text = f"{one_line(path.name)} can't be used: {error}."
            problems.append(Problem("outside", text, "Replace the link with a copy of the file."))
        except ImportRefusedError as error:
            if error.powershell and len(files) == 1:
                raise
            problems.append(Problem("unreadable", str(error)))
    return machines, problems


def _configurations_of(export: Path) -> list[Path]:
    """Return the configurations in an export's folder Virtual Machines."""
    entries = folder_entries(export / MACHINES)
    files = [path for path in entries if path.suffix.lower() in _CONFIGURATIONS]
    return files or [path for path in entries if path.suffix.lower() == BINARY]


def _vm_files(folder: Path) -> list[Path]:
    """Return the files that describe VMs."""
    files = _configurations_of(folder)
    if not files:
        files = [path for path in folder_entries(folder) if path.suffix.lower() in (".ovf", ".ova")]
    return files[:MAX_MACHINES]


def _loose_configurations(folder: Path) -> list[Path]:
    """Return the configurations directly in the folder. `config.xml` describes an export, not a VM."""
    files = [path for path in folder_entries(folder) if path.suffix.lower() in (*_CONFIGURATIONS, BINARY)]
    return [path for path in files if path.name.lower() != "config.xml"][:MAX_MACHINES]


def _with_problems(machine: FoundVm, more: tuple[Problem, ...]) -> FoundVm:
    return replace(machine, problems=(*machine.problems, *more))


def _with_id_warnings(result: ScanResult, cluster: Cluster) -> ScanResult:
    """Add warnings about VMs that already exist in the cluster."""
    guids = {vm.guid.lower(): vm.name for vm in cluster.vms.values()}
    return replace(result, machines=tuple(_with_id_warning(vm, guids) for vm in result.machines))


def _with_id_warning(vm: FoundVm, guids: dict[str, str]) -> FoundVm:
    existing_name = guids.get(vm.machine.guid.lower())
    if existing_name is None:
        return vm
    text = f"{vm.machine.name} has the same unique ID as {existing_name} in this cluster."
    remedy = "Import it as a copy with a new ID, or remove the existing VM first."
    return _with_problems(vm, (warning("id-taken", text, remedy, subject=vm.machine.name),))
