"""A resize takes the time of its restart, and its turn among the others."""

import pytest
from msgspec.structs import replace

from hvgui import Lab, RefusedError, WrongRequestError
from hvgui.cluster.records.nodes import Processor
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB, MIB
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.restart_steps import after_shutdown
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm
from tests.harness.clusters.changed_clusters import NODE1, change, cluster_of, vm_on

FOUR_LOGICAL = Processor(sockets=1, cores_per_socket=4, threads_per_core=1)


@pytest.fixture
def lab() -> Lab:
    return lab_of(nodes_of("AB") + static_vm("SQL", "A", 16, "vcpus = 4") + static_vm("WEB", "A", 4, "vcpus = 4"))


def size_of(lab: Lab, name: str) -> tuple[int, int]:
    return lab.vms[name].assigned_bytes // GIB, lab.vms[name].vcpus


def test_resize_takes_as_long_as_a_restart(lab: Lab) -> None:
    restarted = lab.fork()
    restarted.ask("restart", vm="SQL")
    restarted.run_until_idle()

    lab.ask("resize-vm", vm="SQL", memory="8 GB", vcpus=2)
    assert (lab.vms["SQL"].state, size_of(lab, "SQL")) == (VmState.STOPPING, (16, 4))
    lab.run_until_idle()

    assert (lab.vms["SQL"].state, size_of(lab, "SQL")) == (VmState.RUNNING, (8, 2))
    assert lab.now_seconds == pytest.approx(restarted.now_seconds)


def test_resize_waits_for_its_turn_and_can_be_canceled_until_then(lab: Lab) -> None:
    lab.ask("resize-vm", vm="SQL", vcpus=2)
    lab.ask("resize-vm", vm="WEB", vcpus=2)
    assert lab.vms["WEB"].is_running
    canceled = lab.fork()
    canceled.ask("cancel-restart", vm="WEB")

    lab.run_until_idle()
    canceled.run_until_idle()

    assert (size_of(lab, "WEB"), size_of(canceled, "WEB")) == ((4, 2), (4, 4))


def test_vm_is_not_shut_down_if_its_startup_memory_does_not_fit() -> None:
    """DYN has given up most of its 40 GB, and BIG has taken them."""
    memory = 'memory = { dynamic = true, startup = "40 GB", minimum = "2 GB", maximum = "40 GB" }'
    dynamic = f'[[vm]]\nname = "DYN"\nnode = "A"\nvcpus = 4\n{memory}\nload = {{ memory = 0.1 }}\n'
    lab = lab_of(nodes_of("AB") + dynamic + static_vm("BIG", "B", 40))
    lab.run(minutes=30)
    lab.live_migrate("BIG", "A")
    lab.run_until_idle()

    with pytest.raises(RefusedError, match="memory"):
        lab.ask("resize-vm", vm="DYN", vcpus=2)
    assert not ResizeVm(lab.vms["DYN"].id, vcpus=2, skips_restart=True).refusals(lab.world.cluster)


def test_only_hvgui_itself_can_skip_the_restart(lab: Lab) -> None:
    lab.ask(ResizeVm(lab.vms["SQL"].id, 8 * GIB, 2, skips_restart=True))

    assert (lab.vms["SQL"].state, size_of(lab, "SQL"), lab.vms["SQL"].task) == (VmState.RUNNING, (8, 2), None)
    with pytest.raises(WrongRequestError):
        lab.ask("resize-vm", vm="WEB", vcpus=2, skips_restart=True)


def test_size_that_is_not_given_stays_and_memory_is_rounded_up(lab: Lab) -> None:
    lab.ask("resize-vm", vm="SQL", vcpus=2)
    lab.ask(ResizeVm(lab.vms["WEB"].id, 2 * GIB - MIB))
    lab.run_until_idle()

    assert size_of(lab, "SQL") == (16, 2)
    assert (lab.vms["WEB"].assigned_bytes, lab.vms["WEB"].vcpus) == (2 * GIB, 4)


def test_resize_ends_as_a_success(lab: Lab) -> None:
    assert lab.forecast("resize-vm", vm="WEB", vcpus=2).result == "succeeded"


@pytest.mark.parametrize("skips_restart", [False, True])
def test_vm_can_grow_by_all_that_is_free_and_no_more(lab: Lab, skips_restart: bool) -> None:
    cluster, sql = lab.world.cluster, lab.vms["SQL"]
    most_bytes = sql.assigned_bytes + cluster.free_bytes_on(sql.owner)

    def refusals(size_bytes: int) -> list[str]:
        return [problem.code for problem in ResizeVm(sql.id, size_bytes, 0, skips_restart).refusals(cluster)]

    assert (refusals(most_bytes), refusals(most_bytes + 2 * MIB)) == ([], ["memory"])


