"""The simple values that records are made of: IDs, units, names, and math with the same result on every system."""
