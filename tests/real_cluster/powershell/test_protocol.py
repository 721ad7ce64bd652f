"""Bad lines are skipped with a reason, and counters become rates whatever they do."""

import io
from math import isnan

import pytest

from hvgui.real_cluster.powershell.known_names import disk_family
from hvgui.real_cluster.powershell.node_counters import NodeCounters
from hvgui.real_cluster.powershell.protocol import (
    MAX_LINE_BYTES,
    Answer,
    BadLine,
    DiskCountersRow,
    Rows,
    decoded,
    lines_of,
)

PATH = "C:\\ClusterStorage\\Volume1\\Büro (alt)\\a.vhdx"
INSTANCE = "C:-ClusterStorage-Volume1-Büro [alt]-a.vhdx"


def test_lines_after_a_bad_one_are_still_read() -> None:
    lines = (
        b'{"ask":1,"rows":{"Nodes":[{"Name":"' + b"x" * MAX_LINE_BYTES + b'"}]}}\r\n',
        b"\r\n",
        b"WARNUNG: \x84\r\n",
        b'{"ask":2,"rows":{"Nodes":7}}\n',
        b'{"ask":3,"rows":{"Nodes":[{"Name":"\\u6771\\ud83d\\ude00"}]}}\r\n',
        b'{"ask":4,"rows":{"No',
    )
    too_long, warning, mistyped, answer, cut = map(decoded, lines_of(io.BytesIO(b"".join(lines))))
    assert too_long == BadLine("is longer than 16 MB", 1)
    assert warning == BadLine("isn't valid JSON", None)
    assert isinstance(mistyped, BadLine)
    assert (mistyped.ask, "$.rows.Nodes" in mistyped.fault) == (2, True)
    assert isinstance(answer, Answer)
    assert [node.name for node in answer.rows.nodes or ()] == ["東😀"]
    assert cut == BadLine("is cut off", 4)


def traffic(*counts: tuple[str, int, int, int]) -> tuple[float, float]:
    """Return the rates of the disk after counts of its instance's bytes and operations, each with its second."""
    counters = NodeCounters()
    for name, read_bytes, reads, second in counts:
        counters.on_loads(Rows(disks=(DiskCountersRow(name, read_bytes, 0, reads, 0, 100 * second, 100),)))
    return counters.traffic_of([disk_family(PATH)])


def test_operations_wrap_at_32_bits() -> None:
    assert traffic((INSTANCE, 1_000, 2**32 - 30, 0), (INSTANCE, 6_000, 20, 10)) == (500, 5)


def test_checkpoint_file_counts_for_its_disk() -> None:
    name = INSTANCE.replace(".vhdx", "_0A1B2C3D-1111-2222-3333-444455556666.avhdx")
    assert traffic((name, 0, 0, 0), (name, 70, 20, 10)) == (7, 2)


@pytest.mark.parametrize(
    "second",
    [
        pytest.param((INSTANCE, 10, 1_000, 110), id="bytes begin again"),
        pytest.param((INSTANCE, 9_000, 5, 110), id="operations begin again"),
        pytest.param((INSTANCE, 9_000, 900, 100), id="no time has passed"),
        pytest.param((INSTANCE, 9_000, 900, 3), id="the node has restarted"),
        pytest.param((INSTANCE, 9_000, 900, 4_000), id="this computer has slept"),
        pytest.param(("C:-other.vhdx", 9_000, 900, 110), id="the disk is gone"),
    ],
)
def test_rate_is_unknown_when_counters_do_not_continue(second: tuple[str, int, int, int]) -> None:
    assert all(map(isnan, traffic((INSTANCE, 1_000, 800, 100), second)))
