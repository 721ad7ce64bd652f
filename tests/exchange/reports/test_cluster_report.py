"""The cluster report lists problems first and escapes names."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.building.samples import sample
from hvgui.exchange.reports.cluster_report import attention_items, cluster_html


def _office() -> Cluster:
    return Cluster(sample("small-business"))


def test_healthy_cluster_needs_no_attention() -> None:
    cluster = _office()
    assert attention_items(cluster) == ()
    assert "Nothing needs attention" in "".join(cluster_html(cluster, 0))


def test_problems_are_listed_first() -> None:
    cluster = _office()
    node, vm = cluster.nodes[NodeId(0)], cluster.vms[VmId(0)]
    volume = next(iter(cluster.volumes.values()))
    cluster.put(replace(node, state=NodeState.DOWN))
    cluster.put(replace(vm, state=VmState.CRITICAL))
    cluster.put(replace(volume, used_bytes=volume.size_bytes))
    told = attention_items(cluster)
    assert told[:2] == (f"{node.name} is down.", f"{vm.name} is unavailable.")
    assert f"{volume.name} is full: 0 B free." in told
    page = "".join(cluster_html(cluster, 0))
    assert page.index(told[0]) < page.index("<h2>")


def test_names_and_messages_are_escaped() -> None:
    cluster = _office()
    cluster.put(replace(cluster.vms[VmId(0)], name="<b>one</b>", tags=("a&b",)))
    event = Event(1, 0, Level.ERROR, "vm-lost", "<script>alert(1)</script> was lost", vm=VmId(0))
    page = "".join(cluster_html(cluster, 0, [event], [("<i>x</i>", "Start", "Failed <now>")]))
    for raw in ("<b>one", "a&b", "<script>alert", "<i>x", "<now>"):
        assert raw not in page
    assert "&lt;script&gt;alert(1)&lt;/script&gt; was lost" in page
