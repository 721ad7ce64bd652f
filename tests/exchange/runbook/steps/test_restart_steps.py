"""A script only restarts the next VM when the guest of the one before is up, and only stops a VM if a partner is."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.clipboard_script import copied_requests
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import RequestInLab
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.vms.lifecycle import ResetVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetProcessors
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.restart import RestartVm
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.runbooks.runbook_labs import ALONE, RUNS, record_of, rehearsed

pytestmark = pytest.mark.slow


def test_restarts_that_were_asked_at_once_are_steps_of_65_seconds_each() -> None:
    """A shutdown takes 20 seconds, and a boot 45. The wait for its turn isn't part of a step."""
    runbook = rehearsed(record_of(), RestartVm(RUNS), RestartVm(ALONE), waits=False).runbook
    assert [step.forecast.seconds for step in runbook.steps] == pytest.approx([65, 65])


@pytest.mark.parametrize(("has_heartbeat", "turns"), [(True, 2), (False, 1)])
def test_next_vm_waits_for_the_boot_and_the_heartbeat(real: MockCluster, has_heartbeat: bool, turns: int) -> None:
    rehearsal = rehearsed(record_of(), RestartVm(RUNS), RestartVm(ALONE), waits=False)
    name = record_of().vms[RUNS].name
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, unbootableGuest="" if has_heartbeat else name)
    run = real.run()
    assert run.commands == ["Stop-VM", "Start-VM"] * turns
    assert f"Waiting: {name} is still booting." in run.said
    assert (run.code == 0, "has no heartbeat yet" in run.said) == (has_heartbeat, not has_heartbeat)


def with_partners(profile: str = "2025") -> ClusterRecord:
    """Return a cluster whose two running VMs are partners."""
    record = record_of(profile)
    vms = (replace(vm, anti_affinity=("pair",)) if vm.id in (RUNS, ALONE) else vm for vm in record.vms)
    return replace(record, vms=tuple(vms))


def restarts_of(vm: VmId) -> dict[str, tuple[Request, ...]]:
    return {
        "plain": (RestartVm(vm),),
        "memory": (RestartWithMemory(vm, MemorySettings(2 * GIB)),),
        "size": (ResizeVm(vm, 2 * GIB),),
        "in steps": (ShutDownVm(vm), SetProcessors(vm, 2), StartVm(vm)),
    }


@pytest.mark.parametrize("kind", restarts_of(RUNS))
@pytest.mark.parametrize("is_copied", [False, True])
def test_every_form_of_a_restart_waits_for_the_boot(real: MockCluster, kind: str, is_copied: bool) -> None:
    requests = (*restarts_of(RUNS)[kind], *restarts_of(ALONE)[kind])
    rehearsal = rehearsed(with_partners(), *requests)
    if is_copied:
        text = copied_requests([RequestInLab(request, rehearsal.cluster, 0) for request in requests])
        real.begin(rehearsal.before, text, rehearsal.profile)
        assert real.paste(text)[0].errors == []
    else:
        real.begin(rehearsal.before, rehearsal.script, rehearsal.profile)
        assert real.run().code == 0
    vms = real.state()["vms"]
    assert vms[ALONE]["started"] - vms[RUNS]["started"] >= 45


STOPS = (
    RestartVm(RUNS),
    ShutDownVm(RUNS),
    TurnOffVm(RUNS),
    SaveVm(RUNS),
    ResetVm(RUNS),
    QuickMigrate(RUNS, NodeId(1)),
)


@pytest.mark.parametrize(("stop", "profile"), [*((stop, "2025") for stop in STOPS), (ShutDownVm(RUNS), "2008 R2")])
def test_last_partner_only_stops_if_that_is_ignored(real: MockCluster, stop: Request, profile: str) -> None:
    rehearsal = rehearsed(with_partners(profile), stop)
    rehearsal.before["vms"][ALONE]["State"] = "Off"
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile)
    refused = real.run()
    assert (refused.code, refused.commands) == (1, [])
    assert "No partner of" in refused.said
    assert real.run(Ignore=[record_of().vms[RUNS].name], From=1).code == 0


def test_partner_counts_on_any_node(real: MockCluster) -> None:
    rehearsal = rehearsed(with_partners(), ShutDownVm(ALONE))
    rehearsal.before["vms"][RUNS]["ComputerName"] = rehearsal.cluster.nodes[NodeId(1)].name
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile)
    assert real.run().commands == ["Stop-VM"]


@pytest.mark.parametrize("is_copied", [False, True])
def test_stop_that_was_warned_of_asks_for_no_partner(is_copied: bool) -> None:
    requests = (ShutDownVm(RUNS), ShutDownVm(ALONE))
    text = rehearsed(with_partners(), *requests).script
    if is_copied:
        cluster = Cluster(with_partners())
        text = copied_requests([RequestInLab(request, cluster, 0) for request in requests])
    assert text.count("@{ Name = 'TEST01'; Node") == 1
    assert "Assert-PartnerUp 'TEST01'" not in text


def test_maintenance_asks_for_the_partner_of_a_vm_that_goes_down_with_its_node() -> None:
    steps = rehearsed(with_partners(), PatchNodes((NodeId(2),))).runbook.steps
    guarded = [step.title.split()[0] for step in steps if "Assert-PartnerUp 'TEST01'" in " ".join(step.before)]
    assert guarded == ["Drain", "Restart"]
