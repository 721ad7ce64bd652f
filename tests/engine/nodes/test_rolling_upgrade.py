"""A cluster is upgraded to the next release node by node, and then the upgrade is made permanent."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.validation import Verdict
from hvgui.cluster.rules.misconfigurations import Misconfiguration
from hvgui.cluster.rules.versions import version_of
from hvgui.cluster.values.ids import SanId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.lab.validation.definitions import ValidatedCluster
from hvgui.lab.validation.system_configuration import TESTS
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import SetNodeRight
from hvgui.requests.nodes.maintenance import UpdateFunctionalLevel, UpgradeNodes
from hvgui.requests.nodes.membership import AddNode, EvictNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from hvgui.requests.storage.shared_volumes import CreateLun
from hvgui.requests.vms.lifecycle import DeleteSavedState, ShutDownVm
from hvgui.requests.vms.settings import UpdateVmVersion
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, VM, Lab, guest, lab_record


def lab(profile: str = "2022") -> Lab:
    return Lab(lab_record(*(guest(number, owner=number) for number in range(3)), nodes=3, profile=PROFILES[profile]))


def why_not(one: Lab, request: Request) -> list[str]:
    return [problem.code for problem in blockers(request.check(one.world.cluster))]


def test_vms_keep_running_during_a_rolling_upgrade() -> None:
    one = lab()
    assert why_not(one, UpdateFunctionalLevel()) == ["old-nodes"]
    one.ask(UpgradeNodes())
    one.until_quiet(40_000.0)
    cluster = one.world.cluster
    assert {node.installation.system for node in cluster.nodes.values()} == {"Windows Server 2025"}
    assert {vm.state for vm in cluster.vms.values()} == {VmState.RUNNING}
    assert cluster.profile == PROFILES["2022"], "until the functional level is updated"


def test_raising_the_functional_level_keeps_vm_versions() -> None:
    """It can't be undone, and a VM's version can be updated only while it's off."""
    one = lab()
    one.ask(UpgradeNodes(offline_seconds=60.0))
    one.until_quiet(40_000.0)
    one.ask(UpdateFunctionalLevel())
    cluster = one.world.cluster
    assert (cluster.profile, version_of(cluster, one.vm)) == (PROFILES["2025"], 10.0)
    assert restore(snapshot(one.world)).cluster.profile == PROFILES["2025"]
    assert why_not(one, UpdateFunctionalLevel()) == ["newest-level"]
    assert why_not(one, UpdateVmVersion(VM)) == ["vm-not-off"]
    one.ask(ShutDownVm(VM))
    one.until_quiet()
    one.ask(UpdateVmVersion(VM))
    assert version_of(cluster, one.vm) == 12.0


def test_lab_from_an_older_version_can_also_be_upgraded() -> None:
    """Its platform was written without a functional level."""
    old = replace(PROFILES["2019"], functional_level=0, vm_version=0.0, oldest_vm_version=0.0)
    one = Lab(replace(lab("2019").world.cluster.record(), profile=old))
    one.ask(UpgradeNodes((NODE1,), offline_seconds=60.0))
    one.until_quiet(40_000.0)
    assert why_not(one, UpgradeNodes((NODE1,))) == ["upgraded"]
    one.ask(UpgradeNodes(offline_seconds=60.0))
    one.until_quiet(40_000.0)
    one.ask(UpdateFunctionalLevel())
    assert one.world.cluster.profile == PROFILES["2022"]


def test_vms_move_both_ways_in_a_mixed_cluster_unless_their_version_is_too_new() -> None:
    record = lab().world.cluster.record()
    newer = replace(record.nodes[1], installation=replace(record.nodes[1].installation, system="Windows Server 2025"))
    mixed = replace(record, nodes=(record.nodes[0], newer, record.nodes[2]))
    one = Lab(mixed)
    assert why_not(one, LiveMigrate(VM, NODE2)) == []
    one = Lab(replace(mixed, vms=(replace(record.vms[0], owner=NODE2, version=12.0), *record.vms[1:])))
    assert why_not(one, LiveMigrate(VM, NODE1)) == ["vm-version"], "a 12.0 VM never goes back to a 2022 node"


def test_validation_accepts_a_mixed_cluster_and_says_what_must_wait() -> None:
    record = lab().world.cluster.record()
    newer = replace(record.nodes[1], installation=replace(record.nodes[1].installation, system="Windows Server 2025"))
    subject = ValidatedCluster(Cluster(replace(record, nodes=(record.nodes[0], newer, record.nodes[2]))))
    (finding,) = next(one for one in TESTS if one.id == "system.versions").check(subject)
    assert finding.verdict is Verdict.WARNING
    assert finding.sentence.endswith("NODE2 already runs the next release.")
    assert "must not be created or resized" in finding.sentence
    create = CreateLun(SanId(0), "LUN9", 10 * GIB)
    assert [one.code for one in create.check(subject.cluster)] == ["mixed-mode"]
    assert create.check(lab().world.cluster) == ()


