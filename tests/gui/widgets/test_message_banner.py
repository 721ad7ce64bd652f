"""Where a long headline may go on in the quiet line."""

from hvgui.gui.widgets.message_banner import _BEFORE_REASON


def test_headline_is_divided_after_a_colon_but_not_after_a_drive() -> None:
    assert _BEFORE_REASON.split("Too late: the disks on C: can grow") == ["Too late:", "the disks on C: can grow"]
