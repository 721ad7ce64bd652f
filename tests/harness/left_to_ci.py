"""The whole scenes that the README's test command leaves to CI, as if each of their tests had the mark `extended`.

Every other test runs in that command, unless it's marked as slow. Tests of rules don't belong here.
"""

_SCENES = (
    # The stories outside of the four dialogs
    "stories/analysis/",
    "stories/balancing/",
    "stories/capacity/",
    "stories/failover/",
    "stories/failures/",
    "stories/following/",
    "stories/health/",
    "stories/history/",
    "stories/network/",
    "stories/new_lab/",
    "stories/nodes/",
    "stories/window/",
    # Each of their tests opens a window, or carries out steps on the practice cluster.
    "stories/test_afterward_pictures.py",
    "stories/test_dialogs_keep_their_word.py",
    "stories/test_drawn_as_recorded.py",
    "stories/test_graph_before_verdict.py",
    "stories/storage/test_true_curves.py",
    "gui/features/storage/test_add_disk_to_several.py",
    "gui/jobs/test_forms.py",
    "real_cluster/steps/series/test_hiccups.py",
    "real_cluster/steps/series/test_sequence.py",
    "real_cluster/steps/test_random_orders.py",
    # Long random sequences
    "engine/storage/test_storage_in_any_order.py",
    "engine/vms/snapshots/test_snapshots_in_any_order.py",
    "lab/running/test_undo_in_any_order.py",
    # They start PowerShell or pytest.
    "exchange/inventory/collector/test_collector_measurements.py",
    "real_cluster/powershell/test_watch_script_runs.py",
    "test_strictness.py",
    # Its tests read the whole source.
    "test_house.py",
)
LEFT_TO_CI = tuple(f"tests/{start}" for start in _SCENES)
"""The beginnings of their paths."""
