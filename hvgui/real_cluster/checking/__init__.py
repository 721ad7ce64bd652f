"""Checks the connection to a cluster: sends each query once, and compares what is read in two ways."""
