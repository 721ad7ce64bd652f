"""Write the tables of the guide that come from the program itself: commands, requests and platforms.

    PYTHON packaging/write_reference.py        with a Python that has hvgui

Each table is between `<!-- NAME -->` and `<!-- end of NAME -->` in a page of resources/guide; the rest of the page is
written by hand. A test fails while a page differs from what this writes.
"""

from __future__ import annotations

import sys
from pathlib import Path

from reference.commands import command_options
from reference.platforms import platform_features, platform_keys, platform_limits
from reference.requests import request_keys

GUIDE = Path(__file__).resolve().parents[1] / "resources" / "guide"
TABLES = {
    "commands": command_options,
    "requests": request_keys,
    "platform keys": platform_keys,
    "limits": platform_limits,
    "features": platform_features,
}


def with_tables(page: str) -> str:
    """Return the text of a page with its generated tables up to date."""
    for name, write in TABLES.items():
        begin, end = f"<!-- {name} -->\n", f"<!-- end of {name} -->"
        if begin in page:
            before, _, rest = page.partition(begin)
            page = f"{before}{begin}\n{write()}\n{end}{rest.partition(end)[2]}"
    return page


def main() -> int:
    """Regenerate every page."""
    for path in sorted(GUIDE.glob("*.md")):
        written = path.read_text(encoding="utf-8")
        page = with_tables(written)
        if page != written:
            path.write_text(page, encoding="utf-8", newline="\n")
            print(path.name)
    return 0


if __name__ == "__main__":
    sys.exit(main())
