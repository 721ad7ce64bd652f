"""A worker imports some modules by name, and nobody sees it if that fails."""

from importlib.util import find_spec

from hvgui.lab.forecasts.forecast_pool import WARMED_MODULES


def test_modules_that_a_worker_warms_up_exist() -> None:
    assert [module for module in WARMED_MODULES if find_spec(module) is None] == []
