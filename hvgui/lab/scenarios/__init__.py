"""Scenarios: TOML files with a cluster, requests at given times, and an end.

Begin with `scenario.py`, which reads the top-level keys. `cluster.py`, `vms.py` and `pool_reader.py` read the cluster,
and `requests.py` the requests. `toml_tables.py` gives typed values with errors that name the line, and `fields.py`
reads any field of a record by its name and type.
"""
