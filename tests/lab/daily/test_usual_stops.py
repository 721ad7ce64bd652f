"""Which stops of a VM the report lists."""

import pytest

from hvgui.cluster.results.incident import (
    IncidentAccount,
    IncidentKind,
    IncidentPart,
    IncidentPartKind,
    SpanState,
    StateSpan,
    Symptom,
    WhatHappened,
)
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.lab.daily.usual_stops import without_usual_stops

HOUR_NS = 60 * MINUTE_NS


def stop(hour: int, hours: int | None, *names: str) -> IncidentAccount:
    span = StateSpan(SpanState.DOWN, hour * HOUR_NS, hours and (hour + hours) * HOUR_NS)
    parts = (IncidentPart(kind=IncidentPartKind.VM, name=name, spans=(span,), symptom=Symptom.SAVED) for name in names)
    return IncidentAccount(key="", kind=IncidentKind.CHANGES, began_ns=span.began_ns, ended_ns=None, parts=tuple(parts))


@pytest.mark.parametrize(
    ("evenings", "latest", "listed"),
    [
        pytest.param(2, stop(67, None, "A"), "", id="the third evening"),
        pytest.param(1, stop(67, None, "A"), "A", id="the second"),
        pytest.param(2, stop(59, 1, "A"), "A", id="at another time"),
        pytest.param(2, stop(67, 20, "A"), "A", id="for much longer"),
        pytest.param(2, stop(67, 12, "A", "B"), "B", id="with another VM"),
    ],
)
def test_stop_is_usual_after_two_that_were_alike(evenings: int, latest: IncidentAccount, listed: str) -> None:
    earlier = [stop(19 + 24 * day, 12, "A") for day in range(evenings)]
    happened = WhatHappened(began_ns=0, ended_ns=79 * HOUR_NS, incidents=(*earlier, latest))
    assert "".join(part.name for one in without_usual_stops([latest], happened) for part in one.parts) == listed
