"""The records that a cluster consists of, by subject. They are frozen, and labs save them.

Begin with `vms.py`, `nodes.py` and `storage.py`, which also has Cluster Shared Volumes. Checkpoints are in
`snapshots.py`. `changes.py` has the record of a whole cluster.
"""
