"""The table of properties has a row for all that the collector writes, and knows each of its queries."""

import re
from copy import deepcopy
from pathlib import Path

import pytest

from hvgui.cluster.records.vm_settings import FOLDER_PROPERTIES
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.exchange.inventory.format.properties import Absence, failed_queries, properties
from tests.harness.inventories.collected_inventories import collected_by, sound_inventory, without_a_row
from tests.harness.inventories.collector_runs import COLLECTOR
from tests.harness.inventories.less_knowledge import FAILURES

SCRIPT = COLLECTOR.read_text(encoding="utf-8")
OF_THE_COLLECTOR = {path for path, row in properties().items() if not row.by_hand}
_PLACES = (
    r"(?:Invoke-Question|Add-(?:Answers|Problem|(?:Part)?Failure)|Get-ByObject|Get-VmParts \$Node) "
    r"(\([^()]*\)|'[^']*')",
    r"\$place = (.*'.*)",
    r"; Part = ('[^']*')",
)
"""How the script gives the `where` of a problem."""


def written_names() -> set[str]:
    """Return the names that the script copies from objects, or assigns to the tables that it writes."""
    lists = re.findall(r"(?:Get-Fields|Get-EntryTables|\$names =|\$layout =)[^\n]*?@\(('[^)]*)\)", SCRIPT)
    lists += re.findall(r"@\(([^)]*)\) -contains \$setting", SCRIPT)
    assigned = re.findall(r"(?i)\$(?:table|fields|part|inventory)(?:\['\w+'\])*\['(\w+)'\] =", SCRIPT)
    assigned += re.findall(r"Add-Answers .* \$\w+ '(\w+)' \{", SCRIPT)
    return {*assigned, *(name for names in lists for name in re.findall(r"'(\w+)'", names))}


@pytest.mark.checklist
def test_every_property_in_the_script_has_a_row() -> None:
    assert len(written_names()) > 200
    assert written_names() - {path.rpartition(".")[2] for path in OF_THE_COLLECTOR} == set(), (
        "Say what the property's absence means, in resources/collector/properties.toml."
    )


def test_every_row_is_in_the_script() -> None:
    assert [path for path in OF_THE_COLLECTOR if f"'{path.rpartition('.')[2]}'" not in SCRIPT] == []


@pytest.mark.parametrize("release", ["0.2", "0.3", "0.4"])
def test_every_property_of_an_earlier_collector_has_a_row(release: str) -> None:
    assert without_a_row(collected_by(release)) == set()


def test_row_has_a_use_or_a_reason_for_none() -> None:
    assert [path for path, row in properties().items() if bool(row.use) == bool(row.unused)] == []
    assert [path for path, row in properties().items() if row.unused and (row.topic or row.bad)] == []


def test_used_row_says_what_its_absence_means() -> None:
    rows = properties().items()
    assert [path for path, row in rows if bool(row.use) != bool(row.absent)] == []
    assert [path for path, row in rows if row.absent and row.absent.is_gap and not row.topic] == []
    assert [path for path, row in rows if row.bad and row.absent is Absence.HARMLESS] == []
    assert [path for path, row in rows if row.since and row.since not in PROFILES] == []


@pytest.mark.slow
def test_property_with_a_use_is_read_by_the_import() -> None:
    folder = Path(__file__).parents[3] / "hvgui" / "exchange" / "inventory"
    sources = "".join(path.read_text(encoding="utf-8") for path in folder.rglob("*.py") if path.stem != "anonymizing")
    used = {path.rpartition(".")[2] for path, row in properties().items() if row.use}
    read = set(re.findall(r'[".]([^".]+)(?=")', sources)) | set(FOLDER_PROPERTIES.values())
    assert sorted(used - read) == []


def failed_places() -> list[str]:
    inventory = sound_inventory()
    inventory["quorum"]["AccountName"] = "account"
    inventory["shares"] = [{"Path": "\\\\files\\vms"}]
    copies = (deepcopy(inventory) for _ in FAILURES)
    places = [fail(copy) for fail, copy in zip(FAILURES.values(), copies, strict=True)]
    assert [name for name, wheres in zip(FAILURES, places, strict=True) if not wheres] == []
    return [where for wheres in places for where in wheres]


def test_failures_of_the_tests_cover_every_query_of_the_script() -> None:
    places = failed_places()
    script = re.sub(r"\['\w+'\]", "", SCRIPT).replace("Hyper-V\\", "")
    expressions = [expression for pattern in _PLACES for expression in re.findall(pattern, script)]
    texts = {text for expression in expressions for text in re.findall(r"'([^']*)'", expression)}
    assert len(texts) > 60
    assert sorted(text for text in texts if not any(text in where for where in places)) == []


def test_table_knows_every_query() -> None:
    unknown = [where for where in failed_places() if all(query.is_only_names for query in failed_queries(where))]
    assert unknown == ["HV3", "HV3: Keys"]
