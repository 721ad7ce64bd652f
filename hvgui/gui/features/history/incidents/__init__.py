"""The tab What happened of Cluster Events, and the lists of Windows' events.

Begin with `page.py`. It shows the `entries.py` in `entry_list.py`, and the selected one in `detail.py`.
"""
