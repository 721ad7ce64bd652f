"""Requests: everything that a person can ask of a cluster.

Each one is a frozen record that can check itself against a cluster, and name the PowerShell that does the same on a
real one. `engine/procedures` carries it out. Begin with `core/request.py`, and then read `migration/live_migration.py`.

The requests are in `vms`, `migration`, `storage`, `nodes`, `network`, `failover` and `balancing`, and `catalogue.py`
lists them. `checks` has what they share, `findings` their warnings from Health, and `verdicts` the answers on a whole
cluster.
"""
