"""A copied block reads back what it has changed, and expects nothing that the lab only assumes."""

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import LunId, NodeId, VolumeId
from hvgui.exchange.runbook.steps.role_refresh import REFRESH
from hvgui.exchange.runbook.steps.standalone import StandaloneSteps
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.network.switches import SetSwitch
from hvgui.requests.storage.shared_volumes import BringVolumeOnline, MoveLun
from hvgui.requests.vms.memory_and_processors import SetProcessors
from hvgui.requests.vms.settings import RenameVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import state_of
from tests.harness.runbooks.pasted_text import copied
from tests.harness.runbooks.runbook_labs import OFF, record_of

_TOGETHER = (
    RenameVm(OFF, "Mail"),
    SetAdapter(OFF, 0, vlan=9),
    AddAdapter(OFF, "Migration", 7),
    AddAdapter(OFF, "Clients"),
    SetProcessors(OFF, 4),
    TakeSnapshot(OFF, "Before"),
)


@pytest.mark.slow
@pytest.mark.parametrize("ignored", ["nothing", "Set-VMProcessor", "Checkpoint-VM"])
def test_requests_made_together_stop_only_at_a_command_without_effect(ignored: str, real: MockCluster) -> None:
    cluster = Cluster(record_of())
    text = copied(cluster, *_TOGETHER)
    real.begin(state_of(cluster), text, cluster.profile.name, ignores=ignored)
    (run,) = real.paste(text)
    if ignored == "nothing":
        assert run.errors == []
    else:
        assert [command for command in run.commands if command != REFRESH][-1] == ignored
        assert "', not '" in run.errors[0]


def test_nothing_is_expected_of_an_object_that_does_not_exist() -> None:
    cluster = Cluster(record_of())
    refused = [
        SetAdapter(OFF, 9, vlan=1),
        RemoveAdapter(OFF, 9),
        BringVolumeOnline(VolumeId(9)),
        MoveLun(LunId(9), NodeId(0)),
    ]
    requests = requests_in_lab(refused, cluster)
    assert [step.after for step in StandaloneSteps(cluster).of(requests)] == [()] * len(refused)


def test_vlan_of_real_hosts_is_written_and_read_back_exactly_if_it_was_given() -> None:
    cluster = Cluster(record_of())
    untag = SetSwitch("Migration", host_vlan=0)
    for part in ("Assert-NoNodeAddress -On", "-Untagged", "AccessVlanId"):
        assert part in copied(cluster, untag)
        assert part not in copied(cluster, SetSwitch("Migration", name="Other"))
    assert "cuts-off-nodes" in [problem.code for problem in untag.check(cluster)]
    assert "-Untagged" not in untag.statements(Cluster(record_of(collected="")))
