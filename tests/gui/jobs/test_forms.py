"""The law of forms: what is entered in a field reaches the job's request, and a remedy brings it back.

The test finds the fields by itself. It gives each one other values, and follows those that reveal further fields.
"""

from collections.abc import Callable, Iterator
from concurrent.futures import Future
from itertools import islice
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NamedTuple

import msgspec
import pytest
from PySide6.QtCore import QTimer

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.maintenance_plan import Alternative
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.features.balancing.balance.dialog import BalanceDialog
from hvgui.gui.features.nodes.maintenance.dialog import MaintenanceDialog
from hvgui.gui.features.vms.import_export import export_form
from hvgui.gui.features.vms.import_export.export_dialog import ExportDialog
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.dialogs.form import JobForm
from hvgui.gui.jobs.dialogs.request_dialog import RequestDialog
from hvgui.gui.model.objects import Kind, Ref, disk_ref, drive_ref, node_ref, vm_ref
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.menus.all_commands import JOB_KINDS
from hvgui.gui.widgets.forms.section import Section
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from tests.harness.clusters.labs_for_forms import (
    DATA_SLOT,
    DRAINED,
    UNCLUSTERED,
    WITH_CHECKPOINTS,
    WITH_DATA_DISKS,
    export_of_saved_vm,
    pool_lab_for_forms,
    san_lab_for_forms,
)
from tests.harness.engine.engine_world import Lab
from tests.harness.window.form_inputs import FormInput, inputs_of, other_controls
from tests.harness.window.mock_session import MockSession
from tests.harness.window.user_actions import run_command, visible_widget

pytestmark = pytest.mark.slow

HERE = "tests/gui/jobs/test_forms.py"
VM = vm_ref(WITH_CHECKPOINTS)
NODE = node_ref(NodeId(0))
VOLUME = Ref(Kind.VOLUME, 0)


class Form(NamedTuple):
    """How a form is opened."""

    job: str
    command: str
    subject: Ref
    lab: Callable[[], ClusterRecord] = san_lab_for_forms
    variants: tuple[Callable[..., None], ...] = ()
    """Each changes the open form in a way that no field does. All fields are then tried again."""


def _choose_export(qtbot, dialog, folder: Path) -> None:
    dialog.form.source.open(export_of_saved_vm(folder))
    qtbot.waitUntil(lambda: dialog.form.source.scan is not None)


FORMS = {
    "migrate": Form("MigrateJob", "vm.live-migrate-ask", VM),
    "compatibility": Form("CompatibilityJob", "vm.live-migrate-ask#compatibility", VM),
    "add disk": Form("AddDiskJob", "vm.add-disk", vm_ref(WITH_DATA_DISKS)),
    "import": Form("ImportJob", "file.import-vm", vm_ref(UNCLUSTERED), variants=(_choose_export,)),
    "memory": Form("MemoryJob", "vm.memory", VM),
    "move storage": Form("MoveStorageJob", "vm.move-storage", vm_ref(UNCLUSTERED)),
    "move off": Form("MoveStorageJob", "volume.move-off", VOLUME),
    "take checkpoint": Form("TakeCheckpointJob", "vm.snapshot", VM),
    "apply checkpoint": Form("ApplyCheckpointJob", "vm.revert", VM),
    "delete checkpoint": Form("DeleteCheckpointJob", "vm.merge-snapshots", VM),
    "export": Form("ExportJob", "vm.export", VM),
    "expand disk": Form("ExpandDiskJob", "vm.expand-disk", disk_ref(WITH_DATA_DISKS, DATA_SLOT)),
    "new VM": Form("NewVmJob", "new-vm.create", NODE),
    "extend volume": Form("ExtendJob", "volume.extend", VOLUME),
    "drain": Form("DrainJob", "node.drain", NODE),
    "fail back": Form("FailbackJob", "node.fail-back", node_ref(DRAINED)),
    "failure": Form("FailureJob", "failure.simulate", NODE),
    "balance": Form("BalanceJob", "cluster.balance", VM),
    "maintenance": Form("MaintenanceJob", "cluster.maintenance", VM, pool_lab_for_forms),
    "add node": Form("AddNodeJob", "cluster.add-node", VM),
    "shut down cluster": Form("ShutdownJob", "cluster.shut-down", VM),
    "add drives": Form("DrivesJob", "pool.add-drives", VM, pool_lab_for_forms),
    "replace drive": Form("DrivesJob", "drive.replace", Ref(Kind.DRIVE), pool_lab_for_forms),
}

