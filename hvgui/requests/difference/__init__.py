"""The table What changes: the difference between two records of a VM.

`vm_values.py` turns a record into values, and `changes.py` compares them. No request describes its own changes.
"""
