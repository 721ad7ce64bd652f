"""Replays an outage on the cluster as it was before, and tries which changes would have helped."""
