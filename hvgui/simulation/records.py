"""The VMs, nodes and events of a lab as lists that can be searched by name and print as text or HTML tables."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from html import escape
from typing import Any, overload

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.vm_lookup import ambiguous_name_text, vms_called
from hvgui.cluster.values.units import one_line
from hvgui.lab.scenarios.toml_tables import suggestion_text
from hvgui.simulation.arguments import as_vm_reference, is_named_record, python_value, wrong_argument
from hvgui.simulation.errors import NotInLabError, WrongRequestError

MAX_ROWS = 20
"""Maximum rows printed for a long list."""

Rows = Sequence[Sequence[str]]


def _itself(record: Any) -> Any:
    return record


class _PrintedColumn:
    """The cells of a column as text, for records that were pickled without the functions that made them."""

    def __init__(self, records: Sequence[object], cells: Sequence[str]) -> None:
        self._records = records
        self._cells = cells

    def __call__(self, record: object) -> str:
        return next(cell for known, cell in zip(self._records, self._cells, strict=True) if known is record)


class Records[T](Sequence[T]):
    """Records at the time when they were requested.

    Get one by its position or name: `lab.vms[0]`, `lab.vms["SQL01"]`. A VM is also found by its unique ID.
    """

    def __init__(
        self,
        kind: str,
        records: Iterable[Any],
        columns: Mapping[str, Callable[[Any], object]],
        given_as: Callable[[Any], T] = _itself,
    ) -> None:
        self._kind = kind
        self._records = tuple(records)
        self._columns = columns
        self._given_as = given_as

    @overload
    def __getitem__(self, which: int | str | VirtualMachine) -> T: ...

    @overload
    def __getitem__(self, which: slice) -> Records[T]: ...

    def __getitem__(self, which: int | str | VirtualMachine | slice) -> T | Records[T]:
        if isinstance(which, str):
            return self._given_as(self._named(which))
        if isinstance(which, slice):
            return Records(self._kind, self._records[which], self._columns, self._given_as)
        if is_named_record(which) and any(isinstance(which, type(first)) for first in self._records[:1]):
            # By name, because the ID of a node is no longer its position after an eviction.
            return self._given_as(self._named(as_vm_reference(self._kind, which, self._records)))
        position = python_value(which)
        if not isinstance(position, int):
            raise wrong_argument(self._kind, which, "a name or a position")
        if not -len(self) <= position < len(self):
            raise NotInLabError(f"There is no {self._kind} at this position. The list has {len(self):,}.")
        return self._given_as(self._records[position])

    def __iter__(self) -> Iterator[T]:
        return map(self._given_as, self._records)

    def __reduce__(self) -> tuple[object, ...]:
        records = tuple(self)
        cells = {head: [str(column(record)) for record in self._records] for head, column in self._columns.items()}
        return Records, (self._kind, records, {head: _PrintedColumn(records, cells[head]) for head in cells})

    def __len__(self) -> int:
        return len(self._records)

    def where(self, holds: Callable[[T], bool]) -> Records[T]:
        """Return the records that meet a condition: `lab.vms.where(lambda vm: vm.is_running)`."""
        if not callable(holds):
            raise wrong_argument("holds", holds, "a function")
        matching = (record for record in self._records if holds(self._given_as(record)))
        return Records(self._kind, matching, self._columns, self._given_as)

    def __repr__(self) -> str:
        return as_text(tuple(self._columns), self._rows(), len(self))

    def _repr_html_(self) -> str:
        return as_html(tuple(self._columns), self._rows(), len(self))

    def _rows(self) -> list[list[str]]:
        return [[str(column(record)) for column in self._columns.values()] for record in self._records[:MAX_ROWS]]

    def _named(self, name: str) -> object:
        vms = vms_called([record for record in self._records if isinstance(record, VirtualMachine)], name)
        if len(vms) > 1:
            raise WrongRequestError(ambiguous_name_text(vms))
        if vms:
            return vms[0]
        by_name = {str(getattr(record, "name", "")): record for record in self._records}
        by_folded_name = {known.casefold(): record for known, record in by_name.items()}
        record = by_name.get(name) or by_folded_name.get(name.casefold())
        if record is None:
            raise WrongRequestError(
                f"The {self._kind} '{name}' wasn't found in this cluster; {suggestion_text(name, by_name)}"
            )
        return record


def as_text(heads: Sequence[str], rows: Rows, whole: int) -> str:
    """Return a table as text, with columns sized to their contents. `whole` counts the rows that are left out too."""
    if not rows:
        return "(none)"
    lines = [[one_line(cell) for cell in row] for row in (heads, *rows)]
    widths = [max(len(row[column]) for row in lines) for column in range(len(heads))]
    printed = ["  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip() for row in lines]
    return "\n".join([*printed, *_rows_left_out(rows, whole)])


def as_html(heads: Sequence[str], rows: Rows, whole: int, conclusion: str = "") -> str:
    """Return a table as HTML for a notebook, with a sentence below."""
    head = "".join(f"<th>{escape(cell)}</th>" for cell in heads)
    body = "".join("<tr>" + "".join(f"<td>{escape(cell)}</td>" for cell in row) + "</tr>" for row in rows)
    table = f"<table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>" if heads else ""
    lines_below = _rows_left_out(rows, whole)
    if conclusion:
        lines_below.append(conclusion)
    return table + "".join(f"<p>{escape(line)}</p>" for line in lines_below)


def _rows_left_out(rows: Rows, row_count: int) -> list[str]:
    return [f"... and {row_count - len(rows):,} more"] if row_count > len(rows) else []
