"""The bars on a time axis that show what a job does when: for each VM in the table, or for each phase.

Start with `stretches.py`.
"""
