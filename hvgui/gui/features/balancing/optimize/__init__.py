"""Optimize Cluster: plans live migrations that balance the cluster, and runs them in rounds."""
