"""Only the rules on what is known read its record. Everything else asks `source_of`."""

import re
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

PACKAGE = Path(__file__).resolve().parents[4] / "hvgui"
STORES = {
    "gaps": r"\.gaps\.gaps\b",
    "settings": r"\.gaps\.(absent|entered_defaults)\b",
    "origins": r"\.sources\.origins\b|\b(origin_of|imported_origin_and_value)\((\w+\.)?(cluster|record)\b",
    "flags": (
        r"\.(unread_memory|is_id_assumed|is_system_assumed|is_path_assumed|are_controllers_read)\b"
        r"|\.has_unread_checkpoints\b|\b(disk|lun|volume)\.(is_size_assumed|is_use_estimated)\b"
    ),
}
"""The parts of the record. Flags are kept on VMs, disks and volumes, so that their copies have them too."""
KEEP_THE_RECORD = (
    *("cluster/records/", "cluster/rules/knowledge/", "exchange/inventory/", "exchange/tables/"),
    *("lab/importing/", "real_cluster/following/", "engine/saving/format_1/"),
)
"""The folders that ask for others, or that make the record, merge it, renumber it and migrate it."""
EXCEPTIONS = {
    "gaps": {"real_cluster/steps/stale_forecasts.py": "It only notices that the record has changed."},
    "settings": {},
    "origins": {},
    "flags": {"cluster/cluster.py": "It only notices that a flag has changed."},
}
"""None of these decides on what is known."""


@pytest.mark.parametrize("store", STORES)
def test_nothing_else_reads_the_record(store: str) -> None:
    readers = set()
    for path in PACKAGE.rglob("*.py"):
        name = path.relative_to(PACKAGE).as_posix()
        if not name.startswith(KEEP_THE_RECORD) and re.search(STORES[store], path.read_text(encoding="utf-8")):
            readers.add(name)
    assert readers == set(EXCEPTIONS[store])
