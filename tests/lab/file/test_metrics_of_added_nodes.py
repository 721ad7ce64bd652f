"""Performance data when nodes are added or removed: no gaps, and no data before a node was added."""

import numpy as np
import pytest

from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.file import metric_chunks


def sample(second: int, nodes: int) -> MetricsSample:
    column = np.arange(nodes) + second / 1000.0
    return MetricsSample(
        time_ns=second * NANOSECONDS,
        node_cpu_share=column,
        node_memory_bytes=column,
        node_sent_bytes_per_second=column,
        node_received_bytes_per_second=column,
        vm_cpu_share=np.array([0.5]),
        vm_cpu_wanted_share=np.array([0.5]),
        vm_memory_bytes=np.array([1.0]),
        vm_memory_demand_bytes=np.array([1.0]),
    )


@pytest.mark.parametrize("split", [False, True])
def test_history_combines_rows_with_different_server_counts(split: bool) -> None:
    """The rows are in a single chunk, or in one chunk per server count."""
    chunks = [metric_chunks.NodeChunk()]
    for second, nodes in enumerate((2, 2, 3, 3, 2, 2), 1):
        if split and second in (3, 5):
            chunks.append(metric_chunks.NodeChunk())
        chunks[-1].add(sample(second, nodes))
    figures = metric_chunks.join_node_chunks(
        metric_chunks.unpack_node_chunk(chunk.packed(), len(chunk)) for chunk in chunks
    )
    assert figures.node_cpu_share.shape == (6, 3)
    assert np.isnan(figures.node_cpu_share[:, 2]).tolist() == [True, True, False, False, True, True]
    assert not np.isnan(figures.node_cpu_share[:, :2]).any()
    assert figures.node_cpu_share[:, 1] == pytest.approx([1.001, 1.002, 1.003, 1.004, 1.005, 1.006])
    assert not np.isnan(figures.vms_cpu_share).any()