def test_upgrade_preview_lists_vms_that_the_next_release_cannot_run() -> None:
    """2022 supports configuration versions from 8.0 on, so the last 2019 node couldn't be drained."""
    one = lab("2019")
    record = one.world.cluster.record()
    one = Lab(replace(record, vms=(replace(record.vms[0], version=5.0), *record.vms[1:])))
    found = {problem.code: str(problem) for problem in UpgradeNodes().check(one.world.cluster)}
    assert "can't run VM00, because it supports configuration versions from 8.0 on. Shut it down" in found.pop(
        "old-vm-version"
    )
    assert list(found) == ["mixed-mode"]
    one.ask(UpgradeNodes((NODE2, NODE3), offline_seconds=60.0))
    one.until_quiet(40_000.0)
    stays = next(problem for problem in DrainNode(NODE1).check(one.world.cluster) if problem.code == "cannot-leave")
    assert "NODE2 and NODE3 can't run its configuration version" in str(stays)
    assert "Shut VM00 down, and update its configuration version." in str(stays)


def test_unrestorable_saved_state_does_not_block_a_version_update() -> None:
    record = lab("2022").world.cluster.record()
    saved = replace(record.vms[0], version=5.0, state=VmState.SAVED, assigned_bytes=0, saved_bytes=GIB)
    one = Lab(replace(record, vms=(saved, *record.vms[1:])))
    (problem,) = UpdateVmVersion(VM).check(one.world.cluster)
    assert problem.remedy == "No node can start it, so delete its saved state."
    one.ask(DeleteSavedState(VM))
    one.ask(UpdateVmVersion(VM))
    assert version_of(one.world.cluster, one.vm) == 10.0


def test_the_functional_level_needs_all_nodes_up_and_none_paused() -> None:
    one = lab()
    one.ask(UpgradeNodes(offline_seconds=60.0))
    one.until_quiet(40_000.0)
    one.ask(PauseNode(NODE2))
    assert why_not(one, UpdateFunctionalLevel()) == ["node-down"]
    one.ask(ResumeNode(NODE2))
    assert why_not(one, UpdateFunctionalLevel()) == []


def test_upgrade_from_2012_r2_needs_slat() -> None:
    record = lab("2012 R2").world.cluster.record()
    old = replace(record.nodes[2], processor=replace(record.nodes[2].processor, slat=False))
    one = Lab(replace(record, nodes=(*record.nodes[:2], old)))
    assert why_not(one, UpgradeNodes()) == ["no-slat"]
    assert why_not(one, UpgradeNodes((NODE1, NODE2))) == []


def test_a_server_joins_with_the_release_of_the_cluster_or_the_next_one() -> None:
    """After the update of the functional level, nodes with the old release can't join."""
    one = lab()
    one.ask(ShutDownVm(VmId(2)))
    one.until_quiet()
    one.ask(EvictNode(NODE3))
    one.ask(UpgradeNodes(offline_seconds=60.0))
    one.until_quiet(40_000.0)
    assert why_not(one, AddNode(NODE3)) == []
    one.ask(UpdateFunctionalLevel())
    assert why_not(one, AddNode(NODE3)) == ["other-release"]
    one.ask(SetNodeRight(NODE3, Misconfiguration.RELEASE))
    assert why_not(one, AddNode(NODE3)) == []
    server = one.world.cluster.nodes[NODE3]
    for system, codes in (("Windows Server 2025 Datacenter", []), ("Windows Server 2019", ["other-release"])):
        one.world.cluster.put(replace(server, installation=replace(server.installation, system=system)))
        assert why_not(one, AddNode(NODE3)) == codes


def test_validation_names_vms_that_upgraded_nodes_cannot_run() -> None:
    record = lab("2019").world.cluster.record()
    newer = replace(record.nodes[1], installation=replace(record.nodes[1].installation, system="Windows Server 2022"))
    vms = (replace(record.vms[0], version=5.0), *record.vms[1:])
    subject = ValidatedCluster(Cluster(replace(record, nodes=(record.nodes[0], newer, record.nodes[2]), vms=vms)))
    _, finding = next(one for one in TESTS if one.id == "system.versions").check(subject)
    assert finding.title == "NODE2 can't run VM00 because the configuration version is too old"


def test_2008_r2_cannot_be_upgraded_node_by_node() -> None:
    assert why_not(lab("2008 R2 SP1"), UpgradeNodes()) == ["no-upgrade"]
