"""Imports a real cluster: reads its inventory, and calibrates the simulation on its past.

Begin with `inventory.py`, or with `samples.py` for a sample and `recorded.py` for a recording. `post_import.py` then
fits the cluster to its past with `calibration.py` and `resync_fit.py`. `present_state.py` and `ongoing_failure.py` add
the state in which a followed cluster was last seen. `further_readings.py` adds later inventories to a lab.

A *full reading* is an inventory with all settings. A *light reading* is a frequent poll that only has states.
"""
