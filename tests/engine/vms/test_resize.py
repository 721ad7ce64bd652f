"""A resize takes the time of its restart, and its turn among the others."""

from __future__ import annotations

import pytest

from hvgui import Lab, RefusedError, WrongRequestError
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB
from hvgui.requests.vms.resize import ResizeVm
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm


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


def test_only_hvgui_itself_can_skip_the_restart(lab: Lab) -> None:
    lab.ask(ResizeVm(lab.vms["SQL"].id, 8 * GIB, 2, skips_restart=True))

    assert (lab.vms["SQL"].state, size_of(lab, "SQL"), lab.vms["SQL"].task) == (VmState.RUNNING, (8, 2), None)
    with pytest.raises(WrongRequestError):
        lab.ask("resize-vm", vm="WEB", vcpus=2, skips_restart=True)
