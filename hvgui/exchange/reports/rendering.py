"""Fills the Jinja2 templates in `resources/reports`. Every value is escaped, so names stay text."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from typing import TYPE_CHECKING

from hvgui.cluster.labels import label
from hvgui.cluster.values.units import format_clock, format_seconds, one_line
from hvgui.shipped import shipped_file

if TYPE_CHECKING:
    from jinja2 import Environment

_PIECES_PER_CHUNK = 50
"""Jinja2 yields every tag and value separately. This many are a few rows of a table."""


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
    import jinja2  # noqa: PLC0415  most runs write no report, and shouldn't wait for this import

    environment = jinja2.Environment(
        loader=jinja2.FunctionLoader(template_source),
        autoescape=True,
        finalize=_printable,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        keep_trailing_newline=True,
    )
    environment.filters.update(label=label, clock=format_clock, duration=format_seconds)
    return environment


def _printable(value: object) -> object:
    """Replace unprintable characters in plain text. The HTML that macros return is a subclass, and stays as it is."""
    return one_line(value) if type(value) is str else value
