"""The tab What happened of Cluster Events."""
