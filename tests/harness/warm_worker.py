"""The fork server imports this, and so does once what each of some hundred workers would do before its first answer."""

import gc
import importlib

import msgspec

from hvgui.engine.saving import saved_world
from hvgui.lab.workers import process_pool

_MODULES = (
    "capacity.options",
    "forecasts.experiments.comparisons",
    "forecasts.experiments.migration_remedies",
    "forecasts.experiments.migration_trials",
    "forecasts.experiments.writing_trials",
    "forecasts.preview",
    "forecasts.running.destinations",
    "forecasts.running.job_ends",
    "forecasts.running.milestones",
    "forecasts.running.recovery",
    "health.page",
    "health.trial",
    "maintenance.background",
    "maintenance.last_night",
    "running.session",
    "what_if.background",
    "what_if.failure_preview",
)
_OTHER_MODULES = ("numpy.random", "numpy.ma", "hvgui.real_cluster.steps.confirmation.proposal")

# With a lower priority, a worker gets next to no time beside other tests, and its own test waits in vain.
process_pool._NICE_INCREMENT = 0

for name in _MODULES:
    importlib.import_module(f"hvgui.lab.{name}")
for name in _OTHER_MODULES:
    importlib.import_module(name)
msgspec.msgpack.Decoder(saved_world._WorldRecord)  # It reads the types of all records, and keeps them.
gc.freeze()  # A worker's first collection would copy every page that it shares with the server.
