"""A command asks first if it tries again what has failed on the real cluster."""

from pathlib import Path

import pytest

from hvgui.requests.findings.damage import does_damage
from tests.harness.inventories.read_in_full import full_inventory, imported, vm_in

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(("state", "asks"), [("Paused", False), ("PausedCritical", True)])
def test_resume_asks_if_the_cause_of_the_pause_is_unknown(state: str, asks: bool, tmp_path: Path) -> None:
    inventory = full_inventory()
    vm_in(inventory, "WEB")["State"] = state
    lab = imported(inventory, tmp_path)
    lab.resume("WEB")
    assert any(map(does_damage, lab.warnings)) == asks
