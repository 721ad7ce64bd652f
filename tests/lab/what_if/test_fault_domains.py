"""What-if about sites, racks and chassis: does the cluster survive the loss of one?"""

import json

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfOutcome
from hvgui.cluster.values.ids import LunId, SanId
from hvgui.exchange.reports.what_if_report import what_if_html
from hvgui.lab.what_if.analysis import fault_domain_cases, run_study
from tests.harness.engine.engine_world import guest, lab_record
from tests.harness.engine.site_labs import MIRRORED, NORTH, SOUTH, stored, two_sites


def four_nodes(gigabytes: int) -> ClusterRecord:
    """Two nodes per site, with two racks in the north, one VM of this size per node, and a file share witness."""
    vms = (guest(row, row, gigabytes) for row in range(4))
    record = lab_record(*vms, nodes=4, profile=PROFILES["2022"])
    places = (("North", "R1"), ("North", "R2"), ("South", ""), ("South", ""))
    nodes = tuple(replace(node, site=site, rack=rack) for node, (site, rack) in zip(record.nodes, places, strict=True))
    return replace(record, nodes=nodes, quorum=QuorumSettings(QuorumModel.NODE_AND_SHARE))


@pytest.mark.parametrize(
    ("gigabytes", "words"),
    [
        (2, "It can sustain the loss of any site. It can sustain the loss of any rack."),
        (
            20,
            "It can't sustain the loss of the site North or South. It can't sustain the loss of the rack R1 or",
        ),
    ],
)
def test_what_if_tries_the_loss_of_each_site_and_rack(gigabytes: int, words: str) -> None:
    report = Lab(four_nodes(gigabytes)).what_if(crashes_only=True)
    assert words in report.conclusion
    sites = [one.case for one in report.outcomes if one.case.kind is WhatIfKind.SITE]
    assert [(case.place, case.nodes) for case in sites] == [("North", (0, 1)), ("South", (2, 3))]


def test_a_cluster_without_sites_has_no_such_trials() -> None:
    lab = Lab(lab_record(guest(), profile=PROFILES["2022"]))
    assert fault_domain_cases(lab.world.cluster) == ()
    assert json.dumps([one.case.place for one in lab.what_if(crashes_only=True).outcomes]) == '["", ""]'


def loss_of(record: ClusterRecord, place: str) -> tuple[WhatIfOutcome, str, str]:
    """Return the outcome of losing a fault domain, the conclusion, and the HTML report."""
    lab = Lab(record)
    cases = [case for case in fault_domain_cases(lab.world.cluster) if case.place == place]
    report = run_study(lab.world, cases)
    return report.outcomes[0], report.conclusion, "".join(what_if_html(report, lab.world.cluster))


def test_vms_fail_with_the_site_of_their_storage_wherever_they_run() -> None:
    """Storage belongs to a site. Only mirrored storage, or that of the other site, survives."""
    vms = (stored(0, 0, NORTH), stored(1, 0, MIRRORED), stored(2, 2, NORTH), stored(3, 0, SOUTH), stored(4, 3, SOUTH))
    outcome, conclusion, page = loss_of(two_sites(*vms), "North")
    assert outcome.case == WhatIfCase(WhatIfKind.SITE, (0, 1), place="North", sans=(SanId(1),))
    assert [fate.vm for fate in outcome.fates if fate.is_storage_lost] == [0, 2]
    assert [fate.vm for fate in outcome.stays_down] == [0, 2]
    assert [fate.vm for fate in outcome.fates] == [0, 1, 2, 3]
    assert conclusion == "TEST can't sustain the loss of the site North. VM00 and VM02 are stored in North only."
    assert "VM02 stays offline because it is stored on FLASH-N in North." in page


def test_failover_waits_for_the_memory_of_vms_that_lost_their_storage() -> None:
    """A VM without its disks stays paused for 30 minutes and keeps its memory. Others start when it times out."""
    vms = (stored(0, 0, MIRRORED, 20), stored(1, 2, NORTH, 20), stored(2, 3, NORTH, 20))
    outcome = loss_of(two_sites(*vms), "North")[0]
    down = {int(fate.vm): fate.down_seconds for fate in outcome.fates}
    assert down[1] is None
    assert down[2] is None
    assert 1800.0 < (down[0] or 0.0) < 2000.0


def test_losing_the_site_with_the_disk_witness_loses_quorum() -> None:
    record = two_sites(stored(0, 0))
    witness = replace(record.luns[1], id=LunId(3), name="Witness", use=LunUse.WITNESS)
    record = replace(record, luns=(*record.luns, witness), quorum=QuorumSettings(QuorumModel.NODE_AND_DISK))
    assert loss_of(record, "South")[0].has_quorum
    assert not loss_of(record, "North")[0].has_quorum


def test_rack_with_only_storage_is_also_tested() -> None:
    record = two_sites(stored(0, 0, SOUTH))
    sans = (*record.sans[:2], replace(record.sans[2], rack="R9"))
    outcome = loss_of(replace(record, sans=sans), "R9")[0]
    assert outcome.case == WhatIfCase(WhatIfKind.RACK, place="R9", sans=(SanId(2),))
    assert [fate.vm for fate in outcome.stays_down] == [0]
