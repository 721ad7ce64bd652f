"""Calibration and past patch nights take the same live migrations from the event logs."""

from datetime import timedelta
from pathlib import Path

from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.history.maintenance_events import MaintenanceEvents
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes
from tests.harness.inventories.measured_inventories import READ_AT, imported, inventory, migration, vm


def test_both_leave_out_migrations_that_a_wrong_clock_has_logged(tmp_path: Path) -> None:
    days_and_seconds = ((-3, 20.0), (-4, 0.1), (-5, 7 * 3600.0), (30, 20.0))
    pairs = (migration(0, READ_AT + timedelta(days=days), seconds) for days, seconds in days_and_seconds)
    content = inventory(vm(0), migrationEvents=[event for pair in pairs for event in pair])
    root = PsObject(content, "inventory.json", Findings())
    of_nights = MaintenanceEvents(root, InventoryNodes(root, [], Findings()), READ_AT).migrations
    calibrated_on = imported(content, tmp_path).record.past_migrations.migrations
    assert [move.end - move.start for move in of_nights] == [past.seconds for past in calibrated_on] == [20.0]
