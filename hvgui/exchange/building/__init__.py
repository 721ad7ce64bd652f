"""Builds clusters: samples, generated clusters and new labs, with their hardware and workloads.

Begin with `cluster_builder.py`, which all of them use. `samples.py` reads the definitions of the samples, and
`sample_catalog.py` lists them. `new_lab.py` checks and builds a `LabPlan` from `lab_plan.py`.
"""
