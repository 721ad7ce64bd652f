"""What was down when a cluster was read stays down in its lab, until its cause is mended or a user tries it again."""

import copy
import json
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from random import Random

import pytest
from msgspec.structs import replace

from hvgui import Lab, RefusedError
from hvgui.cluster.records.vms import ReadFault, VmState
from hvgui.cluster.results.verdict import VerdictValue
from hvgui.cluster.values.units import GIB, MIB
from hvgui.lab.health.changes_since_reading import compare_readings
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.requests.checks.read_faults import FAILED_WHEN_READ
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.verdicts.failures import FailureVerdicts
from tests.harness.inventories.read_in_full import Json, disk_entry, full_inventory, imported, vm_in

pytestmark = pytest.mark.slow

SECOND_VOLUME = r"C:\ClusterStorage\Volume2"
Ailment = Callable[[Json], None]


def two_volumes() -> Json:
    """Return the sound cluster with WEB alone on a second volume, and with a second network."""
    inventory = full_inventory()
    volume = copy.deepcopy(inventory["sharedVolumes"][0]) | {"Name": "Cluster Disk 2"}
    volume["SharedVolumeInfo"][0]["FriendlyVolumeName"] = SECOND_VOLUME
    inventory["sharedVolumes"].append(volume)
    vm_in(inventory, "WEB")["HardDrives"] = [disk_entry(rf"{SECOND_VOLUME}\WEB\WEB.vhdx")]
    vm_in(inventory, "BIG").update(MemoryStartup=16 * GIB, MemoryAssigned=16 * GIB, MemoryDemand=4 * GIB)
    inventory["networks"].append({"Name": "Net1", "Role": 1, "Address": "10.0.1.0", "State": "Up"})
    for row, interface in enumerate(list(inventory["networkInterfaces"]), start=1):
        second = {"Network": "Net1", "Adapter": "NIC2", "Address": f"10.0.1.{row}"}
        inventory["networkInterfaces"].append(interface | second)
    return inventory


def paused(inventory: Json) -> None:
    vm_in(inventory, "WEB")["State"] = "PausedCritical"


def critical(inventory: Json) -> None:
    vm_in(inventory, "WEB")["State"] = "RunningCritical"


def failed(inventory: Json) -> None:
    vm_in(inventory, "WEB").update(State="Off", MemoryAssigned=0)
    inventory["groups"][1]["State"] = "Failed"


def full(inventory: Json) -> None:
    inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"]["FreeSpace"] = 90 * MIB


def offline(inventory: Json) -> None:
    inventory["sharedVolumes"][1]["State"] = "Failed"


def starving(inventory: Json) -> None:
    vm_in(inventory, "DYN").update(MemoryStatus="Warning", MemoryDemand=5 * GIB)


def cut(inventory: Json) -> None:
    inventory["networkInterfaces"][-1]["State"] = "Failed"


def of_2012_r2(inventory: Json) -> None:
    inventory["cluster"]["ClusterFunctionalLevel"] = 8
    for host in inventory["hosts"]:
        host["OperatingSystem"] = {"Version": "6.3.9600", "Caption": "Microsoft Windows Server 2012 R2 Datacenter"}
    for vm in inventory["vms"]:
        vm["Version"] = "5.0"


def sick(folder: Path, *ailments: Ailment | None) -> Lab:
    inventory = two_volumes()
    for ailment in filter(None, ailments):
        ailment(inventory)
    return imported(inventory, folder)


def codes(lab: Lab) -> list[str]:
    return [problem.code for problem in lab.warnings]


def symptoms(lab: Lab) -> tuple[object, ...]:
    links = [link.up for link in lab.world.cluster.links.values()]
    return lab.vms["WEB"].state.is_down, lab.volumes["Volume2"].state, links, lab.vms["DYN"].assigned_bytes < 5 * GIB


def do_something_unrelated(lab: Lab, dice: Random) -> None:
    node = dice.choice(("OAK", "ELM", "YEW"))
    web = lab.world.cluster.vms[lab.vms["WEB"].id]
    requests: tuple[Callable[[], object], ...] = (
        lambda: lab.live_migrate(dice.choice(("BIG", "DYN", "IDLE")), to=node),
        lambda: lab.start("IDLE"),
        lambda: lab.shut_down("IDLE"),
        lambda: lab.ask("reset", vm="DYN"),
        lambda: lab.drain(node),
        lambda: lab.resume_node(node),
        lambda: lab.crash(node) if all(other.is_up for other in lab.nodes) else None,
        lambda: lab.power_on(node),
        lambda: lab.ask("shut-down-node", node=node),
        lambda: lab.ask(SetFailoverPolicy(web.id, replace(web.failover, period_hours=3.0))),
    )
    with suppress(RefusedError):
        dice.choice(requests)()


