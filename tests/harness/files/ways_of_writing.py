"""What a way of writing a file is, and the ways of the commands, of Python and of a lab's own file."""

import enum
import json
import shutil
import sys
from collections.abc import Callable
from functools import cached_property
from pathlib import Path
from typing import NamedTuple
from unittest.mock import patch

from hvgui import Lab, cli
from hvgui.exchange.inventory import collector
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import create_disk
from hvgui.lab.running.session import Session
from tests.harness.inventories import measured_inventories

_DATA = Path(__file__).parents[2] / "data"
OLD_RECORDING = _DATA / "recordings" / "0.5" / "2-steps.hvrec"
_OLD_LAB = _DATA / "labs" / "0.14" / "1-places-and-partial-moves.hvlab"
DISK_BYTES = 4 * 1024 * 1024


class Replaces(enum.Enum):
    """When a way replaces a file that it finds under its name."""

    NEVER = enum.auto()
    IF_FORCED = enum.auto()
    AS_ASKED = enum.auto()
    """The window has asked, or has said that it will. Its dialogs have their own tests."""
    BY_EDITING = enum.auto()
    """The file is what the user wants to change."""


class Readers(enum.Enum):
    """Who may read a new file."""

    BY_SOURCE = enum.auto()
    OWNER = enum.auto()
    EVERYBODY = enum.auto()
    """It has no real names."""


class Source:
    """A small cluster, real or made up, in each form from which something can be written."""

    def __init__(self, folder: Path, *, is_real: bool) -> None:
        folder.mkdir()
        self.folder = folder
        self.is_real = is_real

    @cached_property
    def inventory(self) -> Path:
        vms = (measured_inventories.vm(1), measured_inventories.vm(2))
        path = self.folder / "inventory.json"
        path.write_text(json.dumps(measured_inventories.inventory(*vms)), encoding="utf-8")
        return path

    @cached_property
    def lab(self) -> Lab:
        """It has a step for a runbook."""
        lab = Lab.inventory(self.inventory) if self.is_real else Lab.new(nodes=2, vms=2)
        lab.ask("set-notes", vm=lab.vms[0].name, notes="A step")
        return lab

    @cached_property
    def lab_file(self) -> Path:
        """Everybody may read it, so that only its cluster can make another file private."""
        path = self.folder / "source.hvlab"
        self.lab.save(path)
        path.chmod(0o644)
        return path

    @cached_property
    def disk(self) -> Path:
        """A differencing disk. Only its permissions tell that it's a real one."""
        create_disk(self.folder / "base.vhd", VhdType.DYNAMIC, DISK_BYTES)
        path = self.folder / "child.vhd"
        create_disk(path, VhdType.DIFFERENCING, parent=self.folder / "base.vhd")
        path.chmod(0o600 if self.is_real else 0o644)
        return path


Write = Callable[[Source, Path, bool], object]
"""Called with the path, and whether to force. It returns when the file is written, or has been refused."""


class Way(NamedTuple):
    """One way of writing a file."""

    file: str
    """The name of that file."""
    write: Write
    functions: tuple[str, ...]
    """The functions of hvgui that it tries, as `writing_code.py` names them."""
    replaces: Replaces = Replaces.IF_FORCED
    readers: Readers = Readers.BY_SOURCE
    original: Callable[[Source, Path], object] | None = None
    """Creates the file that it edits."""


def _command(line: str) -> Write:
    """Return what runs a command. A word such as `<lab_file>` stands for that file of the source."""

    def run(source: Source, path: Path, force: bool) -> None:
        known = {"OUT": path, "FOLDER": path.parent, "VM": source.lab.vms[0].name, "RECORDING": OLD_RECORDING}
        words = [
            getattr(source, word.strip("<>")) if word.startswith("<") else known.get(word, word)
            for word in line.split()
        ]
        cli.main([*map(str, words), *(["--force"] if force else [])])

    return run


def _with_input(line: str, name: str, text: Callable[[Source], str]) -> Write:
    """Return what runs a command, in which INPUT stands for a file with this text."""

    def run(source: Source, path: Path, force: bool) -> None:
        (source.folder / name).write_text(text(source), encoding="utf-8")
        words = [{"OUT": path, "INPUT": source.folder / name}.get(word, word) for word in line.split()]
        cli.main([*map(str, words), *(["--force"] if force else [])])

    return run


def _scenario(source: Source) -> str:
    cluster = f'inventory = "{source.inventory.name}"' if source.is_real else 'sample = "article-lab"'
    return f'{cluster}\nend = "5 s"\n'


def _collect(source: Source, path: Path, _force: bool) -> None:
    """Let a program that copies the inventory stand for PowerShell."""
    program = f"import shutil, sys; shutil.copy({str(source.inventory)!r}, sys.argv[sys.argv.index('-OutFile') + 1])"
    with patch.object(collector, "powershell_command", lambda *_: [sys.executable, "-S", "-c", program]):
        collector.collect("OFFICE", path, lambda _: None)


