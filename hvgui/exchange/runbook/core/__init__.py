"""A runbook and its guards as data, and the tables in which guards are registered. Begin with `plan.py`."""
