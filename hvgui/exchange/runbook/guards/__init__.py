"""The guards before and after steps, by what they protect, and the reports of what a failed step has left behind."""
