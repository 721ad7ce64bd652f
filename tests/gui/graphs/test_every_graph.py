"""Reads the window's code: a painted picture of values is a graph with a table, and no text names a color."""

import ast
import re
from functools import cache
from pathlib import Path

import pytest

import hvgui

pytestmark = pytest.mark.slow

_PACKAGE = Path(hvgui.__file__).parent
_DIAGRAMS = {
    *("CardsCanvas", "ChainPicture", "ClientPicture", "DriveCards", "GuestScreen", "ImportCards", "NetworkMap"),
    *("ProcessorPicture", "StoragePathsPicture", "RoutePicture", "SlotCards", "AccessPathPicture", "ValidationMap"),
    *("VoteDiagram", "WiringPicture", "FeatureTable", "SwitchPicture", "DottedPicture", "SmallGuestScreen"),
}
"""They show objects and how they are connected, and no values on a scale."""
_LISTS = {"BusyList", "DiskBars", "StorageBars"}
"""Their rows have the menus of their objects."""
_PARTS_OF_A_CHART = {"BalloonGauge", "StoryStrip"}
_COLOR = re.compile(r"\b(blue|red|green|amber|yellow|orange|gr[ae]y|purple|violet|pink|brown)\b", re.IGNORECASE)
_NO_COLOR = re.compile(r"red hat|blue screen", re.IGNORECASE)


@cache
def _classes() -> dict[str, ast.ClassDef]:
    sources = (path.read_text("utf-8") for path in (_PACKAGE / "gui").rglob("*.py"))
    trees = (ast.parse(source) for source in sources if re.search("Chart|Graph|DottedPicture", source))
    return {node.name: node for tree in trees for node in tree.body if isinstance(node, ast.ClassDef)}


def _lineage(name: str) -> list[str]:
    bases = _classes()[name].bases if name in _classes() else []
    return [name, *(ancestor for base in bases if isinstance(base, ast.Name) for ancestor in _lineage(base.id))]


def test_painted_picture_is_a_graph_unless_it_has_no_values() -> None:
    painted = {name for name in _classes() if "PaintedChart" in _lineage(name)[1:]}
    without_menu = {name for name in painted if "PaintedGraph" not in _lineage(name)}
    assert without_menu == _DIAGRAMS | _LISTS | _PARTS_OF_A_CHART, "Derive from PaintedGraph, or list it here."


def test_every_painted_graph_has_a_table() -> None:
    def has_table(name: str) -> bool:
        own = (_classes()[ancestor] for ancestor in _lineage(name) if ancestor in _classes() and ancestor != "Graph")
        return any(getattr(member, "name", "") == "table" for ancestor in own for member in ancestor.body)

    graphs = [name for name in _classes() if "PaintedGraph" in _lineage(name)[1:]]
    base_classes = ["MarginChart", "ReportChart"]
    assert sorted(name for name in graphs if not has_table(name)) == base_classes, "Only a base class may lack one."


def _texts_with_a_color(path: Path) -> list[str]:
    source = path.read_text("utf-8")
    if not _COLOR.search(source):
        return []
    if path.suffix != ".py":
        return [line for line in source.splitlines() if _COLOR.search(line)]
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    texts = (node.value for node in nodes if isinstance(node, ast.Constant) and node not in docstrings)
    return [text for text in texts if isinstance(text, str) and _COLOR.search(text)]


def test_no_text_of_the_program_names_a_color() -> None:
    """Colors differ between the schemes, and not everybody sees them."""
    resources = _PACKAGE.parent / "resources"
    paths = [*_PACKAGE.rglob("*.py"), *resources.glob("reports/*.html"), *resources.glob("events/*.toml")]
    named = [(path.name, text) for path in paths for text in _texts_with_a_color(path) if not _NO_COLOR.search(text)]
    assert named == []
