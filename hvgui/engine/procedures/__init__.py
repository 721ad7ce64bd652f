"""Carries out requests: `requests/<subject>/<name>.py` has its handlers in `<subject>/<name>.py` here.

`dispatch.py` finds the handler of a request. For a short one, begin with `vms/settings.py`. For one that takes time
and has steps, begin with `migration/live_migration.py`.
"""
