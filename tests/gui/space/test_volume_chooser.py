"""Volumes are offered best first, and the user's choice stays."""

from msgspec.structs import replace
from PySide6.QtCore import Qt

from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB
from hvgui.gui.space.volume_chooser import VolumeChooser
from hvgui.requests.checks.storage.volume_choice import better_option, volume_options
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2

HOME, EMPTY = StoragePlace(VOLUME1), StoragePlace(VOLUME2)


def _options(gigabytes):
    vm = guest_of(0, 700)
    return volume_options(cluster_with(vm), gigabytes * GIB, vm.owner, vm)


def test_own_volume_is_best_until_it_would_be_nearly_full():
    assert _options(10)[0].place == HOME
    assert better_option(_options(10), HOME) is None
    best, home = _options(300)
    assert home.concern == "Volume1 would be 98 % full, with 24 GB left."
    assert better_option((best, home), HOME).place == EMPTY
    assert _options(400)[1].obstacle == "Volume1 has room for 324 GB, and the files need 400 GB."


def test_offline_volume_comes_last_however_empty():
    cluster = cluster_with(guest_of(0, 1000))
    cluster.put(replace(cluster.volumes[VOLUME2], state=VolumeState.OFFLINE))
    options = volume_options(cluster, GIB)
    assert [(option.place, option.rating) for option in options] == [(HOME, Rating.BAD), (EMPTY, Rating.BAD)]
    assert better_option(options, HOME) is None


def test_chooser_follows_the_best_until_the_user_chooses(qtbot):
    chooser = VolumeChooser()
    qtbot.addWidget(chooser)
    chooser.show()
    with qtbot.assertNotEmitted(chooser.chosen_changed):
        chooser.offer(_options(10))
        chooser.offer(_options(300))
    assert chooser.chosen == EMPTY
    with qtbot.waitSignal(chooser.chosen_changed):
        qtbot.keyClick(chooser, Qt.Key.Key_Down)
    chooser.offer(_options(10))
    chooser.offer(_options(400))
    assert chooser.chosen == HOME
    assert chooser.currentIndex().data().startswith("Volume1. Lacks 76 GB")
