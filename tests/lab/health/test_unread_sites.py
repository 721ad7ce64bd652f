"""The loss of a site is unknown until somebody says where the storage and the witness are."""

import pytest

from hvgui import Lab
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.results.rating import Rating
from hvgui.lab.health.check import first_look
from tests.harness.inventories.stretched_cluster import stretched_inventory


def _card(lab: Lab):
    return next(card for card in first_look(lab.world.cluster).cards if card.key == "site")


@pytest.mark.parametrize(("site", "rating"), [("", Rating.GOOD), ("East", Rating.WARNING)])
def test_site_of_the_san_decides_once_it_is_entered(site: str, rating: Rating, tmp_path) -> None:
    lab = Lab.inventory(stretched_inventory(tmp_path))
    name = lab.sans[0].name
    assert (_card(lab).rating, _card(lab).to_enter) == (Rating.UNKNOWN, Topic.STORAGE_SITES)
    assert name in _card(lab).detail

    lab.ask("set-san-fault-domain", san=name, site=site)

    assert (_card(lab).rating, _card(lab).to_enter) == (rating, None)


def test_inventory_can_say_that_the_storage_is_mirrored(tmp_path) -> None:
    systems = [{"Name": "SAN", "Mirrored": True, "ClusterDisks": ["Disk 1"]}]

    assert _card(Lab.inventory(stretched_inventory(tmp_path, storageSystems=systems))).rating is Rating.GOOD


def test_two_sites_also_need_the_site_of_their_witness(tmp_path) -> None:
    lab = Lab.inventory(stretched_inventory(tmp_path, nodes=2))
    lab.ask("set-san-fault-domain", san=lab.sans[0].name, site="")

    assert (_card(lab).rating, _card(lab).to_enter) == (Rating.UNKNOWN, Topic.WITNESS_SITE)


def test_unknown_sites_are_no_warning_and_leave_the_failure_of_a_node_alone(tmp_path) -> None:
    report = first_look(Lab.inventory(stretched_inventory(tmp_path)).world.cluster)

    assert report.cards[0].rating is Rating.GOOD
    assert [finding.severity.value for finding in report.findings if "site" in finding.key] == ["info", "info"]
