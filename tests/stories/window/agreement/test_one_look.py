"""An object looks the same wherever it's drawn, and what wasn't read is never green."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtGui import QPixmap

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage_pool import DriveState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.values.assumed_marker import MARK
from hvgui.gui.cards.lab_picture import PictureMaker
from hvgui.gui.details.list_counts import counts_text
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.details.state_line import state_line
from hvgui.gui.details.tiles import tiles
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.looks import any_object
from hvgui.gui.model.looks.any_object import KINDS_WITH_LOOK, look_of
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.model.tree_text import cell_icon
from hvgui.gui.model.votes import count_votes
from hvgui.gui.shell.application import Application
from hvgui.gui.space.drive_cards import cards_of
from hvgui.gui.space.storage_paths import volume_reach
from hvgui.gui.style import icons
from hvgui.gui.style.theme import colors
from hvgui.gui.tables.node_columns import NODE_TABLE
from hvgui.gui.tables.stored_files import table_for
from tests.harness.engine.pool_labs import pool_record
from tests.harness.inventories.barely_read import barely_read, barely_read_record
from tests.harness.window.every_dialog import every_object
from tests.harness.window.user_actions import select_object

pytestmark = pytest.mark.slow
_OBJECT_ICONS = {"server", "server-2", "filled-player-play", "stack-2", "device-sd-card", "network", "plug-connected"}


def _half_read(folder: Path) -> ClusterRecord:
    """HV3, the state of APP01, and all of the second volume weren't read."""
    inventory = barely_read()
    del inventory["hosts"][2], inventory["vms"][-1]
    inventory["problems"] = [{"where": "HV3", "message": "Access is denied."}]
    del inventory["vms"][2]["State"], inventory["vms"][2]["MemoryAssigned"], inventory["groups"][2]["State"]
    del inventory["resources"][2]["State"], inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"]
    return barely_read_record(folder, inventory)


def _sick() -> ClusterRecord:
    """A node is down and another has lost its clients, a drive has failed, and a volume is full."""
    cluster = Cluster(pool_record(vms=12))
    first, second, *_ = cluster.nodes.values()
    cluster.put(replace(first, state=NodeState.DOWN))
    for vm in list(cluster.vms_on(first.id)):
        cluster.put(replace(cluster.vms[vm], state=VmState.CRITICAL, assigned_bytes=0))
    cut_off = cluster.vms[min(cluster.vms_on(second.id))]
    cluster.put(replace(cluster.links[second.id, cut_off.adapters[0].network], up=False))
    *drives, last = cluster.pool.drives
    cluster.put(replace(cluster.pool, drives=(*drives, replace(last, state=DriveState.FAILED))))
    volume = next(iter(cluster.volumes.values()))
    cluster.put(replace(volume, used_bytes=volume.size_bytes))
    return cluster.record()


def _objects(cluster: Cluster) -> list[Ref]:
    return [ref for ref in every_object(cluster) if ref.kind in KINDS_WITH_LOOK]


def _drawings(view: ClusterView) -> Iterator[tuple[str, Ref, Drawing | None]]:
    """Yield each place that has an icon of an object, with that object and the icon."""
    cluster = view.cluster
    yield from (("tree and header", ref, cell_icon(view, ref)) for ref in _objects(cluster))
    for owner in every_object(cluster):
        page = PAGES.get(owner.kind)
        for kind, rows_of in (*page.tables, *page.own_tables) if page else ():
            table = table_for(kind, view, view)
            for row in (row for row in rows_of(owner, view) if row.kind in KINDS_WITH_LOOK):
                columns = (column for column in kind.columns if column.icon is not None)
                yield from ((f"table {kind.id}", row, column.icon(view, table.record(row))) for column in columns)
    picture = PictureMaker(view).picture()
    yield from (("card", node_ref(card.node), card.icon) for card in picture.cards)
    yield from (("card", Ref(Kind.VOLUME, card.volume), card.icon) for card in picture.volumes)
    ballots = count_votes(cluster, view.quorum_status).ballots
    yield from (("votes", ballot.ref, ballot.icon) for ballot in ballots if ballot.ref is not None)
    if cluster.pool.exists:
        yield from (("drives", card.ref, card.look) for card in cards_of(view))
    for volume in cluster.volumes.values():
        reach = volume_reach(cluster, volume, {})
        yield "reach", Ref(Kind.VOLUME, volume.id), reach.drawing
        yield from (("reach", node_ref(node.node), node.drawing) for node in reach.nodes if node.node is not None)


