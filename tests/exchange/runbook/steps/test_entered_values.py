"""A script writes each value that was entered in place of an assumed one, and no assumed value that wasn't."""

import inspect
import re
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.records.gaps import OptionalSetting
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.exchange.runbook.core.plan import RunbookStep
from hvgui.real_cluster.steps.confirmation.allowed import _unread_settings_problems
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.entered_values import ENTERABLE
from hvgui.requests.core.powershell import NOTHING
from hvgui.simulation.named_requests import requests_named
from tests.harness.inventories.barely_read import barely_read
from tests.harness.inventories.read_in_full import imported
from tests.harness.runbooks.runbook_labs import rehearsed

DC = {"vm": "DC01"}
"""It's off, and its size wasn't read."""
LONE = {"vm": "WEB02"}
ASSUMED_SIZE = "1 GB"
CASES = [
    ("set-failover-policy", DC | {"priority": "medium"}, "Priority"),
    ("set-failover-policy", DC | {"failover": {"period": "6 h"}}, "FailoverPeriod"),
    ("set-failover-policy", DC | {"failover": {"most_failures": 2}}, "FailoverThreshold"),
    ("set-failover-policy", DC | {"failover": {"failback": "prevent"}}, "AutoFailbackType"),
    ("set-failover-policy", DC | {"failover": {"from_hour": 0, "to_hour": 0}}, "FailbackWindowStart FailbackWindowEnd"),
    ("set-heartbeat", {"delay": "1 s", "cross_threshold": 20}, "SameSubnetDelay CrossSubnetThreshold"),
    ("set-heartbeat", {"cross_delay": "1 s", "site_threshold": 20}, "CrossSubnetDelay CrossSiteThreshold"),
    ("set-heartbeat", {"site_delay": "1 s", "threshold": 20}, "CrossSiteDelay SameSubnetThreshold"),
    ("set-resiliency", {"level": "always isolate", "quarantine": "2 h"}, "ResiliencyLevel QuarantineDuration"),
    ("set-resiliency", {"default_period": "4 min"}, "ResiliencyDefaultPeriod"),
    ("set-resiliency", {"quarantine_threshold": 3}, "QuarantineThreshold"),
    ("set-memory", DC | {"memory": ASSUMED_SIZE}, "StartupBytes"),
    ("set-memory", DC | {"memory": {"dynamic": False, "weight": 5000}}, "DynamicMemoryEnabled Priority"),
    ("set-memory", DC | {"memory": {"dynamic": True, "maximum": "8 GB"}}, "DynamicMemoryEnabled MaximumBytes"),
    ("set-memory", DC | {"memory": {"dynamic": True, "minimum": ASSUMED_SIZE}}, "DynamicMemoryEnabled MinimumBytes"),
    ("set-memory", DC | {"memory": {"dynamic": True, "buffer_percent": 20}}, "DynamicMemoryEnabled Buffer"),
    ("set-processors", DC | {"vcpus": 1, "processor_weight": 100}, "Count RelativeWeight"),
    ("set-processors", DC | {"processor_reserve": 0, "processor_limit": 100}, "Reserve Maximum"),
    ("set-processors", DC | {"processor_compatibility": False}, "CompatibilityForMigrationEnabled"),
    ("set-automatic-actions", DC | {"stop": "save", "delay": "0 s"}, "AutomaticStopAction"),
    (
        "set-automatic-actions",
        LONE | {"start": "start if running", "delay": "0 s"},
        "AutomaticStartAction AutomaticStartDelay",
    ),
]
PARAMETERS = {entry.parameter for entry in ENTERABLE.values() if entry.parameter}


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Lab:
    inventory = barely_read()
    vm = inventory["vms"][0]
    for key in ("MemoryStartup", "MemoryAssigned", "DynamicMemoryEnabled", "ProcessorCount"):
        del vm[key]
    vm["State"] = "Off"
    inventory["groups"][0]["State"] = inventory["resources"][0]["State"] = "Offline"
    del inventory["resources"][0]["PossibleOwners"]
    inventory["groups"][1]["Priority"] = 2000
    del inventory["groups"][-1], inventory["resources"][-1]
    inventory["vms"][-1]["IsClustered"] = False
    return imported(inventory, tmp_path_factory.mktemp("entered"))


