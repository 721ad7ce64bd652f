"""Tells incidents from the readings of a followed cluster, and completes them with what Windows has logged."""
