"""Import plans: what is new in a copy, what a restored VM keeps, and what has to change."""

import uuid
from pathlib import Path
from xml.etree import ElementTree

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import SwitchKind, VirtualSwitch
from hvgui.cluster.records.snapshots import HeldSettings, Snapshot
from hvgui.cluster.records.storage import (
    Controller,
    DetachedDisk,
    DiskContents,
    DiskKind,
    Partition,
    PartitionStyle,
    VirtualDisk,
)
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vm_settings import Guest
from hvgui.cluster.records.vms import VirtualMachine, VmState, computer_name_of, identity_of
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.export.configuration import decode_exported_vm
from hvgui.exchange.imports.found_vms import FoundVm, ImportRefusedError
from hvgui.exchange.imports.plan import ImportChoices, ImportPlan, plan_import
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.exchange.vhd.image import open_image
from hvgui.requests.core.problems import blockers
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, TakeSnapshot
from tests.harness.engine.engine_world import CLIENTS, MIGRATION
from tests.harness.engine.memory_labs import MemoryLab
from tests.harness.engine.storage_labs import OWN, VOLUME1, VOLUME2, storage_record
from tests.harness.files.import_folders import (
    VM,
    exported,
    hyper_v_export,
    ovf_text,
    stopped_vm,
    with_vm,
    world_with_snapshots,
)
from tests.harness.long_form import short_or_long

NODE1, NODE2 = NodeId(0), NodeId(1)
GUID = str(uuid.UUID(int=0xC0FFEE))
COPY = ImportChoices(node=NODE1, guid=GUID)


def found_in(folder: Path) -> FoundVm:
    (machine,) = scan_for_vms(folder).machines
    return machine


def valid_plan(found: FoundVm, choices: ImportChoices, cluster: Cluster) -> ImportPlan:
    """A plan without blockers."""
    plan = plan_import(found, choices, cluster)
    assert not blockers(plan.request.check(cluster))
    return plan


def test_copy_is_imported_next_to_its_original(tmp_path: Path) -> None:
    cluster = world_with_snapshots().world.cluster
    original = cluster.vms[VM]
    plan = valid_plan(found_in(exported(cluster, tmp_path)), COPY, cluster)
    vm = plan.request.machine
    assert (vm.name, vm.guid, vm.owner) == ("VM00-2", GUID, NODE1)
    assert [(adapter.mac, adapter.network) for adapter in vm.adapters] == [("", CLIENTS)]
    assert (identity_of(vm), computer_name_of(vm)) == (identity_of(original), "VM00")
    paths = [disk.path for disk in vm.disks]
    assert paths[0].startswith("C:\\ClusterStorage\\Volume1\\VM00-2\\system0_")
    assert vm.preferred_owners == original.preferred_owners
    assert vm.possible_owners == original.possible_owners
    assert (vm.tags, vm.priority, vm.notes, vm.state) == (("web",), original.priority, original.notes, VmState.SAVED)
    assert plan.changed == (
        "VM00 is imported as VM00-2 because its name is already in use or isn't a valid folder name.",
    )
    assert plan.request.copies
    held = [one.held for one in vm.snapshots if one.held is not None]
    assert len(held) == 2
    assert [(one.adapters[0].mac, one.adapters[0].network) for one in held] == [("", CLIENTS)] * 2
    assert {one.guest.identity for one in held} == {identity_of(original)}


def test_adapters_are_connected_to_switches_of_the_same_name(tmp_path: Path) -> None:
    source, lab = world_with_snapshots().world.cluster, VirtualSwitch("Lab", SwitchKind.PRIVATE)
    first = source.vms[VM].adapters[0]
    adapters = (replace(first, switch="VMs", vlan=7), replace(first, mac="", network=None, switch="Lab"))
    source.put(replace(source.vms[VM], adapters=adapters))
    found = found_in(exported(source, tmp_path))
    target = Cluster(storage_record())
    plan = plan_import(found, COPY, target)
    assert [(one.network, one.switch, one.vlan) for one in plan.request.machine.adapters] == [
        (None, None, 7),
        (None, None, 0),
    ]
    assert "was connected to the switch Lab, which doesn't exist in this cluster" in plan.changed[1]
    for switch in (lab, VirtualSwitch("VMs", network=CLIENTS), VirtualSwitch("Clients", network=CLIENTS, nodes=())):
        target.put(switch)
    there = valid_plan(found, COPY, target)
    assert [(one.network, one.switch) for one in there.request.machine.adapters] == [(CLIENTS, "VMs"), (None, "Lab")]


