"""Nodes: adding, draining, maintenance, upgrades and shutting down.

Begin with `commands.py`. The larger dialogs are `drain`, `maintenance` and `add_node_dialog.py`.
"""
