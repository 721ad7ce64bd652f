"""Builders of clusters, as records. Begin with `small_cluster.py` and `changed_clusters.py`."""
