"""What all requests are built from: their base classes, problems, and parts of PowerShell."""
