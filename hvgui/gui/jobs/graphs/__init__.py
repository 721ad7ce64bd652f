"""A job's graph, its views, and the readings that the job keeps for them.

Start with `views.py`.
"""
