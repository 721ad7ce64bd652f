"""Load balancing and power optimization of a running cluster. `engine.balancing` calculates their moves."""
