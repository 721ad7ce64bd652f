"""The account of incidents, from a lab's events and from Windows' logs."""
