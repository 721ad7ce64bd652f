"""Load balancing and power optimization of a running cluster. `engine.balancing` calculates their moves.

Begin with `load_balancing.py`: `power_optimization.py` builds on its measurements.
"""
