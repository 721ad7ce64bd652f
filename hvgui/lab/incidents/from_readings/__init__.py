"""Finds incidents in the readings of a followed cluster, and completes them with what Windows has logged.

A *reading* is one poll of a real cluster's state. In names here, `read` means "from the readings" and `logged` "from
Windows' logs". An *absence* is a time in which a node was out of the cluster, and a *silent* node doesn't answer.

Begin with `account.py`. `watch.py` follows the states from reading to reading, and `outages.py` groups them into
incidents. `matching.py` finds the same incidents in the logs, and `merging.py` joins the two.
"""
