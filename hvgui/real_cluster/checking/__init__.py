"""Checks the connection to a cluster: sends each query once, and compares what is read in two ways.

Begin with `real_check.py`. Its result is the `ConnectionReport` of `report.py`.
"""
