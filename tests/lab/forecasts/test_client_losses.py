"""A forecast counts the connections and streams that clients lose, or has None for them."""

from pathlib import Path

import pytest

from hvgui import Lab
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm
from tests.harness.inventories.read_in_full import full_inventory, imported

FILES, WEB, ELSEWHERE = 7, 20, 300
"""The connections of the three VMs. Only FILES has a video stream, and only ELSEWHERE is on B."""


@pytest.fixture(scope="module")
def lab() -> Lab:
    files = static_vm("FILES", "A", 2, f"connections = {FILES}\nvideo = true")
    web = static_vm("WEB", "A", 2, f"connections = {WEB}")
    other = static_vm("ELSEWHERE", "B", 2, f"connections = {ELSEWHERE}")
    return lab_of(nodes_of("ABC") + files + web + other)


def losses(lab: Lab, request: str, **keys: object) -> tuple[int | None, int | None]:
    forecast = lab.forecast(request, **keys)
    assert forecast.result == "succeeded"
    return forecast.connections_lost, forecast.streams_stalled


@pytest.mark.parametrize("name", ["turn-off", "shut-down", "save", "pause", "reset", "restart"])
def test_stop_that_was_asked_for_costs_the_clients_of_its_vm(lab: Lab, name: str) -> None:
    assert losses(lab, name, vm="FILES") == (FILES, 1)


def test_changes_of_a_vm_only_cost_clients_if_they_interrupt_it(lab: Lab) -> None:
    assert losses(lab, "resize-vm", vm="WEB", vcpus=2) == (WEB, 0)
    assert losses(lab, "set-adapter", vm="WEB", adapter=0, vlan=7) == (WEB, 0)
    assert losses(lab, "set-notes", vm="FILES", notes="Ours") == (0, 0)
    assert losses(lab, "live-migrate", vm="FILES", to="B") == (0, 0)


def test_requests_on_the_cluster_count_every_vm(lab: Lab) -> None:
    assert losses(lab, "fail-san", san=lab.sans[0].name) == (FILES + WEB + ELSEWHERE, 1)
    assert losses(lab, "shut-down-cluster") == (FILES + WEB + ELSEWHERE, 1)
    assert losses(lab, "drain-node", node="A") == (0, 0)


def test_link_that_is_too_slow_stalls_the_video(lab: Lab) -> None:
    assert losses(lab, "set-link-speed", node="A", network=lab.networks[0].name, speed="1 Mbit/s") == (0, 1)


@pytest.mark.slow
def test_cut_link_costs_the_connections_of_its_node() -> None:
    lab = Lab.sample("small-business-2")
    on_node = sum(vm.clients.connections for vm in lab.vms if vm.is_running and vm.owner == lab.nodes["HV01"].id)

    assert losses(lab, "cut-link", node="HV01", network="Client") == (on_node, 1)


def test_what_nobody_has_counted_is_none(lab: Lab, tmp_path: Path) -> None:
    assert losses(lab, "crash-node", node="A") == (None, None)
    assert losses(imported(full_inventory(), tmp_path), "turn-off", vm="WEB") == (None, 0)
