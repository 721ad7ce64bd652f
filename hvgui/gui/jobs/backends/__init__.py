"""Where a job runs: in a lab, whose clock it may speed up, or on a real cluster.

Start with `backend.py`.
"""
