"""Carries out live, quick and storage migrations, step by step.

Begin with `live_migration.py`, whose table lists its steps and what a failure does in each. `queue.py` starts those
that wait for a slot.
"""
