"""Short tables of what a lab holds: as text for a terminal, as HTML for a notebook."""

from __future__ import annotations

from collections.abc import Sequence
from html import escape

from hvgui.cluster.one_line import one_line

MOST_ROWS = 20
"""Maximum rows printed for a long list."""

Rows = Sequence[Sequence[str]]


def as_text(heads: Sequence[str], rows: Rows, whole: int) -> str:
    """Return a table as text, with columns sized to their contents."""
    if not rows:
        return "(none)"
    lines = [[one_line(cell) for cell in row] for row in (heads, *rows)]
    widths = [max(len(row[column]) for row in lines) for column in range(len(heads))]
    printed = ["  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip() for row in lines]
    return "\n".join([*printed, *_rest(rows, whole)])


def as_html(heads: Sequence[str], rows: Rows, whole: int, conclusion: str = "") -> str:
    """Return a table as HTML for a notebook, with a sentence below."""
    head = "".join(f"<th>{escape(cell)}</th>" for cell in heads)
    body = "".join("<tr>" + "".join(f"<td>{escape(cell)}</td>" for cell in row) + "</tr>" for row in rows)
    below = [*_rest(rows, whole), *([conclusion] if conclusion else [])]
    rest = "".join(f"<p>{escape(line)}</p>" for line in below)
    return (f"<table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>" if heads else "") + rest


def _rest(rows: Rows, whole: int) -> list[str]:
    return [f"... and {whole - len(rows):,} more"] if whole > len(rows) else []
