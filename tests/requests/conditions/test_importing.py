"""Every condition of Import on an imported cluster: it's refused, warned of, or named as unknown."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.vm_settings import TpmGuardian
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB, TIB
from hvgui.engine.saving import saved_world
from hvgui.exchange.imports.copy_plan import CopyChoices
from hvgui.exchange.imports.copy_planning import CopyPlanning, Guids
from hvgui.exchange.imports.found_vms import FoundVm, SourceFormat
from hvgui.gui.features.vms.import_vm.answer import refusal_brief
from hvgui.gui.features.vms.import_vm.job import draft_of
from hvgui.lab.forecasts.judge import judge
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.requests.conditions.checked import ConditionState, check_conditions, fix_for
from hvgui.requests.conditions.importing import IMPORT
from hvgui.requests.core.problems import blockers, warning
from hvgui.requests.vms.import_and_clone import CloneVm
from tests.harness.inventories.realistic_inventory import write_realistic_inventory
from tests.harness.request_cases.import_labs import NEW_ID, import_of, read_export, vm_named

Change = Callable[[FoundVm], FoundVm]


def vm_with(**values: Any) -> Change:
    return lambda export: replace(export, machine=replace(export.machine, **values))


def export_with(**values: Any) -> Change:
    return lambda export: replace(export, **values)


def on_switch(name: str) -> Change:
    def change(export: FoundVm) -> FoundVm:
        adapters = tuple(replace(adapter, switch=name) for adapter in export.machine.adapters)
        return replace(export, machine=replace(export.machine, adapters=adapters))

    return change


def with_disk_of(size_bytes: float) -> Change:
    def change(export: FoundVm) -> FoundVm:
        disk = replace(export.machine.disks[0], size_bytes=int(size_bytes), file_bytes=int(size_bytes))
        return vm_with(disks=(disk,))(export)

    return change


def with_too_much_memory(export: FoundVm) -> FoundVm:
    memory = export.machine.memory
    return vm_with(memory=replace(memory, settings=replace(memory.settings, startup_bytes=512 * GIB)))(export)


def with_larger_checkpoint(export: FoundVm) -> FoundVm:
    return vm_with(snapshots=(Snapshot(1, "Large", 0, (), 200, export.machine.memory),), last_snapshot=1)(export)


@dataclass
class Case:
    key: str
    rating: Rating
    said: str
    change: Change = field(default_factory=export_with)
    choices: dict[str, Any] = field(default_factory=dict)
    fix: str = ""


REFUSED, WARNED, UNKNOWN = Rating.BAD, Rating.WARNING, Rating.UNKNOWN
TWIN = {"generalised": False, "connect_anyway": False}
SAVED = vm_with(state=VmState.SAVED, saved_bytes=8 * GIB)
FOREIGN_TPM = vm_with(tpm_guardians=(TpmGuardian("AA", "BB"),))
CASES = (
    Case("I1", REFUSED, "configuration version 12.0", vm_with(version=12.0)),
    Case("I1", WARNED, "5.0, is too old", vm_with(version=5.0)),
    Case("I2", WARNED, "no switch named Elsewhere", on_switch("Elsewhere")),
    Case(
        "I3",
        WARNED,
        "pass-through disks",
        export_with(problems=(warning("pass-through", "It was left out.", subject="VM00"),)),
    ),
    Case("I4", REFUSED, "200 virtual processors", vm_with(vcpus=200), fix="Reduce processors to"),
    Case("I4", REFUSED, "512 GB of memory", with_too_much_memory),
    Case("I4", REFUSED, "checkpoint 'Large'", with_larger_checkpoint),
    Case("I5", WARNED, "resume as the original", SAVED, TWIN, "Discard the saved memory"),
    Case("I6", WARNED, "stays off the network", choices=TWIN, fix="Generalize the guest"),
    Case("I6", WARNED, "will be on the network", choices=TWIN | {"connect_anyway": True}, fix="Keep it disconnected"),
    Case("I6", WARNED, "once it's connected", on_switch("Elsewhere"), TWIN | {"connect_anyway": True}),
    Case("I7", WARNED, "keeps the virtual TPM", FOREIGN_TPM),
    Case("I7", UNKNOWN, "BIOS GUID"),
    Case("I8", WARNED, "without the certificates", FOREIGN_TPM),
    Case("I8", UNKNOWN, "whether the VM has a virtual TPM"),
    Case("I9", REFUSED, "the files of COPY need 5 TB", with_disk_of(5 * TIB)),
    Case("I9", WARNED, "Volume1 would be 9", with_disk_of(3.3 * TIB)),
    Case("I10", REFUSED, "named ERP already exists", choices={"name": "ERP"}),
    Case("I11", WARNED, "aren't an export of Hyper-V", export_with(source=SourceFormat.OVF)),
    Case("I11", UNKNOWN, "not on the node"),
    Case("I12", UNKNOWN, "Planned VMs aren't read"),
)
every_case = pytest.mark.parametrize("case", CASES, ids=lambda case: f"{case.key} {case.said}")


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Lab:
    return Lab.load(write_realistic_inventory(tmp_path_factory.mktemp("grove")))


@pytest.fixture
def grove(lab: Lab) -> Cluster:
    return lab.world.cluster.fork()


@pytest.fixture(scope="module")
def export(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> FoundVm:
    return read_export(lab.world.cluster, "ERP", tmp_path_factory.mktemp("export"))


def test_every_condition_has_a_case() -> None:
    assert {case.key for case in CASES} == {condition.key for condition in IMPORT.conditions}


@every_case
def test_request_reports_the_condition_and_its_fix_removes_it(case: Case, grove: Cluster, export: FoundVm) -> None:
    request = import_of(case.change(export), grove, **case.choices)
    problems = request.check(grove)
    (checked,) = (row for row in check_conditions(grove, request, problems) if row.condition.key == case.key)
    assert case.said in checked.why
    assert (checked.state is ConditionState.UNKNOWN) == (case.rating is UNKNOWN)
    assert bool(blockers(problems)) == (case.rating is REFUSED)
    assert all(problem.remedy for problem in problems)
    if case.fix:
        problem = next(problem for problem in problems if problem.message == checked.why)
        fix = fix_for(grove, request, problem)
        assert fix.label.startswith(case.fix)
        assert problem not in fix.instead.check(grove)


@pytest.mark.slow(but=["I1 configuration version 12.0"])
@every_case
def test_dialog_shows_the_condition(case: Case, lab: Lab, grove: Cluster, export: FoundVm) -> None:
    choices = {"generalised": True} | case.choices
    names = (choices.pop("name", "COPY"),)
    planning = CopyPlanning(CopyChoices((case.change(export),), names, **choices), grove, Guids())
    list(planning.steps())
    draft = draft_of(planning.plan)
    assert case.said in " ".join(draft.what_was_checked(grove).lines)
    if draft.requests:
        world = saved_world.restore(saved_world.snapshot(lab.world))
        tried = preview(world, PreviewQuestion(draft.requests, ()))
        answer = judge(tried.harm, tried.consequences)
    else:
        answer = refusal_brief(draft.plan)
    if case.rating is UNKNOWN:
        assert answer.rating is Rating.GOOD
        assert [remark.text for remark in answer.remarks] == ["It may slow down other VMs."], "As of every import here."
    else:
        assert answer.rating is case.rating
        assert case.said in answer.text
    if case.fix:
        assert draft.fix_for(grove, answer.code).label.startswith(case.fix)


def test_sound_vm_is_imported_and_copied_quietly(grove: Cluster, export: FoundVm) -> None:
    assert replace(import_of(export, grove), then_start=True).check(grove) == ()
    assert CloneVm(vm_named(grove, "SPARE").id, "COPY", NEW_ID, generalised=True, then_start=True).check(grove) == ()


def test_copy_avoids_the_folder_of_a_renamed_original(grove: Cluster, export: FoundVm) -> None:
    original = replace(vm_named(grove, "WEB"), name="WEB-old")
    grove.put(original)
    for request in (import_of(export, grove, name="WEB"), CloneVm(original.id, "WEB", NEW_ID)):
        assert not blockers(request.check(grove))
        assert "\\WEB-2\\" in request.incoming(grove).vm.disks[0].path


def test_folder_that_was_taken_after_planning_is_refused(grove: Cluster, export: FoundVm) -> None:
    request = import_of(export, grove)
    other = vm_named(grove, "WEB")
    moved = replace(other.disks[0], path="C:\\ClusterStorage\\Volume1\\COPY\\other.vhdx")
    grove.put(replace(other, disks=(moved,)))
    assert [problem.code for problem in blockers(request.check(grove))] == ["folder-in-use"]


def test_real_copy_needs_room_for_its_export_too(grove: Cluster) -> None:
    spare = vm_named(grove, "SPARE")
    grove.put(replace(spare, disks=(replace(spare.disks[0], size_bytes=2 * TIB, file_bytes=2 * TIB),)))
    (problem,) = CloneVm(spare.id, "COPY", NEW_ID, generalised=True).check(grove)
    assert problem.message.startswith("The real cluster needs 4 TB on Volume1")


def test_larger_node_is_offered(grove: Cluster, export: FoundVm) -> None:
    elm = grove.nodes[vm_named(grove, "SQL").owner]
    grove.put(replace(elm, memory_bytes=TIB))
    request = import_of(with_too_much_memory(export), grove)
    assert fix_for(grove, request, request.check(grove)[0]).label == "Use ELM"
