"""The moves that a cluster makes by itself: drains, failback, protected networks and storage affinity."""
