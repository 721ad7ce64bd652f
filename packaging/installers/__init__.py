"""Builds the frozen program and its installation packages. Used by build.py. Standard library only."""
