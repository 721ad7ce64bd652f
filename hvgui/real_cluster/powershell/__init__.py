"""Takes the readings of a running cluster with PowerShell."""
