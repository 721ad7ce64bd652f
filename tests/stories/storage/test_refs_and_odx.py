"""A user chooses a volume's file system and a SAN's ODX in their settings."""

import pytest

from hvgui.cluster.records.storage import FileSystem
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.gui.model.objects import Kind, Ref
from tests.harness.clusters.small_cluster import small_record
from tests.harness.window.user_actions import cluster_of, press, run_command, select_object, visible_page

pytestmark = pytest.mark.slow


def test_settings_choose_refs_and_odx(qtbot, furnished):
    app = furnished(small_record(profile=PROFILES["2022"]))
    select_object(app, Ref(Kind.VOLUME, 0))
    run_command(app, "volume.settings#file-system")
    page = visible_page(app, "volume file system")
    page["file system"].value = FileSystem.REFS
    press(qtbot, page.window())
    qtbot.waitUntil(lambda: cluster_of(app).volumes[0].file_system is FileSystem.REFS)

    select_object(app, Ref(Kind.SAN, 0))
    run_command(app, "san.settings")
    page = visible_page(app, "san settings")
    page["odx"].value = True
    press(qtbot, page.window())
    qtbot.waitUntil(lambda: cluster_of(app).sans[0].odx is True)
