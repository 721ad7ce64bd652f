"""Builds clusters: samples, generated clusters and new labs, with their hardware and workloads."""