def test_a_copy_shares_no_disk_with_others(tmp_path: Path) -> None:
    """The disk gets its own file, so it supports checkpoints and can be moved."""
    lab = MemoryLab(storage_record(stopped_vm()))
    vm = lab.world.cluster.vms[VM]
    lab.world.cluster.put(replace(vm, disks=tuple(replace(disk, shared=True) for disk in vm.disks)))
    plan = valid_plan(found_in(exported(lab.world.cluster, tmp_path)), COPY, lab.world.cluster)
    assert not any(disk.shared for disk in plan.request.machine.disks)


def test_generalized_copy_gets_its_own_identity(tmp_path: Path) -> None:
    cluster = world_with_snapshots().world.cluster
    plan = valid_plan(found_in(exported(cluster, tmp_path)), replace(COPY, generalised=True, name="WEB"), cluster)
    assert (identity_of(plan.request.machine), computer_name_of(plan.request.machine)) == (GUID, "WEB")


def test_a_copy_of_a_copy_keeps_the_first_identity(tmp_path: Path) -> None:
    lab = MemoryLab(storage_record(replace(stopped_vm(), guest=Guest(identity="first", computer_name="FIRST"))))
    plan = valid_plan(found_in(exported(lab.world.cluster, tmp_path)), COPY, lab.world.cluster)
    assert (identity_of(plan.request.machine), computer_name_of(plan.request.machine)) == ("first", "FIRST")


def test_restored_vm_matches_the_original(tmp_path: Path) -> None:
    cluster = world_with_snapshots().world.cluster
    folder = exported(cluster, tmp_path)
    again = plan_import(found_in(folder), ImportChoices(node=NODE1), cluster)
    assert "id-taken" in {problem.code for problem in again.request.check(cluster)}
    empty = Cluster(storage_record())
    plan = valid_plan(found_in(folder), ImportChoices(node=NODE1), empty)
    assert plan.request.machine == cluster.vms[VM]
    assert not plan.changed


def test_name_conflicts_and_chosen_locations(tmp_path: Path) -> None:
    cluster = world_with_snapshots().world.cluster
    found = found_in(exported(cluster, tmp_path))
    loose = VirtualDisk("x", GIB, path="C:\\ClusterStorage\\Volume2\\copies\\data.vhd", volume=VOLUME2)
    cluster.put(DetachedDisk(loose))
    choices = replace(COPY, volume=VOLUME2, subfolder="copies", name="WEB")
    plan = valid_plan(found, choices, cluster)
    frozen = plan.request.machine.snapshots[0].disks[1]
    assert frozen.path == "C:\\ClusterStorage\\Volume2\\copies-2\\data.vhd"
    assert frozen.name == "data.vhd"
    assert plan.changed[0].endswith("copies has other disks.")
    assert {disk.volume for disk in plan.request.machine.disks} == {VOLUME2}
    on_lun = valid_plan(found, replace(COPY, lun=OWN), cluster).request.machine.disks[0]
    assert (on_lun.lun, on_lun.volume) == (OWN, None)
    own = valid_plan(found, replace(COPY, local=True, node=NODE2), cluster).request.machine.disks[0]
    assert own.local_node == NODE2
    assert own.path.startswith("D:\\Hyper-V\\VM00-2\\")


def _with_switches() -> Cluster:
    """LAN and DMZ are two external switches on the same network, and the network's own switch doesn't exist."""
    switches = (
        VirtualSwitch("LAN", network=CLIENTS),
        VirtualSwitch("DMZ", network=CLIENTS),
        VirtualSwitch("Lab", SwitchKind.PRIVATE),
        VirtualSwitch("Clients", network=CLIENTS, nodes=()),
    )
    return Cluster(replace(storage_record(), switches=switches))


