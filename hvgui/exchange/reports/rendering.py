"""Fills the Jinja2 templates in `resources/reports`. Every value is escaped, so names stay text."""

from collections.abc import Iterator, Sequence
from functools import cache
from itertools import chain
from typing import TYPE_CHECKING

lazy import jinja2
lazy from markupsafe import Markup, escape

from hvgui.cluster.labels import label
from hvgui.cluster.values.units import format_clock, format_seconds, one_line
from hvgui.shipped import shipped_file

if TYPE_CHECKING:
    from jinja2 import Environment

_PIECES_PER_CHUNK = 50
"""How many of Jinja2's pieces, one for each tag and value, make a chunk. This many take less than a millisecond."""
_ROWS_PER_PIECE = 25


def render(template: str, /, **values: object) -> Iterator[str]:
    """Generate the HTML of a template in chunks, so that the caller can do other work in between."""
    stream = _environment().get_template(template).stream(values)
    stream.enable_buffering(_PIECES_PER_CHUNK)
    yield from stream


def template_source(name: str) -> str:
    """Return the text of a file in `resources/reports`. Raises FileNotFoundError if the installation lacks it."""
    return shipped_file(f"reports/{name}").read_text(encoding="utf-8")


@cache
def _environment() -> Environment:
    environment = jinja2.Environment(
        loader=jinja2.FunctionLoader(template_source),
        autoescape=True,
        finalize=_printable,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        keep_trailing_newline=True,
    )
    environment.filters.update(label=label, clock=format_clock, duration=format_seconds, table_rows=_table_rows)
    return environment


def _table_rows(rows: Sequence[Sequence[str]]) -> Iterator[str]:
    """Generate the `<tr>` elements for rows of plain text, several at a time.

    Escaping each cell separately is many times slower. So the cells are joined with tabs and line breaks, which
    printable text can't contain, and these separators become tags after escaping.
    """
    for start in range(0, len(rows), _ROWS_PER_PIECE):
        batch = rows[start : start + _ROWS_PER_PIECE]
        if not "".join(chain.from_iterable(batch)).isprintable():
            batch = [[one_line(cell) for cell in row] for row in batch]
        escaped = escape("\n".join(map("\t".join, batch)))
        cells = escaped.replace("\t", Markup("</td><td>")).replace("\n", Markup("</td></tr>\n<tr><td>"))
        yield Markup("<tr><td>{}</td></tr>").format(cells)


def _printable(value: object) -> object:
    """Replace unprintable characters in plain text. The HTML that macros return is a subclass, and stays as it is."""
    return one_line(value) if type(value) is str else value
