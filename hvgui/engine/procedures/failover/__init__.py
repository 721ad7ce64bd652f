"""Carries out requests on quorum, failover policy, affinity, resiliency and sites."""
