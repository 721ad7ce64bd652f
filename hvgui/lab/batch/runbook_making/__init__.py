"""The stages between a lab and its runbook: read the history, replay it, time the steps, and assemble them."""
