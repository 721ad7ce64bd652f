"""The history of a lab: `timeline.py` lists its requests and branches, and `branch_comparison.py` compares two."""
