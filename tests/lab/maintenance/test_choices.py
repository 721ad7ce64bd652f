"""The choices of a maintenance plan get sensible defaults, and mistakes get one sentence."""

from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import RepairSpeed
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.results.maintenance_plan import (
    MaintenanceChoices,
    format_minutes,
)
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, Calendar
from hvgui.cluster.values.ids import VmId
from hvgui.lab.maintenance.choices import PlanError, filled_in, plan_title, requests_of
from hvgui.requests.failover.failover_policy import SetMoveType
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.nodes.maintenance import INSTALLATION_SECONDS, PatchNodes, UpgradeNodes
from tests.harness.clusters.small_cluster import small_record, small_vm

HOUR_NS = 60 * MINUTE_NS


@pytest.fixture
def cluster() -> Cluster:
    vms = (replace(small_vm(0, 0), tags=("Production",)), replace(small_vm(1, 0), move_type=MoveType.QUICK))
    return Cluster(small_record((*vms, small_vm(2, 2)), 3, PROFILES["2022"]))


@pytest.mark.parametrize(
    ("text", "earliest_hours", "hours"),
    [
        ("Sat 22:00", 0, 22),
        ("Sat 22:00", 22, 22),
        ("Sat 22:00", 23, 22 + 7 * 24),
        (" sunday 3 ", 22, 27),
        ("03:00", 22, 27),
        ("Fri 0.00", 0, 6 * 24),
    ],
)
def test_day_and_time_mean_their_next_occurrence(text: str, earliest_hours: int, hours: int) -> None:
    assert Calendar().parse(text, earliest_hours * HOUR_NS) == hours * HOUR_NS


@pytest.mark.parametrize("text", ["", "Sat", "S 22:00", "Sat 24:00", "22:60", "Someday 22:00", "22:00 Sat", "-1:00"])
def test_other_text_is_refused_with_an_example(text: str) -> None:
    with pytest.raises(ValueError, match="Use a format such as Sat 22:00"):
        Calendar().parse(text, 0)


def test_formatted_moment_is_parsed_as_the_same_one() -> None:
    for time_ns in range(3 * DAY_NS, 10 * DAY_NS, 317 * MINUTE_NS):
        assert Calendar().parse(Calendar().weekday_and_time(time_ns), 3 * DAY_NS) == time_ns
    assert [format_minutes(one) for one in (42, 2825, 6355)] == ["42 s", "47 min", "1 h 46 min"]


def test_defaults_follow_cluster_aware_updating(cluster: Cluster) -> None:
    choices = filled_in(cluster, 0)
    assert choices.nodes == (1, 2, 0)
    assert [Calendar().weekday_and_time(one or 0) for one in (choices.start_ns, choices.end_ns)] == [
        "Sat 22:00",
        "Sun 03:00",
    ]
    assert filled_in(cluster, 23 * HOUR_NS).start_ns == 46 * HOUR_NS
    assert filled_in(cluster, 0, choices) == choices
    assert msgspec.json.decode(msgspec.json.encode(choices), type=MaintenanceChoices) == choices
    assert plan_title(cluster, choices) == "Patch 3 nodes of TEST"
    (request,) = requests_of(cluster, choices)
    assert type(request) is PatchNodes
    assert request.failback


def test_upgrade_installs_longer_and_moves_nothing_back(cluster: Cluster) -> None:
    (request,) = requests_of(cluster, filled_in(cluster, 0, MaintenanceChoices(is_upgrade=True)))
    assert isinstance(request, UpgradeNodes)
    assert (request.install_seconds, request.failback) == (INSTALLATION_SECONDS, False)


def test_settings_are_changed_before_maintenance_begins(cluster: Cluster) -> None:
    choices = MaintenanceChoices(
        transport=Transport.SMB, live_migrates_all=True, protected_tags=("production",), protected_vms=(VmId(2),)
    )
    settings, move_type, patch = requests_of(cluster, filled_in(cluster, 0, choices))
    assert settings == SetMigrationSettings(transport=Transport.SMB, move_type_threshold=0)
    assert move_type == SetMoveType(VmId(1), MoveType.LIVE)
    assert isinstance(patch, PatchNodes)
    assert patch.protected == (0, 2)


@pytest.mark.parametrize(
    ("values", "words"),
    [
        ({"start_ns": 0}, "can't start in the past. Enter a time after Sat 01:00"),
        ({"start_ns": 9 * DAY_NS}, "must start within a week"),
        ({"end_ns": 22 * HOUR_NS}, "must end after it starts"),
        ({"end_ns": 9 * DAY_NS}, "longer than a week"),
        ({"install_seconds": -60.0}, "Installing can't take -1 minutes"),
        ({"install_seconds": float("nan")}, "Installing can't take"),
        ({"restart_seconds": 0.0}, "A restart can't take 0 minutes"),
        ({"nodes": (0, 9)}, "wasn't found in this cluster"),
        ({"nodes": (0, 0)}, "NODE1 is listed twice"),
        ({"nodes_at_once": 0}, "Enter 1 to 3"),
        ({"nodes_at_once": 4}, "Enter 1 to 3"),
        ({"nodes": (0,), "stays_down": (1,)}, "NODE2 can't stay down"),
        ({"protected_vms": (9,)}, "wasn't found in this cluster"),
        ({"protected_tags": ("prod",)}, "No virtual machine has the tag 'prod'. Use Production"),
        ({"simultaneous_migrations": 0}, "can't run 0 live migrations"),
        ({"repair_speed": RepairSpeed.HIGH}, "Storage Spaces Direct"),
    ],
)
def test_mistake_gets_a_sentence(cluster: Cluster, values: dict[str, Any], words: str) -> None:
    with pytest.raises(PlanError, match=words):
        filled_in(cluster, HOUR_NS, MaintenanceChoices(**values))
