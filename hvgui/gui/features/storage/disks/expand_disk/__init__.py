"""The Expand disk dialog, with the same files as Add disk."""
