"""Requests that decide what happens in a failure: quorum, failover policy, affinity, resiliency and sites.

Begin with `failover_policy.py`. The rules that use these settings are in `failover_rules`.
"""