@pytest.mark.parametrize("skips_restart", [False, True])
def test_only_a_skipped_restart_is_warned_of(lab: Lab, skips_restart: bool) -> None:
    problems = ResizeVm(lab.vms["SQL"].id, 0, 2, skips_restart).check(lab.world.cluster)

    assert ("restart" in [problem.code for problem in problems]) is skips_restart


def test_vm_that_is_off_and_size_that_no_vm_can_have_are_refused(lab: Lab) -> None:
    lab.ask("turn-off", vm="WEB")

    with pytest.raises(RefusedError, match="with another size because it is off"):
        lab.ask("resize-vm", vm="WEB", vcpus=2)
    assert ResizeVm(lab.vms["SQL"].id, MIB).refusals(lab.world.cluster)


def test_vm_is_not_shut_down_if_its_room_was_taken_while_it_waited() -> None:
    vms = static_vm("SQL", "A", 2, "vcpus = 4") + static_vm("WEB", "A", 4) + static_vm("BIG", "A", 30, 'state = "off"')
    lab = lab_of(nodes_of("A") + vms)
    lab.ask("resize-vm", vm="SQL", vcpus=2)
    lab.ask("resize-vm", vm="WEB", memory="40 GB")
    lab.ask("start", vm="BIG")

    lab.run_until_idle()

    assert (lab.vms["WEB"].state, lab.vms["WEB"].assigned_bytes) == (VmState.RUNNING, 4 * GIB)


def test_resize_of_the_only_domain_controller_stops_the_last_partner() -> None:
    lab = lab_of(nodes_of("AB") + static_vm("DC01", "A", 2, "domain_controller = true") + static_vm("WEB", "B", 2))

    assert lab.forecast("resize-vm", vm="DC01", memory="4 GB").harm.stops_last_partner


def test_start_is_checked_with_the_memory_and_the_file_that_the_shutdown_frees(lab: Lab) -> None:
    cluster, sql = lab.world.cluster, lab.vms["SQL"]
    (volume,) = cluster.volumes.values()

    after = after_shutdown(cluster, sql.id)

    assert after.free_bytes_on(sql.owner) - cluster.free_bytes_on(sql.owner) == 16 * GIB
    assert volume.used_bytes - after.volumes[volume.id].used_bytes == 16 * GIB
    assert cluster.vms[sql.id].is_running


def test_only_the_sizes_that_are_given_count_as_entered() -> None:
    assert (ResizeVm(0, GIB).entered, ResizeVm(0, vcpus=2).entered) == (("memory.startup",), ("vcpus",))


def refusals_at_once(cluster, memory_bytes: int = 0, vcpus: int = 0) -> list[str]:
    return [problem.code for problem in ResizeVm(0, memory_bytes, vcpus, skips_restart=True).refusals(cluster)]


def test_processors_of_the_other_guests_count_against_the_limit_of_the_node() -> None:
    """Windows Server 2008 R2 runs 8 virtual processors on each logical one."""
    others = (vm_on(0, number, 1, vcpus=1) for number in range(1, 30))
    cluster = cluster_of(vm_on(0, 0, 1), *others, release="2008 R2")
    change(cluster, cluster.nodes[NODE1], processor=FOUR_LOGICAL)

    assert (refusals_at_once(cluster, vcpus=3), refusals_at_once(cluster, vcpus=4)) == ([], ["too-many-vcpus"])


def test_further_processors_need_room_for_their_reserve() -> None:
    reserving = replace(vm_on(0).scheduling, reserve_percent=100)
    cluster = cluster_of(vm_on(0, 0, vcpus=1, scheduling=reserving), vm_on(0, 1, scheduling=reserving))
    change(cluster, cluster.nodes[NODE1], processor=FOUR_LOGICAL)

    assert not refusals_at_once(cluster, vcpus=2)
    assert refusals_at_once(cluster, vcpus=3)


def test_only_the_growth_of_the_memory_file_needs_space() -> None:
    cluster = cluster_of(vm_on(0, 0, 8))
    (volume,) = cluster.volumes.values()
    change(cluster, volume, used_bytes=volume.size_bytes - 4 * GIB)

    assert (refusals_at_once(cluster, 10 * GIB), refusals_at_once(cluster, 16 * GIB)) == ([], ["no-room"])
