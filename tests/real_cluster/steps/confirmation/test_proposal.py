"""What a proposal says and would send, and when there is none."""

import contextlib
import re

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.values.units import GIB
from hvgui.engine.saving import saved_world
from hvgui.exchange.runbook.core.plan import code_of
from hvgui.exchange.runbook.guards.common_guards import on_first_attempt
from hvgui.exchange.runbook.steps.standalone import StandaloneSteps
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.real_cluster.steps.confirmation import proposal as proposal_module
from hvgui.real_cluster.steps.confirmation.proposal import name_steps, proposal_from_state
from hvgui.requests.core.cmdlet_modules import qualified
from hvgui.requests.core.console import is_block, with_typable_literals
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.real_cluster.carried_cluster import COPY_NAME, KINDS, TWIN_NAME, VALUES, CarriedCluster, request_of
from tests.harness.runbooks.pasted_text import step_lines


@pytest.fixture
def proposed(tmp_path):
    """Only a cluster that was read has the IDs by which a step finds its VM."""
    carried = CarriedCluster(tmp_path / "cluster.hvrec")
    record = carried.session.follower.last.record
    carried.session.close()

    def proposal_of(asked, values=VALUES, **changes):
        request = request_of(asked, Cluster(record)) if isinstance(asked, str) else asked
        state = saved_world.snapshot(world_of_moment(replace(record, **changes), 0))
        return proposal_from_state(state, lambda _: None, request, values)

    return proposal_of


@pytest.mark.parametrize(("domain", "address"), [("corp.example", "PRACTICE.corp.example"), ("", "PRACTICE")])
def test_script_names_the_cluster_with_its_domain_and_has_the_commands_that_are_shown(proposed, domain, address):
    proposal = proposed("add disk", domain=domain)
    assert f"$Cluster = $rehearsedOn = '{address}'\n" in proposal.script
    assert "New-VHD " in proposal.commands
    assert all(line in proposal.script for line in proposal.commands.splitlines())
    assert "RequiredVersion" not in proposal.script


@pytest.mark.slow
def test_goal_has_only_the_new_disk_or_the_folder_of_the_copy(proposed):
    proposal = proposed("add disk")
    (path,) = proposal.goal.paths
    assert [change.afterward for change in proposal.changes] == [f"{path}, 16 GB, dynamically expanding"]
    assert proposal.checked == f"{TWIN_NAME} is running on HV01."
    assert path.endswith("\\da'ta $x; [1].vhdx")
    goal = proposed("import").goal
    assert goal.paths == (f"C:\\ClusterStorage\\Volume1\\{COPY_NAME}",)
    assert goal.settings.endswith(",true]"), "It's only complete once it has started."


@pytest.mark.slow
def test_commands_for_the_record_name_the_export(proposed):
    proposal = proposed("import")
    first = proposal.commands.splitlines()[0]
    assert first == "$ExportFolder = 'C:\\ClusterStorage\\Volume1\\Bob''s $(exports); [1]\\Model'"
    assert f"\n{first}\n" in proposal.script


def test_drain_never_picks_up_after_an_earlier_one(proposed):
    proposal = proposed("drain")
    assert proposal.step.before[0] == on_first_attempt("Assert-Node 'HV03' Up")
    assert "Assert-StillOnline" in proposal.step.before
    assert proposal.commands == "FailoverClusters\\Suspend-ClusterNode -Name 'HV03' -Drain -Wait"
    assert proposal.checked == "All 3 running nodes answer."


def test_script_first_checks_that_the_settings_are_still_those_that_were_read(proposed):
    proposal = proposed("memory")
    assert proposal.step.before[0].startswith("Assert-Role ")
    unchanged = f"Assert-Value 'Memory: Maximum' ($vm | Get-VMMemory).Maximum {12 * GIB}"
    assert proposal.step.before[-1] == on_first_attempt(unchanged)
    assert proposal.checked.startswith(f"{TWIN_NAME} is running on HV01, and HV01 has ")


