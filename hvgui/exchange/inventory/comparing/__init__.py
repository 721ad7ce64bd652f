"""Compares two readings of a cluster, and carries what was set in a lab over to the newer one."""
