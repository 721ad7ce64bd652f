"""A request's outcome is reported when its work ends. The scenarios are in `tests/data/outcomes`."""

from pathlib import Path

import pytest

from hvgui.cli import main
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.lab.batch.rehearsal import Rehearsal, rehearse
from hvgui.lab.batch.request_outcome import RequestOutcome, VmLocation, with_current_names
from hvgui.lab.scenarios.requests import TimedRequest
from hvgui.lab.scenarios.scenario import read_scenario
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import RemoveAffinityRule
from hvgui.requests.failover.failover_policy import RemoveGroupSet
from hvgui.requests.failover.fault_domains import FailPlace
from hvgui.requests.network.cluster_networks import HealNetwork
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.clusters.small_cluster import small_record

FOLDER = Path(__file__).parents[2] / "data" / "outcomes"


def played(name: str) -> Rehearsal:
    return rehearse(read_scenario(FOLDER / f"{name}.toml"))


def asked(rehearsal: Rehearsal, do: str, number: int = 0) -> RequestOutcome:
    """Return the request with this name, by index if there are several."""
    return [one for one in rehearsal.requests if one.do == do][number]


def told(rehearsal: Rehearsal, code: str) -> list[str]:
    return [event.message for event in rehearsal.incidents if event.code == code]


def places(outcome: RequestOutcome) -> dict[str, str]:
    return {one.vm: one.node for one in outcome.vms or ()}


def test_drain_fails_when_a_vm_has_no_other_owner() -> None:
    rehearsal = played("drain-with-a-bound-vm")
    drain = asked(rehearsal, "drain-node")
    why = "HOST1 is its only possible owner"
    assert drain.result == "failed"
    assert f"BILLING can't leave HOST1 because {why}. Select other possible owners for it." in drain.message
    assert drain.vms == (
        VmLocation("BILLING", "HOST1", "running", why),
        VmLocation("SHOP", "HOST2", "running"),
    )
    assert drain.ended_at_seconds is not None
    assert drain.ended_at_seconds > 10.0, "SHOP has moved by then"
    assert drain.duration_seconds == pytest.approx(drain.ended_at_seconds - drain.at_seconds)


def test_stopping_a_service_promises_no_move_when_a_vm_has_no_other_owner() -> None:
    stop = asked(played("drain-with-a-bound-vm"), "stop-cluster-service")
    (warning,) = stop.warnings
    assert "BILLING can't leave HOST1" in warning
    assert "It is saved until a node can host it." in warning
    assert [(one.vm, one.node, one.state) for one in stop.vms or ()] == [("BILLING", "HOST1", "saved")]


def test_service_start_succeeds_when_its_node_has_joined() -> None:
    start = asked(played("drain-with-a-bound-vm"), "start-cluster-service")
    assert (start.result, start.message) == ("succeeded", "HOST1 has joined the cluster.")
    assert start.duration_seconds == 15.0


def test_drain_skips_paused_nodes_and_names_vms_without_room() -> None:
    rehearsal = played("drain-beside-paused-nodes")
    (drain,) = rehearsal.requests
    assert drain.result == "failed"
    assert places(drain) == {"MAIL": "HOST3", "WIKI": "HOST1"}
    why = "HOST2 is paused, and HOST3 has 8 GB of memory available and it needs 12 GB"
    assert f"WIKI can't leave HOST1 because {why}." in drain.message
    assert all(vm.state is VmState.RUNNING for vm in rehearsal.world.cluster.vms.values())
    assert rehearsal.ended_at_seconds == drain.ended_at_seconds, "idle means that the drain has ended"


@pytest.mark.parametrize(
    ("name", "expected"), [("drain-with-a-bound-vm", 1), ("drain-beside-paused-nodes", 1), ("not-clustered", 0)]
)
def test_strict_rehearsal_fails_when_a_drain_does(name: str, expected: int, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["rehearse", str(FOLDER / f"{name}.toml"), "--strict"]) == expected
    printed = capsys.readouterr().out
    assert ("can't leave HOST1 because" in printed) == bool(expected)


@pytest.mark.parametrize(
    ("end", "said"),
    [("20s", "SHOP is still on HOST1."), ("60s", "HOST1 is down."), ("200s", "HOST1 is joining the cluster.")],
)
def test_unfinished_maintenance_reports_what_it_waits_for(end: str, said: str, tmp_path: Path) -> None:
    path = tmp_path / "patch.toml"
    vm = '[[vm]]\nname = "SHOP"\nnode = "HOST1"\nmemory = "2 GB"\n'
    nodes = "".join(f'[[node]]\nname = "HOST{number}"\n' for number in (1, 2))
    patch = '[[request]]\nat = "5s"\ndo = "patch-nodes"\nnodes = ["HOST1"]\noffline = "2 min"\n'
    path.write_text(f'title = "Patch"\nend = "{end}"\n{nodes}{vm}{patch}', encoding="utf-8")
    (outcome,) = rehearse(read_scenario(path)).requests
    assert (outcome.result, outcome.message) == ("unfinished", said)


