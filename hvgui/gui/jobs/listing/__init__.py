"""Which jobs a lab has, and what they are called. Menus ask this, so it imports no job.

Start with `open_jobs.py`.
"""
