"""The table of every dialog for several VMs: one row for each, from the draft to the result.

A job describes its columns and rows with `rows.py`, and shows them in a `table.VmTable`.
What the user changes in the rows is kept in a `steering.Steering`, which the job's form reads.
"""
