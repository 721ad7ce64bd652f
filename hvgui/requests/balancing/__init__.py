"""Requests on load balancing and power optimization (`load_balancing.py`), and the rating of nodes as hosts.

Begin with `host_rating.py`, which gives each target its stars.
"""
