"""A standalone host gets three verdicts of its own, and none on failures."""

from collections.abc import Callable
from typing import Any

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.verdicts.assessment import assess
from hvgui.requests.verdicts.vm_room import most_common_vm
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.inventories.one_host import desktop, half_read, host_record, server

Json = dict[str, Any]

HOST_ASPECTS = (Aspect.HOST_MEMORY, Aspect.HOST_DRIVES, Aspect.HOST_RESTART)


def vm_of(inventory: Json, name: str) -> Json:
    vm: Json = next(vm for vm in inventory["vms"] if vm["Name"] == name)
    return vm


def verdict(inventory: Json, aspect: Aspect) -> tuple[Statement, set[str]]:
    cluster = Cluster(host_record(inventory))
    (statement,) = assess(cluster).about(aspect)
    return statement, {cluster.vms[vm].name for vm in statement.vms}


def test_sound_host_has_three_good_verdicts_and_none_on_failures() -> None:
    assessment = assess(Cluster(host_record()))
    assert [(one.aspect, one.rating) for one in assessment.statements] == [(one, Rating.GOOD) for one in HOST_ASPECTS]
    assert assessment.node_failure is None


def test_half_read_host_has_no_good_verdict() -> None:
    assessment = assess(Cluster(host_record(half_read(server()))))
    assert [one.rating for one in assessment.statements] == [Rating.UNKNOWN] * 3


def test_rating_of_a_host_has_no_verdict_on_failures() -> None:
    cluster = Cluster(host_record())
    stopped = next(vm for vm in cluster.vms.values() if not vm.is_running)
    (target,) = HostRatings(cluster).for_start(stopped)
    assert (target.is_suitable, target.node_failure, target.uncovered) == (True, None, ())


def test_memory_of_a_desktop_is_unknown_unless_it_was_measured() -> None:
    inventory = desktop()
    assert verdict(inventory, Aspect.HOST_MEMORY)[0].rating is Rating.GOOD
    del inventory["samples"]
    assert verdict(inventory, Aspect.HOST_MEMORY)[0].rating is Rating.UNKNOWN


def test_unread_vms_leave_all_verdicts_unknown() -> None:
    inventory = server() | {"vms": [], "problems": [{"where": "MILL-HV1: VMs", "message": "It failed."}]}
    assert [one.rating for one in assess(Cluster(host_record(inventory))).statements] == [Rating.UNKNOWN] * 3


@pytest.mark.parametrize(
    ("gigabytes", "code", "names"),
    [(36, "", set()), (38, "not-all-can-start", {"TEST1", "TEST2"}), (100, "no-memory-to-start", {"TEST2"})],
)
def test_memory_verdict_counts_all_vms_that_are_off(gigabytes: int, code: str, names: set[str]) -> None:
    inventory = server()  # 40.3 GB are available, and TEST1 starts with 4.
    vm_of(inventory, "TEST2")["MemoryStartup"] = gigabytes * GIB
    statement, vms = verdict(inventory, Aspect.HOST_MEMORY)
    assert (statement.code, vms) == (code, names)


@pytest.mark.parametrize(
    ("free_gigabytes", "code", "rating"),
    [(1200, "", Rating.GOOD), (1100, "drive-can-fill", Rating.WARNING), (3, "volume-full", Rating.BAD)],
)
def test_drive_verdict_lets_all_disks_grow(free_gigabytes: int, code: str, rating: Rating) -> None:
    inventory = server()  # The disks on E: can grow by 900 GB and three times 89.
    inventory["hosts"][0]["Drives"][2]["FreeSpace"] = free_gigabytes * GIB
    statement, _ = verdict(inventory, Aspect.HOST_DRIVES)
    assert (statement.code, statement.rating) == (code, rating)


def test_drive_verdict_is_unknown_when_drives_were_not_asked_for() -> None:
    inventory = server()
    del inventory["hosts"][0]["Drives"]
    assert verdict(inventory, Aspect.HOST_DRIVES)[0].rating is Rating.UNKNOWN


def test_restart_verdict_follows_the_start_actions() -> None:
    inventory = server()
    vm_of(inventory, "TEST1")["AutomaticStartAction"] = "Start"
    assert verdict(inventory, Aspect.HOST_RESTART)[1] == {"DC1", "SQL1", "APP1", "RDS1", "FILES1", "TEST1"}
    vm_of(inventory, "SQL1")["AutomaticStartAction"] = "Nothing"
    statement, vms = verdict(inventory, Aspect.HOST_RESTART)
    assert (statement.code, vms) == ("stays-off", {"SQL1"})


@pytest.mark.parametrize(
    ("spoil", "code"),
    [
        (lambda host: vm_of(host, "SQL1").pop("AutomaticStartAction"), "not-read"),
        (lambda host: vm_of(host, "SQL1")["NetworkAdapters"][0].update(SwitchName="Gone"), "fault"),
        (lambda host: host["hosts"][0]["Services"][0].update(StartMode="Manual"), "fault"),
        (
            lambda host: vm_of(host, "TEST2").update(AutomaticStartAction="Start", MemoryStartup=100 * GIB),
            "no-memory-after-restart",
        ),
    ],
    ids=["unread action", "missing switch", "manual service", "too little memory"],
)
def test_restart_verdict_is_not_good_when_a_vm_may_stay_off(spoil: Callable[[Json], object], code: str) -> None:
    inventory = server()
    spoil(inventory)
    assert verdict(inventory, Aspect.HOST_RESTART)[0].code == code


def test_most_common_size_counts_the_vms_that_are_off() -> None:
    inventory = desktop()
    like_web = {key: value for key, value in vm_of(inventory, "WEB1").items() if key.startswith(("Memory", "Dynamic"))}
    vm_of(inventory, "TEST1").update(like_web, MemoryAssigned=0)
    for name in ("WEB1", "TEST1"):
        vm_of(inventory, name)["DynamicMemoryEnabled"] = False
    cluster = Cluster(host_record(inventory))
    assert cluster.vms[most_common_vm(cluster)].name == "WEB1"


def test_refused_start_advises_no_other_node() -> None:
    inventory = desktop()
    vm_of(inventory, "TEST1").update(MemoryStartup=24 * GIB, MemoryMaximum=24 * GIB)
    vm_of(inventory, "TEST1")["NetworkAdapters"][0]["SwitchName"] = "Gone"
    cluster = Cluster(host_record(inventory))
    stopped = next(vm for vm in cluster.vms.values() if not vm.is_running)
    remedies = {problem.code: problem.remedy for problem in StartVm(stopped.id).check(cluster)}
    assert {"memory", "no-switch"} <= remedies.keys()
    assert [remedy for remedy in remedies.values() if "node" in remedy] == []
