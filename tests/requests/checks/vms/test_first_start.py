"""A new VM or a copy that is to start says beforehand if it won't."""

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.values.units import GIB
from hvgui.simulation import RefusedError


@pytest.mark.parametrize(("free_gib", "starts"), [(16, False), (20, True)])
@pytest.mark.parametrize("is_copy", [False, True])
def test_memory_file_has_to_fit_beside_the_new_disks(is_copy, free_gib, starts):
    lab = Lab.new(nodes=2, vms=1)
    hardware = {"node": lab.nodes[0].name, "volume": "Volume1", "memory": "8 GB", "size": "10 GB", "fixed": True}
    lab.ask("new-vm", name="ORIGINAL", **hardware)
    lab.run_until_idle()
    volume = lab.world.cluster.volumes[0]
    lab.world.cluster.put(replace(volume, used_bytes=volume.size_bytes - free_gib * GIB))
    if is_copy:
        lab.ask("clone-vm", vm="ORIGINAL", name="NEW", volume="Volume1", then_start=True)
    else:
        lab.ask("new-vm", name="NEW", then_start=True, **hardware)
    assert ("NEW won't start" in str(list(lab.warnings))) != starts
    lab.run_until_idle()
    assert lab.vms["NEW"].is_running == starts


def test_warning_about_the_disk_does_not_hide_that_the_node_lacks_memory():
    lab = Lab.new(nodes=2, vms=8, memory="64 GB")
    node = lab.nodes[0].name
    with pytest.raises(RefusedError, match="memory"):
        lab.ask("new-vm", name="NEW", node=node, volume="Volume1", memory="60 GB", size="50 TB", then_start=True)
