"""What-if analysis: select failures to simulate, follow the progress, and compare the results."""