def _ask(source: Source, path: Path, _force: bool) -> None:
    cli.main(["ask", str(path), "set-notes", f"vm={source.lab.vms[0].name}", "notes=Another step"])


def _continue_in_python(_source: Source, path: Path, force: bool) -> None:
    lab = Lab.open(path)
    lab.run(seconds=1)
    lab.save(path, force=force)


def _work_in_session(_source: Source, path: Path, _force: bool) -> None:
    session = Session.open(path)
    session.keep_arrangement("Some folders")
    session.work()
    session.close()


def _save_as(source: Source, path: Path, *, has_file: bool) -> None:
    session = Session.open(source.lab_file)
    try:
        if not has_file:
            session._loop.autosave._release_file()
        saved = session.save_as(path)
        while session.work():
            pass
        saved.result(0)
    finally:
        session.close()


def _record(_source: Source, path: Path, _force: bool) -> None:
    RecordingWriter.open(path, ReadingOrigin("PRACTICE", is_practice=True)).close()


def _copy_lab(source: Source, path: Path) -> None:
    shutil.copyfile(source.lab_file, path)


def create_base(_source: Source, path: Path) -> None:
    """Create a disk to edit."""
    create_disk(path, VhdType.DYNAMIC, DISK_BYTES)


def _merge_into(source: Source, path: Path, _force: bool) -> None:
    child = source.folder / "merged.vhd"
    create_disk(child, VhdType.DIFFERENCING, parent=path, overwrite=True)
    cli.main(["vhd", "merge", str(child)])


def _create_child(source: Source, path: Path) -> None:
    create_disk(path, VhdType.DIFFERENCING, parent=source.disk)


def _editing(file: str, write: Write, original: Callable[[Source, Path], object], *functions: str) -> Way:
    return Way(file, write, functions, Replaces.BY_EDITING, Readers.OWNER, original)


def _in_command(name: str, function: str = "") -> tuple[str, ...]:
    return (f"cli/commands/{name}.py:{function or f'run_{name}'}",)


def _plan(source: Source):
    return source.lab.plan_maintenance(seeds=1)


COMMAND_WAYS = {
    "new": Way("a.hvlab", _command("new OUT --nodes 2 --vms 2"), _in_command("new"), readers=Readers.EVERYBODY),
    "inventory": Way(
        "a.hvlab", _command("inventory <inventory> -o OUT"), _in_command("inventory"), readers=Readers.OWNER
    ),
    "inventory of a table": Way(
        "a.hvlab",
        _with_input("inventory INPUT -o OUT", "vms.csv", lambda _: "Name,CPUs,Memory GB,Disk GB\nA,2,4,50\nB,2,4,50\n"),
        _in_command("inventory", "_plan_for_table"),
        readers=Readers.OWNER,
    ),
    "rehearse": Way(
        "a.hvlab",
        _with_input("rehearse INPUT --lab OUT", "night.toml", _scenario),
        (*_in_command("rehearse"), "lab/batch/rehearsal.py:rehearse"),
    ),
    "ask": _editing("a.hvlab", _ask, _copy_lab, "lab/batch/unattended.py:open_unattended"),
    "health": Way("a.html", _command("health <lab_file> --html OUT"), _in_command("health")),
    "report": Way(
        "a.html", _command("report <inventory> --html OUT"), _in_command("report", "_report"), readers=Readers.OWNER
    ),
    "capacity": Way("a.html", _command("capacity <lab_file> --html OUT"), _in_command("capacity")),
    "validate": Way("a.html", _command("validate <lab_file> --html OUT"), _in_command("validate")),
    "what-if": Way("a.html", _command("whatif <lab_file> --html OUT"), _in_command("what_if")),
    "incidents": Way(
        "a.html", _command("incidents <lab_file> --html OUT"), _in_command("incidents", "_print_incidents")
    ),
    "incidents of a recording": Way("a.html", _command("incidents RECORDING --html OUT"), (), readers=Readers.OWNER),
    "maintenance": Way("a.html", _command("maintenance <lab_file> --seeds 1 --html OUT"), _in_command("maintenance")),
    "runbook": Way("a.ps1", _command("runbook <lab_file> -o OUT"), _in_command("runbook")),
    "collect": Way("a.json", _collect, ("exchange/inventory/collector.py:collect",), Replaces.NEVER, Readers.OWNER),
    "collect and anonymize": Way(
        "a.json",
        _command("collect --file <inventory> --anonymize -o OUT"),
        (*_in_command("collect"), "exchange/inventory/anonymizing.py:write_key"),
        readers=Readers.EVERYBODY,
    ),
    "anonymize a recording": Way(
        "a.hvrec",
        _command("collect --file RECORDING --anonymize -o OUT"),
        _in_command("collect", "_anonymize_recording"),
        readers=Readers.EVERYBODY,
    ),
    "collect examples": Way(
        "one-host.json",
        _command("collect --examples FOLDER"),
        _in_command("collect", "_save_examples"),
        readers=Readers.EVERYBODY,
    ),
    "export": Way(
        "EXPORTED",
        lambda source, path, _: _export(source, path),
        tuple(f"exchange/export/writing.py:{name}" for name in ("export_vm", "_write_disk_file", "_write_state")),
        Replaces.NEVER,
    ),
    "vhd create": Way(
        "a.vhd", _command("vhd create OUT --type differencing --parent <disk>"), _in_command("vhd", "_create")
    ),
    "vhd convert": Way("a.vhd", _command("vhd convert <disk> OUT --type dynamic"), _in_command("vhd", "_convert")),
    "vhd merge": Way("a.vhd", _command("vhd merge <disk> --into OUT"), _in_command("vhd", "_merge")),
    "vhd merge into the parent": _editing("a.vhd", _merge_into, create_base),
    "vhd compact": _editing(
        "a.vhd", _command("vhd compact OUT"), create_base, "exchange/vhd/rewriting.py:replacement_of"
    ),
    "vhd expand": _editing("a.vhd", _command("vhd expand OUT --size 8MB"), create_base),
    "vhd reconnect": _editing("a.vhd", _command("vhd reconnect OUT --parent <disk>"), _create_child),
}


