"""What readings show of a step's VM, files, nodes and storage. Nothing here knows the kinds of steps."""
