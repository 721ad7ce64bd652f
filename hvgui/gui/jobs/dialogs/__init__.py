"""The dialog around a job, with its form, its buttons and its keys.

Start with `dialog.py`.
"""