@pytest.mark.parametrize(
    ("exported", "chosen", "switch", "network"),
    [
        ("DMZ", {}, "DMZ", CLIENTS),
        ("dmz", {}, "DMZ", CLIENTS),
        ("Lab", {}, "Lab", None),
        ("Migration", {}, "Migration", MIGRATION),
        ("DMZ", {"DMZ": "LAN"}, "LAN", CLIENTS),
        ("Backup", {"Backup": "Lab"}, "Lab", None),
        ("DMZ", {"DMZ": ""}, "", None),
        ("", {}, "", None),
    ],
)
def test_adapter_keeps_its_switch_unless_another_is_chosen(
    tmp_path: Path, exported: str, chosen: dict[str, str], switch: str, network: NetworkId | None
) -> None:
    cluster = _with_switches()
    found = replace(found_in(hyper_v_export(tmp_path / "SQL01")), networks=(exported,))
    plan = valid_plan(found, replace(COPY, switches=chosen), cluster)
    (adapter,) = plan.request.machine.adapters
    assert (switch_name(cluster, adapter), adapter.network) == (switch, network)
    assert not plan.changed


@pytest.mark.parametrize(("own_switch", "network"), [("", "Backup"), ("", "Clients"), ("Backup", "LAN")])
def test_adapter_without_its_switch_stays_disconnected_with_a_warning(
    tmp_path: Path, own_switch: str, network: str
) -> None:
    """An export of hvgui names the adapter's network too, which doesn't stand in for its switch."""
    cluster = _with_switches()
    found = found_in(hyper_v_export(tmp_path / "SQL01"))
    adapters = tuple(replace(adapter, switch=own_switch) for adapter in found.machine.adapters)
    found = replace(found, machine=replace(found.machine, adapters=adapters), networks=(network,))
    plan = valid_plan(found, replace(COPY, generalised=True), cluster)
    assert switch_name(cluster, plan.request.machine.adapters[0]) == ""
    assert "missing-switch" in {problem.code for problem in plan.request.check(cluster)}
    missing = (
        f"Network Adapter was connected to the switch {own_switch or network}, which doesn't exist in this cluster."
    )
    assert f"{missing} It is imported disconnected." in plan.changed


def test_third_party_vm_and_ovf_can_be_imported(tmp_path: Path) -> None:
    cluster = Cluster(storage_record())
    hyper_v = valid_plan(found_in(hyper_v_export(tmp_path / "SQL01")), COPY, cluster).request.machine
    assert hyper_v.disks[0].parent == hyper_v.snapshots[0].disks[0].path
    (tmp_path / "vm.ovf").write_text(ovf_text(), encoding="utf-8")
    (ovf,) = scan_for_vms(tmp_path / "vm.ovf").machines
    vm = valid_plan(ovf, replace(COPY, in_place=True), cluster).request.machine
    assert [disk.path.rsplit("\\", 1)[-1] for disk in vm.disks] == ["disk1.vhd", "disk2.vhd"]


def test_generation_2_is_imported_as_generation_1_when_unsupported(tmp_path: Path) -> None:
    path = tmp_path / "GEN2.xml"
    text = (Path(__file__).parents[2] / "data" / "files" / "02-generation-2.xml").read_text(encoding="utf-8")
    path.write_text(text, encoding="utf-8")
    plan = valid_plan(found_in(path), COPY, Cluster(storage_record()))
    vm = plan.request.machine
    assert (vm.generation, vm.disks[0].slot) == (1, (Controller.IDE, 0, 0))
    assert vm.disks[0].path.endswith("\\system.vhd"), "the platform has no VHDX either"
    assert "is a generation 2 VM, which" in plan.changed[0]


def test_missing_owners_and_networks_are_dropped(tmp_path: Path) -> None:
    lab = MemoryLab(storage_record(replace(stopped_vm(), migration_networks=(NetworkId(1),))))
    found = found_in(exported(lab.world.cluster, tmp_path))
    cluster = Cluster(storage_record(nodes=3))
    renamed = {network.name: network for network in cluster.networks.values()}["Migration"]
    cluster.put(replace(renamed, name="Other"))
    cluster.put(replace(cluster.nodes[NODE2], name="ELSEWHERE"))
    plan = valid_plan(found, replace(COPY, node=NodeId(2)), cluster)
    vm = plan.request.machine
    assert (vm.preferred_owners, vm.possible_owners, vm.migration_networks) == ((), (NODE1, NodeId(2)), ())
    assert len(plan.changed) == 3


