"""Keeps the names of 0.1 to 0.3 working. hvgui itself doesn't use them, so a newcomer can pass this folder by.

Every program loads `hook`, which notices when something old is asked for, and its tables in `renamed`. Only then are
`moved` and `old_calls` loaded, which find it and adapt it. Today's modules give all programs the same classes:
`World` takes its old keywords itself, through `old_fields`. That and `renamed` are all that they import from here,
and neither leads back to them.
"""
