"""A scenario whose cluster differs from its file says so, to each command and to Python."""

from pathlib import Path

import pytest

from hvgui import Lab, cli
from hvgui.simulation.errors import ScenarioWarning


def scenario_with_volume(folder: Path, disk: str, volume_keys: str = "") -> Path:
    """Without a size, the volume has 2 TB."""
    nodes = "".join(f'[[node]]\nname = "N{number}"\n' for number in range(3))
    guest = f'[[vm]]\nname = "MAIL"\nnode = "N0"\nmemory = "4 GB"\ndisk = "{disk}"\n'
    volume = f'[[pool.volume]]\nname = "Small"\n{volume_keys}\n'
    path = folder / "lab.toml"
    path.write_text(f'profile = "2022"\nstorage = "direct"\n{volume}{nodes}{guest}', "utf-8")
    return path


@pytest.mark.slow
@pytest.mark.parametrize("command", ["capacity", "health", "incidents", "maintenance", "rehearse", "whatif"])
def test_command_says_once_that_a_volume_was_enlarged(command: str, tmp_path: Path, capsys) -> None:
    for disk, notes in (("2100 GB", 1), ("500 GB", 0)):
        assert cli.main([command, str(scenario_with_volume(tmp_path, disk))]) == 0
        assert capsys.readouterr().err.count("Small was enlarged from") == notes


def test_python_warns_that_a_volume_was_enlarged(tmp_path: Path) -> None:
    with pytest.warns(ScenarioWarning, match="Small was enlarged") as notes:
        Lab.load(scenario_with_volume(tmp_path, "2100 GB"))
    assert [note.filename for note in notes] == [__file__]
    Lab.load(scenario_with_volume(tmp_path, "500 GB"))  # Any warning is an error in these tests.


@pytest.mark.parametrize("size", ["100 GB", "201 GB"], ids=["for the disk", "for the memory file"])
def test_stated_size_that_is_too_small_is_refused(size: str, tmp_path: Path, capsys) -> None:
    assert cli.main(["rehearse", str(scenario_with_volume(tmp_path, "200 GB", f'size = "{size}"'))]) == 2
    assert f"the files on Small need 204 GB, but its size is {size}" in capsys.readouterr().err
