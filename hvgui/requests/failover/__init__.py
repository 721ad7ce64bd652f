"""Requests that decide what happens in a failure: quorum, failover policy, affinity, resiliency and sites."""
