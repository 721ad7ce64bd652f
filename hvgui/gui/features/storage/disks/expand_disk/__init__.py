"""The Expand disk dialog."""
