"""The commands that recover from failures by hand. The settings of quorum and failover are in `gui/settings`."""
