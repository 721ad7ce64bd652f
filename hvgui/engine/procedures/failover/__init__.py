"""Carries out requests on quorum, failover policy, affinity, resiliency and sites.

Most only change a setting. What the cluster does with it after a failure is in `engine/cluster_service`.
"""
