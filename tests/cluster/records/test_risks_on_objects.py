"""An acceptance covers the objects that its finding had, however Health groups them later."""

import pytest

from hvgui.cluster.records.accepted_risks import AcceptedRisk, AcceptedRisks

RISKS = AcceptedRisks(
    (
        AcceptedRisk("old-backup", "Test VMs", "warning", ("vm a", "vm b", "vm c", "vm d")),
        AcceptedRisk("old-backup:e", "Has a replica", "warning", ("vm e",)),
        AcceptedRisk("service-stopped:clussvc", "", "critical", ("node hv01",)),
        AcceptedRisk("no-witness", "From 0.16"),
    )
)


@pytest.mark.parametrize(
    ("key", "severity", "objects", "note"),
    [
        ("old-backup", "warning", ("vm a", "vm b", "vm c", "vm d"), "Test VMs"),
        ("old-backup", "warning", ("vm a", "vm b", "vm c", "vm d", "vm sql"), None),
        ("old-backup", "critical", ("vm a", "vm b", "vm c", "vm d"), None),
        ("old-backup", "warning", ("vm a", "vm b", "vm c", "vm e"), "Test VMs Has a replica"),
        ("old-backup:a", "warning", ("vm a",), "Test VMs"),
        ("old-backup:e", "warning", ("vm restored e",), None),
        ("old-checkpoint:a", "warning", ("vm a",), None),
        ("service-stopped:vmms", "warning", ("node hv01",), None),
        ("no-witness", "critical", ("cluster office",), "From 0.16"),
    ],
)
def test_what_is_covered(key: str, severity: str, objects: tuple[str, ...], note: str | None) -> None:
    assert RISKS.note_for(key, severity, objects) == note


def test_reopening_one_object_leaves_the_others_accepted() -> None:
    risks = RISKS.without("old-backup:a", ("vm a",))
    assert risks.note_for("old-backup:a", "warning", ("vm a",)) is None
    assert risks.note_for("old-backup:b", "warning", ("vm b",)) == "Test VMs"
