"""No job saves a VM for which Save itself is refused."""

from contextlib import suppress

import pytest

from hvgui import Lab, RefusedError
from hvgui.cluster.records.vms import VmState
from tests.harness.clusters.spread_files import lab_of

_NODES = "".join(f'[[node]]\nname = "{name}"\nmemory = "32 GB"\ngpu_count = 1\n' for name in ("N1", "N2"))
_VMS = """[[vm]]
name = "CAD"
node = "N1"
memory = "20 GB"
gpu = "assigned device"
priority = "low"
[[vm]]
name = "SQL"
node = "N2"
memory = "20 GB"
priority = "high"
"""


def _lab() -> Lab:
    return lab_of(f'profile = "2025"\n{_NODES}{_VMS}')


@pytest.mark.parametrize("request_name", ["turn-on-maintenance", "take-volume-offline"])
def test_volume_stays_until_the_vm_is_shut_down(request_name: str) -> None:
    lab = _lab()
    with pytest.raises(RefusedError, match=r"CAD would have to be saved.*Shut it down first"):
        lab.ask(request_name, volume="Volume1")
    lab.shut_down("CAD")
    lab.run_until_idle()
    lab.ask(request_name, volume="Volume1")


@pytest.mark.parametrize(
    ("request_name", "keys"),
    [
        ("quick-migrate", {"vm": "CAD", "to": "N2"}),
        ("take-snapshot", {"vm": "CAD"}),
        ("drain-node", {"node": "N1"}),
        ("shut-down-node", {"node": "N1"}),
        ("stop-cluster-service", {"node": "N1"}),
        ("patch-nodes", {"unmovable": "save"}),
        ("shut-down-cluster", {}),
        ("crash-node", {"node": "N2"}),
    ],
)
def test_vm_with_a_device_is_never_saved(request_name: str, keys: dict[str, str]) -> None:
    lab = _lab()
    with suppress(RefusedError):
        lab.ask(request_name, **keys)
    for _ in range(120):
        lab.run(seconds=5)
        assert lab.vms["CAD"].state not in (VmState.SAVING, VmState.SAVED)
