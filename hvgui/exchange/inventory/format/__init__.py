"""How an inventory is written: PowerShell's JSON, the enums of its modules, and the collector's properties.

Begin with `PsObject` in `powershell_json.py`, through which every property is read.
"""