NOT_IN_REQUEST = {
    "add disk": {
        "disks to add": "It selects the disk that the fields show.",
        "size to write": "It belongs to the write that follows the job.",
    },
    "import": {"import path": "It's read on a thread: see `_choose_export`."},
    "memory": {
        **dict.fromkeys(("demand", "demand slider", "demand pattern"), "It plays a demand at once."),
    },
    "failure": {"sides": "It only lets a click in the picture move a node to a further side."},
    "fail back": {"afterward": "Only a drain shows it."},
    "balance": {"staying VMs": "It's filled from the menu of a move."},
}
"""By form: the inputs that the law leaves alone, with the reason."""

TRANSLATED = {
    "migrate": {"migration kind": "the kind of request"},
    "add disk": {"disk source": "the kind of disk", "number of disks": "as many disks"},
    "import": {
        "import type": "the ID, and `copies`",
        "import in place": "`copies`",
        "import without memory": "the VM's state",
        "copy name": "a name with a number",
        "copy first": "the number in the name",
        "copy count": "as many requests",
        "copy keeps places": "no place",
        "copy switch": "the network of a switch that is named after it",
        "best for each": "a volume for each copy",
        "copy generalised": "the guest of an exported VM",
    },
    "export": {"configuration only": "a plan without disks", "dynamic disks": "the kinds of the planned disks"},
    "drain": {"afterward": "the kind of request"},
    "failure": {"fault group": "the kind of request", "fault": "the kind of request", "subject": "its IDs"},
    "maintenance": {"window starts": "a time on the lab's clock", "window ends": "a time on the lab's clock"},
    "add node": {
        "servers": "whether there is a new server",
        **dict.fromkeys(("link 0", "link 1", "path 0"), "whether the server has the cable"),
    },
}
"""By form: the fields whose own value isn't in the request, with what it becomes there."""

NO_REMEDY_CHANGES = {
    "add disk": {"number of disks", "disk folder"},
    "import": {
        *("import type", "import in place", "copy name", "copy first", "copy count"),
        *("copy place", "copy folder", "copy keeps places", "copy switch", "best for each"),
    },
}
"""By form: the fields that keep their value when a remedy is applied."""


class EndlessPlanning:
    """The planning of a night that never gets anywhere."""

    forecast = estimate = None

    def __init__(self) -> None:
        self.answer: Future[object] = Future()

    def activity(self) -> tuple[str, float]:
        return "", 0.0

    def unfinished(self) -> None:
        """Nothing is planned yet."""

    def cancel(self) -> None:
        """Nothing runs."""


class PlanningSession(MockSession):
    """Keeps the choices of the last plan that was asked for, and never answers."""

    planned: object = None

    def plan(self, *choices: object) -> Future[object]:
        self.planned = choices
        return Future()

    def plan_maintenance(self, choices: object) -> EndlessPlanning:
        self.planned = choices
        return EndlessPlanning()

    def failure_preview(self, _failures: object) -> Future[object]:
        return Future()

    def end_planning(self) -> None:
        """Nothing runs."""


@pytest.fixture
def mock_session(name: str) -> PlanningSession:
    return PlanningSession(FORMS[name].lab())


