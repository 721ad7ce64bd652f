"""What can fail, what the selection preselects, and what Restore finds."""

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.fault_domains import FaultDomain
from hvgui.cluster.values.ids import NodeId
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.gui.features.failures import modes
from hvgui.gui.features.failures.commands import MODE_PAGES
from hvgui.gui.features.failures.repairs import repairs_for
from hvgui.gui.model.objects import Kind, Ref, drive_ref, link_ref, node_ref, place_ref, vm_ref
from hvgui.requests.failover.repairs import repair_of
from tests.harness.engine.pool_labs import pool_record
from tests.harness.engine.site_labs import SOUTH, stored, two_sites

SITES = two_sites(stored(0, 2, SOUTH))
NORTH = place_ref(FaultDomain("North"))
DRIVE = drive_ref((NodeId(2), 1))


def test_each_fault_has_a_page_of_the_command():
    assert [page.id for page in MODE_PAGES] == [mode.id for mode in modes.MODES]


@pytest.mark.parametrize(
    ("refs", "page", "mode", "subject"),
    [
        ((), "", modes.POWER, (node_ref(0),)),
        ((vm_ref(0),), "", modes.POWER, (node_ref(2),)),
        ((node_ref(1), node_ref(3)), "hang", modes.HANG, (node_ref(1), node_ref(3))),
        ((node_ref(3),), "link", modes.LINK, (link_ref(3, 0),)),
        ((node_ref(3),), "path", modes.PATH, (node_ref(3), Ref(Kind.SAN, 0))),
        ((NORTH,), "", modes.PLACE, (NORTH,)),
        ((link_ref(1, 1),), "", modes.LINK, (link_ref(1, 1),)),
        ((Ref(Kind.NETWORKS),), "", modes.PARTITION, (Ref(Kind.NETWORKS),)),
        ((Ref(Kind.VOLUME, 0),), "", modes.LUN, (Ref(Kind.LUN, 0),)),
        ((Ref(Kind.SAN, 1),), "", modes.SAN, (Ref(Kind.SAN, 1),)),
        ((node_ref(1),), "drive", modes.DRIVE, ()),
    ],
)
def test_selection_preselects_what_fails(refs, page, mode, subject):
    assert modes.preselected(Cluster(SITES), refs, page) == (mode, subject)


def test_node_fails_with_a_drive_only_if_both_are_selected():
    cluster = Cluster(pool_record(4))
    assert modes.preselected(cluster, (node_ref(2),), "drive") == (modes.DRIVE, (DRIVE,))
    assert modes.preselected(cluster, (DRIVE, node_ref(0)), "") == (modes.DRIVE, (DRIVE, node_ref(0)))
    assert modes.preselected(cluster, (Ref(Kind.VOLUME, 0),), "")[0] is modes.DRIVE


@pytest.mark.parametrize(
    "mode",
    [modes.POWER, modes.PLACE, modes.LINK, modes.LUN, modes.SAN, modes.PATH, modes.DRIVE],
    ids=lambda mode: mode.id,
)
def test_restore_on_the_failed_object_ends_its_failure(mode):
    world = new_world(pool_record(4) if mode is modes.DRIVE else SITES)
    subject = mode.subjects(world.cluster)[-1]
    assert not repairs_for(world.cluster, (*subject, Ref(Kind.CLUSTER)))
    failures = list(modes.failures_of(world.cluster, mode, subject))
    for failure in failures:
        assert run.apply(world, failure, Silent()).accepted
    assert repairs_for(world.cluster, subject) == tuple(map(repair_of, failures))
    assert not repairs_for(world.cluster, (link_ref(0, 0),))
    for repair in repairs_for(world.cluster, (Ref(Kind.CLUSTER),)):
        assert run.apply(world, repair, Silent()).accepted
    assert not repairs_for(world.cluster, subject)
