"""Of two VMs with one name, each can be addressed, the name alone is refused, and nothing reaches both."""

from collections.abc import Callable
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cli import main
from hvgui.simulation import RefusedError, WrongRequestError
from tests.harness.inventories.realistic_inventory import realistic_inventory, write_realistic_inventory
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.runbooks.round_trip import assert_runbook_matches_lab

AMBIGUOUS = "2 virtual machines are named TEST. Use the unique ID instead: "


@pytest.fixture
def lab(tmp_path: Path) -> Lab:
    return Lab.load(write_realistic_inventory(tmp_path))


def twins(lab: Lab):
    return lab.vms.where(lambda vm: vm.name == "TEST")


@pytest.mark.parametrize("which", [0, 1])
def test_record_and_id_mean_one_vm(lab: Lab, which: int) -> None:
    vm, other = twins(lab)[which], twins(lab)[1 - which]
    for reference in (vm, vm.guid, f"{{{vm.guid.upper()}}}"):
        copy = lab.fork()
        copy.turn_off(reference)
        copy.run(seconds=20)
        assert (copy.vms[reference].is_running, copy.vms[other].is_running) == (False, True)
        assert copy.node_of(reference).id == vm.owner
        assert copy.figures.vm(reference)["memory_bytes"][-1] == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    "use",
    [
        lambda lab: lab.turn_off("TEST"),
        lambda lab: lab.turn_off("test"),
        lambda lab: lab.ask("set-group-set", name="Tests", vms=["TEST"]),
        lambda lab: lab.vms["TEST"],
        lambda lab: lab.figures.vm("TEST"),
        lambda lab: lab.capacity(like="TEST"),
    ],
)
def test_name_of_both_is_refused_with_their_ids(lab: Lab, use: Callable[[Lab], object]) -> None:
    first, second = twins(lab)
    with pytest.raises(WrongRequestError, match=f"{AMBIGUOUS}{first.guid} or {second.guid}"):
        use(lab)
    assert all(vm.is_running for vm in twins(lab))


def test_record_of_a_deleted_vm_does_not_mean_its_namesake(lab: Lab) -> None:
    deleted = twins(lab)[0]
    lab.turn_off(deleted)
    lab.ask("delete-vm", vm=deleted)
    with pytest.raises(WrongRequestError, match="wasn't found"):
        lab.turn_off(deleted)
    assert lab.vms["TEST"].is_running


def test_vm_cannot_get_the_name_of_the_role_of_a_namesake(lab: Lab) -> None:
    role = next(vm.role_name for vm in twins(lab) if vm.role_name != "TEST")
    with pytest.raises(RefusedError, match="already has a role named TEST"):
        lab.ask("rename-vm", vm="ERP", name=role)


@pytest.mark.slow
def test_command_line_takes_the_id(lab: Lab, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "grove.hvlab"
    lab.save(path)
    assert main(["ask", str(path), "turn-off", "vm=TEST"]) == 2
    assert AMBIGUOUS in capsys.readouterr().err
    assert main(["ask", str(path), "turn-off", f"vm={twins(lab)[1].guid}"]) == 0
    assert [vm.is_running for vm in twins(Lab.load(path))] == [True, False]


@pytest.mark.slow
@pytest.mark.parametrize("deletes", [False, True])
def test_runbook_changes_only_one_of_them(deletes: bool, tmp_path: Path, real: MockCluster) -> None:
    content = realistic_inventory()
    entries = [entry for entry in content["vms"] if entry["Name"] == "TEST"]
    for number, entry in enumerate(entries, start=1):
        entry["HardDrives"][0]["Path"] = f"C:\\ClusterStorage\\Volume{number}\\TEST\\TEST.vhdx"
    lab = Lab.load(write_realistic_inventory(tmp_path, content))
    kept, changed = twins(lab)
    lab.live_migrate(changed, to=kept.node)
    lab.run_until_idle()
    lab.ask("move-storage", vm=changed, volume="Volume1")
    lab.run_until_idle()
    lab.turn_off(changed)
    lab.ask("set-notes", vm=changed, notes="The copy")
    if deletes:
        lab.ask("delete-vm", vm=changed, delete_files=True)
    else:
        lab.ask("rename-vm", vm=changed, name="COPY")
    lab.save(tmp_path / "grove.hvlab")
    assert_runbook_matches_lab(real, tmp_path / "grove.hvlab")
