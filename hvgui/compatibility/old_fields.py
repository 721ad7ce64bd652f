"""Lets a record take its renamed fields by their old names too. `renamed.OLD_FIELDS` lists them."""

from __future__ import annotations

from inspect import Parameter, Signature
from typing import Any

import msgspec

from hvgui.compatibility.renamed import OldMember


class TakesOldFields(msgspec.StructMeta):
    """The metaclass of such a record, which can't have an `__init__` of its own."""

    def __call__(self, /, *values: Any, **named: Any) -> Any:
        """Create the record, and then set the fields that were given by old names, which warns."""
        unknown = named.keys() - self.__struct_fields__
        old = {name: named.pop(name) for name in unknown if _is_old(self, name)}
        record = super().__call__(*values, **named)
        for name, value in old.items():
            setattr(record, name, value)
        return record

    @property
    def __signature__(self) -> Signature:
        today = super().__signature__
        old = [Parameter(name, Parameter.KEYWORD_ONLY, default=...) for name in dir(self) if _is_old(self, name)]
        return today.replace(parameters=[*today.parameters.values(), *old])


def _is_old(kind: type, name: str) -> bool:
    return isinstance(getattr(kind, name, None), OldMember)
