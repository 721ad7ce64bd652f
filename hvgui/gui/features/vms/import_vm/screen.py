"""What the screen of the new VM shows: off, being generalized, running. Its original can join it."""

from hvgui.cluster.records.vms import VmState, computer_name_of
from hvgui.gui.cards.guest_screen import ScreenView
from hvgui.gui.features.vms.import_vm.identities import IdCard, ShownCopy
from hvgui.gui.style.translate import tr


def screen_view(shown: ShownCopy, card: IdCard, started_share: float) -> ScreenView | None:
    """Return the screen of a copy, or None if there is no such VM."""
    vm = shown.vm
    if vm is None:
        return None
    if shown.is_copying:
        return ScreenView(vm.name, VmState.OFF, tr("Off"), tr("Its files are being copied"))
    if vm.state is VmState.STARTING:
        detail = tr("The guest gets its own identity") if shown.is_being_generalized else ""
        return ScreenView(vm.name, vm.state, card.state, detail, round(started_share, 2))
    if vm.state is VmState.RUNNING and not shown.has_real_guest:
        return ScreenView(vm.name, vm.state, card.state, tr("Computer name: {name}", name=computer_name_of(vm)))
    return ScreenView(vm.name, vm.state, card.state)


def original_screen_view(shown: ShownCopy) -> ScreenView | None:
    """Return the screen of the original, if that runs at the same time as its copy."""
    original = shown.find_original_running_beside()
    if original is None or shown.has_real_guest:
        return None
    detail = tr("Computer name: {name}", name=computer_name_of(original))
    return ScreenView(original.name, original.state, tr("Running"), detail, role=tr("the original"))