@pytest.mark.parametrize(
    ("change", "said", "way_back"),
    [
        ({"maximum_bytes": 16 * GIB}, ("12 GB", "16 GB"), "There is no way back"),
        ({"minimum_bytes": GIB}, ("8 GB", "1 GB"), "There is no way back"),
        ({"buffer_percent": 30}, ("20 %", "30 %"), "There is no Undo. You can set the old"),
    ],
)
def test_way_back_says_which_memory_settings_of_a_running_vm_are_final(proposed, change, said, way_back):
    settings = MemorySettings(8 * GIB, 0, 12 * GIB, dynamic=True)
    proposal = proposed(SetMemory(1, replace(settings, **change)))
    assert [(row.now, row.afterward) for row in proposal.changes] == [said]
    assert proposal.way_back.startswith(way_back)


@pytest.mark.slow
def test_nothing_is_proposed_without_a_successful_forecast_or_an_answer_to_each_question(proposed):
    with pytest.raises(LabError, match="the forecast isn't a success"):
        proposed(LiveMigrate(1, 0))
    with pytest.raises(LabError, match="this is missing: "):
        proposed("import", values={})


@pytest.mark.parametrize(
    ("steps_instead", "reason"),
    [
        (lambda step: (), "isn't exactly one step: Shut down "),
        (lambda step: (step, step), "isn't exactly one step: Shut down "),
        (lambda step: (replace(step, run=(f"{step.run[0]} -TurnOff",)),), "commands that hvgui doesn't send"),
    ],
)
def test_nothing_is_proposed_if_the_runbook_comes_to_do_something_else(proposed, monkeypatch, steps_instead, reason):
    replay = proposal_module.replay_as_runbook

    def replay_otherwise(*arguments):
        runbook = replay(*arguments)
        return replace(runbook, steps=steps_instead(runbook.steps[0]))

    monkeypatch.setattr(proposal_module, "replay_as_runbook", replay_otherwise)
    with pytest.raises(LabError, match=reason):
        proposed("shut down")


@pytest.mark.slow
def test_pasted_commands_name_the_cluster_and_the_id_and_have_their_answers(proposed):
    migration = proposed("live migrate", domain="corp.example")
    assert "\n    $Cluster = 'PRACTICE.corp.example'\n" in migration.pasted
    (move,) = (line for line in step_lines(migration.pasted) if "Move-ClusterVirtualMachineRole" in line)
    assert f"-vmid '{migration.goal.vm}'" in move.lower()
    copying = proposed("import", domain="").pasted
    assert "\n    $ExportFolder = 'C:" in copying
    assert "Read-Host" not in copying


@pytest.mark.slow(but=["drain", "memory"])
@pytest.mark.parametrize("kind", KINDS)
def test_real_step_has_the_guards_of_a_copy_and_its_own_copy_has_all_that_it_sends(kind, tmp_path):
    carried = CarriedCluster(tmp_path / "cluster.hvrec")
    with contextlib.closing(carried.session):
        carried.gate.allow(carried.session.name)
        request = carried.ready_for(kind)
        proposal = carried.prepare(request)
        cluster = carried.simulated.world.cluster
    sent = [qualified(with_typable_literals(line)) for line in (*proposal.step.before, *proposal.step.run)]
    results = [f"    {qualified(with_typable_literals(line))}" for line in proposal.step.after]
    if results:
        sent += (f"Wait-For -Minutes {proposal.step.patience_minutes} -Check {{", *results, "}")
    assert is_block(proposal.pasted)
    assert step_lines(proposal.pasted)[-len(sent) :] == sent
    (copy,) = StandaloneSteps(cluster).of(requests_in_lab([proposal.request], _as_read(cluster)))
    assert _guard_names(proposal.step) == _guard_names(copy)


def _as_read(cluster):
    return Cluster(replace(cluster.record(), collected="2026-12-20T10:00+00:00"))


def _guard_names(step):
    return re.findall(r"(?:Assert|Wait)-\w+", " ".join(map(code_of, step.before)))


@pytest.mark.parametrize(
    ("count", "expected"),
    [
        (5, "Move 1. Move 2. Move 3. Move 4. Move 5."),
        (6, "Move 1. Move 2. Move 3. The other 3 steps are under Details."),
        (50, "Move 1. Move 2. Move 3. The other 47 steps are under Details."),
    ],
)
def test_long_series_names_only_its_first_steps(count, expected):
    assert name_steps([f"Move {number}" for number in range(1, count + 1)]) == expected
