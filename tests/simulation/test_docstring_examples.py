"""The examples in the docstrings of the API, and the worked examples for contributors, run as printed."""

import doctest
import importlib
import pkgutil

import pytest

import hvgui.simulation

MODULES = [one.name for one in pkgutil.iter_modules(hvgui.simulation.__path__, "hvgui.simulation.")]


@pytest.mark.slow(but=["hvgui.simulation"])
@pytest.mark.parametrize("name", [hvgui.simulation.__name__, *MODULES])
def test_examples_in_docstrings(name: str) -> None:
    assert doctest.testmod(importlib.import_module(name)).failed == 0


def test_docstrings_have_examples() -> None:
    finder = doctest.DocTestFinder()
    tests = [test for name in MODULES for test in finder.find(importlib.import_module(name)) if test.examples]
    assert len(tests) >= 4


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", ["hvgui.cluster.results.brief", "hvgui.lab.forecasts.judge", "hvgui.requests.verdicts.margins"]
)
def test_worked_example_runs_as_printed(name: str) -> None:
    result = doctest.testmod(importlib.import_module(name))
    assert result.attempted and not result.failed
