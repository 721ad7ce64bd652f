"""Finds incidents in the readings of a followed cluster, and completes them with what Windows has logged.

Begin with `account.py`. `watch.py` follows the states from reading to reading, and `outages.py` groups them into
incidents. `matching.py` finds the same incidents in the logs, and `merging.py` joins the two.
"""
