"""The pages of the Settings of nodes."""
