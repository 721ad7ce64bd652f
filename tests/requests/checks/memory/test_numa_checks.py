"""Import and Dynamic Memory know what a start would say about NUMA."""

import pytest

from hvgui.cluster.rules.numa import largest_numa_node
from hvgui.cluster.values.units import GIB
from tests.harness.request_cases.disk_cases import Grove


@pytest.mark.parametrize("can_span", [False, True])
def test_more_memory_and_a_copy_warn_if_the_vm_has_to_span_and_cannot(tmp_path, can_span):
    def set_spanning(content):
        for host in content["hosts"]:
            host["VMHost"]["NumaSpanningEnabled"] = can_span

    grove = Grove(tmp_path, set_spanning)
    node = grove.cluster.nodes[grove.vm("SPARE").owner]
    grove.lab.ask("set-memory", vm="SPARE", memory=largest_numa_node(node).memory_bytes + GIB)
    assert ("SPARE may not run" in str(list(grove.lab.warnings))) != can_span
    grove.lab.ask("clone-vm", vm="SPARE", name="COPY", to=node.name, then_start=True)
    assert ("COPY may not run" in str(list(grove.lab.warnings))) != can_span
