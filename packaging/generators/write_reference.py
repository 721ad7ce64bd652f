"""Write the tables of the guide that come from the program itself: commands, requests, conditions and more.

    PYTHON packaging/generators/write_reference.py        with a Python that has hvgui

Each table is between `<!-- NAME -->` and `<!-- end of NAME -->` in a page of resources/guide; the rest of the page is
written by hand. A mark also selects what its table contains: `<!-- commands ask verify -->` names commands, and
`<!-- requests vms.lifecycle migration -->` files or folders of hvgui/requests. A test fails while a page differs from
what this writes.
"""

import re
import sys
from collections.abc import Callable
from pathlib import Path

from reference.commands import command_options
from reference.conditions import job_conditions
from reference.health_checks import health_checks
from reference.inventory import inventory_properties
from reference.json_keys import shared_json_keys
from reference.platforms import platform_behavior, platform_features, platform_keys, platform_limits, vm_versions
from reference.requests import request_keys
from reference.scenario_keys import scenario_keys

GUIDE = Path(__file__).resolve().parents[2] / "resources" / "guide"
INVENTORY_FORMAT = GUIDE.with_name("collector") / "FORMAT.md"
TABLES: dict[str, Callable[..., str]] = {
    "commands": command_options,
    "requests": request_keys,
    "shared JSON keys": shared_json_keys,
    "scenario keys": scenario_keys,
    "platform keys": platform_keys,
    "inventory properties": inventory_properties,
    "conditions": job_conditions,
    "health checks": health_checks,
    "limits": platform_limits,
    "features": platform_features,
    "behavior": platform_behavior,
    "VM versions": vm_versions,
}
MARKED = re.compile(
    rf"<!-- (?P<mark>(?P<name>{'|'.join(TABLES)})(?P<words>.*?)) -->\n.*?<!-- end of (?P=mark) -->", re.DOTALL
)


def with_tables(page: str) -> str:
    """Return the text of a page with its generated tables up to date."""
    return MARKED.sub(_table, page)


def _table(match: re.Match[str]) -> str:
    table = TABLES[match["name"]](*match["words"].split())
    return f"<!-- {match['mark']} -->\n\n{table}\n<!-- end of {match['mark']} -->"


def main() -> int:
    """Regenerate every page."""
    for path in (*sorted(GUIDE.glob("*/*.md")), INVENTORY_FORMAT):
        written = path.read_text(encoding="utf-8")
        page = with_tables(written)
        if page != written:
            path.write_text(page, encoding="utf-8", newline="\n")
            print(path.name)
    return 0


if __name__ == "__main__":
    sys.exit(main())
