"""Load balancing: tips with evidence and forecast, power optimization, and Optimize Cluster."""
