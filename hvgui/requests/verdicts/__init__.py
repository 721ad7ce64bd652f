"""Verdicts on a cluster: its state, what a failure would do, and how much room is left."""
