"""The version of the simulation. Labs remember it, because another version can lead to other results."""

GENERATION = 18
"""Raised, at most once per release, whenever a change makes the same world develop differently: a formula, the order of
a procedure, or a check that accepts or refuses something new. A lab without this number counts as generation 0.
A moment that another generation simulated and didn't store is replayed, and marked as calculated anew.
"""
