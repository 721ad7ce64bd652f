"""The practice cluster: a simulation that is only seen through readings."""
