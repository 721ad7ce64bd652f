"""No option is dropped silently: each field of a request changes its commands or its manual step, or is excused."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.balancing import (
    LoadWatch,
    PowerSaving,
    Tips,
    WatchMode,
)
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.protection import Replication, ReplicationRole, VmProtection
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.records.vm_settings import StopAction
from hvgui.cluster.records.vms import Failback, FailoverPolicy, VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.lab.batch.runbook_making.disconnected_clones import with_safe_choice
from hvgui.requests.balancing.load_balancing import ImplementTip, SetLoadWatch
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.checks.disks.disk_plan import ExistingDisk, NewDisk, PassThroughDisk
from hvgui.requests.checks.vms.incoming_vm import ExportFacts
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import (
    SetOwners,
)
from hvgui.requests.failover.quorum import SetNodeVote
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter
from hvgui.requests.network.cluster_networks import SetNetworkRole
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch
from hvgui.requests.nodes.maintenance import PatchNodes, UpgradeNodes
from hvgui.requests.nodes.servers import NewServer
from hvgui.requests.nodes.shutdown import ShutDownCluster
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.storage.pool import (
    CreateVolume,
)
from hvgui.requests.storage.shared_volumes import (
    CreateLun,
)
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.lifecycle import TurnOffVm
from tests.harness.engine.engine_world import CLIENTS, MIGRATION, NODE1, NODE2, NODE3, Lab
from tests.harness.engine.storage_labs import SAN, SPARE, VOLUME1
from tests.harness.powershell.mock_state import differences
from tests.harness.request_cases.request_fields import field_paths, variants
from tests.harness.runbooks.runbook_cases import CASES, IMPORTED, MANUAL_CASES, OLD, TIP, Case, with_vm
from tests.harness.runbooks.runbook_labs import (
    ALONE,
    LOOSE,
    OFF,
    RUNS,
    lab_after,
    record_of,
    rehearsed_in,
)
from tests.harness.runbooks.unsent_fields import ONLY_IN_A_LAB

_OFF_VM = record_of().vms[OFF]
_SLOT = (Controller.SCSI, 0, 5)
_DISK = NewDisk(DiskKind.DYNAMIC, "more", GIB, volume=VOLUME1)
_CHILD = NewDisk(DiskKind.DIFFERENCING, "child", volume=VOLUME1, parent=LOOSE)
_ON_IMAGE = NewVm("SHOP", IMPORTED.guid, NODE1, volume=VOLUME1, image=LOOSE)
_ON_DISK = NewVm("SHOP", IMPORTED.guid, NODE1, existing_disk=LOOSE)
_SECOND_LUN = (CreateLun(SAN, "SECOND", 100 * GIB),)
_SECOND_FILE = (RemoveDisk(OFF, _OFF_VM.disks[1].slot),)
_REPLICATED = with_vm(RUNS, protection=VmProtection(Replication(ReplicationRole.PRIMARY)))
_UNUSED_NETWORK = (RemoveSwitch("Migration"), SetNetworkRole(MIGRATION, NetworkRole.NONE))
_NO_SWITCHES = (TurnOffVm(RUNS), TurnOffVm(ALONE), RemoveSwitch("Migration"), RemoveSwitch("Clients"))
_SWITCH = AddSwitch("VMs", network=MIGRATION)
_BOUND = (SetOwners(RUNS, possible=(NODE1,)),)
_TWIN = replace(IMPORTED, guest=replace(IMPORTED.guest, identity=_OFF_VM.guid))
_COPY = ImportVm(_TWIN, export=ExportFacts(_OFF_VM.guid, "DB01"))
_FAILS_BACK = replace(IMPORTED, failover=FailoverPolicy(failback=Failback.BETWEEN_HOURS, from_hour=22, to_hour=4))

MORE_CASES = (
    Case(ShutDownCluster(stop_action=StopAction.SHUT_DOWN)),
    Case(AddDisks(RUNS, (replace(_DISK, shared=True),))),
    Case(AddDisks(RUNS, (replace(_DISK, volume=None, lun=SPARE),)), _SECOND_LUN),
    Case(AddDisks(RUNS, (PassThroughDisk(SPARE, _SLOT),)), _SECOND_LUN),
    Case(AddDisks(RUNS, (ExistingDisk((None, LOOSE.lower()), _SLOT),))),
    Case(AddDisks(RUNS, (_DISK,)), changes=_REPLICATED),
    Case(AddDisks(ALONE, (replace(_DISK, volume=None, local_node=NODE3),))),
    Case(_SWITCH, _UNUSED_NETWORK),
    Case(_SWITCH, _NO_SWITCHES),
    Case(SetSwitch("VMs", host_shares=False), (*_UNUSED_NETWORK, _SWITCH)),
    Case(SetSwitch("VMs", network=CLIENTS), (*_NO_SWITCHES, _SWITCH)),
    Case(RemoveAdapter(OFF, 0), (AddAdapter(OFF, "Migration"),)),
    Case(CreateVolume("New", 1024 * GIB, Resiliency.MIRROR_PARITY), has_pool=True),
    Case(ImplementTip(1), changes={"tips": Tips((TIP, replace(TIP, id=2, target=NODE3)))}),
    Case(NewServer("NODE9"), changes={"domain": "lab.example"}),
    Case(SetLoadWatch(LoadWatch(WatchMode.AUTOMATIC, power=PowerSaving(True, 22.0, 6.0)))),
    Case(_COPY),
    Case(NewVm("SHOP", IMPORTED.guid, NODE1, generation=2, system="Linux", volume=VOLUME1)),
    Case(ImportVm(_FAILS_BACK)),
    Case(PatchNodes((NODE1,), offline_seconds=1.0, unmovable=Unmovable.SAVE), _BOUND),
    Case(PatchNodes((NODE1,), offline_seconds=1.0), has_pool=True),
    Case(UpgradeNodes((NODE1,), offline_seconds=1.0, unmovable=Unmovable.SAVE), _BOUND, "2022"),
    Case(UpgradeNodes((NODE1, NODE2), offline_seconds=1.0), (SetNodeVote(NODE1),), "2022", changes={"vms": ()}),
    Case(UpgradeNodes((NODE1,), offline_seconds=1.0), profile="2022", has_pool=True),
)
"""Labs in which options matter that make no difference in the cases of the round trip."""

PAIRS: dict[str, tuple[Case, Request]] = {
    "AddDisks.disks.NewDisk.parent": (
        Case(AddDisks(RUNS, (_CHILD,)), _SECOND_FILE),
        AddDisks(RUNS, (replace(_CHILD, parent=_OFF_VM.disks[1].path),)),
    ),
    "AddDisks.disks.NewDisk.local_node": (
        Case(AddDisks(ALONE, (_DISK,))),
        AddDisks(ALONE, (replace(_DISK, volume=None, local_node=NODE3),)),
    ),
    "AddDisks.disks.ExistingDisk.key": (
        Case(AddDisks(RUNS, (ExistingDisk((None, LOOSE.lower())),)), _SECOND_FILE),
        AddDisks(RUNS, (ExistingDisk(_OFF_VM.disks[1].key),)),
    ),
    "NewVm.image": (Case(_ON_IMAGE, _SECOND_FILE), replace(_ON_IMAGE, image=_OFF_VM.disks[1].path)),
    "NewVm.existing_disk": (Case(_ON_DISK, _SECOND_FILE), replace(_ON_DISK, existing_disk=_OFF_VM.disks[1].path)),
    "ImportVm.export.unseen_disks": (
        Case(ImportVm(IMPORTED)),
        ImportVm(IMPORTED, export=ExportFacts(unseen_disks=("data.vhdx",))),
    ),
    "ImportVm.machine.state": (
        Case(ImportVm(IMPORTED)),
        ImportVm(replace(IMPORTED, state=VmState.SAVED, saved_bytes=GIB)),
    ),
}
"""For fields whose other values can't be guessed, or need a second field: two requests that differ in them."""