def _export(source: Source, path: Path) -> None:
    """Export a VM whose folder gets the name of the path."""
    lab = source.lab.fork()
    lab.ask("rename-vm", vm=lab.vms[0].name, name=path.name)
    lab.save(source.folder / "renamed.hvlab", force=True)
    cli.main(["export", str(source.folder / "renamed.hvlab"), path.name, "--into", str(path.parent), "--dynamic-disks"])


PYTHON_WAYS = {
    "save": Way(
        "a.hvlab",
        lambda source, path, force: source.lab.save(path, force=force),
        (
            "simulation/lab.py:Lab.save",
            "lab/file/autosave.py:create_lab_file",
            "lab/file/temporary_files.py:finish_draft",
        ),
    ),
    "save of an opened lab": Way(
        "a.hvlab", lambda source, path, force: Lab.open(source.lab_file).save(path, force=force), ()
    ),
    "save where it was opened": _editing("a.hvlab", _continue_in_python, _copy_lab),
    "save_runbook": Way(
        "a.ps1",
        lambda source, path, force: source.lab.save_runbook(path, force=force),
        ("simulation/lab.py:Lab.save_runbook",),
    ),
    "save_report of health": Way(
        "a.html",
        lambda source, path, force: source.lab.health().save_report(path, force=force),
        ("simulation/health.py:LabHealth.save_report",),
    ),
    "save_report of capacity": Way(
        "a.html",
        lambda source, path, force: source.lab.capacity().save_report(path, force=force),
        ("simulation/capacity.py:LabCapacity.save_report",),
    ),
    "save_report of a plan": Way(
        "a.html",
        lambda source, path, force: _plan(source).save_report(path, force=force),
        ("simulation/maintenance.py:LabMaintenancePlan.save_report",),
    ),
    "save_runbook of a plan": Way(
        "a.ps1",
        lambda source, path, force: _plan(source).save_runbook(path, force=force),
        ("simulation/maintenance.py:LabMaintenancePlan.save_runbook",),
    ),
}

SESSION_WAYS = {
    "new lab": Way(
        "a.hvlab",
        lambda source, path, _: Session.new(source.lab.world.cluster.record(), path=path).close(),
        (),
        Replaces.NEVER,
    ),
    "work in a lab": _editing("a.hvlab", _work_in_session, _copy_lab),
    "open an old lab": _editing(
        "a.hvlab",
        _work_in_session,
        lambda _, path: shutil.copyfile(_OLD_LAB, path),
        "lab/file/upgrade.py:upgrade_file",
        "lab/file/upgrade.py:_write_backup",
    ),
    "save as": Way(
        "a.hvlab",
        lambda source, path, _: _save_as(source, path, has_file=True),
        ("lab/file/autosave.py:Autosave._copy_file",),
        Replaces.AS_ASKED,
    ),
    "save as, without a file": Way(
        "a.hvlab",
        lambda source, path, _: _save_as(source, path, has_file=False),
        ("lab/file/autosave.py:_create_replacing",),
        Replaces.AS_ASKED,
    ),
    "recover a lab": Way(
        "a.hvlab",
        lambda source, path, _: Session.salvage(source.lab_file, path),
        ("lab/file/salvage.py:_recover",),
        Replaces.NEVER,
    ),
    "record": Way("a.hvrec", _record, (), Replaces.NEVER, Readers.OWNER),
    "continue an old recording": _editing(
        "a.hvrec",
        _record,
        lambda _, path: shutil.copyfile(OLD_RECORDING, path),
        "exchange/recording/rewriting.py:rewrite",
        "exchange/recording/rewriting.py:_backed_up",
    ),
}
