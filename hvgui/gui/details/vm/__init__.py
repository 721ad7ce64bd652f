"""The Summary of a VM: its screen and hardware, beside the graphs of what has happened to it."""
