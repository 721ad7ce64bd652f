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
    "stories/window/first_use/",
    "stories/window/jobs/",
    # Each of their tests opens a window, or carries out steps on the practice cluster.
    "stories/test_graph_before_verdict.py",
    "gui/features/storage/test_add_disk_to_several.py",
    "gui/jobs/test_forms.py",
    "real_cluster/steps/series/test_hiccups.py",
    "real_cluster/steps/series/test_sequence.py",
    "real_cluster/steps/test_random_orders.py",
    # The test command keeps the tight lab in which the user changes every input.
    "stories/test_dialogs_keep_their_word.py::test_dialogs_do_what_they_have_promised_in_a_tight_lab[17]",
    # Its tests read the whole source.
    "test_house.py",
)
LEFT_TO_CI = tuple(f"tests/{start}" for start in _SCENES)
"""The beginnings of their IDs."""
