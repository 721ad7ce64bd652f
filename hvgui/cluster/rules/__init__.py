"""Rules that follow from the records, as functions of a cluster.

Begin with `quorum.py`, `network/connectivity.py` and `storage/storage_access.py`. For an imported cluster, `knowledge`
tells what was read and what is assumed. `health` is the catalogue of all that Health checks.
Sites and racks are in `fault_domains.py`.
"""
