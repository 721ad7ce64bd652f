"""Generates the tables of an inventory's properties."""

from itertools import groupby

from hvgui.cluster.rules.knowledge.gaps import QUESTIONS
from hvgui.exchange.inventory.format.properties import Absence, InventoryProperty, properties
from reference.table import markdown_table

_HEADS = ("Property", "Use", "Bad values", "Answers that depend on it")
_IF_ABSENT = {Absence.ESSENTIAL: " (essential)", Absence.NOT_ASKED: " (Not checked without it)"}


def inventory_properties() -> str:
    """Return a table for each kind of object."""
    by_owner = groupby(properties().items(), key=lambda item: item[0].rpartition(".")[0])
    return "\n".join(
        f"### {owner or 'The file'}\n\n{markdown_table(_HEADS, (_cells(path, row) for path, row in rows))}"
        for owner, rows in by_owner
    )


def _cells(path: str, row: InventoryProperty) -> tuple[str, ...]:
    name = f"`{path.rpartition('.')[2]}`"
    questions = ", ".join(question.value for question in QUESTIONS[row.topic]) if row.topic else ""
    return (
        f"{name}, *by hand*" if row.by_hand else name,
        row.use or f"Unused: {row.unused}",
        ", ".join(row.bad_values),
        (questions + _IF_ABSENT[row.absent]).strip() if row.absent in _IF_ABSENT else questions,
    )
