"""Virtual machines: power, console, memory, processors, checkpoints, import and export, folders and tags."""
