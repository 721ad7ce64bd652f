"""Only `look_of` knows how an object looks."""

import ast
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest
from msgspec.structs import replace

import hvgui.gui
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.exchange.building.samples import sample
from hvgui.gui.model.looks.any_object import KINDS_WITH_LOOK, look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.shipped import shipped_file
from tests.harness.clusters.small_cluster import small_record
from tests.harness.window.every_dialog import every_object

_GUI = Path(hvgui.gui.__file__).parent
_LOOKS = "hvgui.gui.model.looks."
_PUBLIC = {f"{_LOOKS}any_object", f"{_LOOKS}look", f"{_LOOKS}memory_shortage"}
_OBJECT_ICONS = {
    *("server", "server-2", "server-off", "server-bolt", "filled-player-play", "filled-player-pause"),
    *("stack-2", "database", "device-sd-card", "network", "switch", "plug-connected", "plug-off"),
}
_NOT_OF_AN_OBJECT_AS_IT_IS = {
    "details/current_status.py": "the sign of a message",
    "features/failures/graphs.py": "what a failure will do",
    "features/health/what_if/picture.py": "what a failure would do",
    "features/nodes/shutdown_dialog.py": "what the shutdown will do",
    "features/vms/checkpoints/tree.py": "the state in which a checkpoint was taken",
    "space/storage_paths_picture.py": "the copies of a mirror",
}
_ICONS_OF_KINDS = {"sitemap", "server-2", "device-desktop", "stack-2", "database", "device-sd-card", "hard-disk"}
"""Those that are no everyday word of the code, and stand for nothing else."""
_ALSO_FIELDS = {"network", "switch", "share", "cpu", "tag"}
"""Icons that have the name of a field or a column."""
_NOUNS = {
    *("cluster", "node", "vm", "virtual machine", "volume", "csv", "lun", "pool", "drive", "disk", "storage"),
    *("storage system", "network", "virtual switch", "site or rack", "a site or rack", "site and rack"),
}
_NAMES_OF_OTHER_THINGS = {
    ("features/network/map_painting.py", "device-desktop"): "a client's computer",
    ("features/vms/memory/demand_patterns.py", "database"): "a kind of load",
    ("settings/commands.py", "heartbeat"): "a page in the group Cluster",
    ("shell/start_page.py", "sitemap"): "it's painted before the kinds are imported",
}
_VOLUME = Ref(Kind.VOLUME, 0)


def _views() -> Iterator[tuple[str, ast.Module]]:
    for path in sorted(_GUI.rglob("*.py")):
        name = path.relative_to(_GUI).as_posix()
        text = path.read_text(encoding="utf-8")
        is_concerned = _LOOKS in text or ".icon" in text or any(f'"{icon}"' in text for icon in _OBJECT_ICONS)
        if is_concerned and not name.startswith("model/looks/"):
            yield name, ast.parse(text)


def _is_object_icon(node: ast.AST) -> bool:
    if isinstance(node, ast.Attribute) and node.attr == "icon":
        # The icon of the kind VM is that of no state.
        return ast.unparse(node.value) in {f"Kind.{kind.name}" for kind in KINDS_WITH_LOOK - {Kind.VM}}
    return isinstance(node, ast.Constant) and node.value in _OBJECT_ICONS


def _rates_an_icon(node: ast.AST) -> bool:
    """Return whether a tuple or a call has the icon of an object together with a rating."""
    parts = node.elts if isinstance(node, ast.Tuple) else node.args if isinstance(node, ast.Call) else []
    if not any(map(_is_object_icon, parts)):
        return False
    code = " ".join(ast.unparse(part).lower() for part in parts if not isinstance(part, ast.Constant))
    return any(word in code for word in ("rating", "tone", "tint"))


