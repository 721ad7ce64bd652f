"""The checkpoints (snapshots) of a VM: their tree, their commands, and the chain of disk files."""
