"""The order of Back and Forward, without a window."""

from hvgui.gui.model.objects import Ref, vm_ref
from hvgui.gui.shell.panes.page_history import BACK, FORWARD, PageHistory

A, B, C = map(vm_ref, range(3))


def _visit(*selections: tuple[Ref, ...]) -> tuple[PageHistory, dict[Ref, str]]:
    guids = {A: "a", B: "b", C: "c"}
    history = PageHistory(guids.get)
    for refs in selections:
        history.note_visit(refs)
    return history, guids


def test_only_a_new_page_ends_the_way_forward() -> None:
    history, _ = _visit((A,), (B,))
    assert history.move(BACK) == ((A,), "")
    history.note_visit((A,))
    assert history.can_move(FORWARD)
    history.note_visit((C,))
    assert history.move(FORWARD) is None
    assert history.move(BACK) == ((A,), "")
    assert history.move(BACK) is None


def test_back_skips_a_deleted_vm_and_its_successor_until_the_undo() -> None:
    history, guids = _visit((A,), (B,), (A,))
    del guids[B]
    assert not history.can_move(BACK)
    guids[B] = "a new VM with the same number"
    assert not history.can_move(BACK)
    guids[B] = "b"
    assert history.move(BACK) == ((B,), "")


def test_growing_selection_is_one_page_with_the_vms_that_remain() -> None:
    history, guids = _visit((A,), (A, B), (A, B, C))
    assert history.move(BACK) == ((A,), "")
    del guids[B]
    assert history.move(FORWARD) == ((A, C), "")
