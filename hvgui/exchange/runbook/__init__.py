"""Runbooks: PowerShell scripts that repeat the steps of a rehearsal on the real cluster."""
