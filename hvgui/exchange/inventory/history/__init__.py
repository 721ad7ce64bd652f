"""What an inventory tells of the past: measured loads, live migrations and patch nights."""