def last_step(lab: Lab, name: str, *all_values: dict[str, object]) -> RunbookStep:
    cluster = lab.world.cluster
    requests = [requests_named(cluster, name, values)[0] for values in all_values]
    steps = rehearsed(cluster.record(), *requests).runbook.steps
    assert len(steps) == len(requests)
    return steps[-1]


@pytest.mark.parametrize(("name", "values", "expected"), CASES, ids=[case[2] for case in CASES])
def test_exactly_the_entered_values_are_written_and_checked(lab: Lab, name, values, expected) -> None:
    step = last_step(lab, name, values)
    written = set(re.findall(r"[-.](\w+) ", "\n".join(step.run))) & PARAMETERS
    assert written == set(expected.split())
    properties = {parameter.removesuffix("Bytes") for parameter in PARAMETERS}
    checked = set(re.findall(r"\.(\w+) ", "\n".join(step.after))) & properties
    assert checked == {parameter.removesuffix("Bytes") for parameter in written}


def test_every_parameter_has_a_case() -> None:
    assert {parameter for case in CASES for parameter in case[2].split()} == PARAMETERS


def test_no_other_request_takes_the_values_of_the_lab_for_the_real_ones() -> None:
    comparing = [
        name for name, kind in REQUEST_TYPES.items() if re.search(r"\bchanges\(", inspect.getsource(kind.statements))
    ]
    # A set that wasn't read isn't in the lab at all.
    assert comparing == ["set-group-set"], "Use values_to_write."


@pytest.mark.parametrize(
    ("name", "values", "command"),
    [
        ("set-owners", {"possible_owners": ["HV1", "HV2", "HV3"]}, "Set-ClusterOwnerNode"),
        ("set-owners", {"preferred_owners": []}, "clear its preferred owners"),
        ("set-failover-policy", {"anti_affinity": []}, "AntiAffinityClassNames ="),
        ("set-integration-services", {"off": []}, "Enable-VMIntegrationService"),
        ("set-vm-resiliency", {"resiliency": "0 s"}, "ResiliencyPeriod = 0"),
    ],
)
def test_assumed_list_or_wait_is_written(lab: Lab, name, values, command) -> None:
    assert command in "\n".join(last_step(lab, name, DC | values).run)


def test_one_entered_value_says_nothing_about_its_neighbors(lab: Lab) -> None:
    step = last_step(lab, "set-processors", DC | {"processor_limit": 100}, DC | {"processor_reserve": 0})
    assert step.run[0].endswith("Set-VMProcessor -Reserve 0")
    last_step(lab, "set-owners", DC | {"preferred_owners": []}, DC | {"possible_owners": ["HV1", "HV2", "HV3"]})
    assert "Enable-" not in "".join(last_step(lab, "set-integration-services", DC | {"off": ["VSS"]}).run)


def test_value_that_was_read_is_left_out(lab: Lab) -> None:
    (request,) = requests_named(lab.world.cluster, "set-failover-policy", {"vm": "SQL01", "priority": "medium"})
    assert request.statements(lab.world.cluster) == NOTHING


def test_instruction_for_2008_r2_has_no_assumed_value(lab: Lab) -> None:
    cluster = lab.world.cluster.fork()
    cluster.profile = PROFILES["2008 R2"]
    (request,) = requests_named(cluster, "set-processors", DC | {"processor_reserve": 0})
    assert request.statements(cluster).endswith("set only Reserve to 0.")


def test_entered_value_is_no_longer_called_unread(tmp_path: Path) -> None:
    lab = imported(barely_read(), tmp_path)
    lab.ask("set-failover-policy", vm="DC01", priority="medium")
    cluster = lab.world.cluster
    vm = cluster.vms[lab.vms["DC01"].id]
    assert source_of(cluster, OptionalSetting.PRIORITY, vm).is_known
    assert not source_of(cluster, OptionalSetting.FAILBACK, vm).is_known


@pytest.mark.parametrize(("weight", "codes"), [(5000, ["unread"]), (8000, [])])
def test_real_step_sends_no_value_that_its_confirmation_would_not_name(lab: Lab, weight: int, codes: list[str]) -> None:
    cluster = lab.world.cluster
    (request,) = requests_named(cluster, "set-memory", {"vm": "SQL01", "memory": {"weight": weight}})
    assert [problem.code for problem in _unread_settings_problems(request, cluster)] == codes