@pytest.fixture(autouse=True)
def _export_to_a_drive_without_holes(usual_patches: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Only there does Export offer empty dynamic disks."""
    usual_patches.setattr(export_form, "keeps_holes", lambda _: False)
    usual_patches.setattr(export_form, "free_bytes", lambda _: None)
    usual_patches.setattr(export_form, "remembered_text", lambda *_: str(tmp_path))


def _settle(dialog: JobDialog) -> None:
    """Do now what the form puts off while the user types."""
    if isinstance(dialog, BalanceDialog | MaintenanceDialog) or dialog.job.draft.is_checking:
        for timer in dialog.page.findChildren(QTimer):
            if timer.isActive() and timer.isSingleShot():
                timer.stop()
                timer.timeout.emit()


def _asked(dialog: JobDialog) -> Any:
    """Return what the main button would send, or what a plan would be made from."""
    _settle(dialog)
    draft = dialog.job.draft
    if isinstance(dialog, BalanceDialog | MaintenanceDialog):
        return dialog.bridge.session.planned
    assert not draft.is_checking
    if isinstance(dialog, ExportDialog):
        return draft.requests, getattr(draft, "plans", ())
    return draft.requests or tuple(draft.wanted)


def _leaves(value: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Yield the plain values in a request, each with its place there."""
    if isinstance(value, msgspec.Struct):
        yield path, type(value)
        for name in value.__struct_fields__:
            yield from _leaves(getattr(value, name), f"{path}.{name}")
    elif isinstance(value, tuple | list | frozenset):
        for position, member in enumerate(value):
            yield from _leaves(member, f"{path}[{position}]")
    else:
        yield path, value


def _new_leaves(before: Any, after: Any) -> dict[str, Any]:
    old = dict(_leaves(before))
    return {path: leaf for path, leaf in _leaves(after) if path not in old or old[path] != leaf}


def _shape_of(asked: Any) -> frozenset[type]:
    """Return the kinds of request, and of the disks to add. Other code builds each of them."""
    kinds = (leaf for _, leaf in _leaves(asked) if isinstance(leaf, type))
    return frozenset(kind for kind in kinds if kind.__struct_config__.tag)


def _remedy_of(dialog: JobDialog, wanted_before: list[Request]) -> Callable[[], None] | None:
    """Return a remedy that proposes what the form asks for now. None: the form takes no remedies."""
    if isinstance(dialog, MaintenanceDialog):
        choices = dialog.page.planner.choices
        return lambda: dialog.apply_way_out(Alternative("Try it", choices))
    if isinstance(dialog, RequestDialog):
        takes_remedies = type(dialog.form).fill_from is not JobForm.fill_from
    else:
        takes_remedies = type(dialog).fill_form is not JobDialog.fill_form
    changed = [request for request in dialog.job.draft.wanted if request not in wanted_before]
    if not takes_remedies or not changed:
        return None
    return lambda: dialog.apply_fix(Fix("Try it", instead=changed[0]))


class FormTrial:
    """Tries the inputs of one dialog, and collects what is wrong."""

    def __init__(self, name: str, dialog: JobDialog) -> None:
        self.name = name
        self.dialog = dialog
        self.faults: dict[str, str] = {}
        self.effective: set[str] = set()
        """The inputs that have changed the request."""
        self._tried: set[tuple[str, frozenset[type]]] = set()

    def try_inputs(self, held: tuple[str, ...] = ()) -> None:
        """Try each usable input, once for each kind of request. The `held` ones have led here, and stay."""
        left_alone = (*held, *NOT_IN_REQUEST.get(self.name, ()))
        shape = _shape_of(_asked(self.dialog))
        usable = [found for found in inputs_of(self.dialog) if found.is_usable and found.name not in left_alone]
        due = [found for found in usable if (found.name, shape) not in self._tried]
        self._tried.update((found.name, shape) for found in due)
        for found in due:
            for value in found.other_values():
                self._try_value(found, value, held)

    def _try_value(self, found: FormInput, value: Any, held: tuple[str, ...]) -> None:
        old = found.read()
        before = _asked(self.dialog)
        wanted_before = self.dialog.job.draft.wanted
        after = self._enter(found, value)
        if after != before or old is not None:  # None is Automatic, which stands for one of the values.
            self._check_arrival(found.name, value, before, after)
        remedy = _remedy_of(self.dialog, wanted_before)
        if remedy is not None and found.name not in NO_REMEDY_CHANGES.get(self.name, ()):
            self._enter(found, old)
            remedy()
            self._check_return(found.name, value, after)
            self._enter(found, value)
        self.try_inputs((*held, found.name))
        self._enter(found, old)

    def _enter(self, found: FormInput, value: Any) -> Any:
        found.enter(value)
        return _asked(self.dialog)

    def _check_arrival(self, field: str, value: Any, before: Any, after: Any) -> None:
        if after == before:
            kinds = ", ".join(kind.__name__ for kind in _shape_of(after))
            self.faults[field] = (
                f"{value!r} makes no difference to {kinds or 'the plan'}. "
                "Pass it on in the form, or say why not in NOT_IN_REQUEST."
            )
            return
        self.effective.add(field)
        changed = _new_leaves(before, after)
        parts = [str(value)] if isinstance(value, Path) else [leaf for _, leaf in _leaves(value)]
        if field not in TRANSLATED.get(self.name, ()) and not any(part in changed.values() for part in parts):
            self.faults[field] = (
                f"{value!r} isn't among what has changed: {_listed(changed)}. "
                "Correct the form, or say in TRANSLATED what the value becomes."
            )

    def _check_return(self, field: str, value: Any, proposed: Any) -> None:
        asked = _asked(self.dialog)
        if asked != proposed:
            self.faults[f"{field}, from a remedy"] = (
                f"With {value!r}, the form doesn't take over {_listed(_new_leaves(asked, proposed))}. "
                "Set the field where the form is filled from a request, or list it in NO_REMEDY_CHANGES."
            )


def _listed(leaves: dict[str, Any]) -> str:
    return ", ".join(f"{path} = {leaf!r}" for path, leaf in islice(leaves.items(), 3)) or "that something is gone"


@pytest.fixture
def dialog(window: MainWindow, name: str) -> JobDialog:
    """The dialog of a form, with all its sections open."""
    form = FORMS[name]
    subject = form.subject
    if subject.kind is Kind.DRIVE:
        subject = drive_ref(form.lab().pool.drives[-1].key)
    window.context.refs = (subject,)
    window.registry.refresh()
    app = SimpleNamespace(window=window)
    run_command(app, form.command)
    opened = visible_widget(app, JobDialog)
    assert type(opened.job).__name__ == form.job
    for section in opened.findChildren(Section):
        section.set_open(True)
    return opened


@pytest.mark.checklist
@pytest.mark.parametrize("name", FORMS)
def test_every_field_reaches_the_request_and_comes_back_from_a_remedy(qtbot, dialog, tmp_path, name: str) -> None:
    trial = FormTrial(name, dialog)
    trial.try_inputs()
    for change in FORMS[name].variants:
        change(qtbot, dialog, tmp_path)
        trial.try_inputs()
    names = {found.name for found in inputs_of(dialog)} | other_controls(dialog)
    dialog.close_at_once()

    for untried in names - trial.effective - trial.faults.keys() - NOT_IN_REQUEST.get(name, {}).keys():
        trial.faults[untried] = (
            "It never changed the request. Make it a Field, give `labs_for_forms.py` what shows it with two values, "
            "or say in NOT_IN_REQUEST why it's no part of the request."
        )
    for table in (NOT_IN_REQUEST, TRANSLATED, NO_REMEDY_CHANGES):
        for gone in set(table.get(name, ())) - names:
            trial.faults[gone] = "The form has no such field. Remove it from the tables."
    if trial.faults:
        lines = (f"{field}: {fault}" for field, fault in trial.faults.items())
        pytest.fail("\n".join((f"The form '{name}' has faults. The tables are in {HERE}.", *lines)), pytrace=False)


@pytest.mark.parametrize("name", ["add disk", "import", "new VM", "add node", "expand disk", "extend volume"])
def test_next_job_takes_nothing_that_the_last_one_has_used(dialog, mock_session: PlanningSession, name: str) -> None:
    """The user has chosen the name, the slot and whatever else could be automatic."""
    for found in inputs_of(dialog):
        if found.is_usable and (found.read() is None or found.name.endswith(" name")):
            found.enter(found.other_values()[-1])
    _settle(dialog)
    first = dialog.job.draft.requests
    assert first
    lab = Lab(FORMS[name].lab())
    for request in first:
        lab.ask(request)
        lab.until_quiet()
    mock_session.say(changes=lab.world.cluster.drain_changes())
    dialog.bridge.tick()

    dialog.job.started_over.emit(True)
    _settle(dialog)
    second = dialog.job.draft
    dialog.close_at_once()
    assert [str(problem) for problem in blockers(second.problems)] == []
    assert second.requests not in ((), first)


@pytest.mark.checklist
def test_every_job_has_its_form_tried() -> None:
    missing = {kind.class_name for kind in JOB_KINDS.entries} - {form.job for form in FORMS.values()}
    missing.remove("GuestWriteJob")  # No command opens it. `test_try_the_drive.py` tries its one field.
    assert not missing, f"Add {missing} to FORMS in {HERE}, with the command that opens its form."
