"""The parts of the main window that only a followed cluster has. Nothing here is imported for a lab.

`connect_dialog.py` and `connecting.py` begin to follow a cluster, and `controls.py` adds its parts to the window.
`confirm_step.py` is the only place that sends a change.
"""
