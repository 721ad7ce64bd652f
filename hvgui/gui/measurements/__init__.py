"""Stores the measurements that graphs draw, in numpy arrays. Contains no widgets.

Begin with `history`, which holds the measurements of the open lab. `metric_history` and `recordings` store them in
`ring_buffers`, and `past_metrics` reads older ones. `migration_series` turns a migration into lines.

Call `history.history_of(bridge)` once as soon as the bridge exists, so that graphs include what happened before they
are opened.
"""