@pytest.mark.slow
def test_growing_disk_pauses_its_vm_before_the_volume_is_full() -> None:
    rehearsal = played("volume-that-fills")
    codes = [event.code for event in rehearsal.incidents]
    assert codes == ["storage-low", "paused-critical"], "a warning comes first, and ARCHIVE runs on"
    assert told(rehearsal, "paused-critical") == ["LOGS is paused because Volume1 has less than 200 MB of free space"]
    resume = next(outcome for outcome in rehearsal.requests if outcome.do == "resume")
    assert (
        resume.message == "Can't resume LOGS because Volume1 has no room for its disks to grow. Free some space first."
    )
    cluster = rehearsal.world.cluster
    assert all(vm.state is VmState.RUNNING for vm in cluster.vms.values()), "there was room again in the end"


@pytest.mark.slow
def test_merge_without_space_warns_and_finishes_once_space_is_freed() -> None:
    rehearsal = played("merge-without-room")
    delete = asked(rehearsal, "delete-snapshot")
    (warning,) = delete.warnings
    assert "Merging the files of CRM needs 453 GB on Volume1, which has 69.4 GB of free space." in warning
    assert len(told(rehearsal, "merge-waits")) == 1
    room_made = asked(rehearsal, "remove-disk").at_seconds
    assert delete.result == "succeeded"
    assert delete.ended_at_seconds is not None
    assert delete.ended_at_seconds > room_made, "it is the merge that ends it"
    assert rehearsal.world.cluster.vms[next(iter(rehearsal.world.cluster.vms))].snapshots == ()


def test_drain_keeps_vms_apart_while_another_node_is_available() -> None:
    rehearsal = played("kept-apart")
    first, second = (asked(rehearsal, "drain-node", number) for number in (0, 1))
    assert places(first) == {"DNS1": "HOST3"}, "though HOST2 has fewer VMs"
    assert (second.result, places(second)["DNS1"]) == ("succeeded", "HOST2")
    assert "DNS1 should be on a different node than DNS2." in second.message
    assert len(told(rehearsal, "anti-affinity-ignored")) == 1


def test_migration_that_breaks_anti_affinity_is_allowed_with_a_warning() -> None:
    rehearsal = played("kept-apart")
    apart, together = (asked(rehearsal, "live-migrate", number) for number in (0, 1))
    assert (apart.result, apart.warnings) == ("succeeded", ())
    assert together.result == "succeeded"
    assert together.warnings == (
        "DNS1 should be on a different node than DNS2, but HOST2 would host them together. "
        "Select another node if possible.",
    )


def test_vm_that_is_not_clustered_stays_in_a_drain_and_is_saved_for_a_restart() -> None:
    rehearsal = played("not-clustered")
    drain, patch = asked(rehearsal, "drain-node"), asked(rehearsal, "patch-nodes")
    assert drain.result == "succeeded"
    assert "TOOLS isn't clustered, so it stays on HOST1." in drain.message
    assert places(drain) == {"TOOLS": "HOST1", "WEB": "HOST2"}
    assert patch.result == "succeeded"
    assert patch.vms == (VmLocation("TOOLS", "HOST1", "running"),)
    assert told(rehearsal, "vm-lost") == []
    assert patch.duration_seconds is not None
    assert patch.duration_seconds > 300.0, "the node was off for its patches"


def test_older_processor_accepts_only_vms_that_do_not_need_newer_features() -> None:
    rehearsal = played("older-processor")
    legacy, flexible = (asked(rehearsal, "live-migrate", number) for number in (0, 1))
    assert (legacy.vm, legacy.result, flexible.vm, flexible.result) == ("LEGACY", "refused", "FLEXIBLE", "succeeded")
    for refused in (legacy, asked(rehearsal, "quick-migrate")):
        assert refused.result == "refused"
        assert "Use Move, which restarts it" in refused.message
    drain = asked(rehearsal, "drain-node")
    assert drain.result == "failed"
    assert "LEGACY can't leave HOST2 because the processor of HOST1 lacks features that it uses." in drain.message
    assert asked(rehearsal, "move").result == "succeeded", "what is advised works"
    assert all(vm.owner == NodeId(0) for vm in rehearsal.world.cluster.vms.values())


def test_drain_warns_and_saves_low_priority_vms() -> None:
    rehearsal = played("drain-and-low-priority")
    drain = asked(rehearsal, "drain-node")
    assert drain.result == "succeeded"
    assert places(drain) == {"SHOP": "HOST2", "REPORTS": "HOST2"}
    (warning,) = drain.warnings
    assert warning.startswith("REPORTS has low priority, so it will be saved, moved and restored: clients may")
    ended = {
        one.vm_name: one.task.result.connections_lost for one in rehearsal.world.ended_tasks.values() if one.task.result
    }
    assert ended == {"SHOP": 0, "REPORTS": 10}


def test_live_migration_names_its_network_when_the_fastest_one_is_cut() -> None:
    first, _, second = played("fastest-network").requests
    assert (first.network, second.network) == ("Fast", "Heartbeat")
    assert "over Fast succeeded" in first.message
    assert "over Heartbeat succeeded" in second.message


@pytest.mark.parametrize(
    ("request_", "name"),
    [
        (RemoveAffinityRule("Apart"), "Apart"),
        (RemoveGroupSet("Base"), "Base"),
        (FailPlace("North", "R1"), "R1"),
        (DrainNode(NodeId(0)), "NODE1"),
        (HealNetwork(), None),
    ],
)
def test_request_is_listed_with_the_name_of_its_object(request_: Request, name: str | None) -> None:
    assert with_current_names(TimedRequest(0, "any", request_), Cluster(small_record())).node == name