def test_invalid_imports_cannot_be_planned(tmp_path: Path) -> None:
    cluster = world_with_snapshots().world.cluster
    folder = exported(cluster, tmp_path)
    found = found_in(folder)
    for choices, sentence in (
        (replace(COPY, node=NodeId(9)), "Node number 9 wasn't found in this cluster. Select another node."),
        (replace(COPY, volume=VolumeId(9)), "Volume number 9 wasn't found in this cluster. Select another volume."),
        (replace(COPY, lun=LunId(9)), "LUN number 9 wasn't found in this cluster. Select another LUN."),
        (
            replace(COPY, switches={"Clients": "Gone"}),
            "The switch Gone wasn't found in this cluster. Select another switch.",
        ),
    ):
        with pytest.raises(ImportRefusedError, match=sentence):
            plan_import(found, choices, cluster)
    (folder / "Virtual Hard Disks" / "data.vhd").unlink()
    with pytest.raises(ImportRefusedError, match=r"Can't import VM00: .* is missing"):
        plan_import(found_in(folder), COPY, cluster)


def test_vm_without_saved_memory_is_imported_turned_off(tmp_path: Path) -> None:
    cluster = world_with_snapshots().world.cluster
    plan = valid_plan(found_in(exported(cluster, tmp_path)), replace(COPY, without_memory=True), cluster)
    assert (plan.request.machine.state, plan.request.machine.saved_bytes) == (VmState.OFF, 0)


# Export, import, export


def without_zeros_at_end(data: bytes) -> bytes:
    """Like `rstrip`, which takes milliseconds for each empty megabyte."""
    end, zeros = len(data), bytes(4096)
    while data.endswith(zeros, 0, end):
        end -= len(zeros)
    return data[:end].rstrip(b"\0")


def guest_data(folder: Path) -> dict[str, list[tuple[int, bytes]]]:
    """The contents of each disk without holes, by file name without its added suffix."""
    seen: dict[str, list[tuple[int, bytes]]] = {}
    for path in sorted(folder.rglob("*vhd")):
        with open_image(path, within=folder) as image:
            ranges = image.data_ranges()
            seen[path.name] = [(offset, without_zeros_at_end(image.read(offset, length))) for offset, length in ranges]
    return seen


def comparable(vm: VirtualMachine) -> VirtualMachine:
    """The record without the fields that must differ between an original and its copy."""

    def files(disks: tuple[VirtualDisk, ...]) -> tuple[VirtualDisk, ...]:
        return tuple(replace(disk, name="", path="", parent="", origin="") for disk in disks)

    def held(one: Snapshot) -> HeldSettings | None:
        if one.held is None:
            return None
        guest = replace(one.held.guest, identity="", computer_name="")
        return replace(one.held, guest=guest, adapters=tuple(replace(nic, mac="") for nic in one.held.adapters))

    return replace(
        vm,
        name="",
        guid="",
        disks=files(vm.disks),
        adapters=tuple(replace(adapter, mac="") for adapter in vm.adapters),
        snapshots=tuple(replace(one, disks=files(one.disks), held=held(one)) for one in vm.snapshots),
        guest=replace(vm.guest, identity="", computer_name=""),
    )


def assert_alike(first: Path, second: Path) -> None:
    """Compare the exports of an original and of its copy."""
    assert list(guest_data(first).values()) == list(guest_data(second).values())
    records = []
    for folder in (first, second):
        path = next((folder / "Virtual Machines").glob("*.xml"))
        root = ElementTree.fromstring(path.read_bytes().decode("utf-16"))
        records.append(decode_exported_vm(root.findtext("hvgui/record") or ""))
    assert comparable(records[0].machine) == comparable(records[1].machine)
    ours, theirs = (replace(one, machine=records[0].machine, files=()) for one in records)
    assert ours == theirs


SIZES = st.integers(3, 40).map(lambda count: count * MIB)


