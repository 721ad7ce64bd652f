"""If a volume is taken away, the VMs that the answer has named are those that are affected."""

import re
from functools import cache

import pytest

from hvgui import Lab, RefusedError
from hvgui.cluster.records.vms import VmState
from tests.harness.clusters.spread_files import VOLUMES, do, randomly_spread
from tests.harness.long_form import short_or_long

_SLOW_SEEDS = [pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, short_or_long(4, 60))]
pytestmark = pytest.mark.parametrize("seed", [0, *_SLOW_SEEDS])
_lab = cache(randomly_spread)


def _named(lab: Lab, request: str, **keys: object) -> set[str]:
    try:
        found = lab.forecast(request, **keys).problems
    except RefusedError as error:
        found = error.problems
    text = " ".join(problem.message for problem in found if problem.code != "folder-left")
    assert " more" not in text, "The answer has left out names."
    return set(re.findall(r"\bVM\d\b", text))


def _is_refused(lab: Lab, request: str, **keys: object) -> bool:
    try:
        lab.fork().ask(request, **keys)
    except RefusedError:
        return True
    return False


def _unable(lab: Lab) -> set[str]:
    """Return the VMs that don't run, or that wouldn't come back after their node has failed."""
    after = lab.fork()
    after.ask("crash-node", node="N1")
    after.run(minutes=15)
    return {vm.name for vm in after.vms if not vm.is_running}


def test_failure_names_the_vms_that_stop_or_cannot_move_or_fail_over(seed: int) -> None:
    for volume in VOLUMES:
        lab = _lab(seed).fork()
        cluster = lab.world.cluster
        lun = cluster.luns[lab.volumes[volume].lun].name
        named = _named(lab, "fail-lun", lun=lun)
        lab.ask("fail-lun", lun=lun)
        lab.run(seconds=5)
        assert named == {vm.name for vm in lab.vms if _is_refused(lab, "live-migrate", vm=vm.name, to="N2")}, volume
        assert named == _unable(lab), volume


def test_maintenance_names_the_vms_that_are_saved_and_cannot_start(seed: int) -> None:
    request_name = ("turn-on-maintenance", "take-volume-offline")[seed % 2]
    for volume in VOLUMES:
        lab = _lab(seed).fork()
        named = _named(lab, request_name, volume=volume)
        do(lab, request_name, volume=volume)
        assert named == {vm.name for vm in lab.vms if vm.state is VmState.SAVED}, volume
        assert all(_is_refused(lab, "start", vm=name) for name in named), volume
        assert not any(_is_refused(lab, "reset", vm=vm.name) for vm in lab.vms if vm.name not in named), volume


def test_volume_is_only_removed_if_no_vm_would_be_affected(seed: int) -> None:
    for volume in VOLUMES:
        lab = _lab(seed).fork()
        affected = _named(lab, "take-volume-offline", volume=volume)
        assert _named(lab, "remove-csv", volume=volume) == affected, volume
        assert _is_refused(lab, "remove-csv", volume=volume) == bool(affected), volume
