"""The palette finds commands by the labels of Microsoft's consoles, and by every cmdlet that changes something."""

import re
from pathlib import Path

import pytest
from msgspec.structs import replace

import hvgui.requests
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.exchange.building.samples import sample
from hvgui.exchange.runbook.change_summary import changing_cmdlets
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.menus.absent_features import ABSENT_FEATURES, GUIDE_TOPIC
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.gui.shell.menus.command_palette import entries
from hvgui.gui.shell.menus.microsoft_words import CMDLETS, LABELS, cmdlets_of
from hvgui.gui.shell.menus.palette_model import Entry, GuideLink, PaletteModel
from hvgui.requests.core.cmdlet_modules import qualified_name
from hvgui.shipped import shipped_folder
from tests.harness.runbooks.copied_cases import copies_of_all_cases

_ABOUT_THE_SESSION = {"Set-StrictMode", "Import-Module"}


@pytest.fixture
def office() -> ClusterRecord:
    return replace(sample("small-business"), profile=PROFILES["2025"])


@pytest.fixture
def model(window: MainWindow) -> PaletteModel:
    return PaletteModel(entries(window.registry), window.context.cluster_view)


def _found(model: PaletteModel, typed: str, rows: int = 3) -> list[str]:
    model.search(typed)
    return [entry.key for entry in map(model.entry, range(rows)) if isinstance(entry, Entry)]


def _cmdlets_of_copies() -> set[str]:
    """Return the cmdlets that change something in the copied blocks, without the functions that these define."""
    names: set[str] = set()
    for text in copies_of_all_cases():
        own_functions = set(re.findall(r"function ([\w-]+)", text))
        lines = (re.sub('"[^"]*"', "", line) for line in text.splitlines())
        names |= {name for line in lines for name in changing_cmdlets(line)} - own_functions
    return names - _ABOUT_THE_SESSION


def _cmdlets_of_sources() -> set[str]:
    """Return those of Windows' modules in the branches that no case reaches, and in instructions for a person."""
    paths = (*Path(hvgui.requests.__file__).parent.rglob("*.py"), *(shipped_folder() / "runbook").glob("*.ps1"))
    words = {word for path in paths for word in re.findall(r"\b[A-Z][a-z]+-[A-Z]\w+", path.read_text("utf-8"))}
    return {word for word in words if qualified_name(word) != word and changing_cmdlets(word)}


def test_every_key_is_a_command_or_one_of_its_pages() -> None:
    keys = {command.id for command in COMMANDS}
    keys |= {f"{command.id}#{page.id}" for command in COMMANDS for page in command.pages}
    assert (LABELS.keys() | CMDLETS.keys()) - keys == set()


@pytest.mark.slow
def test_every_cmdlet_that_changes_something_finds_its_command(model: PaletteModel) -> None:
    cmdlets = _cmdlets_of_copies()
    assert {"New-VHD", "Disable-VMIntegrationService", "Enable-StorageMaintenanceMode", "Stop-Computer"} <= cmdlets
    missing = [
        cmdlet
        for cmdlet in sorted(cmdlets | _cmdlets_of_sources())
        if not any(cmdlet in cmdlets_of(key) for key in _found(model, cmdlet, rows=1))
    ]
    assert missing == [], "Add them to CMDLETS."


@pytest.mark.slow
def test_every_label_finds_its_command(model: PaletteModel) -> None:
    assert [label for key, labels in LABELS.items() for label in labels if key not in _found(model, label)] == []


@pytest.mark.slow
def test_first_row_is_what_an_administrator_means(model: PaletteModel) -> None:
    wanted = {
        "Best Possible Node": "vm.live-migrate-ask",
        "Select Node...": "vm.live-migrate-ask",
        "Quick Migration > Select Node…": "vm.quick-migrate",
        "Virtual Machine Storage": "vm.move-storage",
        "Drain Roles": "node.drain",
        "do not drain roles": "node.pause",
        "Fail Roles Back": "node.fail-back",
        "Do Not Fail Roles Back": "node.resume",
        "More Actions > Stop Cluster Service": "node.stop-service",
        "Change Startup Priority": "vm.settings#failover",
        "Register in-place": "file.import-vm",
        "Add disk": "vm.add-disk",
        "set-vmmem": "vm.memory",
        "Set-VM": "vm.settings",
        "Hyper-V\\Import-VM -Copy -GenerateNewId": "file.import-vm",
        "Use Dynamic Memory": "vm.memory",
        "Install an operating system from an image file": "new-vm.create",
        "Use an existing virtual hard disk": "vm.add-disk",
        "Add-VMDvdDrive": "vm.settings#dvd",
        "Enable-ClusterS2D": "file.create-lab",
        "Test-VHD": "disk-file.edit",
        # Titles that were replaced
        "Make highly available": "vm.configure-role",
        "Turn on exclusive access": "volume.maintenance-on",
        "Duplicate all files": "file.import-vm",
        "Try a demand in the lab": "vm.memory",
        "Try the fix": "cluster.health",
    }
    assert {typed: "".join(_found(model, typed, rows=1)) for typed in wanted} == wanted


@pytest.mark.slow
def test_cmdlet_with_a_name_finds_no_command_for_the_selection(model: PaletteModel) -> None:
    assert "vm.shut-down" in _found(model, "Stop-VM")
    assert _found(model, "Stop-VM -Name SQL01")[0] == "vm.shut-down"
    assert model.entry(0).is_guess
    assert model.entry(0).lacks_object


def _first_title(model: PaletteModel, typed: str) -> str:
    model.search(typed)
    row = model.entry(0)
    return "" if row is None else row.title


@pytest.mark.slow
def test_cmdlet_that_only_lists_leads_to_its_group(model: PaletteModel) -> None:
    assert _first_title(model, "Get-VM") == "Go to Virtual machines (Get-VM)"
    assert _first_title(model, "get-clustersharedvolume").startswith("Go to Cluster Shared Volumes")
    assert _first_title(model, "View all events").startswith("Go to Cluster Events")


@pytest.mark.slow
def test_first_row_says_what_hvgui_does_not_do(model: PaletteModel) -> None:
    for feature in ABSENT_FEATURES:
        for typed in (*feature.labels, *feature.cmdlets.split()):
            assert _first_title(model, typed) == feature.title, typed
    model.search("replica")
    rows = map(model.entry, range(model.rowCount()))
    assert sum(isinstance(row, GuideLink) and row.topic == GUIDE_TOPIC and "Hyper-V" in row.title for row in rows) == 1
    assert _found(model, "failover", rows=1), "A word of a command finds that first."