@pytest.mark.parametrize("seed", range(18))
def test_an_hour_of_unrelated_requests_mends_nothing(seed: int, tmp_path: Path) -> None:
    dice = Random(seed)
    state = (paused, critical, failed)[seed % 3]
    cause = (None, full, offline)[seed // 3 % 3]
    lab = sick(tmp_path, state, cause, starving, cut, of_2012_r2 if seed >= 9 else None)
    before = symptoms(lab)
    assert (before[0], before[3]) == (True, True)
    for step in range(13):
        do_something_unrelated(lab, dice)
        lab.run(minutes=5)
        if step == 6:
            lab.save(tmp_path / "sick.hvlab")
            lab = Lab.open(tmp_path / "sick.hvlab")
        assert symptoms(lab) == before
    keys = {finding.key for finding in lab.health().findings}
    assert not keys.isdisjoint(("vms-unavailable", "volume-full:volume2"))
    assert "vm-short-of-memory" in keys


@pytest.mark.parametrize("cause", [None, full, offline])
@pytest.mark.parametrize("state", [paused, critical, failed])
def test_health_has_every_finding_after_an_hour(state: Ailment, cause: Ailment | None, tmp_path: Path) -> None:
    lab = sick(tmp_path, state, cause, starving, cut)
    lab.live_migrate("BIG", to="YEW")
    lab.run(minutes=65)
    assert list(lab.health().only_in_lab) == []


def test_vm_on_a_full_volume_runs_once_it_is_extended(tmp_path: Path) -> None:
    lab = sick(tmp_path, paused, full)
    with pytest.raises(RefusedError, match="Volume2 has no room"):
        lab.resume("WEB")
    turned_off = lab.fork()
    turned_off.turn_off("WEB")
    with pytest.raises(RefusedError, match="Volume2 has less than"):
        turned_off.start("WEB")
    lab.extend_volume("Volume2", "21000 GB")
    lab.run_until_idle()
    lab.resume("WEB")
    assert (lab.vms["WEB"].is_running, codes(lab)) == (True, [])


@pytest.mark.parametrize(
    ("state", "requests"),
    [(paused, ["resume"]), (paused, ["turn-off", "start"]), (critical, ["start"]), (failed, ["start"])],
)
def test_unknown_cause_is_said_and_trying_again_warns(state: Ailment, requests: list[str], tmp_path: Path) -> None:
    lab = sick(tmp_path, state)
    finding = next(finding for finding in lab.health().findings if finding.key == "vms-unavailable")
    assert finding.consequence.endswith("when the cluster was read, and the cause isn't known.")
    for request in requests:
        lab.ask(request, vm="WEB")
    assert FAILED_WHEN_READ in codes(lab)
    lab.run_until_idle()
    assert (lab.vms["WEB"].is_running, lab.vms["WEB"].read_fault) == (True, None)


@pytest.mark.parametrize("states", [(paused,), (critical,), (failed, critical)])
def test_critical_state_without_a_cause_promises_no_failover(states: tuple[Ailment, ...], tmp_path: Path) -> None:
    verdicts = FailureVerdicts(sick(tmp_path, *states).world.cluster).of_each_node
    assert {verdict.value for verdict in verdicts} == {VerdictValue.UNKNOWN}


def test_volume_and_link_warn_that_they_failed_and_their_vm_comes_back(tmp_path: Path) -> None:
    lab = sick(tmp_path, paused, offline, cut)
    lab.restore_link("YEW", "Net1")
    assert codes(lab) == [FAILED_WHEN_READ]
    lab.ask("bring-volume-online", volume="Volume2")
    assert codes(lab) == [FAILED_WHEN_READ]
    lab.run(minutes=3)
    assert lab.vms["WEB"].is_running


def test_starving_guest_is_a_warning_until_it_starts_with_enough(tmp_path: Path) -> None:
    lab = sick(tmp_path, starving)

    def severities() -> list[str]:
        return [finding.severity for finding in lab.health().findings if finding.key == "vm-short-of-memory"]

    assert severities() == ["warning"]
    lab.ask("restart-with-memory", vm="DYN", memory={"startup": "6 GB"})
    lab.run_until_idle()
    assert severities() == []


def test_vm_that_a_poll_finds_paused_stays_so_in_forecasts(tmp_path: Path) -> None:
    record = sick(tmp_path).world.cluster.record()
    vms = tuple(replace(vm, state=VmState.PAUSED_CRITICAL) if vm.name == "WEB" else vm for vm in record.vms)
    world = world_of_moment(replace(record, vms=vms), 0)
    web = next(vm for vm in world.cluster.vms.values() if vm.name == "WEB")
    assert (web.read_fault, web.waits_to_be_resumed) == (ReadFault.CRITICAL, True)


@pytest.mark.parametrize("is_read", [True, False])
def test_finding_is_only_gone_in_a_later_reading_that_could_have_seen_it(is_read: bool, tmp_path: Path) -> None:
    lab = sick(tmp_path, starving)
    later = two_volumes() | {"collected": "2026-12-09T09:00:00Z"}
    if not is_read:
        later["vms"] = [vm for vm in later["vms"] if vm["Name"] != "DYN"]
    (tmp_path / "later.json").write_text(json.dumps(later), encoding="utf-8")
    lab.add_readings([tmp_path / "later.json"])
    since = compare_readings(lab.world.cluster.readings, None, ()).since
    assert since is not None
    assert ("gone" in since.lines[0].text) == is_read
