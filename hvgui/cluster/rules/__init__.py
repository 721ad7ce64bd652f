"""Rules that follow from the records, as functions of a cluster.

Begin with `connectivity.py`, `quorum.py` and `storage_access.py`. For an imported cluster, `sources.py` and `gaps.py`
tell what was read and what is assumed. `health` is the catalogue of all that Health checks.
Sites and racks are in `fault_domains.py`.
"""