_SUBJECTS = {"vm", "node", "volume", "lun", "san", "paths.san", "slot", "key", "name", "switch", "drive"}
_REVERSALS = {"online", "supported", "is_template", "votes"}
"""A lab may accept a request for one object only, or only if it reverses a state. A refused one then has to do."""
ALL_CASES = (*CASES, *MANUAL_CASES, *MORE_CASES)
_COMPARABLE = [
    case
    for case in (*CASES, *MORE_CASES)
    if case.profile != OLD and not isinstance(case.request, PatchNodes | ImportVm)
]
"""The result of the others also depends on simulated failures, on the export, or on settings that 2008 R2 lacks."""
KINDS = [kind for kind in REQUEST_TYPES.values() if kind.purpose.is_step]


def is_within(path: str, field: str) -> bool:
    return f"{path}.".startswith(f"{field}.")


def sent_fields(kind: type[Request]) -> list[str]:
    excused = ONLY_IN_A_LAB.get(kind.__name__, {})
    return [path for path in field_paths(kind) if not any(is_within(path, field) for field in excused)]


def instructions(lab: Lab, request: Request) -> list[object]:
    """Return what the script does. Titles and checks don't count: they would also name an option that isn't sent."""
    if isinstance(request, PatchNodes | ImplementTip):
        steps = rehearsed_in(lab.fork(), request).runbook.steps
    else:
        steps = (step_of(request, lab.world.cluster),)
    return [(step.run, step.parameters, step.patience_minutes) for step in steps]


