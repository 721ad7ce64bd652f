"""Extensions of file names that users type."""

from pathlib import Path

import pytest

from hvgui.exchange.files.atomic_write import with_extension


@pytest.mark.parametrize(
    ("typed", "named"),
    [
        ("cluster", "cluster.hvlab"),
        ("cluster 1.5", "cluster 1.5.hvlab"),
        ("cluster 1.hvlab", "cluster 1.hvlab"),
        ("CLUSTER.HVLAB", "CLUSTER.HVLAB"),
        ("v2.hvlab.old", "v2.hvlab.old.hvlab"),
        (".hvlab", ".hvlab.hvlab"),
    ],
)
def test_extension_is_appended_not_replaced(typed: str, named: str) -> None:
    assert with_extension(Path("labs 1.0") / typed, ".hvlab") == Path("labs 1.0") / named


def test_other_offered_extensions_are_kept() -> None:
    assert with_extension(Path("graph.svg"), ".png", ".svg") == Path("graph.svg")
    assert with_extension(Path("graph 0.1"), ".png", ".svg") == Path("graph 0.1.png")
