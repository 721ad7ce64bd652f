"""Health states no more than was read, and calls no finding gone that has got worse."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.lab.health.check import findings_of, first_look
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.health.only_in_lab import only_in_lab
from hvgui.requests.health.report import HealthFinding, HealthFix
from tests.harness.clusters.changed_clusters import NODE2, change_nodes
from tests.harness.inventories.barely_read import GB, barely_read, barely_read_record
from tests.harness.inventories.collected_inventories import Json, cluster_of, sound_inventory
from tests.harness.inventories.less_knowledge import with_less_knowledge

_LEVEL_OF_2019 = 10


def _sound_of_2019() -> Json:
    """The nodes run 2019. Under a newer cluster, they couldn't run a VM whose version wasn't read."""
    inventory = sound_inventory()
    inventory["cluster"]["ClusterFunctionalLevel"] = _LEVEL_OF_2019
    return inventory


CUTS = dict(with_less_knowledge(_sound_of_2019()))


def _sentences(cluster: Cluster) -> str:
    return " ".join(finding.sentence for finding in findings_of(HealthEvidence(cluster)))


@pytest.mark.parametrize("is_read", [True, False])
def test_absent_node_is_only_called_needed_if_the_memory_was_read(tmp_path: Path, is_read: bool) -> None:
    inventory = barely_read()
    if not is_read:
        del inventory["hosts"][2]["VMHost"]["MemoryCapacity"]
    inventory["vms"][1] |= {"MemoryStartup": 90 * GB, "MemoryAssigned": 90 * GB}
    cluster = change_nodes(Cluster(barely_read_record(tmp_path, inventory)), NODE2, state=NodeState.PAUSED)
    assert ("If HV1 fails meanwhile" in _sentences(cluster)) == is_read


@pytest.mark.parametrize(("missing", "fact"), [("FreeSpace", "the used space"), ("Size", "the size and use")])
def test_size_that_was_read_is_not_called_missing(tmp_path: Path, missing: str, fact: str) -> None:
    inventory = barely_read()
    del inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"][missing]
    assert f"doesn't specify {fact} of Volume2" in _sentences(Cluster(barely_read_record(tmp_path, inventory)))


@pytest.mark.parametrize(
    ("severity", "key_in_lab", "is_gone"),
    [
        (HealthSeverity.INFO, "no-reserve", False),
        (HealthSeverity.INFO, "vm-too-large:sql01", False),
        (HealthSeverity.WARNING, "node:hv2", False),
        (HealthSeverity.WARNING, "node-needed:hv2", False),
        (HealthSeverity.INFO, "no-witness", True),
        (HealthSeverity.CRITICAL, "node:hv2", True),
    ],
)
def test_finding_that_a_worse_one_has_replaced_is_not_gone(
    tmp_path: Path, severity: HealthSeverity, key_in_lab: str, is_gone: bool
) -> None:
    lab = Cluster(replace(barely_read_record(tmp_path), readings=Readings()))
    real = HealthFinding("overload:memory", severity, "", "", (), HealthFix(""))
    in_lab = replace(real, key=key_in_lab, severity=HealthSeverity.CRITICAL)
    assert bool(only_in_lab(lab, [in_lab], [real])) == is_gone


def _keys_of_faults(inventory: Json, folder: Path) -> set[str]:
    findings = first_look(cluster_of(inventory, folder)).findings
    return {finding.key for finding in findings if not finding.is_gap}


@pytest.fixture(scope="module")
def known_faults(tmp_path_factory: pytest.TempPathFactory) -> set[str]:
    return _keys_of_faults(_sound_of_2019(), tmp_path_factory.mktemp("whole"))


@pytest.mark.slow
@pytest.mark.parametrize("cut", CUTS)
def test_less_knowledge_makes_up_no_fault(cut: str, known_faults: set[str], tmp_path: Path) -> None:
    assert _keys_of_faults(CUTS[cut], tmp_path) <= known_faults
