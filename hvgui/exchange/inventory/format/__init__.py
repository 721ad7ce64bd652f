"""How an inventory is written: PowerShell's JSON, the enums of its modules, and the collector's properties."""
