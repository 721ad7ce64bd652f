"""The colors, bars and marks that lists add to the figures of volumes, files and switches."""

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.tables.cells import Gauge
from hvgui.gui.tables.network_columns import SWITCH_TABLE
from hvgui.gui.tables.storage_columns import VOLUME_TABLE
from hvgui.gui.tables.stored_files import STORED_FILE_TABLE, stored_file_rows, table_for
from tests.harness.clusters.space_labs import add_foreign_files, cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2
from tests.harness.inventories.barely_read import barely_read, barely_read_record
from tests.harness.inventories.withheld_facts import with_failed_query
from tests.harness.window.mock_session import MockSession


@pytest.fixture
def view_of(qapp):
    bridges = []

    def build(record):
        bridges.append(Bridge(MockSession(record)))
        return ClusterView(bridges[-1])

    yield build
    for bridge in bridges:
        bridge.stop()


@pytest.mark.parametrize(
    ("gigabytes", "vm_count", "tint"),
    [
        pytest.param(950, 1, Rating.WARNING, id="nearly full, and outgrown"),
        pytest.param(900, 1, None, id="nearly full, with room to grow"),
        pytest.param(200, 4, None, id="outgrown, but far from full"),
    ],
)
def test_growth_is_amber_when_it_exceeds_what_a_nearly_full_volume_has_free(view_of, gigabytes, vm_count, tint):
    view = view_of(cluster_with(*(guest_of(number, gigabytes) for number in range(vm_count))).record())

    cell = VOLUME_TABLE.column("growth").cell(view, view.cluster.volumes[VOLUME1])

    assert (cell.text, cell.tint) == (f"{100 * vm_count} GB", tint)


def test_bar_of_a_vm_is_its_share_of_the_space_in_use_on_that_volume(view_of):
    cluster = cluster_with(guest_of(0, 100), guest_of(1, 300), guest_of(2, 700, VOLUME2))
    add_foreign_files(cluster, 100)
    view = view_of(cluster.record())
    model = table_for(STORED_FILE_TABLE, view, view)
    model.storage = Ref(Kind.VOLUME, VOLUME1)

    records = map(model.record, stored_file_rows(model.storage, view))
    gauges = [STORED_FILE_TABLE.column("total").cell(view, record).gauge for record in records]

    assert gauges == [Gauge(300 * GIB, 500 * GIB), Gauge(100 * GIB, 500 * GIB)]


@pytest.mark.parametrize(("unread", "is_assumed"), [("", False), ("adapters", True), ("vms", True)])
def test_count_of_connected_vms_is_assumed_when_some_were_not_read(view_of, tmp_path, unread, is_assumed):
    inventory = barely_read()
    if unread == "adapters":
        with_failed_query(inventory, 0, "Get-VMNetworkAdapter", "NetworkAdapters")
    elif unread == "vms":
        inventory["vms"] = [vm for vm in inventory["vms"] if vm["ComputerName"] != "HV3"]
        inventory["problems"].append({"where": "HV3: Get-VM", "message": "Denied."})
    view = view_of(barely_read_record(tmp_path, inventory))
    switch = next(switch for switch in view.cluster.switches.values() if switch.name == "LAN")

    text = SWITCH_TABLE.column("vms").written(view, switch)

    assert text.endswith("(assumed)") is is_assumed
