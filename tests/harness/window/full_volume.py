"""Steps for stories: a volume fills up, its page says so, and the user cures it with defaults only."""

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.storage.volume.tab import VolumeTab
from hvgui.gui.jobs.dialogs.request_dialog import RequestDialog
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.storage.disks import AddDisks
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import select_object

_FULL_SHARE = 0.98
_SKIP_SECONDS = 600


def looks_at_volume(user: Newcomer, volume: VolumeId) -> VolumeTab:
    """Select a volume in the tree, and return its first tab."""
    select_object(user.app, Ref(Kind.VOLUME, volume))
    return user.sees(VolumeTab)


def reads_status(user: Newcomer, *words: str) -> None:
    """Wait until the status line has all these words."""
    user.reads(lambda: user.app.window.panes.page.status_line.sentence, *words)


def fills_volume(user: Newcomer, volume_id: VolumeId) -> None:
    """Give up to four VMs of a volume fixed disks that fill it to 98 %, and read the verdict. It needs two VMs."""
    volume = user.cluster.volumes[volume_id]
    vms = user.cluster.vms_on_volume(volume_id)[:4]
    size_bytes = int((_FULL_SHARE * volume.size_bytes - volume.used_bytes) / len(vms) / GIB) * GIB
    for vm in vms:
        user.bridge.submit(AddDisks(vm, (NewDisk(DiskKind.FIXED, "archive", size_bytes, volume=volume_id),)))
    _waits_for_tasks(user)
    looks_at_volume(user, volume_id)
    reads_status(user, f"{volume.name} is 9", "% full")


def adds_storage(user: Newcomer) -> VolumeId:
    """Click Add storage, accept what it proposes, and return the new volume."""
    count = len(user.cluster.volumes)
    select_object(user.app, Ref(Kind.VOLUMES))
    user.clicks("header csv.add")
    user.clicks("apply", user.sees(FormPage, "add storage").window())
    user.until(lambda: len(user.cluster.volumes) > count)
    return max(user.cluster.volumes)


def moves_vms_off(user: Newcomer, volume: VolumeId) -> None:
    """Click the verdict's remedy, accept the proposal, and wait until the verdict has no complaint."""
    looks_at_volume(user, volume)
    user.clicks("status volume.move-off")
    dialog = user.sees(RequestDialog)
    user.reads(lambda: dialog.answer.text, " in all, ")
    user.clicks("apply", dialog)
    _waits_for_tasks(user)
    user.reads(lambda: dialog.answer.text, "were moved")
    dialog.close()
    reads_status(user, "has room for")


def _waits_for_tasks(user: Newcomer) -> None:
    user.until(lambda: user.cluster.tasks)
    user.skips_until(lambda: not user.cluster.tasks, _SKIP_SECONDS)
