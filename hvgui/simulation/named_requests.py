"""Requests by their names and plain values, as scenarios write them: `ask("live-migrate", vm="SQL01", to="HV02")`."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.lab.scenarios.requests import request_at_this_moment, requests_of, why_without_target
from hvgui.lab.scenarios.toml_tables import ScenarioError, ScenarioText, Table
from hvgui.requests.core.request import Request
from hvgui.simulation.errors import WrongRequestError


def requests_named(
    cluster: Cluster, request: Request | str, values: Mapping[str, object], kind: type[Table] = Table
) -> list[Request]:
    """Return the named request, or one per VM if `vm` is a pattern.

    `kind` is TypedTable if all values are text. Raises WrongRequestError.
    """
    if isinstance(request, Request):
        if values:
            raise TypeError("An existing request can't have additional values.")
        return [request]
    # `from` is a Python keyword.
    given = {key.rstrip("_"): _plain(value) for key, value in values.items() if value is not None}
    table = kind({"do": request, **given}, "", ScenarioText(Path(request), ""))
    try:
        timed = requests_of(table, cluster.record())
    except ScenarioError as error:
        raise WrongRequestError(str(error)) from None
    found = []
    for one in timed:
        made = request_at_this_moment(one.request, cluster)
        if made is None:
            raise WrongRequestError(why_without_target(one, cluster))
        found.append(made)
    return found


def _plain(value: object) -> object:
    """Convert records to their names and numpy numbers to Python numbers, also inside lists."""
    if isinstance(value, list | tuple | np.ndarray):
        return [_plain(one) for one in value]
    if isinstance(value, np.generic):
        return value.item()
    return value if isinstance(value, str | bool | int | float | dict) else getattr(value, "name", value)
