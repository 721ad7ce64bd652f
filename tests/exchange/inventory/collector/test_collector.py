"""Running the collector from hvgui, with a mock for PowerShell: the user sees its progress and errors."""

import stat
import sys
from pathlib import Path

import pytest

from hvgui.exchange.inventory.collector import CollectorOptions, CollectorStep, collect, collector_command_line
from hvgui.exchange.inventory.format.powershell_json import InventoryError

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="the mock is a script of a Unix shell")
AS_WRITTEN = '{"format": "hvgui-inventory", "version": 1, "nodes": [{"Name": "HV1"}]}'


@pytest.fixture
def mock_program(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A folder at the front of the path with a fake `powershell`, whose script each test writes."""
    folder = tmp_path / "bin"
    folder.mkdir()
    monkeypatch.setenv("PATH", f"{folder}:/usr/bin:/bin")
    return folder / "powershell"


def set_script(mock_program: Path, *lines: str) -> None:
    """`$out` is the output file."""
    find = 'args="$*"; while [ "$1" != "-OutFile" ]; do shift; done; out="$2"'
    mock_program.write_text("\n".join(["#!/bin/sh", find, *lines, ""]), encoding="utf-8")
    mock_program.chmod(mock_program.stat().st_mode | stat.S_IXUSR)


def test_modules_of_powershell_7_are_not_passed_on(mock_program: Path, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setenv("PSModulePath", "modules of 7")
    set_script(mock_program, 'echo "[$PSModulePath]" > "$out"')
    collect("OFFICE", tmp_path / "our.json", lambda _: None)
    assert (tmp_path / "our.json").read_text() == "[]\n"


def test_inventory_does_not_keep_the_rights_that_it_had_in_the_temporary_folder(
    mock_program: Path, tmp_path: Path
) -> None:
    set_script(mock_program, 'echo "{}" > "$out"', 'chmod 400 "$out"')
    collect("OFFICE", tmp_path / "our.json", lambda _: None)
    assert stat.S_IMODE((tmp_path / "our.json").stat().st_mode) == 0o600


def test_collecting_writes_the_file_and_reports_progress_by_node(mock_program: Path, tmp_path: Path) -> None:
    set_script(
        mock_program,
        "echo 'Collecting the inventory of OFFICE: 2 nodes'",
        "echo '  HV1 (1 of 2): 12 VMs'",
        f'echo "$args" > {tmp_path}/arguments',
        "echo '  HV2 (2 of 2): 3 VMs'",
        f"echo '{AS_WRITTEN}' > \"$out\"",
    )
    steps: list[CollectorStep] = []
    collect("OFFICE", tmp_path / "our.json", steps.append)
    assert steps[-1] == CollectorStep(2, 2, "HV2 (2 of 2): 3 VMs")
    assert (tmp_path / "our.json").read_text(encoding="utf-8").strip() == AS_WRITTEN
    arguments = (tmp_path / "arguments").read_text(encoding="utf-8")
    assert "-ExecutionPolicy Bypass -File " in arguments
    assert " -Cluster OFFICE -OutFile " in arguments


def test_options_are_passed_on_and_the_sample_reports_its_seconds(mock_program: Path, tmp_path: Path) -> None:
    set_script(mock_program, "echo '  Measuring the load (30 of 600 seconds)'", 'echo "$args" > "$out"')
    steps: list[CollectorStep] = []
    collect("OFFICE", tmp_path / "our.json", steps.append, CollectorOptions(600, reads_history=False))
    assert steps[-1] == CollectorStep(30, 600, "Measuring the load (30 of 600 seconds)")
    assert (tmp_path / "our.json").read_text().endswith(" -SampleSeconds 600 -WithoutHistory\n")


def test_collector_is_stopped_when_it_makes_no_progress(mock_program: Path, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr("hvgui.exchange.inventory.collector._MOST_QUIET_POLLS", 0)
    set_script(mock_program, "sleep 60", 'echo "{}" > "$out"')
    with pytest.raises(InventoryError, match="without progress"):
        collect("OFFICE", tmp_path / "our.json", lambda _: None)


def test_cancel_ends_all_child_processes(mock_program: Path, tmp_path: Path) -> None:
    set_script(mock_program, "echo '  HV1 (1 of 9): 12 VMs'", f"(sleep 60; touch {tmp_path}/late) & wait")

    def told(step: CollectorStep) -> None:
        if step.done:
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        collect("OFFICE", tmp_path / "our.json", told)
    assert not (tmp_path / "late").exists(), "It waited for the child process."
    assert not (tmp_path / "our.json").exists()


@pytest.mark.parametrize(
    ("lines", "reason"),
    [
        (
            (
                "echo 'File C:\\x.ps1 kann nicht geladen werden. PSSecurity' >&2",
                "echo 'Exception' >&2",
                "exit 1",
            ),
            "a group policy on this computer blocks PowerShell scripts",
        ),
        (
            (
                "echo 'Zugriff verweigert. + FullyQualifiedErrorId : UnauthorizedAccess about_Execution_Policies'",
                "exit 1",
            ),
            "a group policy on this computer blocks PowerShell scripts",
        ),
        (("exit 3",), "the management tools for failover clusters aren't installed on this computer"),
        (
            ('echo "FullyQualifiedErrorId : Modules_ModuleNotFound" >&2', "exit 1"),
            "the management tools for failover clusters aren't installed on this computer",
        ),
        (("exit 4",), "no cluster or host with that name is responding"),
        (("echo 'ClusterRpcConnection' >&2", "exit 1"), "no cluster or host with that name is responding"),
        (("echo 'No. Windows reported: Kein RPC.' >&2", "exit 4"), "dynamic ports. Windows reported: Kein RPC."),
        (("echo 'a.json cannot be written: Access is denied' >&2", "exit 6"), "a.json cannot be written"),
        (("exit 5",), "access was denied"),
        (("echo 'Zugriff verweigert (0x80070005)' >&2", "exit 1"), "access was denied"),
        (
            ("echo 'ClusterAccessDenied' >&2", "exit 1"),
            "access was denied",
        ),
        (("echo 'The moon is full' >&2", "exit 1"), "The moon is full."),
        (("exit 0",), "PowerShell exited with code 0 without writing an inventory."),
    ],
)
def test_each_failure_gives_a_clear_error(
    lines: tuple[str, ...], reason: str, mock_program: Path, tmp_path: Path
) -> None:
    set_script(mock_program, *lines)
    with pytest.raises(InventoryError) as refused:
        collect("OFFICE", tmp_path / "our.json", lambda _: None)
    assert str(refused.value).startswith("Can't read OFFICE")
    assert reason in str(refused.value)
    assert not (tmp_path / "our.json").exists()


@pytest.mark.usefixtures("mock_program")
def test_missing_powershell_shows_the_command_to_run(tmp_path: Path) -> None:
    with pytest.raises(InventoryError, match="Windows PowerShell isn't available") as refused:
        collect("OFFICE", tmp_path / "our.json", lambda _: None)
    assert str(refused.value).endswith(f"run: {collector_command_line('OFFICE')}")


@pytest.mark.parametrize("name", ["-Force", "a; rm", "a b", "$x", "O'FICE", "a\nb", "", "x" * 300])
def test_invalid_name_is_never_passed_to_powershell(name: str, mock_program: Path, tmp_path: Path) -> None:
    set_script(mock_program, f"touch {tmp_path}/called")
    with pytest.raises(InventoryError):
        collect(name, tmp_path / "our.json", lambda _: None)
    assert not (tmp_path / "called").exists()