@pytest.mark.slow
def test_no_view_makes_a_look_of_its_own() -> None:
    with_own_icons = set()
    with_private_imports = set()
    for name, tree in _views():
        for node in ast.walk(tree):
            if _rates_an_icon(node):
                with_own_icons.add(name)
            module = (node.module or "") if isinstance(node, ast.ImportFrom) else ""
            if module.startswith(_LOOKS) and module not in _PUBLIC:
                with_private_imports.add(name)
    assert with_own_icons == set(_NOT_OF_AN_OBJECT_AS_IT_IS)
    assert with_private_imports == set()


def _texts_side_by_side(node: ast.AST) -> Iterator[set[str]]:
    """Yield the texts of a tuple, of a call, or of each entry of a dictionary."""
    groups: list[Sequence[ast.AST | None]] = []
    if isinstance(node, ast.Tuple):
        groups = [node.elts]
    elif isinstance(node, ast.Call):
        groups = [[*node.args, *(keyword.value for keyword in node.keywords)]]
    elif isinstance(node, ast.Dict):
        groups = list(zip(node.keys, node.values, strict=True))
    for group in groups:
        yield {part.value for part in group if isinstance(part, ast.Constant) and isinstance(part.value, str)}


def _own_icon_names(code: str, all_icons: set[str]) -> Iterator[str]:
    """Yield the icons that code names although they belong to a kind of object, or stand beside its noun."""
    for node in ast.walk(ast.parse(code)):
        if isinstance(node, ast.Constant) and node.value in _ICONS_OF_KINDS:
            yield node.value
        for texts in _texts_side_by_side(node):
            if any(text.casefold() in _NOUNS for text in texts):
                yield from texts & all_icons


@pytest.mark.slow
def test_no_view_chooses_an_icon_for_a_kind_of_object() -> None:
    icons = {path.stem for path in shipped_file("icons").glob("*.svg")} - _ALSO_FIELDS
    assert list(_own_icon_names('{"volume": "folders"}', icons)) == ["folders"]
    found = set()
    for path in _GUI.rglob("*.py"):
        name = path.relative_to(_GUI).as_posix()
        code = path.read_text(encoding="utf-8")
        if name != "model/objects.py" and any(f'"{icon}"' in code for icon in icons):
            found |= {(name, icon) for icon in _own_icon_names(code, icons)}
    assert found == set(_NAMES_OF_OTHER_THINGS), "use Kind.icon or look_of"


@pytest.mark.slow
@pytest.mark.parametrize("lab", ["todays-business", "hyperconverged"])
def test_sound_object_has_the_icon_of_its_kind(lab: str) -> None:
    cluster = Cluster(sample(lab))
    assert all(shipped_file(f"icons/{kind.icon}.svg").is_file() for kind in Kind)
    for ref in every_object(cluster):
        if ref.kind in KINDS_WITH_LOOK - {Kind.VM}:
            assert look_of(cluster, ref).icon == ref.kind.icon, ref


def test_kept_look_follows_the_record_and_what_is_known() -> None:
    cluster = Cluster(small_record(nodes=3))
    refs = (node_ref(0), node_ref(1), _VOLUME)
    assert [look_of(cluster, ref).rating for ref in refs] == [Rating.GOOD] * 3

    volume = cluster.volumes[VolumeId(0)]
    cluster.put(replace(volume, used_bytes=volume.size_bytes))
    assert look_of(cluster, _VOLUME).text == "Online, 100 % full"
    cluster.put(replace(volume, going=VolumeState.OFFLINE))
    assert look_of(cluster, _VOLUME).text == "Taking offline"

    cluster.put(replace(cluster.gaps, gaps=(FactGap(Topic.NODE, GapCause.FAILED, nodes=(NodeId(0),)),)))
    assert look_of(cluster, node_ref(0)).text == "Up, not read"

    cluster.put(replace(cluster.nodes[NodeId(1)], state=NodeState.PAUSED))
    assert [look_of(cluster, ref).rating for ref in refs] == [Rating.UNKNOWN, Rating.WARNING, Rating.WARNING]
