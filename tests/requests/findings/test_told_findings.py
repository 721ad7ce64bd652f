"""A check's own warning takes the place of a finding only if it's about the same object."""

from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.requests.core.problems import LITTLE_ROOM, space_warning
from hvgui.requests.findings.request_warnings import with_findings
from hvgui.requests.migration.storage_migration import MoveStorage
from tests.harness.answers.tight_labs import fast_and_slow_san


def test_warning_on_one_volume_hides_no_finding_on_another() -> None:
    lab = fast_and_slow_san()
    lab.ask("correct-volume-size", volume="Volume2", size="1 TB", free="60 GB")
    cluster = lab.world.cluster
    roomy, full = cluster.volumes
    request = MoveStorage(next(iter(cluster.vms)), volume=full)

    def keys_beside_warning_on(place: StoragePlace) -> list[tuple[str, str]]:
        problems = with_findings(request, cluster, [space_warning(cluster, place, "It has little room.", "")])
        return [(problem.code, problem.subject) for problem in problems]

    assert keys_beside_warning_on(StoragePlace(full)) == [(LITTLE_ROOM, "Volume2")]
    assert keys_beside_warning_on(StoragePlace(roomy)) == [("volume-full", "Volume2"), (LITTLE_ROOM, "Volume1")]
