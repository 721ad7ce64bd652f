"""Virtual machines: power, memory, processors, checkpoints, import and export, folders and tags."""