@st.composite
def machines(draw: st.DrawFn) -> VirtualMachine:
    """VMs with up to three disks of any kind and size."""
    disks = []
    for number in range(draw(st.integers(1, 3))):
        size = draw(SIZES) + draw(st.sampled_from([0, 512, MIB + 512]))
        kind = draw(st.sampled_from([DiskKind.FIXED, DiskKind.DYNAMIC]))
        parts = (Partition(MIB, "NTFS", draw(st.text(max_size=8))),)
        disks.append(
            VirtualDisk(
                draw(st.sampled_from(["a.vhd", "Ü ber.vhd", "x"])),
                size,
                kind,
                size + 512 if kind is DiskKind.FIXED else draw(st.integers(0, size)),
                path=f"C:\\ClusterStorage\\Volume1\\{draw(st.sampled_from(['q', 'Ü']))}\\disk{number}.vhd",
                controller=Controller.SCSI,
                controller_number=number,
                controller_location=draw(st.integers(0, 63)),
                volume=VOLUME1,
                contents=draw(st.sampled_from([None, DiskContents(PartitionStyle.GPT, parts)])),
            )
        )
    saved = draw(st.integers(0, 2)) * MIB
    return replace(
        stopped_vm(),
        state=VmState.SAVED if saved else VmState.OFF,
        saved_bytes=saved,
        disks=tuple(disks),
        notes=draw(st.text(st.characters(exclude_categories=["Cs"]), max_size=20)),
    )


@pytest.mark.slow
@settings(max_examples=short_or_long(8, 15), deadline=None)
@given(machines(), st.lists(st.sampled_from(["take", "apply", "delete"]), max_size=5))
def test_export_import_export_differs_only_where_it_must(
    tmp_path_factory: pytest.TempPathFactory, vm: VirtualMachine, acts: list[str]
) -> None:
    tmp_path = tmp_path_factory.mktemp("round")
    lab = MemoryLab(storage_record(vm))
    for act in acts:
        tree = [one.id for one in lab.world.cluster.vms[VM].snapshots if not one.is_deleted]
        if act == "take":
            lab.ask(TakeSnapshot(VM, f"s{len(tree)}"))
        elif tree:
            lab.ask(ApplySnapshot(VM, tree[0]) if act == "apply" else DeleteSnapshot(VM, tree[-1]))
        lab.run(60)
    first = exported(lab.world.cluster, tmp_path / "first")
    plan = valid_plan(found_in(first), COPY, lab.world.cluster)
    cluster = with_vm(lab.world.cluster.record(), plan.request.machine)
    second = exported(cluster, tmp_path / "second", VmId(1))
    assert_alike(first, second)
    third = valid_plan(found_in(second), replace(COPY, guid=str(uuid.UUID(int=1))), cluster).request.machine
    assert third.guest == plan.request.machine.guest


@pytest.mark.slow
def test_import_through_the_engine(tmp_path: Path) -> None:
    lab = world_with_snapshots()
    first = exported(lab.world.cluster, tmp_path / "first")
    plan = valid_plan(found_in(first), replace(COPY, connect_anyway=True, volume=VOLUME2), lab.world.cluster)
    lab.ask(plan.request)
    lab.run(600)
    assert [task for task in lab.sink.tasks if task.state is not TaskState.SUCCEEDED] == []
    second = exported(lab.world.cluster, tmp_path / "second", VmId(1))
    copy = lab.world.cluster.vms[VmId(1)]
    assert copy.adapters[0].mac
    assert copy.task is None
    records = [found_in(folder) for folder in (first, second)]
    assert comparable(records[0].machine) == comparable(records[1].machine)
    assert list(guest_data(first).values()) == list(guest_data(second).values())
    again = plan_import(records[0], COPY, lab.world.cluster)
    assert "id-taken" in {problem.code for problem in again.request.check(lab.world.cluster)}


def test_data_written_by_a_copy_stays_its_own_after_a_merge(tmp_path: Path) -> None:
    lab = world_with_snapshots(saved=False)
    plan = valid_plan(found_in(exported(lab.world.cluster, tmp_path / "first")), COPY, lab.world.cluster)
    copy = VmId(1)
    lab.ask(plan.request)
    lab.run(600)
    marks = [disk.origin for disk in lab.world.cluster.vms[copy].disks]
    assert all(marks)
    lab.ask(TakeSnapshot(copy, "its own"))
    now = lab.world.cluster.vms[copy]
    assert [disk.origin for disk in now.disks] == ["", ""]
    assert [disk.origin for disk in now.snapshots[-1].disks] == marks
    lab.ask(DeleteSnapshot(copy, now.current_snapshot))
    lab.run(600)
    merged = lab.world.cluster.vms[copy]
    assert [disk.origin for disk in merged.disks] == marks
    assert len(merged.snapshots) == 2
