"""Failover: quorum, heartbeats, affinity rules, start order, resiliency and sites."""
