"""An unread fact only makes those figures unknown that depend on it.

Each query and part of a sound inventory is withheld in turn. What depends on it isn't listed here, but tried:
the withheld values are changed in the whole inventory, and the figure has to change with them.
"""

import json
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.results.capacity import CapacityQuestion, CapacityReport
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import VerdictValue
from hvgui.lab.capacity.options import capacity_options
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.what_if.trial import remaining_capacity
from tests.harness.inventories.less_knowledge import with_less_knowledge
from tests.harness.inventories.read_in_full import imported
from tests.harness.inventories.withheld_facts import cluster_of, sound_inventory, sound_one

pytestmark = pytest.mark.slow

Json = dict[str, Any]
QUESTION = CapacityQuestion(growth_percent=100)
_OTHER_STATES = {"Running": "Off", "Up": "Down"}


def report_of(inventory: Json) -> CapacityReport:
    return capacity_report(cluster_of(inventory), 0, QUESTION)


def figures_of(inventory: Json) -> dict[str, float | None]:
    """Return each figure of the report. None: it's unknown."""
    report = report_of(inventory)
    figures: dict[str, float | None] = {}
    for resource in report.resources:
        figures[f"use of {resource.name}"] = resource.used if resource.is_use_known else None
        figures[f"limit of {resource.name}"] = resource.limit if resource.is_limit_known else None
    if report.room is not None:
        figures["room"] = report.room.vms if report.room.is_known else None
    return figures


@cache
def lesser_inventories(*, is_host: bool = False) -> dict[str, Json]:
    return dict(with_less_knowledge(sound_one(is_host=is_host)))


def changed(value: Any) -> Any:
    """Return a value with other numbers, states and drives throughout."""
    if isinstance(value, dict):
        return {key: changed(part) for key, part in value.items()}
    if isinstance(value, list):
        return [changed(part) for part in value]
    if isinstance(value, str):
        return _OTHER_STATES.get(value, value.replace("D:\\VMs", "C:\\VMs"))
    is_amount = isinstance(value, int) and not isinstance(value, bool)
    return value // 2 if is_amount else value


def with_withheld_changed(whole: Any, lesser: Any) -> Any:
    """Return the whole inventory, or a part of it, with everything changed that the lesser one lacks."""
    if isinstance(whole, dict) and isinstance(lesser, dict):
        return {key: with_withheld_changed(part, lesser.get(key)) for key, part in whole.items()}
    if isinstance(whole, list) and isinstance(lesser, list):
        if len(lesser) >= len(whole):
            return [with_withheld_changed(*pair) for pair in zip(whole, lesser, strict=False)]
        return [part if part in lesser else changed(part) for part in whole]
    return whole if whole == lesser else changed(whole)


@pytest.mark.parametrize("is_host", [False, True])
def test_figure_is_only_unknown_if_it_changes_with_what_was_withheld(*, is_host: bool) -> None:
    whole = sound_one(is_host=is_host)
    known = {name: value for name, value in figures_of(whole).items() if value is not None}
    unknown_count = 0
    needless = []
    for withheld, lesser in lesser_inventories(is_host=is_host).items():
        if is_host and not lesser.get("hosts"):
            continue  # The import refuses it.
        if is_host and withheld == "a VM through WMI":
            continue  # Without a role of that name, hvgui can't tell what the failed query was about.
        unknown = [name for name, value in figures_of(lesser).items() if value is None and name in known]
        if unknown:
            other = figures_of(with_withheld_changed(whole, lesser))
            needless += [(withheld, name) for name in unknown if other.get(name) == known[name]]
            unknown_count += len(unknown)
    assert not needless, needless
    assert unknown_count > 3


def test_figures_are_never_green_while_a_failover_is_in_doubt() -> None:
    for withheld, lesser in lesser_inventories().items():
        report = report_of(lesser)
        if report.node_failure.value is VerdictValue.UNKNOWN:
            assert report.answer.rating is not Rating.GOOD, withheld
            assert Rating.GOOD not in [card.rating for card in report.cards[:2]], withheld
            room = report.room
            assert room is None or not room.vms or room.count_text.startswith("Up to"), withheld


def test_unread_link_is_a_caveat_beside_the_figures() -> None:
    lesser = lesser_inventories()[": state of adapters"]
    assert figures_of(lesser) == figures_of(sound_inventory())
    report = report_of(lesser)
    assert report.runway.until == report_of(sound_inventory()).runway.until
    assert not report.runway.is_trusted
    assert "links of the virtual switches" in report.room_sentence
    assert remaining_capacity(cluster_of(lesser)).covered_text == f"up to {report.room.vms}"


@pytest.mark.parametrize(("withheld", "is_known"), [(": state of adapters", True), (": adapters", False)])
def test_patch_night_has_a_time_unless_its_speed_is_unread(withheld: str, tmp_path: Path, *, is_known: bool) -> None:
    lab = imported(json.loads(json.dumps(lesser_inventories()[withheld])), tmp_path)
    as_it_is = capacity_options(lab.world)[0]
    assert (as_it_is.night_seconds is not None) is is_known
    assert any("couldn't be read" in note and "patch night" in note for note in as_it_is.notes)