def _disagreements(view: ClusterView) -> list[str]:
    looks = {ref: look_of(view.cluster, ref) for ref in _objects(view.cluster)}
    found = [f"{place}: {ref} is {drawn}" for place, ref, drawn in _drawings(view) if drawn != looks[ref].drawing]
    for card in PictureMaker(view).picture().cards:
        for tile in (*card.tiles, *card.resting):
            look = looks[vm_ref(tile.vm)]
            if (look.trouble or look.rating is Rating.UNKNOWN) and (tile.state, tile.tone) != (look.brief, look.rating):
                found.append(f"tile: {tile}")
    for ref, look in looks.items():
        if look.rating is not Rating.GOOD and ref.kind is not Kind.DISK:
            tones = (state_line(view, ref).tone, *(tile.tone for tile in tiles(view, ref)))
            found += [f"page: {ref} is green"] * tones.count(Rating.GOOD)
    return found


def _looks_by_name(cluster: Cluster) -> dict[str, tuple[str, Rating | None]]:
    refs = {node.name: node_ref(node.id) for node in cluster.nodes.values()}
    refs |= {vm.name: vm_ref(vm.id) for vm in cluster.vms.values()}
    refs |= {volume.name: Ref(Kind.VOLUME, volume.id) for volume in cluster.volumes.values()}
    return {name: (look_of(cluster, ref).text, look_of(cluster, ref).rating) for name, ref in refs.items()}


def test_what_was_not_read_looks_unknown_everywhere(furnished, tmp_path):
    view = furnished(_half_read(tmp_path)).window.panes.cluster_view
    looks = _looks_by_name(view.cluster)
    assert {name: text for name, (text, rating) in looks.items() if rating is not Rating.GOOD} == {
        "HV3": "Up, not read",
        "APP01": "Off (assumed)",
        "Volume2": "Online, size not read",
    }
    ballots = count_votes(view.cluster, view.quorum_status).ballots
    assert [ballot.icon for ballot in ballots[1:3]] == [("server-2", Rating.GOOD), ("server-2", Rating.UNKNOWN)]
    assert {rating for _, rating in looks.values()} == {Rating.GOOD, Rating.UNKNOWN}
    assert counts_text(view, Ref(Kind.NODES)) == "3 nodes up. HV3 wasn't read."
    releases = [NODE_TABLE.column("release").cell(view, node) for node in view.cluster.nodes.values()]
    assert (releases[-1].text.endswith(MARK), releases[-1].tint) == (True, Ink.MUTED)
    assert _disagreements(view) == []


def test_faults_look_the_same_everywhere(furnished):
    view = furnished(_sick()).window.panes.cluster_view
    assert ("Running, no network", Rating.BAD) in _looks_by_name(view.cluster).values()
    for volume in view.cluster.volumes.values():
        assert look_of(view.cluster, Ref(Kind.VOLUME, volume.id)).trouble
        assert look_of(view.cluster, Ref(Kind.LUN, volume.lun)).trouble
    assert _disagreements(view) == []


def test_silent_node_and_its_vms_look_the_same_everywhere(follow):
    followed = follow(pool_record(vms=8))
    followed.simulated.silence("NODE3")
    followed.read(10)
    view = followed.panes.cluster_view
    assert look_of(view.cluster, node_ref(2)).text == "No answer"
    assert {look_of(view.cluster, vm_ref(vm)).rating for vm in view.cluster.vms_on(2)} == {Rating.UNKNOWN}
    assert _disagreements(view) == []


def _paint_tabs(app: Application) -> Iterator[str]:
    """Paint each tab of one object of each kind. Yield its name afterward."""
    tabs = app.window.panes.details.tabs
    for ref in {ref.kind: ref for ref in every_object(app.window.context.cluster) if ref.kind in PAGES}.values():
        select_object(app, ref)
        for number in range(tabs.count()):
            tabs.setCurrentIndex(number)
            app.window.grab()
            yield f"{ref.kind.name} > {tabs.tabText(number)}"


def test_no_tab_paints_an_object_green_against_its_look(furnished, monkeypatch):
    """All is well in this lab, but every look says that it isn't known. So a green icon comes from another rule."""
    unknown = Look("Unknown", "help", Rating.UNKNOWN)
    for kind in KINDS_WITH_LOOK:
        monkeypatch.setitem(any_object._LOOK_OF_KIND, kind, lambda *_: unknown)
    painted = set()

    def noting(paint):
        def note(name: str, color: str, *rest: object) -> QPixmap:
            painted.add((name, color))
            return paint(name, color, *rest)

        note.cache_clear = paint.cache_clear
        return note

    monkeypatch.setattr(icons, "_icon", noting(icons._icon))
    monkeypatch.setattr(icons, "_pixmap", noting(icons._pixmap))
    green = []
    places_with_looks = 0
    for place in _paint_tabs(furnished(pool_record(vms=4))):
        green += [f"{place}: {name}" for name, color in painted if name in _OBJECT_ICONS and color == colors().good]
        places_with_looks += ("help", colors().muted) in painted
        painted.clear()
    assert green == []
    assert places_with_looks > 20
