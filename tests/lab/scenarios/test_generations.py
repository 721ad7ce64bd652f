"""A scenario's VM has the disks that its generation can start from."""

from pathlib import Path

import pytest

from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.lab.scenarios.scenario import read_scenario
from hvgui.lab.scenarios.toml_tables import ScenarioError

_NODE = 'profile = "2022"\n[[node]]\nname = "A"\n'
_VM = '[[vm]]\nname = "ONE"\nnode = "A"\nmemory = "1 GB"\n'


def _vm(folder: Path, text: str, name: str = "ONE") -> VirtualMachine:
    path = folder / "one.toml"
    path.write_text(text, encoding="utf-8")
    return next(vm for vm in read_scenario(path).record.vms if vm.name == name)


@pytest.mark.parametrize("storage", ["shared volume", "share", "lun", "local"])
@pytest.mark.parametrize(("generation", "file", "controller"), [(1, "ONE.vhd", "IDE"), (2, "ONE.vhdx", "SCSI")])
def test_new_vm_can_start_from_its_disk(
    tmp_path: Path, storage: str, generation: int, file: str, controller: str
) -> None:
    (disk,) = _vm(tmp_path, f'{_NODE}{_VM}storage = "{storage}"\ngeneration = {generation}').disks
    assert (disk.name, disk.slot) == (file, (Controller[controller], 0, 0))
    assert disk.path.endswith(f"\\{file}")


def test_vm_of_a_sample_takes_its_disks_along(tmp_path: Path) -> None:
    text = 'sample = "small-business-2"\nprofile = "2022"\n[[vm]]\nname = "SQL01"\ngeneration = 2\n'
    system, data = _vm(tmp_path, text, "SQL01").disks
    assert system.path.endswith(".vhdx")
    assert (system.slot, data.slot) == ((Controller.SCSI, 0, 1), (Controller.SCSI, 0, 0))
    system, _ = _vm(tmp_path, f'{text}[[vm]]\nname = "SQL01"\ngeneration = 1', "SQL01").disks
    assert system.slot == (Controller.IDE, 0, 0)


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (_NODE.replace("2022", "2008 R2") + _VM, "doesn't support generation 2"),
        (f'{_NODE}[[image]]\nname = "Base.vhd"\n{_VM}image = "Base.vhd"\n', r"Base.vhd, because it isn't a VHDX"),
    ],
)
def test_generation_2_is_refused_where_it_could_not_start(tmp_path: Path, text: str, reason: str) -> None:
    with pytest.raises(ScenarioError, match=reason):
        _vm(tmp_path, f"{text}generation = 2")
