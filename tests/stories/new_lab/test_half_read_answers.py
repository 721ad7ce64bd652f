"""Networks, Capacity and Validate state no guess about a half-read cluster as a fact."""

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.results.capacity import CapacityQuestion
from hvgui.cluster.values.assumed_marker import MARK
from hvgui.gui.details.list_counts import counts_text
from hvgui.gui.features.capacity.options_table import _room_text
from hvgui.gui.features.capacity.page_answer import page_answer
from hvgui.gui.features.network.map_painting import network_text
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.tables.network_columns import NETWORK_TABLE
from hvgui.lab.capacity.options import option_rows
from hvgui.lab.capacity.report import capacity_report
from hvgui.requests.verdicts.node_statements import quorum_statement
from tests.harness.clusters.small_cluster import small_record
from tests.harness.inventories.barely_read import barely_read, barely_read_record

pytestmark = pytest.mark.slow


def _capacity(folder, inventory):
    """Return the report, and the option that changes nothing."""
    world = Lab(barely_read_record(folder, inventory)).world
    report = capacity_report(world.cluster, world.now_ns, CapacityQuestion())
    return report, next(iter(option_rows(world, report.question, (), lambda _: None)))


@pytest.mark.parametrize("networks", ["read", "absent", "empty", "failed"])
def test_made_up_network_is_marked(view_of, tmp_path, networks):
    inventory = barely_read()
    if networks != "read":
        del inventory["networks"], inventory["networkInterfaces"]
    if networks == "empty":
        inventory["networks"] = []
    if networks == "failed":
        inventory["problems"] = [{"where": "networks", "message": "Get-ClusterNetwork timed out."}]
    view = view_of(barely_read_record(tmp_path, inventory))
    network = view.cluster.networks[0]
    texts = [NETWORK_TABLE.column(name).cell(view, network).text for name in ("state", "role", "links")]
    texts += [counts_text(view, Ref(Kind.NETWORKS)), network_text(view, network.id)[1]]
    assert [text.endswith(MARK) for text in texts] == [networks != "read"] * len(texts)


def test_room_beside_an_unread_volume_is_an_upper_limit(tmp_path):
    inventory = barely_read()
    del inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"]
    report, option = _capacity(tmp_path, inventory)
    room = report.room
    assert option.cells[3] == f"Up to {room.vms}"
    assert _room_text(option.room).startswith(f"Up to {room.vms} (")
    lines = [line for detail in page_answer(report).details for line in detail.lines]
    assert f"Without keeping room for a failure, up to {room.in_all} would fit." in lines
    assert replace(room, vms=0).count_text == "0"


@pytest.mark.parametrize("is_read", [True, False])
def test_licenses_of_unread_processors_are_marked(tmp_path, is_read):
    inventory = barely_read()
    if not is_read:
        del inventory["hosts"][2]["Processors"]
    _, option = _capacity(tmp_path, inventory)
    assert option.cells[5] == ("60" if is_read else "60 (assumed)")


def test_load_that_was_not_measured_is_not_called_the_peak(tmp_path):
    report, _ = _capacity(tmp_path, barely_read())
    assert [resource.title for resource in report.resources if resource.kind == "cpu"] == ["Processor load"]


@pytest.mark.parametrize(
    ("node_count", "down_count", "model", "remedy"),
    [
        (1, 0, QuorumModel.NODE_MAJORITY, "Add a node."),
        (2, 0, QuorumModel.NODE_MAJORITY, "Configure a witness."),
        (2, 0, QuorumModel.NODE_AND_SHARE, "Bring the witness back."),
        (3, 1, QuorumModel.NODE_MAJORITY, "Bring the missing nodes back."),
    ],
)
def test_advice_on_votes_names_only_what_is_missing(node_count, down_count, model, remedy):
    cluster = Cluster(small_record((), node_count))
    cluster.put(replace(cluster.quorum, model=model, share_up=False))
    for node in list(cluster.nodes.values())[node_count - down_count :]:
        cluster.put(replace(node, state=NodeState.DOWN))
    assert quorum_statement(cluster).remedy == remedy
