"""The generated tables of the guide match the program."""

import re
from pathlib import Path

import pytest
from reference.requests import keys_of
from reference.scenario_keys import documented_keys, read_keys
from write_reference import GUIDE, INVENTORY_FORMAT, MARKED, TABLES, with_tables

from hvgui.cli.arguments import COMMANDS
from hvgui.exchange.building.samples import sample
from hvgui.lab.scenarios.requests import requests_of
from hvgui.lab.scenarios.toml_tables import ScenarioError, ScenarioText, Table
from hvgui.requests.catalogue import REQUEST_TYPES

PAGES = [*sorted(GUIDE.glob("*/*.md")), INVENTORY_FORMAT]
TEXT = "".join(path.read_text(encoding="utf-8") for path in PAGES)


@pytest.mark.checklist
@pytest.mark.parametrize("path", PAGES, ids=lambda path: path.name)
def test_generated_tables_are_up_to_date(path):
    page = path.read_text(encoding="utf-8")
    assert with_tables(page) == page, "run packaging/generators/write_reference.py"


@pytest.mark.slow
def test_every_table_is_on_one_page():
    found = list(MARKED.finditer(TEXT))
    assert {one["name"] for one in found} == TABLES.keys()
    assert len({one["mark"] for one in found}) == len(found) == len(re.findall("<!-- end of (?!speed)", TEXT))


@pytest.mark.slow
@pytest.mark.checklist
def test_every_command_and_request_is_described_once():
    assert sorted(re.findall(r"^### hvgui (\S+)$", TEXT, re.MULTILINE)) == sorted(COMMANDS), (
        "Name the command in a comment <!-- commands ... --> of the guide's reference, and run write_reference.py."
    )
    tables = "".join(one[0] for one in MARKED.finditer(TEXT) if one["name"] == "requests")
    assert sorted(re.findall(r"^\| `(?!do`)([\w-]+)`", tables, re.MULTILINE)) == sorted(REQUEST_TYPES), (
        "Run write_reference.py. A new file of requests first needs a comment <!-- requests ... --> in the reference."
    )


@pytest.mark.slow
@pytest.mark.checklist
def test_every_key_that_describes_a_cluster_has_a_row():
    assert documented_keys() == read_keys().keys(), "List the key in packaging/generators/reference/scenario_keys.py."
    marks = [one["words"] for one in MARKED.finditer(TEXT) if one["name"] == "scenario keys"]
    assert set(" ".join(marks).split()) == {path.partition(".")[0] for path in read_keys()}


@pytest.mark.slow
def test_every_request_key_documents_its_format():
    for kind in REQUEST_TYPES.values():
        assert all(expected for expected, _ in keys_of(kind).values())


def test_required_keys_are_marked():
    keys = keys_of(REQUEST_TYPES["live-migrate"])
    assert keys["vm"] == ("a VM or a pattern", True)
    assert keys["to"] == ("a node", True)
    assert keys["queue"] == ("true or false", False)


@pytest.mark.parametrize("do", REQUEST_TYPES)
def test_key_that_an_empty_request_lacks_first_is_marked_as_required(do):
    keys = keys_of(REQUEST_TYPES[do])
    record = sample("article-lab")
    values = {"do": do, "vm": record.vms[0].name} if "vm" in keys else {"do": do}
    try:
        requests_of(Table(values, "", ScenarioText(Path(do), "")), record)
    except ScenarioError as error:
        missing_keys = re.findall(r"'(\w+)' is missing", str(error))
    else:
        missing_keys = []
    marked_keys = (key for key, (words, is_bold) in keys.items() if is_bold or "required unless" in words)
    required_keys = [key for key in marked_keys if key != "vm"]
    assert set(missing_keys) <= set(required_keys)
    assert bool(missing_keys) == bool(required_keys)
