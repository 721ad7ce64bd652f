"""Labs: running simulations that are saved to a file, with their history, branches, forecasts and scenarios.

Begin with `running/session`. The folders, from the top down:

- `batch`: work without a window, such as `rehearsal`, `verification` and `unattended`.
- `drafts`: what the form of a job asks for, planned for all its VMs together, and the cures that are tried on it.
- `running`: `session` (what the window and the command line use) -> `engine_loop` (turn by turn) -> `outbox` (what the
  window is told). `undo` goes to other moments, and `questions` passes long questions to other processes.
- `scenarios` (TOML files with a cluster and timed requests) and `importing` (real clusters and samples).
- `health`, `capacity` and `maintenance`: the answers to an administrator's three questions.
- `what_if` (failures on copies of the simulation) and `past` (the timeline, and how branches differ).
- `forecasts`: `start_forecast` (where one begins) -> `forecast_pool` (the processes) -> `forecast` (ranges from runs on
  copies) -> `forecast_text`. A `preview` is one run with its time series.
- `findings`: the rules of Health, by which forecasts judge a job too.
- `validation`: the tests of Validate, which `running` lists. `failures`: trials and verdicts on failing nodes.
- `replay`: an outage simulated again, with the changes that would have helped.
- `file`: `schema` (the format), `opening`, `autosave` (what is saved, and when) -> `lab_file` (the one writer),
  `reading`, `locking`, `upgrade` and `salvage`.
- `workers`: `pacing` (how fast time passes), `process_pool` and `progress`.
- `incidents`: what happened, from a lab's events (`incident_log` -> `from_events`) and from Windows' (`from_logs`).
- `messages`: the `frames` that the window receives, and `errors`.
"""
