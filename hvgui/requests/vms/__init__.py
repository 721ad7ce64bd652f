"""Requests on virtual machines: create, import, start and stop them, and change their settings.

Begin with `lifecycle.py`. Checkpoints are in `snapshots.py`, after their name up to Windows Server 2012.
"""
