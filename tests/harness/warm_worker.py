"""The fork server imports this, and so does once what each of some hundred workers would do before its first answer."""

import gc
import importlib

import msgspec

from hvgui.engine.saving import saved_world
from hvgui.lab.workers import process_pool

_MODULES = (
    *("running.session", "forecasts.comparisons", "forecasts.milestones", "forecasts.preview", "forecasts.job_ends"),
    *("forecasts.destinations", "forecasts.migration_remedies", "forecasts.recovery", "what_if.failure_preview"),
    *("health.page", "health.trial", "capacity.options", "maintenance.last_night", "maintenance.background"),
    *("forecasts.migration_trials", "what_if.background"),
)
_OTHER_MODULES = ("numpy.random", "numpy.ma", "hvgui.real_cluster.steps.proposal")

# With a lower priority, a worker gets next to no time beside other tests, and its own test waits in vain.
process_pool._NICE_INCREMENT = 0

for name in _MODULES:
    importlib.import_module(f"hvgui.lab.{name}")
for name in _OTHER_MODULES:
    importlib.import_module(name)
msgspec.msgpack.Decoder(saved_world._WorldRecord)  # It reads the types of all records, and keeps them.
gc.freeze()  # A worker's first collection would copy every page that it shares with the server.