def accepted_variants(lab: Lab, request: Request, path: str) -> list[Request]:
    return [variant for variant in variants(request, path) if not variant.refusals(lab.world.cluster)]


def changes_script(lab: Lab, request: Request, path: str) -> bool:
    usual = instructions(lab, request)
    others = accepted_variants(lab, request, path)
    # The pools of the tests have one type of drives.
    if path == "media" or (not others and path in _SUBJECTS | _REVERSALS):
        others = list(variants(request, path))[:2]
    return any(instructions(lab, other) not in (usual, []) for other in others)


def dropped_fields(kind: type[Request]) -> list[str]:
    dropped = [path for path in sent_fields(kind) if f"{kind.__name__}.{path}" not in PAIRS]
    for case in ALL_CASES:
        if type(case.request) is kind and dropped and case.profile != OLD:
            lab = lab_after(case.record(), case.given)
            assert case.request.refusals(lab.world.cluster) == ()
            dropped = [path for path in dropped if not changes_script(lab, case.request, path)]
    return dropped


@pytest.mark.checklist
@pytest.mark.slow(but=["*Migrate*", "*Disk*", "*Memory*", "CloneVm"])
@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.__name__)
def test_each_field_changes_the_script(kind: type[Request]) -> None:
    dropped = dropped_fields(kind)
    assert not dropped, f"Send {dropped}, add a case in which they matter, or explain them in unsent_fields.py."


@pytest.mark.parametrize("field", PAIRS)
def test_field_with_a_chosen_value_changes_the_script(field: str) -> None:
    case, other = PAIRS[field]
    lab = lab_after(case.record(), case.given)
    assert (*case.request.refusals(lab.world.cluster), *other.refusals(lab.world.cluster)) == ()
    assert instructions(lab, case.request) != instructions(lab, other)


@pytest.mark.slow
def test_dropped_option_is_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    write = NewVm.statements
    monkeypatch.setattr(NewVm, "statements", lambda request, cluster: write(replace(request, vcpus=1), cluster))
    assert dropped_fields(NewVm) == ["vcpus"]


def test_each_excuse_is_for_a_field() -> None:
    kinds = {kind.__name__: kind for kind in KINDS}
    for name, reasons in ONLY_IN_A_LAB.items():
        paths = list(field_paths(kinds[name]))
        assert [field for field in reasons if not any(is_within(path, field) for path in paths)] == []


@pytest.mark.slow
@pytest.mark.parametrize("case", _COMPARABLE, ids=lambda case: type(case.request).__name__)
def test_requests_with_the_same_script_have_the_same_result(case: Case) -> None:
    """An option may be sent in one lab and dropped in another, and an excuse may be wrong."""
    lab = lab_after(case.record(), case.given)
    usual = instructions(lab, case.request)
    result = rehearsed_in(lab.fork(), case.request).after
    for path in field_paths(type(case.request)):
        for variant in accepted_variants(lab, case.request, path)[:3]:
            # A copy for which nobody chose is connected only in the lab.
            if with_safe_choice(variant, lab.world.cluster) is not variant:
                continue
            if instructions(lab, variant) == usual:
                assert differences(rehearsed_in(lab.fork(), variant).after, result) == {}, variant
