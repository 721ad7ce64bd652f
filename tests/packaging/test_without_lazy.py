"""Dropping the keyword `lazy` changes imports and nothing else."""

import pytest
from without_lazy import without_lazy


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("lazy import numpy as np\n", "import numpy as np\n"),
        ("import re\n\nlazy from a.b import (\n    c,\n)\n", "import re\n\nfrom a.b import (\n    c,\n)\n"),
        ("if True:\n    lazy from . import c\n", "if True:\n    from . import c\n"),
    ],
)
def test_keyword_is_dropped(source: str, expected: str) -> None:
    assert without_lazy(source) == expected


@pytest.mark.parametrize("source", ["lazy = 1\n", "import lazy\n", "# lazy import re\n", "lazy imports are late\n"])
def test_other_uses_of_the_word_stay(source: str) -> None:
    assert without_lazy(source) == source
