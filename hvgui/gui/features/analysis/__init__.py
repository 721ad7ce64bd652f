"""Analysis of a cluster: what-if scenarios, validation, the cluster report and runbooks."""
