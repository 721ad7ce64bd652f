"""Sizes that nobody has chosen grow until a new lab's VMs fit. All others stay."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.default_sizes import with_roomy_volumes, with_sizes_that_fit
from hvgui.exchange.building.lab_plan import ARTICLE, DIRECT, LARGER, VmGroup, typical_vm_mix
from hvgui.exchange.building.new_lab import plan_problems


@pytest.mark.parametrize("start", [ARTICLE, LARGER, DIRECT], ids=["test lab", "larger", "pool"])
@pytest.mark.parametrize(("nodes", "vms"), [(2, 0), (2, 1), (3, 6), (2, 90), (4, 400)])
def test_plan_fits_afterward_and_a_valid_one_stays_as_it_is(start, nodes, vms):
    plan = replace(start, nodes=nodes, machines=typical_vm_mix(vms))
    fitted = with_sizes_that_fit(plan, given=())
    assert plan_problems(fitted) == ()
    assert (fitted == plan) == (not plan_problems(plan))
    assert plan_problems(with_roomy_volumes(fitted)) == ()


@pytest.mark.parametrize("field", ["memory_bytes", "volume_bytes", "sockets"])
def test_size_that_was_given_is_still_refused(field):
    plan = replace(ARTICLE, machines=typical_vm_mix(90))
    fitted = with_sizes_that_fit(plan, given=(field,))
    assert getattr(fitted, field) == getattr(plan, field)
    assert plan_problems(fitted)


@pytest.mark.parametrize(
    "mistake",
    [{"machines": (VmGroup("toaster", 9),)}, {"profile": "1999"}, {"nodes": 0}, {"machines": typical_vm_mix(10**9)}],
)
def test_plan_with_another_mistake_stays_as_it_is(mistake):
    plan = replace(ARTICLE, **mistake)
    assert with_sizes_that_fit(plan, given=()) == plan


def test_command_needs_only_the_numbers_of_nodes_and_vms(tmp_path, capsys):
    command = ["new", str(tmp_path / "x.hvlab"), "--nodes", "3", "--vms", "6"]
    assert main([*command, "--volume-size", "500GB"]) != 0
    assert "can grow to" in capsys.readouterr().err
    assert main(command) == 0


def test_python_grows_only_the_memory_that_it_was_not_given():
    assert {node.memory_bytes for node in Lab.new(vms=1).nodes} == {256 * GIB}
    assert len(Lab.new(nodes=1, vms=120).vms) == 120
    with pytest.raises(ValueError, match="don't fit"):
        Lab.new(nodes=1, vms=120, memory="256 GB")
