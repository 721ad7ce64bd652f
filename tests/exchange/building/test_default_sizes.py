"""Sizes that nobody has chosen grow until a new lab's VMs fit. All others stay."""

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.default_sizes import with_roomy_volumes, with_sizes_that_fit
from hvgui.exchange.building.lab_plan import ARTICLE, DIRECT, LARGER, VmGroup, typical_vm_mix
from hvgui.exchange.building.new_lab import can_disks_outgrow_volumes, plan_problems
from hvgui.lab.health.planned_lab import preview_lab


@pytest.mark.parametrize("start", [ARTICLE, LARGER, DIRECT], ids=["test lab", "larger", "pool"])
@pytest.mark.parametrize(("nodes", "vms"), [(2, 0), (2, 1), (3, 6), (2, 90), (4, 400)])
def test_plan_fits_afterward_and_a_valid_one_stays_as_it_is(start, nodes, vms):
    plan = replace(start, nodes=nodes, machines=typical_vm_mix(vms))
    fitted = with_sizes_that_fit(plan, given=())
    assert plan_problems(fitted) == ()
    assert (fitted == plan) == (not plan_problems(plan) and not can_disks_outgrow_volumes(plan))
    assert not can_disks_outgrow_volumes(fitted)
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
    assert main([*command, "--volume-size", "50GB"]) != 0
    assert "The files on a volume need" in capsys.readouterr().err
    assert main(command) == 0
    assert "Warning" not in capsys.readouterr().out


@pytest.mark.slow
def test_disks_that_can_outgrow_a_given_volume_are_only_warned_of(tmp_path, capsys):
    assert main(["new", str(tmp_path / "x.hvlab"), "--vm", "web server=4", "--volume-size", "300GiB"]) == 0
    assert "Warning: The disks on Volume1 can grow by" in capsys.readouterr().out
    plan = replace(LARGER, volumes=1, machines=(VmGroup("web server", 8),), volume_bytes=600 * GIB)
    preview = preview_lab(plan)
    assert not preview.refusal
    assert preview.answer.rating is Rating.WARNING
    assert preview.answer.sentence.startswith("The disks on Volume1 can grow by another")
    # Eight disks of 80 GB fit.
    assert preview_lab(replace(plan, volume_bytes=1024 * GIB)).answer.rating is Rating.GOOD


def test_python_grows_only_the_memory_that_it_was_not_given():
    assert {node.memory_bytes for node in Lab.new(vms=1).nodes} == {256 * GIB}
    assert len(Lab.new(nodes=1, vms=120).vms) == 120
    with pytest.raises(ValueError, match="don't fit"):
        Lab.new(nodes=1, vms=120, memory="256 GB")


@pytest.mark.slow
def test_volume_grows_only_up_to_the_largest_size_that_can_be_entered():
    plan = replace(LARGER, nodes=64, volumes=1, volume_bytes=500 * GIB, machines=typical_vm_mix(8000))
    fitted = with_sizes_that_fit(plan, given=())
    assert fitted.volume_bytes == 1024**5
    assert plan_problems(fitted) == ()
