"""What was measured or timed on a real cluster, and what that says about the next job and the coming months."""
