"""The simulation doesn't depend on the system's math library."""

import math
import re
from pathlib import Path

import numpy as np
import pytest

import hvgui
from hvgui.cluster.values.portable_math import acos_in_turns, cos_of_turns, expm1, expm1_each, log1p, power

SMALL_TO_LARGE = np.concatenate(([0.0], np.geomspace(1e-300, 1e9, 3000), np.linspace(0.0, 60.0, 3000)))


def test_cosine_is_as_exact_as_the_library():
    turns = np.linspace(-2.0, 2.0, 10_001)
    assert cos_of_turns(turns) == pytest.approx(np.cos(math.tau * turns), rel=0, abs=3e-15)


def test_arc_cosine_agrees_with_the_library_and_stops_at_its_ends():
    cosines = np.linspace(-1.5, 1.5, 61)
    expected = np.arccos(cosines.clip(-1.0, 1.0)) / math.tau
    assert [acos_in_turns(cosine) for cosine in cosines] == pytest.approx(expected.tolist(), abs=1e-7)


def test_exponential_is_as_exact_as_the_library_and_the_same_for_arrays():
    each = [expm1(-x) for x in SMALL_TO_LARGE.tolist()]
    assert each == pytest.approx(np.expm1(-SMALL_TO_LARGE).tolist(), rel=1e-15, abs=0)
    assert expm1_each(-SMALL_TO_LARGE).tolist() == each
    assert expm1(-math.inf) == -1.0


def test_logarithm_is_as_exact_as_the_library():
    shares = [*SMALL_TO_LARGE[SMALL_TO_LARGE < 1.0].tolist(), 1.0 - 2.0**-53]
    assert [log1p(-x) for x in shares] == pytest.approx([math.log1p(-x) for x in shares], rel=2e-15, abs=0)
    with pytest.raises(ValueError, match="domain"):
        log1p(-1.0)


def test_power_multiplies():
    assert (power(0.5, 0), power(0.5, 3)) == (1.0, 0.125)


@pytest.mark.slow
def test_simulation_calls_no_function_whose_last_bit_depends_on_the_system():
    names = r"(a?cosh?|a?sinh?|a?tanh?|arc\w+|exp|exp2|expm1|log|log1p|log2|log10|pow|power|hypot|erf|cbrt|dot|interp)"
    calls = re.compile(rf"\b(math|np)\.{names}\(|^from math import .*\b{names}\b", re.MULTILINE)
    top = Path(hvgui.__file__).parent
    files = [path for layer in ("cluster", "requests", "engine") for path in (top / layer).rglob("*.py")]
    assert [(path.name, found[0]) for path in files if (found := calls.search(path.read_text("utf-8")))] == []
