"""Two clusters of one name never share a recording, and one cluster keeps its own while it changes."""

from contextlib import closing

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.exchange.recording.identity import ClusterIdentity
from hvgui.exchange.recording.live_readings import FullReading
from hvgui.exchange.recording.recording import Recording
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.practice import SimulatedCluster
from tests.harness.real_cluster.recorded_clusters import cluster_record
from tests.harness.real_cluster.stepped_source import SteppedSource


def source_in(domain):
    return SteppedSource(SimulatedCluster(replace(cluster_record(), domain=domain)))


def followed(source, place):
    session = FollowedSession(source, place)
    session.work()
    return closing(session)


def identity(guid="1", domain="a.example", node="N1", vm="a"):
    inventory = {"cluster": {"Id": guid, "Domain": domain}, "nodes": [{"Name": node}], "vms": [{"Id": vm}]}
    return ClusterIdentity.of(FullReading(0, msgspec.json.encode(inventory)))


@pytest.mark.parametrize(
    ("changes", "difference"),
    [
        ({"guid": "2"}, "with the ID 2"),
        ({"domain": "b.example", "node": "N2"}, ""),
        ({"guid": None, "domain": "b.example"}, "in b.example"),
        ({"guid": None, "domain": None}, ""),
        ({"guid": None, "domain": "A.EXAMPLE", "node": "N2"}, ""),
        ({"guid": None, "node": "N2", "vm": "b"}, "with other nodes and VMs"),
    ],
)
def test_what_makes_another_cluster(changes, difference):
    assert identity(**changes).difference_from(identity()) == difference


@pytest.mark.slow
def test_each_finds_its_own_file_and_a_named_file_is_refused(tmp_path):
    usual = tmp_path / "CLUSTER1.hvrec"

    def place(_origin):
        return usual

    for _ in range(2):
        with followed(source_in("a.example"), place) as first, followed(source_in("b.example"), place) as second:
            assert (first.following.recording, second.following.recording.name) == (usual, "CLUSTER1 (2).hvrec")
    with followed(source_in("b.example"), usual) as refused:
        assert "another cluster of that name, in a.example. Use another file." in str(refused.connected.exception(0))
    usual.unlink()
    with followed(source_in("b.example"), place) as second:
        assert second.following.recording.name == "CLUSTER1 (2).hvrec"


@pytest.mark.slow
def test_recording_stops_when_the_name_leads_to_another_cluster(tmp_path):
    source = source_in("a.example")
    with followed(source, tmp_path / "a.hvrec") as session:
        source.simulated = source_in("b.example").simulated
        source.read_fully()
        source.read()
        session.work()
        assert "now leads to another cluster, in b.example" in session.following.why_not_recording
    with Recording.open(session.path) as recording:
        assert recording.first_ms == recording.end_ms
