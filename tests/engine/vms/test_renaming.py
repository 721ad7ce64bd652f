"""Renaming a VM changes the VM and its role immediately, but not its files or the guest's name."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState, ServiceState
from hvgui.cluster.records.vms import VmState, computer_name_of
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.lab.scenarios.scenario import read_scenario
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.settings import RenameVm
from hvgui.requests.vms.snapshots import ApplySnapshot, TakeSnapshot
from tests.harness.engine.engine_world import VM, Lab, guest, lab_record

pytestmark = pytest.mark.usefixtures("first_sample")


@pytest.mark.parametrize("state", [VmState.RUNNING, VmState.PAUSED, VmState.SAVED, VmState.OFF])
def test_vm_is_renamed_in_any_state_and_keeps_files_and_computer_name(state: VmState) -> None:
    before = replace(guest(0), state=state)
    lab = Lab(lab_record(before))
    lab.ask(RenameVm(VM, "Mail"))
    vm = lab.world.cluster.vms[VM]
    assert (vm.name, vm.state, vm.disks) == ("Mail", state, before.disks)
    assert computer_name_of(vm) == computer_name_of(before)


def test_applying_an_older_snapshot_restores_the_old_computer_name() -> None:
    before = replace(guest(0), state=VmState.OFF)
    lab = Lab(lab_record(before))
    lab.ask(TakeSnapshot(VM, "before"))
    lab.ask(RenameVm(VM, "Mail"))
    lab.ask(ApplySnapshot(VM, 1))
    vm = lab.world.cluster.vms[VM]
    assert (vm.name, computer_name_of(vm)) == ("Mail", computer_name_of(before))


def problem(lab: Lab, name: str) -> str:
    return " ".join(str(one) for one in blockers(RenameVm(VM, name).check(lab.world.cluster)))


def test_refused_rename_gives_a_reason() -> None:
    lab = Lab(lab_record(guest(0), guest(1)))
    name, other = (vm.name for vm in lab.world.cluster.vms.values())
    assert f"A virtual machine named {other.upper()} already exists" in problem(lab, other.upper())
    assert "already has this name" in problem(lab, name)
    assert "without < >" in problem(lab, "a/b")
    assert "on one line" in problem(lab, " ")
    assert problem(lab, name.swapcase()) == ""
    owner = lab.world.cluster.nodes[lab.world.cluster.vms[VM].owner]
    lab.ask(LiveMigrate(VM, next(node for node in lab.world.cluster.nodes if node != owner.id)))
    assert "is migrating" in problem(lab, "Mail")


def test_renaming_requires_the_owner_node() -> None:
    record = lab_record(replace(guest(0), state=VmState.OFF))
    down = tuple(replace(one, state=NodeState.DOWN, service=ServiceState.RUNNING) for one in record.nodes)
    name = record.nodes[0].name
    assert f"because its owner, {name}, is down" in problem(Lab(replace(record, nodes=down)), "Mail")


def test_role_in_the_cluster_is_renamed_with_its_vm() -> None:
    lab = Lab(lab_record(replace(guest(0), role="SCVMM VM00 Resources"), profile=PROFILES["2019"]))
    rename, role = RenameVm(VM, "Mail").statements(lab.world.cluster).splitlines()
    assert rename.endswith(" | Rename-VM -NewName 'Mail'")
    assert role == "(Get-ClusterGroup -Name 'SCVMM VM00 Resources').Name = 'SCVMM Mail Resources'"
    lab.ask(RenameVm(VM, "Mail"))
    assert lab.vm.role == "SCVMM Mail Resources"
    lab.world.cluster.put(replace(lab.vm, highly_available=False))
    assert "ClusterGroup" not in RenameVm(VM, "Post").statements(lab.world.cluster)


def test_later_requests_of_a_scenario_use_the_new_name(tmp_path: Path) -> None:
    path = tmp_path / "rename.toml"
    path.write_text(
        """
        sample = "article-lab"
        [[request]]
        do = "rename-vm"
        vm = "FS01"
        name = "FILES"
        [[request]]
        at = "1 min"
        do = "pause"
        vm = "FILES"
        """
    )
    first, second = (timed.request for timed in read_scenario(path).requests)
    assert isinstance(first, RenameVm)
    assert getattr(second, "vm", None) == first.vm
