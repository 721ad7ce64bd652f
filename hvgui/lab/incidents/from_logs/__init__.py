"""Finds incidents in Windows' events, and concludes no more than they allow.

Begin with `account.py`, which runs the steps. `joined_logs.py` puts all events on one clock, and `forms.py` says what
each means. `node_failures.py`, `shared_failures.py` and `vm_tracing.py` find the failures, `gathering.py` groups them,
and `records.py` writes each group as an incident.
"""
